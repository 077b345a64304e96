"""Makes a schedule from a seed, by swarm testing: each seed has some classes of faults and not the others."""

from __future__ import annotations

from collections.abc import Callable

from tests.simulation import degraded_hosts, dialogues, releases, runtimes
from tests.simulation.chance import Chance, Stream
from tests.simulation.long_chaos import lengthen
from tests.simulation.schedule import (
    LEADER,
    BadDisk,
    Crash,
    Cut,
    DiskFault,
    Fault,
    Freeze,
    Knobs,
    Reset,
    Schedule,
    ScheduledRequest,
    Slow,
    Stop,
    WallStep,
    list_both_directions,
)

DRIFT_MAX_PPM = 30_000
"""The drift that the shipped profiles allow for: 3 %."""

EXCESSIVE_DRIFT_PPM = 400_000
"""The drift beyond that bound, in seeds that promise only I5."""

CHAOS_MS = 7000
"""Time with faults, except in a small share of the seeds (`long_chaos`)."""

SPARSE_SHARE = 0.08
"""Probability of each class of faults in a fifth of the seeds, so that single causes occur alone."""


def generate(seed: int, *, peers: int = 0) -> Schedule:
    """The schedule of a seed; `peers` is 3 or 5 when not given."""
    chance = Chance(seed)
    draw = chance.stream("shape")
    peers = peers or (5 if draw.flip(0.6) else 3)
    bare = Schedule(
        seed=seed,
        peers=peers,
        workers=draw.between(0, 1),
        gateways=draw.between(1, 2),
        new=draw.flip(0.05),
    )
    bounded = not draw.flip(0.1)
    faults = draw_faults(chance, bare)
    broken = draw.sample(bare.peer_ids, (peers - 1) // 2) if draw.flip(0.15) else ()
    if broken and draw.flip(0.5):
        broken = (LEADER, *broken[1:])
    if bare.new or any(isinstance(fault, Crash) and fault.wipe for fault in faults):
        broken = ()  # a missing vote and a broken node together may be more than a minority
    short = Schedule(
        seed=seed,
        peers=peers,
        workers=bare.workers,
        gateways=bare.gateways,
        knobs=draw_knobs(chance.stream("knobs"), len(bare.node_ids), bounded=bounded),
        faults=faults,
        requests=draw_requests(chance.stream("asks"), bare),
        chaos_ms=CHAOS_MS,
        broken=broken,
        bounded=bounded,
        new=bare.new,
    )
    mixed = dialogues.mix(chance, runtimes.mix(chance, releases.mix(chance, lengthen(chance, short))))
    return degraded_hosts.mix(chance, mixed)


def draw_knobs(draw: Stream, nodes: int, *, bounded: bool) -> Knobs:
    drift = DRIFT_MAX_PPM if bounded else EXCESSIVE_DRIFT_PPM
    has_no_drift = draw.flip(0.3) and bounded  # seeds without the bound always have drift
    has_slow_events = draw.flip(0.15)
    return Knobs(
        loss=(0.0, 0.0, 0.02, 0.1, 0.2, 0.3)[draw.between(0, 5)],
        duplicate=(0.0, 0.0, 0.02, 0.2)[draw.between(0, 3)],
        delay_us=((150, 500), (150, 500), (200, 3000), (1000, 30_000))[draw.between(0, 3)],
        tail=(0.0, 0.001, 0.02)[draw.between(0, 2)],
        tail_ms=(50, 400, 3000)[draw.between(0, 2)],
        queue=(500, 500, 20)[draw.between(0, 2)],
        buffer=(200, 200, 10)[draw.between(0, 2)],
        disk_us=((800, 1400), (800, 1400), (5000, 30_000))[draw.between(0, 2)],
        drift_ppm=tuple(
            0 if has_no_drift else _draw_drift(draw, drift, bounded=bounded) for _ in range(nodes)
        ),
        event_us=tuple(draw.between(50, 600) if has_slow_events else 0 for _ in range(nodes)),
        stuck_s=(8, 3)[draw.between(0, 1)],
    )


def _draw_drift(draw: Stream, maximum: int, *, bounded: bool) -> int:
    """Draw a drift in parts per million; without the bound a clock is as fast or as slow as possible."""
    return draw.between(-maximum, maximum) if bounded else draw.pick((-maximum, maximum))


def draw_requests(draw: Stream, shape: Schedule) -> tuple[ScheduledRequest, ...]:
    count = draw.between(2, 24)
    return tuple(
        ScheduledRequest(
            at_ms=draw.between(50, CHAOS_MS - 50),
            gateway=draw.pick(shape.gateway_ids),
            run_ms=(5, 50, 400, 1500)[draw.between(0, 3)],
            disconnect_ms=draw.between(1, 1500) if draw.flip(0.15) else 0,
            cache_group=draw.between(1, 3) if draw.flip(0.15) else 0,
        )
        for _ in range(count)
    )


def draw_faults(chance: Chance, shape: Schedule) -> tuple[Fault, ...]:
    draw = chance.stream("swarm")
    faults: list[Fault] = []
    share = SPARSE_SHARE if draw.flip(0.2) else 0.35
    for name, make in _FAULT_CLASSES.items():
        active = draw.flip(share)
        maximum = draw.between(1, 4)
        if active and not (shape.new and name == "wipe"):  # N5: a vote can't be lost before it is gained
            stream = chance.stream(name)
            for _ in range(maximum):
                faults.extend(make(stream, shape))
    return tuple(sorted(faults, key=lambda fault: fault.at_ms))


def _draw_start(draw: Stream) -> int:
    return draw.between(20, CHAOS_MS - 400)


def _draw_voter(draw: Stream, shape: Schedule) -> int:
    """Draw a voter: half the time the leader of that moment, where a fault has the most effect."""
    return LEADER if draw.flip(0.5) else draw.pick(shape.peer_ids)


def _crash(draw: Stream, shape: Schedule) -> list[Fault]:
    node = draw.pick(shape.node_ids) if draw.flip(0.3) else _draw_voter(draw, shape)
    return [Crash(_draw_start(draw), node, draw.between(20, 2500), power=draw.flip(0.5))]


def _crash_all(draw: Stream, shape: Schedule) -> list[Fault]:
    """Crash many voters at nearly the same time, often by a power cut: this finds writes without fsync."""
    at = _draw_start(draw)
    power = draw.flip(0.7)
    chosen = draw.sample(shape.peer_ids, draw.between(2, shape.peers))
    return [Crash(at + draw.between(0, 5), node, draw.between(20, 300), power=power) for node in chosen]


def _wipe(draw: Stream, shape: Schedule) -> list[Fault]:
    """Lose a disk: the same voter's each time, so that the others remain a majority that may vote."""
    return [
        Crash(_draw_start(draw), 1 + shape.seed % shape.peers, draw.between(20, 1800), power=True, wipe=True)
    ]


def _stop(draw: Stream, shape: Schedule) -> list[Fault]:
    """Stop a voter, or sometimes a gateway, which refuses new clients meanwhile (W10)."""
    node = draw.pick(shape.gateway_ids) if draw.flip(0.2) else _draw_voter(draw, shape)
    return [Stop(_draw_start(draw), node, draw.between(50, 1500))]


def _freeze(draw: Stream, shape: Schedule) -> list[Fault]:
    length = (60, 300, 700, 1500, 3500)[draw.between(0, 4)]
    node = draw.pick(shape.node_ids) if draw.flip(0.3) else _draw_voter(draw, shape)
    return [Freeze(_draw_start(draw), node, draw.between(length // 2, length), timers_first=draw.flip(0.5))]


def _freeze_repeatedly(draw: Stream, shape: Schedule) -> list[Fault]:
    """One node's loop is late again and again."""
    node = _draw_voter(draw, shape)
    start = _draw_start(draw)
    return [Freeze(start + 150 * i, node, draw.between(20, 120), timers_first=i % 2 == 0) for i in range(5)]


def _draw_duration(draw: Stream) -> int:
    return (100, 450, 800, 1500, 4000)[draw.between(0, 4)] * draw.between(60, 100) // 100


def _cut_one_way(draw: Stream, shape: Schedule) -> list[Fault]:
    target = _draw_voter(draw, shape)
    chosen = draw.sample(
        tuple(n for n in shape.node_ids if n != target), draw.between(1, len(shape.node_ids) - 1)
    )
    pairs = tuple((target, n) if draw.flip(0.5) else (n, target) for n in chosen)
    return [Cut(_draw_start(draw), _draw_duration(draw), pairs, datagrams_only=draw.flip(0.4))]


def _isolate_one_way(draw: Stream, shape: Schedule) -> list[Fault]:
    """Cut one node's links so that it hears no other node, or no other node hears it."""
    target = _draw_voter(draw, shape)
    can_send = draw.flip(0.5)
    pairs = tuple((target, n) if can_send else (n, target) for n in shape.node_ids if n != target)
    return [Cut(_draw_start(draw), _draw_duration(draw), pairs, datagrams_only=draw.flip(0.4))]


def _partition(draw: Stream, shape: Schedule) -> list[Fault]:
    chosen = draw.sample(shape.node_ids, draw.between(1, len(shape.node_ids) - 1))
    rest = tuple(n for n in shape.node_ids if n not in chosen)
    return [Cut(_draw_start(draw), _draw_duration(draw), list_both_directions(chosen, rest))]


def _partition_with_bridge(draw: Stream, shape: Schedule) -> list[Fault]:
    """Cut the voters into two halves; only one voter is connected to both."""
    shuffled = draw.sample(shape.peer_ids, shape.peers)
    half = shape.peers // 2
    return [
        Cut(
            _draw_start(draw),
            _draw_duration(draw),
            list_both_directions(shuffled[:half], shuffled[half + 1 :]),
        )
    ]


def _cut_pair(draw: Stream, shape: Schedule) -> list[Fault]:
    target, other = draw.sample(shape.peer_ids, 2)
    return [Cut(_draw_start(draw), _draw_duration(draw), ((target, other), (other, target)))]


def _slow_down(draw: Stream, shape: Schedule) -> list[Fault]:
    target = _draw_voter(draw, shape)
    pairs = list_both_directions((target,), tuple(n for n in shape.node_ids if n != target))
    return [Slow(_draw_start(draw), _draw_duration(draw), pairs, (20, 120, 350, 700)[draw.between(0, 3)])]


def _reset(draw: Stream, shape: Schedule) -> list[Fault]:
    target, other = draw.sample(shape.node_ids, 2)
    target = LEADER if draw.flip(0.5) else target
    return [Reset(_draw_start(draw), (target, other)) for _ in range(draw.between(1, 4))]


def _cut_voters_in_turn(draw: Stream, shape: Schedule) -> list[Fault]:
    """Cut each voter off from the leader at its own moment, for about as long as leases and guards last.

    Long faults do not reveal a wrong lease. This does: one voter whose guard is over, another that has only
    just acknowledged a heartbeat, and a third that restarts in between.
    """
    at = _draw_start(draw)
    faults = list[Fault]()
    for peer in shape.peer_ids:
        start = at + draw.between(0, 900)
        length = draw.between(250, 1100)
        faults.append(Cut(start, length, ((LEADER, peer),), datagrams_only=draw.flip(0.8)))
        how = draw.between(0, 3)
        later = start + draw.between(0, 150)
        if how <= 1:
            faults.append(Reset(later, (LEADER, peer)))
        elif how == 2:
            faults.append(Crash(later, peer, draw.between(20, 80)))
    return faults


def _cut_minority_then_majority(draw: Stream, shape: Schedule) -> list[Fault]:
    """Cut a minority off from the leader for long, then those that its lease rests on; these know at once.

    A voter of that minority may then ask the others, which have only just acknowledged a heartbeat, for their
    promises: their guard must hold (L4).
    """
    at = _draw_start(draw)
    second = draw.between(620, 1000)
    shuffled = draw.sample(shape.peer_ids, shape.peers)
    faults: list[Fault] = []
    for place, peer in enumerate(shuffled):
        long_lost = place < (shape.peers + 1) // 2  # the leader may be among them
        start = at if long_lost else at + second
        faults.append(Cut(start, 1600 if long_lost else 700, ((LEADER, peer),), datagrams_only=True))
        if not long_lost:
            faults.append(Reset(start + draw.between(0, 20), (LEADER, peer)))
    return faults


def _leave_half_open(draw: Stream, shape: Schedule) -> list[Fault]:
    """Cut a node's way to the leader, which it still hears; then reset the channel between them."""
    at = _draw_start(draw)
    length = draw.between(100, 1200)
    nodes = shape.gateway_ids if draw.flip(0.7) else shape.node_ids
    target = draw.pick(nodes)
    return [Cut(at, length, ((target, LEADER),)), Reset(at + length - 10, (LEADER, target))]


def _reset_repeatedly(draw: Stream, shape: Schedule) -> list[Fault]:
    """Reset the leader's channels to all other nodes again and again, though no node is lost (M13)."""
    at = _draw_start(draw)
    every = draw.between(100, 400)
    others = (*shape.peer_ids, *shape.worker_ids)
    return [Reset(at + every * i, (LEADER, other)) for i in range(4) for other in others]


def _break_disk(draw: Stream, shape: Schedule) -> list[Fault]:
    kinds: tuple[DiskFault, ...] = ("error", "full", "slow")
    kind = kinds[draw.between(0, 2)]
    return [BadDisk(_draw_start(draw), draw.between(200, 2500), _draw_voter(draw, shape), kind)]


def _step_wall_clock(draw: Stream, shape: Schedule) -> list[Fault]:
    return [WallStep(_draw_start(draw), draw.pick(shape.node_ids), draw.between(0, 7200))]


_FAULT_CLASSES: dict[str, Callable[[Stream, Schedule], list[Fault]]] = {
    "crash": _crash,
    "crash_all": _crash_all,
    "wipe": _wipe,
    "stop": _stop,
    "freeze": _freeze,
    "hiccups": _freeze_repeatedly,
    "one_way": _cut_one_way,
    "deaf": _isolate_one_way,
    "partition": _partition,
    "bridge": _partition_with_bridge,
    "pair": _cut_pair,
    "slow": _slow_down,
    "reset": _reset,
    "resets": _reset_repeatedly,
    "siege": _cut_voters_in_turn,
    "last_straw": _cut_minority_then_majority,
    "half_open": _leave_half_open,
    "disk": _break_disk,
    "wall": _step_wall_clock,
}
