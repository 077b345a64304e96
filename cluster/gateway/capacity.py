"""The cluster's capacity, by which a gateway meters the jobs that it submits."""

from __future__ import annotations

import math
from collections.abc import Callable

from twisted.internet.interfaces import IReactorTime

from cluster.config.node import is_loopback
from cluster.gateway.cluster_view import ClusterView

JOBS_PER_SLOT = 2
"""Queued jobs that are in flight per slot: no slot idles, and other clients wait behind only these few."""

SLOTS_CACHE_S = 1.0


def count_cores(view: ClusterView, own_cores: int) -> int:
    """Return the CPU cores behind the usable slots.

    A worker has a slot for each core of its host, so the workers of a local cluster count the same cores
    again. Only the cores that this node may use are known; elsewhere each slot counts as one.
    """
    me = view.node(view.me)
    own_host = None if me is None else me.host
    local_nodes = {node.id for node in view.nodes if node.host == own_host or is_loopback(node.host)}
    local_slots = sum(node.usable_slots for node in view.health.nodes.values() if node.node in local_nodes)
    return view.slots - max(local_slots - own_cores, 0) if view.slots else 0


class SlotCount:
    """A count of slots or cores that each job needs. It is cached, as a view costs more than a job."""

    def __init__(self, read: Callable[[], int], clock: IReactorTime) -> None:
        self._read = read
        self._clock = clock
        self._expires = -math.inf

    def __call__(self) -> int:
        """Return at least 1, so that a job is sent and gets its refusal."""
        if (now := self._clock.seconds()) >= self._expires:
            self._count = max(1, self._read())
            self._expires = now + SLOTS_CACHE_S
        return self._count
