"""Seeds with large inputs, outputs and a shared jar on slow links, and losses during transfers (W19, W20).

The gateway's own `ShardingSubmitter` sends the jobs. Every client that stays must get its result. In a seed
without faults, small jobs are also quick, and the jar travels to each worker once.
"""

from __future__ import annotations

import enum
import itertools

import msgspec

from twisted.internet.defer import execute, succeed
from twisted.internet.task import Clock

from cluster.core import effects as fx
from cluster.core import events as ev
from cluster.gateway.core_bridge import CoreBridge, JobResponse, SubmitOptions, ignore_cancellation
from cluster.gateway.server.offloader import Offloader
from cluster.gateway.sharding.submitter import ShardingSubmitter
from cluster.wire.jobs import Input, JobResult, Program, Source, Upload, Verdict
from cluster.wire.messages import Submit
from tests.simulation.chance import Chance
from tests.simulation.clock import MS
from tests.simulation.cluster import Cluster
from tests.simulation.faults import Faults
from tests.simulation.host import Host, Incarnation
from tests.simulation.request import Request
from tests.simulation.schedule import Crash, Fault, Reset, Schedule
from tests.simulation.slow_channels import SlowChannels
from tests.simulation.violation import require

GATEWAY = 101
FIRST_LEADER = 3
BYTES_PER_S = 500_000
PAYLOAD = bytes(1_000_000)
"""Takes two seconds on each link."""

JAR = Upload("files", "a" * 64, name="library.jar", size=len(PAYLOAD), jar=True)

START_MS = 3000
LOAD_MS = 12_000
END_MS = 70_000
STEP_MS = 50
SMALL_JOB_MAX_MS = 1000


class Load(enum.StrEnum):
    """The large part of a job."""

    NOTHING = enum.auto()
    INPUT = enum.auto()
    OUTPUT = enum.auto()
    JAR = enum.auto()


JOB_COUNTS = {Load.INPUT: 4, Load.OUTPUT: 6, Load.JAR: 8}


class TransferCluster(Cluster):
    """A cluster whose workers store uploads, and whose gateway has a submitter."""

    def __init__(self, schedule: Schedule) -> None:
        super().__init__(schedule, validate_every=4)
        self.channels = SlowChannels(self, BYTES_PER_S)
        self.clock = Clock()
        ids = itertools.count(1)
        self._bridge = CoreBridge(self._feed_gateway, lambda: f"{next(ids):08x}{0:024x}")
        self.submitter = ShardingSubmitter(
            self._bridge,
            self.clock,
            lambda: 1,
            60.0,
            lambda _hashes: succeed([PAYLOAD]),
            Offloader(self.clock, execute),
        )
        self.jar_holders: set[int] = set()
        self.jar_copies = 0
        self.waiting_clients: set[int] = set()
        self.failures: list[str] = []
        self.slowest_small_ms = 0

    def submit(self, number: int, load: Load, leave_after_ms: int) -> None:
        """Send a client's job. With a time of 0, the client waits for the response."""
        program = Program(
            (Source("Main.java", f"{load} 50 {number}"),),
            inputs=(Input(stdin=PAYLOAD if load is Load.INPUT else b""),),
            uploads=(JAR,) if load is Load.JAR else (),
        )
        self.waiting_clients.add(number)
        done = self.submitter.submit(program, SubmitOptions(read_cache=False, write_cache=False))
        done.addCallback(self._on_response, load, self.now).addErrback(ignore_cancellation)
        done.addCallback(lambda _result: self.waiting_clients.remove(number))
        if leave_after_ms:
            self.call_at(self.now + leave_after_ms * MS, done.cancel)

    def _on_response(self, response: JobResponse, load: Load, sent_at: int) -> None:
        result = response.result
        if not isinstance(result, JobResult) or result.verdict is not Verdict.OK:
            self.failures.append(result.message)
        elif load is Load.NOTHING:
            self.slowest_small_ms = max(self.slowest_small_ms, (self.now - sent_at) // MS)

    def _feed_gateway(self, event: ev.Event) -> None:
        host = self.hosts[GATEWAY]
        assert host.incarnation is not None
        if isinstance(event, ev.RequestArrived):
            text = event.program.sources[0].text
            request = Request(GATEWAY, host.incarnation.boot, text, event.job_id, self.now)
            self.checks.clients.add(event.request, request)
        self.call_at(self.now, self.deliver, host, host.incarnation, event)

    def _perform_other(self, host: Host, incarnation: Incarnation, effect: fx.Effect) -> None:
        super()._perform_other(host, incarnation, effect)
        if isinstance(effect, fx.Respond):
            self._bridge.answered(effect)
        elif isinstance(effect, fx.StreamProgress):
            self._bridge.show(effect)
        elif isinstance(effect, fx.SendFrame) and isinstance(effect.frame, Submit):
            self.jar_copies += len(effect.frame.job.program.contents)

    def _start_run(self, host: Host, incarnation: Incarnation, effect: fx.StartRun) -> None:
        job = effect.job
        if job.program.contents:
            self.jar_holders.add(host.id)
            self.call_at(
                self.now, self.deliver, host, incarnation, ev.RunProgressed(job.id, has_uploads=True)
            )
        if job.program.uploads and host.id not in self.jar_holders:
            missing = JobResult(Verdict.INTERNAL_ERROR, "the jar is missing", missing=(JAR.sha256,))
            self.call_at(self.now + MS, self.deliver, host, incarnation, ev.RunFinished(job.id, missing))
        else:
            super()._start_run(host, incarnation, effect)

    def deliver(
        self, host: Host, incarnation: Incarnation, event: ev.Event, *, datagram: bool = False
    ) -> None:
        """Add the large output to the results of the programs that write one."""
        if isinstance(event, ev.RunFinished) and event.outcome.runs:
            (run,) = event.outcome.runs
            if (run.value or b"").startswith(Load.OUTPUT.encode()):
                run = msgspec.structs.replace(run, stdout=PAYLOAD)
                event = ev.RunFinished(event.job, msgspec.structs.replace(event.outcome, runs=(run,)))
        super().deliver(host, incarnation, event, datagram=datagram)


def generate(seed: int) -> Schedule:
    """Return a seed's cluster. In three of four seeds, it loses a node or a channel during the transfers."""
    draw = Chance(seed).stream("transfer faults")
    at_ms = START_MS + draw.between(100, 5000)
    choices: tuple[tuple[Fault, ...], ...] = (
        (),
        (Crash(at_ms, FIRST_LEADER, draw.pick((500, 8000)), power=draw.flip(0.5)),),
        (Crash(at_ms, draw.between(1, 2), draw.pick((500, 8000)), power=draw.flip(0.5)),),
        (Reset(at_ms, (FIRST_LEADER, draw.pick((1, 2, GATEWAY)))),),
    )
    return Schedule(seed, peers=3, workers=draw.between(0, 1), faults=choices[seed % 4], chaos_ms=END_MS)


def simulate(seed: int) -> TransferCluster:
    """Run a seed, and check it. Twelve consecutive seeds combine each load with each fault."""
    schedule = generate(seed)
    cluster = TransferCluster(schedule)
    for host in cluster.hosts.values():
        cluster.call_at(0, cluster.start, host)
    Faults(cluster).schedule_all()
    draw = Chance(seed).stream("transfer clients")
    load = list(JOB_COUNTS)[seed % len(JOB_COUNTS)]
    for number in range(JOB_COUNTS[load]):
        leave_after_ms = draw.between(1, 5000) if schedule.faults and draw.flip(0.25) else 0
        cluster.call_at((START_MS + draw.between(0, 500)) * MS, cluster.submit, number, load, leave_after_ms)
    for at_ms in range(START_MS, START_MS + LOAD_MS, 500):
        cluster.call_at(at_ms * MS, cluster.submit, at_ms, Load.NOTHING, 0)
    for at_ms in range(0, END_MS, STEP_MS):
        cluster.run_until(at_ms * MS)
        cluster.clock.advance(STEP_MS / 1000)
        if at_ms > START_MS + LOAD_MS and not cluster.waiting_clients:
            break
    _check(cluster)
    return cluster


def _check(cluster: TransferCluster) -> None:
    require(not cluster.waiting_clients, f"I10 clients {cluster.waiting_clients} get no response")
    require(not cluster.failures, f"I10 jobs fail: {cluster.failures}")
    submitter = cluster.submitter
    require(not submitter.transfers and not submitter.upload_budget.held, "W20 a transfer is left behind")
    if not cluster.schedule.faults:
        slowest_ms = cluster.slowest_small_ms
        require(slowest_ms <= SMALL_JOB_MAX_MS, f"W19 a small job takes {slowest_ms} ms")
        workers = len(cluster.jar_holders)
        require(cluster.jar_copies == workers, f"W20 {cluster.jar_copies} copies for {workers} workers")


def run_seed(seed: int) -> str:
    """Return the violation that a seed shows, or an empty string."""
    try:
        simulate(seed)
    except AssertionError as error:
        return str(error) or "an assertion without words"
    return ""
