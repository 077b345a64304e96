"""Seeds in which single links break, in one or both directions, for all packets, for TCP or for UDP (L8, L9).

Each schedule says which gateways must serve their clients (I15), and how often the leader may change (I16).
"""

from __future__ import annotations

from msgspec.structs import replace

from tests.simulation.chance import Chance
from tests.simulation.clock import SECOND
from tests.simulation.schedule import (
    LEADER,
    Crash,
    Cut,
    Knobs,
    LinkRules,
    Schedule,
    ScheduledRequest,
    list_both_directions,
)
from tests.simulation.simulation import Simulation

GATEWAY = 101
OTHER_GATEWAY = 102
WORKER = 51
BREAKS_MS = (2500, 4500)
BROKEN_MS = 14_000
CHAOS_MS = 24_000
ASK_EVERY_MS = 700
QUIET_S = 5
"""Longer than two link checks: one that began before the healing may fail after it."""


def _break(draw, at_ms, node, others):
    """Break the links of one node to some others, all in the same way."""
    pairs = list_both_directions((node,), others)
    protocol = draw.pick(("all", "tcp", "udp"))
    directions = draw.pick((pairs, pairs[::2], pairs[1::2]))
    return Cut(at_ms, BROKEN_MS, directions, protocol == "udp", protocol == "tcp")


def _flap(draw, cut):
    """Repeat a cut with pauses until the faults end."""
    cuts = []
    at_ms = cut.at_ms
    while at_ms < CHAOS_MS:
        cuts.append(replace(cut, at_ms=at_ms, for_ms=draw.between(500, 8000)))
        at_ms += cuts[-1].for_ms + draw.between(300, 4000)
    return tuple(cuts)


def _gateway_to_leader(draw, shape, at_ms):
    """The link heals at last, and sometimes the gateway restarts before."""
    faults = [_break(draw, at_ms, GATEWAY, (LEADER,))]
    if draw.flip(0.3):
        faults.append(Crash(at_ms + 11_000, GATEWAY, 300))
    return replace(shape, faults=tuple(faults), link_rules=LinkRules((GATEWAY,), 1))


def _gateway_to_minority(draw, shape, at_ms):
    """The peer that would win the next election is unreached too."""
    cut = _break(draw, at_ms, GATEWAY, (4, 5))
    return replace(shape, peers=5, faults=(cut,), link_rules=LinkRules((GATEWAY,), 1))


def _flapping_link(draw, shape, at_ms):
    cuts = _flap(draw, _break(draw, at_ms, GATEWAY, (shape.peers,)))
    return replace(shape, faults=cuts, link_rules=LinkRules((GATEWAY,), 1))


def _gateway_without_tcp(draw, shape, at_ms):
    cut = Cut(at_ms, BROKEN_MS, list_both_directions((GATEWAY,), shape.peer_ids), channels_only=True)
    cuts = _flap(draw, cut) if draw.flip(0.5) else (cut,)
    return replace(shape, faults=cuts, link_rules=LinkRules((), 0))


def _no_live_gateway(draw, shape, at_ms):
    """The gateway dies while its link is broken, before a second check has failed."""
    crash = Crash(at_ms + draw.between(0, 1500), GATEWAY, CHAOS_MS, power=draw.flip(0.5))
    faults = (_break(draw, at_ms, GATEWAY, (LEADER,)), crash)
    return replace(shape, faults=faults, link_rules=LinkRules((), 0))


def _one_of_two_gateways(draw, shape, at_ms):
    cut = _break(draw, at_ms, GATEWAY, (LEADER,))
    return replace(shape, gateways=2, faults=(cut,), link_rules=LinkRules((OTHER_GATEWAY,), 0))


def _last_of_two_gateways(draw, shape, at_ms):
    faults = (Crash(at_ms, OTHER_GATEWAY, CHAOS_MS), _break(draw, at_ms, GATEWAY, (LEADER,)))
    return replace(shape, gateways=2, faults=faults, link_rules=LinkRules((GATEWAY,), 1))


def _other_link(draw, shape, at_ms):
    node, other = draw.pick(((1, LEADER), (WORKER, LEADER), (1, 2), (GATEWAY, 1)))
    cut = _break(draw, at_ms, node, (other,))
    return replace(shape, workers=1, faults=(cut,), link_rules=LinkRules((GATEWAY,), 0))


SCENARIOS = (
    _gateway_to_leader,
    _one_of_two_gateways,
    _gateway_without_tcp,
    _gateway_to_minority,
    _last_of_two_gateways,
    _other_link,
    _no_live_gateway,
    _flapping_link,
)


def generate(seed):
    """Make a schedule of one of the scenarios, in turn, with a steady stream of clients."""
    draw = Chance(seed).stream("links")
    knobs = Knobs(loss=draw.pick((0.0, 0.0, 0.02)), delay_us=draw.pick(((150, 500), (1000, 10_000))))
    shape = Schedule(seed, peers=draw.pick((3, 3, 5)), knobs=knobs, chaos_ms=CHAOS_MS)
    schedule = SCENARIOS[seed % len(SCENARIOS)](draw, shape, draw.between(*BREAKS_MS))
    times = range(BREAKS_MS[0], CHAOS_MS, ASK_EVERY_MS)
    requests = tuple(
        ScheduledRequest(at_ms, gateway, 50) for at_ms in times for gateway in schedule.link_rules.served
    )
    return replace(schedule, requests=requests)


def run_seed(seed):
    """Run one seed; return its violation, or an empty string."""
    return Simulation(generate(seed), validate_every=64, quiet_ns=QUIET_S * SECOND).run().violation
