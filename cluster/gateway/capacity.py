"""The cluster's capacity, by which a gateway meters the jobs that it submits."""

from __future__ import annotations

import math
import os
from collections.abc import Callable

import attrs

from twisted.internet.interfaces import IReactorTime

from cluster.config.node import is_loopback
from cluster.gateway.cluster_view import ClusterView

JOBS_PER_SLOT = 2
"""Queued jobs that are in flight per slot: no slot idles, and other clients wait behind only these few."""

SLOTS_CACHE_S = 1.0


def count_cores(view: ClusterView, own_cores: int = os.cpu_count() or 1) -> int:
    """Return the CPU cores behind the usable slots.

    A worker has a slot for each core of its host, so the workers of a local cluster count the same cores
    again. Only the cores of this node's host are known; elsewhere each slot counts as one.
    """
    me = view.node(view.me)
    own_host = None if me is None else me.host
    local_nodes = {node.id for node in view.nodes if node.host == own_host or is_loopback(node.host)}
    local_slots = sum(node.usable_slots for node in view.health.nodes.values() if node.node in local_nodes)
    return view.slots - max(local_slots - own_cores, 0) if view.slots else 0


@attrs.define
class SlotCount:
    """A cached count of slots or cores; at least 1, so that a job is sent and gets its refusal."""

    _read: Callable[[], int]
    _clock: IReactorTime
    _slots: int = 1
    _expires: float = -math.inf

    def __call__(self) -> int:
        if (now := self._clock.seconds()) >= self._expires:
            self._slots = max(1, self._read())
            self._expires = now + SLOTS_CACHE_S
        return self._slots
