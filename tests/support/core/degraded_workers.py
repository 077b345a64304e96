"""A leader's scheduler with a gateway, and workers whose hosts may be starved or damaged, in virtual time."""

from __future__ import annotations

import heapq
import itertools
from collections.abc import Callable

import attrs
from msgspec.structs import replace

from cluster.config import WorkSettings
from cluster.core.effects import Level, Log, SendFrame
from cluster.core.events import OWN_CHANNEL
from cluster.core.jobs.leader.probes import PROBE_TENANT, SPIN_S
from cluster.core.jobs.leader.scheduler import Scheduler
from cluster.ids import NodeId, Role
from cluster.wire.jobs import HostFault, JobResult, Run, Verdict, build_host_fault
from cluster.wire.messages import Assign, DispatchKey, Finished, Ping, Pong, Refused, Result, ResultAck
from tests.support.core.work import (
    EPOCH,
    GATEWAY_CHANNEL,
    LEADER,
    hello,
    submit,
    welcome_gateway,
    welcome_worker,
)

WALL_LIMIT_S = 10.0


@attrs.define
class Host:
    """A worker's host. With `fails_jobs`, it fails the jobs of clients, and passes probes.

    With `fails_by_chance`, it ends a job with that function's result, unless this is None.
    """

    cpu_share: float = 1.0
    is_damaged: bool = False
    fails_jobs: bool = False
    fails_by_chance: Callable[[], JobResult | None] = lambda: None


class DegradedWorkers:
    """Workers 1 to `followers` and the leader, each with `slots` slots.

    A job's name is its kind and a number: `short` needs 30 ms of CPU time, `long` 1 s, `sleep` sleeps for
    2 s, and `poison` ends in an internal error everywhere.
    """

    def __init__(self, followers=3, slots=1, **settings):
        self.scheduler = Scheduler(WorkSettings(**settings), LEADER, EPOCH, 0.0, awaited=frozenset())
        self.now = 0.0
        self.hosts = {node: Host() for node in (*range(1, followers + 1), LEADER)}
        self.results = {}
        self.latencies = {}
        self.probes = []
        self.ignores_probes = set()
        self.summary = []
        self._submitted = {}
        self._heap = []
        self._numbers = itertools.count()
        self.scheduler.on_hello(OWN_CHANNEL, LEADER, Role.PEER, hello(LEADER, Role.PEER, slots=slots), 0.0)
        for node in range(1, followers + 1):
            welcome_worker(self.scheduler, node, slots=slots)
        welcome_gateway(self.scheduler)

    @property
    def ejected(self):
        return [ejection.node for ejection in self.scheduler.ejections]

    def count(self, event):
        return dict(self.scheduler.snapshot().counters)[event]

    def count_failures(self, names):
        return sum(getattr(self.results[name], "verdict", None) is not Verdict.OK for name in names)

    def load(self, kind, seconds, per_second, tenant=""):
        """Submit jobs at a constant rate, and return their names."""
        names = []
        for _ in range(round(seconds * per_second)):
            names.append(self.submit(kind, tenant))
            self.advance(1 / per_second)
        return names

    def submit(self, kind, tenant="", **fields):
        name = f"{kind} {next(self._numbers)}"
        self._submitted[name] = self.now
        frame = submit(name)
        frame = replace(frame, job=replace(frame.job, tenant=tenant), tenant=tenant, **fields)
        self.perform(self.scheduler.on_frame(GATEWAY_CHANNEL, frame, self.now))
        return name

    def advance(self, seconds):
        end = self.now + seconds
        while True:
            deadline = self.scheduler.next_deadline()
            if self._heap and self._heap[0][0] <= min(end, deadline):
                self.now, _, channel, frame = heapq.heappop(self._heap)
                self.perform(self.scheduler.on_frame(channel, frame, self.now))
            elif deadline <= end:
                self.now = max(self.now, deadline)
                self.perform(self.scheduler.tick(self.now))
            else:
                break
        self.now = end
        self.scheduler.validate()

    def perform(self, effects):
        for effect in effects:
            match effect:
                case Log(level=Level.SUMMARY):
                    self.summary.append(effect.text)
                case SendFrame(frame=Ping(nonce=nonce)):
                    self._send(0.0, effect.channel, Pong(nonce))
                case SendFrame(frame=Assign() as frame):
                    self._run(effect.channel, frame)
                case SendFrame(frame=Result(job=job, outcome=outcome)):
                    assert job not in self.results
                    self.results[job] = outcome
                    self.latencies[job] = self.now - self._submitted[job]
                    self._send(0.0, effect.channel, ResultAck((job,)))
                case SendFrame(frame=Refused(job=job, refusal=refusal)):
                    self.results[job] = refusal

    def _send(self, delay_s, channel, frame):
        heapq.heappush(self._heap, (self.now + delay_s, next(self._numbers), channel, frame))

    def _run(self, channel, frame):
        node = NodeId(channel // 10 or LEADER)
        kind = "probe" if frame.job.tenant == PROBE_TENANT else frame.job.id.split()[0]
        if kind == "probe":
            self.probes.append((self.now, node))
            if node in self.ignores_probes:
                return
        seconds, outcome = _perform(kind, self.hosts[node])
        key = DispatchKey(frame.job.id, frame.epoch, frame.attempt)
        self._send(seconds, channel, Finished(key, replace(outcome, worker=node)))


def _perform(kind, host):
    if host.is_damaged:
        return 0.01, build_host_fault(HostFault.DAMAGED, "the JDK is damaged")
    if kind == "poison" or (host.fails_jobs and kind != "probe"):
        return 0.01, JobResult(Verdict.INTERNAL_ERROR, "internal error of the worker")
    if kind != "probe" and (failure := host.fails_by_chance()) is not None:
        return 0.01, failure
    cpu_s = {"short": 0.03, "long": 1.0, "sleep": 0.01, "probe": SPIN_S * host.cpu_share}[kind]
    wall_s = cpu_s / host.cpu_share + (2.0 if kind == "sleep" else 0.0)
    if wall_s > WALL_LIMIT_S:
        return WALL_LIMIT_S, build_host_fault(HostFault.STARVED, "the worker was starved")
    return wall_s, JobResult(Verdict.OK, runs=(Run(Verdict.OK, wall_s=wall_s, cpu_s=cpu_s),))
