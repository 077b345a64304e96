"""Makes a small share of the seeds last longer than clients wait, and than a vote takes to be regained.

The seed's other faults are moved apart: the first ones stay where they are, the rest come at the end, and the
middle is long enough for ten seconds of one situation (W11, N5).
"""

from __future__ import annotations

from typing import TypeVar

import msgspec

from tests.simulation.chance import Chance, Stream
from tests.simulation.schedule import (
    LEADER,
    Crash,
    Cut,
    Fault,
    Knobs,
    Schedule,
    ScheduledRequest,
    list_both_directions,
)

SHARE = 0.03

LONG_MS = 25_000

DEADLINE_S = 12
"""Deadline of a job in half of these seeds: a longer program is stopped, and its client told so (W4)."""

ENDLESS_MS = 18_000

_Scheduled = TypeVar("_Scheduled", Fault, ScheduledRequest)


def lengthen(chance: Chance, short: Schedule) -> Schedule:
    """Return the same schedule, or now and then a long one made from it; its random draws are separate."""
    draw = chance.stream("long")
    if not draw.flip(SHARE):
        return short
    late = draw.flip(0.3)
    kind = draw.between(0, 3)
    shift = LONG_MS - short.chaos_ms
    until = 0 if late else short.chaos_ms // 2
    faults = [_shift(fault, shift if fault.at_ms >= until else 0) for fault in short.faults]
    requests = [_shift(request, shift if late else draw.between(0, shift)) for request in short.requests]
    if kind >= 2 and not short.new:  # N5: a vote can't be lost before it is gained
        faults += _draw_disk_loss(draw, short)
        broken: tuple[int, ...] = ()  # a missing vote and a broken node may be more than a minority
    else:
        at = draw.between(1500, 10_000)
        length = draw.between(10_500, 14_000)
        faults += _draw_long_outage(draw, short, at, length)
        requests += _draw_requests(draw, short, at + 300, 5, 50)
        broken = short.broken
    deadline_s = Knobs().deadline_s
    if draw.flip(0.5):
        deadline_s = DEADLINE_S
        requests += _draw_requests(draw, short, 500, 2, ENDLESS_MS)
    return msgspec.structs.replace(
        short,
        knobs=msgspec.structs.replace(short.knobs, deadline_s=deadline_s),
        faults=tuple(sorted(faults, key=lambda fault: fault.at_ms)),
        requests=tuple(requests),
        chaos_ms=LONG_MS,
        broken=broken,
    )


def _shift(item: _Scheduled, by_ms: int) -> _Scheduled:
    return msgspec.structs.replace(item, at_ms=item.at_ms + by_ms)


def _draw_requests(draw: Stream, shape: Schedule, at: int, count: int, run_ms: int) -> list[ScheduledRequest]:
    """Make `count` clients that come within two seconds."""
    gateways = shape.gateway_ids
    return [ScheduledRequest(at + draw.between(0, 2000), draw.pick(gateways), run_ms) for _ in range(count)]


def _draw_long_outage(draw: Stream, shape: Schedule, at: int, length: int) -> list[Fault]:
    """Leave no majority, or cut a gateway off from all others, for longer than a client waits (W11)."""
    how = draw.between(0, 2)
    shuffled = draw.sample(shape.peer_ids, shape.peers)
    minority = (shape.peers - 1) // 2
    if how == 0:
        return [Crash(at + draw.between(0, 200), node, length) for node in shuffled[minority:]]
    if how == 1:
        parts = (shuffled[:minority], shuffled[minority : 2 * minority], shuffled[2 * minority :])
        pairs = tuple(
            p for i in range(3) for other in parts[i + 1 :] for p in list_both_directions(parts[i], other)
        )
        return [Cut(at, length, pairs)]
    gateway = draw.pick(shape.gateway_ids)
    return [
        Cut(at, length, list_both_directions((gateway,), tuple(n for n in shape.node_ids if n != gateway)))
    ]


def _draw_disk_loss(draw: Stream, shape: Schedule) -> list[Fault]:
    """Lose a disk early, and later crash so many others that no epoch can begin without that voter (N5)."""
    lost = 1 + shape.seed % shape.peers  # as in `generate`, so that two votes are never lost at once
    at = draw.between(18_000, 22_000)
    gone = (LEADER, *draw.sample(tuple(n for n in shape.peer_ids if n != lost), (shape.peers - 1) // 2 - 1))
    return [
        Crash(draw.between(300, 2000), lost, draw.between(20, 1800), power=True, wipe=True),
        *(Crash(at, node, draw.between(1500, 4000), power=draw.flip(0.5)) for node in gone),
    ]
