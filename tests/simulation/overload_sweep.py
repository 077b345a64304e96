"""Seeds in which hosts are overloaded, each run with and without retries and ejection (I19).

A scenario has three phases: the overload, 10 s for recovery, and a light load in which no request may fail.
"""

from __future__ import annotations

import enum

import attrs
import msgspec

from cluster.wire.jobs import JobResult, Verdict
from tests.simulation.chance import Chance, Stream
from tests.simulation.clock import MS
from tests.simulation.cluster import SLOTS
from tests.simulation.schedule import (
    BadDisk,
    DamagedJdk,
    Fault,
    Knobs,
    RandomStarvation,
    Schedule,
    ScheduledRequest,
    Starve,
)
from tests.simulation.simulation import Simulation

START_MS = 2000
OVERLOAD_MS = 60_000
"""The length of the overload, if programs run at their usual speed."""

RECOVERY_MS = 10_000
AFTERWARDS_MS = 10_000
DRAIN_MS = 10_000

QUEUE_MS = 10_000
"""The longest wait in the queue. The last wasteful program comes this early, to run in the overload."""

RUN_MS = 400
"""The mean time of a program."""

LOADS = (0.5, 0.8, 1.0, 1.5, 3.0)
"""Offered loads, as shares of the followers' capacity."""

LIGHT_LOAD = 0.5
BURST_MS = 5000

BACKGROUND_STARVATION = 0.01
"""The share of runs that are starved at all times, also after the overload."""

SUCCESS_RATIO_MIN = 0.98


class Scenario(enum.Enum):
    """The trouble in addition to the load."""

    RANDOM_STARVATION = "random starvation"
    EQUAL_STARVATION = "all hosts starved"
    BURSTS = "bursts"
    WASTEFUL_TENANT = "a wasteful tenant"
    WASTEFUL_PROGRAMS = "wasteful programs of one tenant among its others"
    BAD_WORKER = "one bad worker"


@attrs.frozen
class Tally:
    """The responses and defences of one run.

    Attributes:
        failed_afterwards: failures of the requests that came after the recovery.
    """

    requests: int
    succeeded: int
    failed_afterwards: int
    retries: int
    ejections: int
    violation: str


def choose(seed: int) -> tuple[Scenario, float]:
    """Return a seed's scenario and load. Consecutive seeds go through all combinations."""
    scenarios = list(Scenario)
    return scenarios[seed % len(scenarios)], LOADS[seed // len(scenarios) % len(LOADS)]


def generate(seed: int) -> Schedule:
    """Return the schedule of a seed, with the default settings."""
    scenario, load = choose(seed)
    draw = Chance(seed).stream("overload sweep")
    slowdown = draw.pick((4, 5, 6)) if scenario is Scenario.EQUAL_STARVATION else 1
    overload_end_ms = START_MS + slowdown * OVERLOAD_MS
    load_end_ms = overload_end_ms + RECOVERY_MS + AFTERWARDS_MS
    shape = Schedule(seed=seed, peers=3, workers=draw.between(0, 1), chaos_ms=load_end_ms + DRAIN_MS)
    slots = SLOTS * (shape.peers - 1 + shape.workers)
    gateway = shape.gateway_ids[0]

    def arrive(start_ms: int, end_ms: int, busy_slots: float) -> list[ScheduledRequest]:
        count = round(busy_slots * (end_ms - start_ms) / RUN_MS)
        moments = (draw.between(start_ms, end_ms - 1) for _ in range(count))
        return [
            ScheduledRequest(at_ms, gateway, draw.between(RUN_MS // 2, RUN_MS * 3 // 2)) for at_ms in moments
        ]

    requests = arrive(overload_end_ms, load_end_ms, LIGHT_LOAD * slots)
    if scenario is Scenario.BURSTS:
        for start_ms in range(START_MS, overload_end_ms, 3 * BURST_MS):
            requests += arrive(start_ms, start_ms + BURST_MS, 3 * load * slots)
    else:
        requests += arrive(START_MS, overload_end_ms, load * slots / slowdown)
    has_waste = scenario in {Scenario.WASTEFUL_TENANT, Scenario.WASTEFUL_PROGRAMS}
    if has_waste:
        tenant = "wasteful" if scenario is Scenario.WASTEFUL_TENANT else ""
        wasteful = arrive(START_MS, overload_end_ms - QUEUE_MS, draw.pick((0.1, 0.3, 1.0)) * slots)
        requests += [msgspec.structs.replace(request, tenant=tenant, starves=True) for request in wasteful]
    background = RandomStarvation(START_MS, load_end_ms, BACKGROUND_STARVATION)
    return msgspec.structs.replace(
        shape,
        knobs=Knobs(leader_slots=draw.pick((0, 0, SLOTS))),
        faults=(background, *_draw_faults(draw, scenario, shape, slowdown)),
        requests=tuple(sorted(requests, key=lambda request: request.at_ms)),
        # Here the program decides whether a job succeeds, so the choice of refused jobs would be luck.
        lengths_by_start=has_waste or scenario is Scenario.EQUAL_STARVATION,
        waste_by_start=scenario is Scenario.WASTEFUL_PROGRAMS,
    )


def _draw_faults(draw: Stream, scenario: Scenario, shape: Schedule, slowdown: int) -> list[Fault]:
    match scenario:
        case Scenario.RANDOM_STARVATION | Scenario.BURSTS:
            return [RandomStarvation(START_MS, OVERLOAD_MS, draw.pick((0.0, 0.1, 0.3, 0.6, 0.9)))]
        case Scenario.EQUAL_STARVATION:
            nodes = shape.peer_ids + shape.worker_ids
            return [Starve(START_MS, slowdown * OVERLOAD_MS, node, slowdown) for node in nodes]
        case Scenario.BAD_WORKER:
            follower = shape.peer_ids[0]
            faults: tuple[Fault, ...] = (
                Starve(START_MS, OVERLOAD_MS, follower, draw.pick((4, 40))),
                DamagedJdk(START_MS, OVERLOAD_MS, follower),
                BadDisk(START_MS, OVERLOAD_MS, follower, "full"),
            )
            return [draw.pick(faults)]
        case _:
            return []


def disable_defences(schedule: Schedule) -> Schedule:
    """Return the same schedule without retries and ejection."""
    knobs = msgspec.structs.replace(schedule.knobs, retries_max=0, ejected_percent_max=0)
    return msgspec.structs.replace(schedule, knobs=knobs)


def measure(schedule: Schedule) -> Tally:
    """Run a schedule, and count its responses."""
    simulation = Simulation(schedule, validate_every=256)
    violation = ""
    try:
        simulation._run_faults()
    except AssertionError as error:
        violation = str(error) or "an assertion without words"
    cluster = simulation.cluster
    requests = list(cluster.checks.requests.values())
    failed = [
        request
        for request in requests
        if not (isinstance(request.result, JobResult) and request.result.verdict is Verdict.OK)
    ]
    counters: dict[str, int] = {}
    for host in cluster.hosts.values():
        if host.incarnation is not None and host.incarnation.core.work.scheduler is not None:
            counters = dict(host.incarnation.core.work.scheduler.snapshot().counters)
    recovered_at = (schedule.chaos_ms - DRAIN_MS - AFTERWARDS_MS) * MS
    return Tally(
        requests=len(requests),
        succeeded=len(requests) - len(failed),
        failed_afterwards=sum(request.submitted_at >= recovered_at for request in failed),
        retries=counters["retried"],
        ejections=counters["ejected"],
        violation=violation,
    )


def run_seed(seed: int) -> str:
    """Return the violation that a seed shows, or an empty string."""
    scenario, load = choose(seed)
    schedule = generate(seed)
    defended = measure(schedule)
    undefended = measure(disable_defences(schedule))
    if violation := defended.violation or undefended.violation:
        return violation
    subject = f"{scenario.value}, {load:.0%} load"
    if defended.succeeded < SUCCESS_RATIO_MIN * undefended.succeeded:
        return f"I19 {subject}: {defended.succeeded} successes with defences, {undefended.succeeded} without"
    if defended.failed_afterwards:
        return f"I19 {subject}: {defended.failed_afterwards} requests fail after the recovery"
    if scenario is Scenario.EQUAL_STARVATION and defended.ejections:
        return f"I18 {subject}: {defended.ejections} ejections"
    return ""
