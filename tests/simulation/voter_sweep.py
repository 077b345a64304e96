"""Seeds in which an operator changes the voters, among the faults of the ordinary sweep (R1-R7)."""

from __future__ import annotations

from msgspec.structs import replace

from tests.simulation.chance import Chance
from tests.simulation.clock import SECOND
from tests.simulation.generate import CHAOS_MS, draw_faults, draw_knobs, draw_requests
from tests.simulation.schedule import LEADER, Candidacy, Crash, Cut, Schedule, VoterChange
from tests.simulation.simulation import Simulation

NEW_PEERS_SHARE = 0.25
"""Share of the seeds without a stamp. Their new peers need 10 s for a vote, so most faults come later."""

STALE_CANDIDATE_SHARE = 0.2
"""Share of the seeds in which a peer hears no news, and keeps proposing itself with its old list."""

REJOIN_MS = 11_500

QUIET_S = 8
"""Longer than the wait for a gateway to claim its jobs (W7), so that all work ends."""


def generate(seed: int) -> Schedule:
    """Return a schedule with up to five targets; each may interrupt the change towards the previous one."""
    chance = Chance(seed)
    draw = chance.stream("voter changes")
    shape = Schedule(seed, peers=draw.pick((3, 4, 4, 5)), workers=int(draw.flip(0.2)))

    def draw_voters() -> tuple[int, ...]:
        return tuple(sorted(draw.sample(shape.peer_ids, draw.between(1, shape.peers))))

    has_new_peers = draw.flip(NEW_PEERS_SHARE)
    delay_ms = REJOIN_MS if has_new_peers and draw.flip(0.7) else 0
    chaos_ms = delay_ms + CHAOS_MS
    faults = list(draw_faults(chance, shape))
    if draw.flip(0.3):
        node = draw.pick(shape.peer_ids)
        faults.append(Crash(draw.between(1000, CHAOS_MS - 400), node, 500, power=True, wipe=True))
    faults = [replace(fault, at_ms=delay_ms + fault.at_ms) for fault in faults]
    if draw.flip(0.3):
        faults.append(
            Crash(draw.between(200, 1500), draw.pick(shape.peer_ids), chaos_ms)
        )  # misses all changes
    candidacies = []
    if draw.flip(STALE_CANDIDATE_SHARE):
        stale = draw.pick(shape.peer_ids)
        inbound = tuple((node, stale) for node in shape.node_ids if node != stale)
        faults.append(Cut(delay_ms + 400, draw.between(2000, CHAOS_MS), inbound))
        faults.append(Crash(delay_ms + draw.between(1500, CHAOS_MS - 2000), LEADER, 1000))
        candidacies = [Candidacy(at_ms, stale) for at_ms in range(delay_ms + 1000, chaos_ms - 1000, 300)]
    moments = sorted(delay_ms + draw.between(600, CHAOS_MS - 100) for _ in range(draw.between(1, 4)))
    requests = draw_requests(chance.stream("asks"), shape)
    return replace(
        shape,
        knobs=draw_knobs(chance.stream("knobs"), len(shape.node_ids), bounded=True),
        faults=tuple(sorted(faults, key=lambda fault: fault.at_ms)),
        requests=tuple(replace(request, at_ms=delay_ms + request.at_ms) for request in requests),
        chaos_ms=chaos_ms,
        first_voters=draw_voters(),
        candidacies=tuple(candidacies),
        stamped=not has_new_peers,
        voter_changes=tuple(VoterChange(at_ms, draw_voters()) for at_ms in (500, *moments)),
    )


def run_seed(seed: int) -> str:
    """Run one seed; return its violation, or an empty string."""
    return Simulation(generate(seed), validate_every=32, quiet_ns=QUIET_S * SECOND).run().violation
