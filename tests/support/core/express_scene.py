"""The cores of a gateway, a leader and its workers, joined without delay, with programs of given lengths."""

from __future__ import annotations

from collections import deque

import attrs

from cluster.config import CacheSettings, GatewaySettings, WorkSettings
from cluster.core import effects as fx
from cluster.core.events import RunProgressed
from cluster.core.jobs.gateway.requests import ClientRequests
from cluster.core.jobs.leader.scheduler import Scheduler
from cluster.core.jobs.worker.executor import Executor
from cluster.ids import Role
from cluster.wire.features import FEATURES
from cluster.wire.jobs import Piece, Stream, Verdict
from cluster.wire.messages import Offers, Ping, Pong, Welcome
from tests.support.core.work import (
    BOOT,
    EPOCH,
    GATEWAY,
    GATEWAY_CHANNEL,
    LEADER,
    build_result,
    durable_state,
    hello,
    request,
)

STEP_S = 0.05


@attrs.define
class ScriptedJob:
    """A program that prints at once, and computes for `length_s`; and what became of it.

    It has `tests` of equal length. If its verdict is `time_limit`, it offers its slot between them.
    """

    length_s: float
    verdict: Verdict
    tenant: str
    sent_at: float
    tests: int = 1
    tests_done: int = 0
    used_s: float = 0.0
    starts: list = attrs.Factory(list)
    shown: list = attrs.Factory(list)
    result: object = None
    took_s: float | None = None


class ExpressScene:
    """Each worker has a core for each slot. The channel of a worker is its id."""

    def __init__(self, workers=1, slots=1, **settings):
        self.settings = WorkSettings(**settings)
        self.now = 0.0
        self.jobs = {}
        self.sent = []
        self.gateway = ClientRequests(self.settings, GatewaySettings(), CacheSettings(), GATEWAY)
        self.workers = {}
        self.running = {}
        self.yielded = set()
        for node in range(1, workers + 1):
            self.workers[node] = Executor(self.settings, node, durable_state(EPOCH, LEADER))
            self.workers[node].on_capacity_changed(slots, 0.0)
            self.running[node] = []
        self.replace_leader()

    def replace_leader(self):
        """Connect all nodes to a leader that knows nothing."""
        self.leader = Scheduler(self.settings, LEADER, EPOCH, self.now, awaited=frozenset())
        for node, worker in self.workers.items():
            worker.on_disconnected(self.now)
            state = worker.prepare_hello()
            frame = hello(node, slots=state.slots, running=state.running)
            self.perform(None, self.leader.on_hello(node, node, Role.WORKER, frame, self.now))
        frame = hello(GATEWAY, Role.GATEWAY)
        self.perform(None, self.leader.on_hello(GATEWAY_CHANNEL, GATEWAY, Role.GATEWAY, frame, self.now))

    def send(self, length_s, verdict=Verdict.OK, tenant="", tests=1, **fields):
        number = len(self.jobs)
        job = self.jobs[str(number)] = ScriptedJob(length_s, verdict, tenant, self.now, tests)
        event = request(number, str(number), tenant=tenant, use_cache=False, keep=False, **fields)
        self.perform(GATEWAY_CHANNEL, self.gateway.on_request(event, self.now))
        return job

    def advance(self, seconds):
        for _ in range(round(seconds / STEP_S)):
            self.now += STEP_S
            for node, worker in self.workers.items():
                self._compute(node, worker)
                self.perform(node, worker.tick(self.now))
            self.perform(None, self.leader.tick(self.now))
            self.perform(GATEWAY_CHANNEL, self.gateway.tick(self.now))
        for core in (self.leader, self.gateway, *self.workers.values()):
            core.validate()

    def finish(self, node, name, result):
        self.running[node].remove(name)
        self.perform(node, self.workers[node].on_run_finished(name, result, self.now))

    @property
    def counters(self):
        return dict(self.leader.snapshot().counters)

    def _compute(self, node, worker):
        names = tuple(self.running[node])
        for name in names:
            job = self.jobs[name]
            step_s = STEP_S * min(worker.slots / len(names), 1)
            job.used_s += step_s
            has_ended_test = job.used_s >= (job.tests_done + 1) * job.length_s / job.tests - 1e-9
            if job.used_s >= job.length_s - 1e-9:
                self.finish(node, name, build_result(job.verdict))
            elif has_ended_test and job.verdict is Verdict.TIME_LIMIT:
                job.tests_done += 1
                self.running[node].remove(name)
                self.yielded.add(name)
                self.perform(node, worker.on_yield_offered(name, self.now))
            elif 0 < self.settings.quantum_s <= job.used_s:
                self.perform(node, worker.on_quantum_ended(name, self.now))

    def perform(self, source, effects):
        """Perform the effects of the node with this channel; None stands for the leader."""
        pending = deque((source, effect) for effect in effects)
        while pending:
            receiver, replies = self._perform_one(*pending.popleft())
            pending.extend((receiver, reply) for reply in replies)

    def _perform_one(self, source, effect):
        match effect:
            case fx.SendFrame(channel, frame) if source is None:
                self.sent.append(frame)
                return channel, self._receive(channel, frame)
            case fx.SendFrame(channel, frame):
                return None, self.leader.on_frame(channel, frame, self.now)
            case fx.StartRun(job):
                self.running[source].append(job.id)
                self.jobs[job.id].used_s = 0.0
                self.jobs[job.id].tests_done = 0
                self.jobs[job.id].starts.append(self.now)
                output = RunProgressed(job.id, pieces=(Piece(0, Stream.STDOUT, 0, b"out"),))
                return source, self.workers[source].on_run_progressed(output, self.now)
            case fx.ResumeRun(name):
                self.yielded.remove(name)
                self.running[source].append(name)
            case fx.StopRun(name):
                (self.yielded if name in self.yielded else self.running[source]).remove(name)
                stopped = build_result(Verdict.CANCELLED)
                return source, self.workers[source].on_run_finished(name, stopped, self.now)
            case fx.StreamProgress(_, progress):
                self.jobs[progress.key.job].shown.append(b"".join(piece.data for piece in progress.pieces))
            case fx.Respond(_, name, result):
                self.jobs[name].result = result
                self.jobs[name].took_s = self.now - self.jobs[name].sent_at
        return source, ()

    def _receive(self, channel, frame):
        match frame:
            case Ping():
                return (fx.SendFrame(channel, Pong(frame.nonce)),)
            case Offers():
                return ()
            case Welcome() if channel == GATEWAY_CHANNEL:
                return self.gateway.on_welcome(channel, LEADER, EPOCH, self.now, frozenset(FEATURES))
            case Welcome():
                return self.workers[channel].on_welcome(channel, EPOCH, self.now)
        if channel == GATEWAY_CHANNEL:
            return self.gateway.on_frame(channel, frame, self.now)
        return self.workers[channel].on_frame(channel, LEADER, BOOT, frame, self.now)
