"""Estimates how many interactive programs the workers can keep without ending one (D7)."""

from __future__ import annotations

from cluster.gateway.cluster_view import ClusterView

PLACES_PER_SLOT = 25
"""Waiting programs of 10 MiB in a third of the memory that a host needs for each slot."""
USABLE_SHARE = 0.8
"""The part of `waiting_max` that is planned with, as the round robin fills the workers unevenly."""


def estimate_dialogue_places(view: ClusterView, waiting_max: int, own_dialogues: int) -> int:
    """Return the places for this gateway's programs, of which it has `own_dialogues` now."""
    worker_max = int(USABLE_SHARE * waiting_max)
    slots = {int(node.node): node.usable_slots for node in view.health.nodes.values() if node.usable_slots}
    places = sum(min(PLACES_PER_SLOT * count, worker_max) for count in slots.values())
    waiting = sum(node.waiting for node in view.nodes if node.id in slots)
    of_other_gateways = max(0, waiting - own_dialogues)
    return max(0, places - of_other_gateways)
