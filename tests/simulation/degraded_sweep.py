"""Seeds with a steady load in which hosts are degraded for long, and at least one stays healthy (I17, I18).

Each client must get the result of a healthy cluster. Without other faults, the leader must also eject a
degraded worker in time, and readmit it after its repair.
"""

from __future__ import annotations

import msgspec

from cluster.wire.jobs import JobResult, Verdict
from tests.simulation.chance import Chance, Stream
from tests.simulation.clock import MS, SECOND
from tests.simulation.dialogue_programs import STEADY
from tests.simulation.schedule import (
    LEADER,
    BadDisk,
    Crash,
    DamagedJdk,
    Fault,
    Knobs,
    Reset,
    Schedule,
    ScheduledDialogue,
    ScheduledRequest,
    Starve,
    Stop,
)
from tests.simulation.simulation import Simulation
from tests.simulation.violation import require

DEGRADED_AT_MS = 2000
DEGRADED_MS = 15_000
ASK_EVERY_MS = 200
QUIET_NS = 25 * SECOND
"""Longer than the backoff that a worker reaches in `DEGRADED_MS`."""


def generate(seed: int) -> Schedule:
    """Make a schedule with one to three degraded hosts, and often an election, resets and dialogues."""
    draw = Chance(seed).stream("degraded sweep")
    shape = Schedule(seed=seed, peers=3, workers=draw.between(0, 1), chaos_ms=DEGRADED_AT_MS + DEGRADED_MS)
    nodes = (*shape.peer_ids, *shape.worker_ids)
    degraded = draw.sample(nodes, draw.pick((1, 1, 2, len(nodes) - 1)))
    is_calm = draw.flip(0.5)
    faults = [_degrade(draw, node, may_fill_disk=is_calm) for node in degraded]
    if not is_calm:
        at_ms = draw.between(DEGRADED_AT_MS, 10_000)
        faults.append(draw.pick((Stop, Crash))(at_ms, LEADER, 500))
        faults += [Reset(draw.between(DEGRADED_AT_MS, 10_000), (LEADER, node)) for node in degraded]
    gateway = shape.gateway_ids[0]
    moments = range(DEGRADED_AT_MS, shape.chaos_ms, ASK_EVERY_MS)
    dialogues = tuple(
        ScheduledDialogue(DEGRADED_AT_MS + 100 * number, gateway, STEADY, 4, 700, 20) for number in (1, 2)
    )
    return msgspec.structs.replace(
        shape,
        knobs=Knobs(leader_slots=draw.between(0, 1)),
        faults=tuple(faults),
        requests=tuple(ScheduledRequest(at_ms, gateway, draw.pick((20, 20, 20, 80))) for at_ms in moments),
        dialogues=() if is_calm else dialogues,
    )


def _degrade(draw: Stream, node: int, *, may_fill_disk: bool) -> Fault:
    """Draw a fault. A full disk comes without an election, in which it would cost a vote."""
    faults = (
        Starve(DEGRADED_AT_MS, DEGRADED_MS, node, draw.pick((10, 40))),
        DamagedJdk(DEGRADED_AT_MS, DEGRADED_MS, node),
        BadDisk(DEGRADED_AT_MS, DEGRADED_MS, node, "full"),
    )
    return draw.pick(faults if may_fill_disk else faults[:2])


class DegradedSimulation(Simulation):
    """A simulation with the further checks that its schedules allow."""

    def _run_faults(self) -> None:
        self._ever_ejected: set[int] = set()
        for at_ms in range(DEGRADED_AT_MS, self.schedule.chaos_ms, 500):
            self.cluster.call_at(at_ms * MS, lambda: self._ever_ejected.update(self._list_ejected()))
        super()._run_faults()
        if len(self.schedule.faults) == 1:
            leader = self.find_leader()
            assert leader is not None
            node = getattr(self.schedule.faults[0], "node", LEADER)
            require(node in {leader[0], *self._ever_ejected}, f"I18 degraded worker {node} was never ejected")

    def _list_ejected(self) -> list[int]:
        incarnations = (host.incarnation for host in self.cluster.hosts.values() if host.incarnation)
        schedulers = filter(None, (incarnation.core.work.scheduler for incarnation in incarnations))
        return [ejection.node for scheduler in schedulers for ejection in scheduler.ejections]

    def _check_no_work_left(self) -> None:
        super()._check_no_work_left()
        require(not self._list_ejected(), f"I18 workers {self._list_ejected()} are repaired, and ejected")
        degraded = {fault.node for fault in self.schedule.faults if isinstance(fault, _DEGRADATIONS)}
        require(self._ever_ejected <= degraded, f"I18 of {self._ever_ejected}, only {degraded} were degraded")
        loses_a_node = any(isinstance(fault, Stop | Crash) for fault in self.schedule.faults)
        if len(degraded) + loses_a_node == self.schedule.peers + self.schedule.workers:
            return  # the only healthy worker may have been down
        for number, request in self.cluster.checks.requests.items():
            is_ok = isinstance(request.result, JobResult) and request.result.verdict is Verdict.OK
            require(is_ok or request.abandoned, f"I17 request {number} ended with {request.result}")


_DEGRADATIONS = (Starve, DamagedJdk, BadDisk)


def simulate(seed: int) -> Simulation:
    """Return the simulation of a seed."""
    return DegradedSimulation(generate(seed), validate_every=16, quiet_ns=QUIET_NS)
