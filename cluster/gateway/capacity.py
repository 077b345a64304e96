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

PLACES_PER_SLOT = 25
"""Waiting programs of 10 MiB in a third of the memory that a host needs for each slot."""
USABLE_SHARE = 0.8
"""The part of `waiting_max` that is planned with, as the round robin fills the workers unevenly."""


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


def estimate_dialogue_places(view: ClusterView, waiting_max: int, own_dialogues: int) -> int:
    """Return how many interactive programs of this gateway the workers can keep without ending one (D7)."""
    worker_max = int(USABLE_SHARE * waiting_max)
    slots = {int(node.node): node.usable_slots for node in view.health.nodes.values() if node.usable_slots}
    places = sum(min(PLACES_PER_SLOT * count, worker_max) for count in slots.values())
    waiting = sum(node.waiting for node in view.nodes if node.id in slots)
    of_other_gateways = max(0, waiting - own_dialogues)
    return max(0, places - of_other_gateways)
