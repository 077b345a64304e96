"""Seeds in which a gateway dies and another one has its jobs when the lease is over (W1, W8, W9).

The gateways share a database of jobs, of which only its word is simulated: which gateway has a job now, and
under the lease of which number. A run that goes on meanwhile is not begun again.
"""

from __future__ import annotations

from tests.simulation.chance import Chance
from tests.simulation.schedule import Crash, Schedule, ScheduledRequest
from tests.simulation.simulation import Simulation

GATEWAY = 101
OTHER = 102
DIES_MS = 4000
LEASE_MS = (10_000, 14_000)
"""Time from the death of a gateway until another has its jobs."""

RUN_MS = (200, 6000, 17_000)
"""Runs that end before the gateway dies, while nobody has its jobs, and later."""


def generate(seed: int) -> Schedule:
    """Make a schedule with jobs of one gateway, its death, and the same jobs of the other one."""
    draw = Chance(seed).stream("takeover")
    peers = (3, 5)[draw.between(0, 1)]
    requests = tuple(
        ScheduledRequest(draw.between(2000, DIES_MS - 100), GATEWAY, draw.pick(RUN_MS), lease=number)
        for number in range(1, draw.between(3, 6))
    )
    requests = tuple(sorted(requests, key=lambda request: request.at_ms))
    again = DIES_MS + draw.between(*LEASE_MS)
    return Schedule(
        seed=seed,
        peers=peers,
        gateways=2,
        faults=(Crash(DIES_MS, GATEWAY, draw.pick((500, 8000, 20_000)), power=draw.flip(0.5)),),
        requests=(
            *requests,
            *(
                ScheduledRequest(again, OTHER, request.run_ms, lease=99, takes_over=n)
                for n, request in enumerate(requests, 1)
            ),
        ),
        chaos_ms=again + 8000,
    )


def run_seed(seed: int) -> str:
    """Run one seed; return its violation, or an empty string."""
    simulation = Simulation(generate(seed), validate_every=16)
    if violation := simulation.run().violation:
        return violation
    clients = simulation.cluster.checks.clients
    twice = [job for job, attempts in clients._dispatches.items() if len(attempts) > 1]
    return f"W8 jobs that ran twice: {twice}" if twice else ""
