"""Makes a failing schedule smaller: delta debugging over faults and clients, then nodes, knobs, length.

What is kept must fail in the same way (`classify_failure`), or one defect would turn into another.
"""

from __future__ import annotations

import re
from collections.abc import Callable, Iterator, Sequence
from itertools import combinations
from typing import TypeVar

import msgspec

from tests.simulation.schedule import LEADER, Cut, Fault, Knobs, RandomStarvation, Reset, Schedule, Slow
from tests.simulation.simulation import SimulationReport, run

T = TypeVar("T")
Fails = Callable[[Schedule], bool]

RUNS_MAX = 400
"""Limit on the runs of one `shrink`."""

VOTERS_MIN = 3
"""Fewest voters that are left: a cluster with fewer can't lose any of them."""

VARIES = re.compile(r"""b?'[^']*'|b?"[^"]*"|\([^()]*\)|\[[^][]*\]|\{[^{}]*\}""")
NUMBER = re.compile(r"-?\d[\w.]*")
PLACE = re.compile(r'File "(?:.*/)?([^"/]+)", (line \d+, in \w+)')


def classify_failure(report: SimulationReport) -> str:
    """Return a name for the way in which a run failed; empty when all held.

    The name is the violation's text without numbers, names of jobs and the nodes' states at its end. For an
    exception or assertion of a core, whose text may say nothing, it has the type and the place.
    """
    text = ": ".join(report.violation.split(": ", 2)[:2])
    while text != (shorter := VARIES.sub("", text)):
        text = shorter
    text = NUMBER.sub("#", text)
    if report.violation.startswith(("raised: ", "core: ")):
        places = PLACE.findall(report.where)
        text = " ".join((text, *(places[-1] if places else ())))
    return text


def shrink(schedule: Schedule, fails: Fails | None = None, most: int = RUNS_MAX) -> Schedule:
    """Return the smallest schedule found that still fails in the same way.

    Args:
        schedule: one that fails.
        fails: tells whether a smaller schedule still fails; by default, whether it does in the same way.
        most: limit on the runs.

    Raises:
        ValueError: the schedule does not fail.
    """
    if fails is None:
        wanted = classify_failure(run(schedule, validate_every=1))
        if not wanted:
            raise ValueError("all holds in this schedule: there is nothing to shrink")
        fails = _match_failure(wanted)
    left = [most]

    def still_fails(candidate: Schedule) -> bool:
        left[0] -= 1
        return left[0] >= 0 and fails(candidate)

    small = schedule
    before = None
    while small != before:
        before = small
        small = _remove_faults(small, still_fails)
        small = _remove_requests(small, still_fails)
        small = _remove_needless_nodes(small, still_fails)
        small = _reset_knobs(small, still_fails)
        small = _shorten(small, still_fails)
    return small


def _match_failure(wanted: str) -> Fails:
    return lambda candidate: classify_failure(run(candidate, validate_every=1)) == wanted


def _remove_faults(schedule: Schedule, still_fails: Fails) -> Schedule:
    def replace_items(faults: tuple[object, ...]) -> Schedule:
        return msgspec.structs.replace(schedule, faults=faults)

    return replace_items(ddmin(schedule.faults, lambda faults: still_fails(replace_items(faults))))


def _remove_requests(schedule: Schedule, still_fails: Fails) -> Schedule:
    def replace_items(requests: tuple[object, ...]) -> Schedule:
        return msgspec.structs.replace(schedule, requests=requests)

    fewer = replace_items(ddmin(schedule.requests, lambda requests: still_fails(replace_items(requests))))
    if not fewer.dialogues:
        return fewer
    dialogues = ddmin(
        fewer.dialogues, lambda dialogues: still_fails(msgspec.structs.replace(fewer, dialogues=dialogues))
    )
    return msgspec.structs.replace(fewer, dialogues=dialogues)


def _remove_needless_nodes(schedule: Schedule, still_fails: Fails) -> Schedule:
    """Remove each worker, gateway and pair of voters (so that their number stays odd) that is not needed."""
    smaller = True
    while smaller:
        smaller = False
        for candidate in _list_smaller_clusters(schedule):
            if still_fails(candidate):
                schedule = candidate
                smaller = True
                break
    return schedule


def _list_smaller_clusters(schedule: Schedule) -> Iterator[Schedule]:
    for worker in schedule.worker_ids:
        yield remove_nodes(schedule, worker)
    for gateway in schedule.gateway_ids if schedule.gateways > 1 else ():
        yield remove_nodes(schedule, gateway)
    for pair in combinations(schedule.peer_ids, 2) if schedule.peers - 2 >= VOTERS_MIN else ():
        candidate = remove_nodes(schedule, *pair)
        if len(candidate.broken) <= (candidate.peers - 1) // 2:  # those that are healed are a majority
            yield candidate


def remove_nodes(schedule: Schedule, *gone: int) -> Schedule:
    """The schedule of a cluster that never had these nodes.

    The nodes after them move up, a client of a removed gateway asks the first one, and faults are left out as
    far as they need a removed node.
    """
    nodes = schedule.node_ids
    left = [index for index, node in enumerate(nodes) if node not in gone]
    small = msgspec.structs.replace(
        schedule,
        peers=schedule.peers - len(set(gone) & set(schedule.peer_ids)),
        workers=schedule.workers - len(set(gone) & set(schedule.worker_ids)),
        gateways=schedule.gateways - len(set(gone) & set(schedule.gateway_ids)),
    )
    new_ids = {LEADER: LEADER, **{nodes[index]: new for index, new in zip(left, small.node_ids, strict=True)}}
    first_gateway = small.gateway_ids[0]
    knobs = schedule.knobs
    return msgspec.structs.replace(
        small,
        knobs=msgspec.structs.replace(
            knobs,
            drift_ppm=tuple(knobs.drift_ppm[index] for index in left) if knobs.drift_ppm else (),
            event_us=tuple(knobs.event_us[index] for index in left) if knobs.event_us else (),
        ),
        faults=tuple(
            kept for fault in schedule.faults if (kept := _renumber_fault(fault, new_ids)) is not None
        ),
        requests=tuple(
            msgspec.structs.replace(a, gateway=new_ids.get(a.gateway, first_gateway))
            for a in schedule.requests
        ),
        dialogues=tuple(
            msgspec.structs.replace(t, gateway=new_ids.get(t.gateway, first_gateway))
            for t in schedule.dialogues
        ),
        broken=tuple(new_ids[node] for node in schedule.broken if node in new_ids),
        old_nodes=tuple(new_ids[node] for node in schedule.old_nodes if node in new_ids),
    )


def _renumber_fault(fault: Fault, new_ids: dict[int, int]) -> Fault | None:
    """Return the fault with its nodes' new ids; None when a node that it needs is gone."""
    match fault:
        case Cut() | Slow():
            remaining = [pair for pair in fault.pairs if set(pair) <= new_ids.keys()]
            pairs = tuple((new_ids[first], new_ids[other]) for first, other in remaining)
            return msgspec.structs.replace(fault, pairs=pairs) if pairs else None
        case RandomStarvation():
            return fault
        case Reset():
            first, other = fault.pair
            whole = {first, other} <= new_ids.keys()
            return msgspec.structs.replace(fault, pair=(new_ids[first], new_ids[other])) if whole else None
        case _:
            has_node = fault.node in new_ids
            return msgspec.structs.replace(fault, node=new_ids[fault.node]) if has_node else None


def _reset_knobs(schedule: Schedule, still_fails: Fails) -> Schedule:
    """Set all knobs back to their defaults, or one after the other, and let no node stay broken."""
    calm = Knobs()
    names = Knobs.__struct_fields__
    for some in (names, *((name,) for name in names)):
        knobs = msgspec.structs.replace(schedule.knobs, **{name: getattr(calm, name) for name in some})
        candidate = msgspec.structs.replace(schedule, knobs=knobs)
        if candidate != schedule and still_fails(candidate):
            schedule = candidate
    candidate = msgspec.structs.replace(schedule, broken=())
    return candidate if candidate != schedule and still_fails(candidate) else schedule


def _shorten(schedule: Schedule, still_fails: Fails) -> Schedule:
    """Heal as soon after the last fault and the last client as the schedule still fails."""
    least = 1 + max(
        (first.at_ms for first in (*schedule.faults, *schedule.requests, *schedule.dialogues)), default=0
    )
    for quarters in range(4):
        chaos_ms = least + (schedule.chaos_ms - least) * quarters // 4
        candidate = msgspec.structs.replace(schedule, chaos_ms=chaos_ms)
        if chaos_ms < schedule.chaos_ms and still_fails(candidate):
            return candidate
    return schedule


def ddmin(items: Sequence[T], fails: Callable[[tuple[T, ...]], bool]) -> tuple[T, ...]:
    """Zeller's delta debugging: return a subset that fails, and of which no part tried can be left out."""
    kept = tuple(items)
    if kept and fails(()):
        return ()
    parts = 2
    while len(kept) >= 2:
        size = -(-len(kept) // parts)
        for start in range(0, len(kept), size):
            rest = kept[:start] + kept[start + size :]
            if rest and fails(rest):
                kept = rest
                parts = max(parts - 1, 2)
                break
        else:
            if size == 1:
                break
            parts = min(parts * 2, len(kept))
    return kept
