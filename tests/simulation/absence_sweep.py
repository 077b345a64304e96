"""Seeds in which a gateway is away about as long as its jobs are kept (W9): they are cancelled as it returns.

The gateway then sends the jobs again, also to workers that are just stopping them. What a worker does with a
job that it already has (W5) matters at hardly any other moment: a leader knows from HELLO which worker has
which job (W7).
"""

from __future__ import annotations

from tests.simulation.chance import Chance
from tests.simulation.schedule import LEADER, Cut, Reset, Schedule, ScheduledRequest
from tests.simulation.simulation import Simulation

GATEWAY = 101
DISCONNECT_MS = 3000
AWAY_MS = (4600, 5600)
"""Shortest and longest absence: `absence_s` is 5 s, and a returning gateway needs a moment to be heard."""

RUN_MS = 9000
CHAOS_MS = 12_000


def generate(seed: int) -> Schedule:
    """Make a schedule with long jobs on all workers, and one absence of the gateway."""
    draw = Chance(seed).stream("absence")
    peers = (3, 5)[draw.between(0, 1)]
    away = draw.between(*AWAY_MS)
    ends = tuple((GATEWAY, node) for node in range(1, peers + 1))
    both = (*ends, *((node, gateway) for gateway, node in ends))
    return Schedule(
        seed=seed,
        peers=peers,
        faults=(Cut(DISCONNECT_MS, away, both), Reset(DISCONNECT_MS + 5, (LEADER, GATEWAY))),
        requests=tuple(
            ScheduledRequest(draw.between(2000, DISCONNECT_MS - 300), GATEWAY, RUN_MS)
            for _ in range(draw.between(2, 6))
        ),
        chaos_ms=CHAOS_MS,
    )


def run_seed(seed: int) -> str:
    """Run one seed; return its violation, or an empty string."""
    return Simulation(generate(seed), validate_every=16).run().violation
