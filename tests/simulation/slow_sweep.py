"""Seeds with lasting delay, loss or slow writes, on one node or on all, from none to beyond each timeout.

Consecutive seeds go through `CASES`. `progress_watch` checks each one's rules while the fault lasts.
"""

from __future__ import annotations

from itertools import permutations

from msgspec.structs import replace

from tests.simulation.chance import Chance
from tests.simulation.clock import SECOND
from tests.simulation.schedule import (
    LEADER,
    SUCCESSOR,
    Crash,
    Freeze,
    Knobs,
    Lossy,
    ProgressRules,
    Schedule,
    ScheduledRequest,
    Slow,
    SlowDisk,
    list_both_directions,
)
from tests.simulation.simulation import Simulation

GATEWAY = 101
WORKER = 51
BEGINS_MS = (2000, 3000)
CHAOS_MS = 20_000
ASK_EVERY_MS = 500
QUIET_S = 12
"""A HELLO from before the healing arrives up to 6 s after it, and the leader keeps its jobs for 5 s (W7)."""

ROUND_TRIPS_MS = (480, 0, 100, 250, 330, 380, 410, 600, 900, 1300, 2200, 3500, 6000)
LOSSES_PERCENT = (20, 0, 1, 5, 10, 30, 45, 60, 90)
FSYNCS_MS = (350, 0, 100, 250, 600, 1000, 1400, 2000, 5000, 20_000)
STALLS_MS = (50, 150, 280)


def _list_links(shape, node):
    return list_both_directions((node,), tuple(other for other in shape.node_ids if other != node))


def _delay(draw, at_ms, links, round_trip_ms):
    """Delay both directions, or only one, as a full queue does."""
    if draw.flip(0.5):
        return Slow(at_ms, CHAOS_MS, links, round_trip_ms // 2)
    return Slow(at_ms, CHAOS_MS, draw.pick((links[::2], links[1::2])), round_trip_ms)


def _depose_leader(draw, at_ms):
    """The leader returns during the election, soon after it, or not at all."""
    away_ms = draw.pick((1100, 3000, CHAOS_MS))
    return draw.pick((Freeze(at_ms, LEADER, away_ms), Crash(at_ms, LEADER, away_ms, power=draw.flip(0.5))))


def _slow_disk(draw, at_ms, node, fsync_ms):
    return SlowDisk(at_ms, node, (draw.pick((0, 1000, 1000)) * fsync_ms, 1000 * fsync_ms))


def _distant_leader(draw, shape, at_ms, round_trip_ms):
    is_harmless = round_trip_ms <= 100
    rules = ProgressRules(serves=True, elections_max=int(not is_harmless), is_harmless=is_harmless)
    return [_delay(draw, at_ms, _list_links(shape, LEADER), round_trip_ms)], rules


def _distant_follower(draw, shape, at_ms, round_trip_ms):
    """With five peers, a majority has good links also without the leader."""
    faults = [_delay(draw, at_ms, _list_links(shape, draw.pick((WORKER, SUCCESSOR))), round_trip_ms)]
    if shape.peers == 5:
        faults.append(_depose_leader(draw, at_ms + 6000))
    return faults, ProgressRules(serves=True, elections_max=len(faults) - 1)


def _all_distant(_draw, shape, at_ms, round_trip_ms):
    faults = [Slow(at_ms, CHAOS_MS, tuple(permutations(shape.node_ids, 2)), round_trip_ms // 2)]
    if round_trip_ms <= 330:
        return faults, ProgressRules(serves=True, elections_max=0, is_harmless=round_trip_ms <= 100)
    # With longer delays, measuring them and gossiping the result takes more than a client waits.
    reason = "`profile: slow`" if 400 < round_trip_ms <= 1300 else ""
    return faults, ProgressRules(reason=reason, elections_max=2 if round_trip_ms > 400 else 2 * shape.peers)


def _lossy_leader(_draw, shape, at_ms, percent):
    rules = ProgressRules(serves=True, elections_max=int(percent > 5), is_harmless=percent <= 1)
    return [Lossy(at_ms, _list_links(shape, LEADER), percent / 100)], rules


def _lossy_follower(draw, shape, at_ms, percent):
    links = _list_links(shape, draw.pick((WORKER, SUCCESSOR)))
    return [Lossy(at_ms, links, percent / 100)], ProgressRules(serves=True, elections_max=0)


def _all_lossy(_draw, shape, at_ms, percent):
    faults = [Lossy(at_ms, tuple(permutations(shape.node_ids, 2)), percent / 100)]
    if percent <= 5:
        return faults, ProgressRules(serves=True, elections_max=0, is_harmless=percent <= 1)
    return faults, ProgressRules()


def _one_slow_disk(draw, shape, at_ms, fsync_ms):
    """Only an election writes. Of five peers, a majority without the leader has good disks."""
    node = draw.pick((WORKER, GATEWAY, 1, SUCCESSOR, SUCCESSOR))
    is_needed = shape.peers == 3 and node not in {WORKER, GATEWAY}
    faults = [_slow_disk(draw, at_ms, node, fsync_ms), _depose_leader(draw, at_ms)]
    if is_needed and fsync_ms > 1000:
        return faults, ProgressRules()
    return faults, ProgressRules(serves=True, elections_max=1, is_harmless=fsync_ms <= 100)


def _all_slow_disks(draw, shape, at_ms, fsync_ms):
    faults = [_slow_disk(draw, at_ms, node, fsync_ms) for node in shape.node_ids]
    faults.append(_depose_leader(draw, at_ms))
    if fsync_ms > 1000:
        return faults, ProgressRules()
    return faults, ProgressRules(serves=True, elections_max=1, is_harmless=fsync_ms <= 100)


def _busy_hosts(draw, shape, at_ms, stall_ms):
    """All nodes wait for a CPU half of the time, on good links and disks."""
    faults = []
    for node in shape.node_ids:
        stall_at_ms = at_ms
        while stall_at_ms < CHAOS_MS:
            faults.append(Freeze(stall_at_ms, node, draw.between(1, stall_ms), draw.flip(0.5)))
            stall_at_ms += faults[-1].for_ms + draw.between(1, stall_ms)
    return faults, ProgressRules(serves=True, elections_max=0, is_harmless=True)


SCENARIOS = {
    _distant_leader: ROUND_TRIPS_MS,
    _all_slow_disks: FSYNCS_MS,
    _all_distant: ROUND_TRIPS_MS,
    _lossy_leader: LOSSES_PERCENT,
    _one_slow_disk: FSYNCS_MS,
    _distant_follower: ROUND_TRIPS_MS,
    _lossy_follower: LOSSES_PERCENT,
    _all_lossy: LOSSES_PERCENT,
    _busy_hosts: STALLS_MS,
}

CASES = [
    (scenario, levels[index])
    for index in range(max(map(len, SCENARIOS.values())))
    for scenario, levels in SCENARIOS.items()
    if index < len(levels)
]
"""Each scenario at each of its levels. The first level is the one that is most likely to find a defect."""


def generate(seed):
    """Make the schedule of one case, with a steady stream of clients."""
    draw = Chance(seed).stream("slow")
    knobs = Knobs(delay_us=draw.pick(((150, 500), (150, 500), (1000, 20_000))))
    shape = Schedule(seed, peers=draw.pick((3, 3, 5)), workers=1, knobs=knobs, chaos_ms=CHAOS_MS)
    scenario, level = CASES[seed % len(CASES)]
    faults, rules = scenario(draw, shape, draw.between(*BEGINS_MS), level)
    times = range(BEGINS_MS[0], CHAOS_MS, ASK_EVERY_MS)
    requests = tuple(ScheduledRequest(at_ms, GATEWAY, 50) for at_ms in times)
    return replace(shape, faults=tuple(faults), requests=requests, progress_rules=rules)


def run_seed(seed):
    """Run one seed; return its violation, or an empty string."""
    return Simulation(generate(seed), validate_every=64, quiet_ns=QUIET_S * SECOND).run().violation
