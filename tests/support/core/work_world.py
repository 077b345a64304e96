"""Simulation of the job cores alone: a gateway, three workers and successive leaders, without a network.

Channels keep order, and lose all frames under way when they break. With any seed, a client gets one response.
"""

from __future__ import annotations

import random
from collections import Counter, deque

import attrs
import msgspec

from cluster.config import CacheSettings, GatewaySettings, WorkSettings
from cluster.core.effects import (
    CloseChannel,
    Decision,
    Effect,
    Persist,
    ResendProgress,
    Respond,
    SendFrame,
    StartRun,
    StopRun,
    StreamProgress,
)
from cluster.core.events import ChannelId, RunProgressed
from cluster.core.jobs.gateway.requests import ClientRequests
from cluster.core.jobs.leader.scheduler import Scheduler
from cluster.core.jobs.worker.executor import Executor
from cluster.ids import Boot, Epoch, NodeId, Role
from cluster.wire.jobs import JobResult, Piece, RefusalReason, Stream, Verdict
from cluster.wire.messages import (
    Assign,
    CancelRun,
    Fenced,
    Frame,
    Hello,
    LossCounted,
    Offers,
    Ping,
    Placed,
    Pong,
    Progressed,
    Recount,
    Refused,
    Release,
    Result,
    Welcome,
)
from tests.support.core.work import GATEWAY, build_result, durable_state, hello, request

SLOTS = 2
SETTINGS = WorkSettings(queue_max=20, drain_s=5.0, window_bytes=1500)
"""Three jobs fill the flow control window, `window_bytes` (W14)."""

Steps = tuple[Effect | Decision, ...]


@attrs.define
class Worker:
    """A worker's core, disk and runner; `ends` maps a job to when it ends and whether it was stopped."""

    node: NodeId
    executor: Executor
    boot: int = 1
    draining: bool = False
    ends: dict[str, tuple[float, bool]] = attrs.Factory(dict)
    writes: deque[Persist] = attrs.Factory(deque)


@attrs.define
class Wire:
    """A channel: frames under way up (to the leader) and down."""

    node: NodeId
    up: deque[Frame] = attrs.Factory(deque)
    down: deque[Frame] = attrs.Factory(deque)


class WorkWorld:
    """The simulated cluster."""

    def __init__(self, seed: int) -> None:
        self.rng = random.Random(seed)
        self.now = 100.0
        self.epoch = 0
        self.scheduler: Scheduler | None = None
        self.leader = NodeId(50)
        self.gateway_boot = 1
        self.client_requests = ClientRequests(SETTINGS, GatewaySettings(), CacheSettings(), GATEWAY)
        self.durable_states = {NodeId(n): durable_state(node=n) for n in (1, 2, 3)}
        self.workers = {n: self._new_worker(n, 1) for n in self.durable_states}
        self.wires: dict[ChannelId, Wire] = {}
        self.answers: dict[int, list[Respond]] = {}
        self.abandoned: set[int] = set()
        self.shown: dict[int, tuple[int, int]] = {}
        self.told = 0
        self.starts: Counter[str] = Counter()
        self.requests = 0
        self.channels = 0

    def _new_worker(self, node: NodeId, boot: int) -> Worker:
        worker = Worker(node, Executor(SETTINGS, node, self.durable_states[node]), boot)
        worker.executor.on_capacity_changed(SLOTS, self.now)
        return worker

    # --- events ------------------------------------------------------------------------------------

    def send_request(self) -> None:
        """A client's request, now and then one that equals an earlier one."""
        self.requests += 1
        number = self.requests
        self.answers[number] = []
        text = f"p{self.rng.randrange(max(1, number // 2), number + 1)}"
        event = request(number, f"{number:032x}", text, use_cache=self.rng.random() < 0.3)
        event = msgspec.structs.replace(
            event, tenant=self.rng.choice(("", "one", "two")), share=self.rng.randrange(1, 4)
        )
        event = msgspec.structs.replace(event, progress=self.rng.random() < 0.3)
        self._perform_gateway_effects(self.client_requests.on_request(event, self.now))

    def abandon(self) -> None:
        """A client leaves."""
        waiting = [n for n, given in self.answers.items() if not given and n not in self.abandoned]
        if waiting:
            number = self.rng.choice(waiting)
            self.abandoned.add(number)
            self._perform_gateway_effects(self.client_requests.on_request_abandoned(number, self.now))

    def elect(self) -> None:
        """Another leader, of a higher epoch."""
        self.depose()
        self.epoch += 1
        self.leader = NodeId(50 + self.epoch % 2)
        self.scheduler = Scheduler(
            SETTINGS, self.leader, Epoch(self.epoch), self.now, awaited=frozenset(self.workers)
        )
        self.client_requests.on_epoch_changed(Epoch(self.epoch))

    def depose(self) -> None:
        """No leader any longer."""
        self.scheduler = None
        for channel in list(self.wires):
            self.cut(channel)

    def cut(self, channel: ChannelId) -> None:
        """The channel breaks: everything under way is lost."""
        wire = self.wires.pop(channel, None)
        if wire is None:
            return
        if self.scheduler is not None:
            self._perform_leader_effects(self.scheduler.on_channel_closed(channel, "cut", self.now))
        if wire.node == GATEWAY:
            self._perform_gateway_effects(self.client_requests.on_disconnected(self.now))
        else:
            self._perform_worker_effects(
                self.workers[wire.node], self.workers[wire.node].executor.on_disconnected(self.now)
            )

    def connect(self, node: NodeId) -> None:
        """A node without a channel dials the leader and says HELLO."""
        if self.scheduler is None or any(wire.node == node for wire in self.wires.values()):
            return
        self.channels += 1
        wire = self.wires[self.channels] = Wire(node)
        if node == GATEWAY:
            wire.up.append(hello(node, Role.GATEWAY, slots=0, boot=self.gateway_boot, epoch=self.epoch))
            return
        worker = self.workers[node]
        slots, running, kept, draining = worker.executor.prepare_hello()
        wire.up.append(
            hello(
                node,
                slots=slots,
                boot=worker.boot,
                epoch=self.epoch,
                running=running,
                kept=kept,
                draining=draining,
            )
        )

    def crash(self, node: NodeId) -> None:
        """A worker crashes and loses its runs and stored results; its disk survives."""
        for channel in [c for c, wire in self.wires.items() if wire.node == node]:
            self.cut(channel)
        old = self.workers[node]
        for write in old.writes:
            self.durable_states[node].on_persisted(write.token)
        self.workers[node] = self._new_worker(node, old.boot + 1)

    def drain(self, node: NodeId) -> None:
        """Ask a worker to stop; once it owes no result, it ends and returns in a new incarnation (W10)."""
        worker = self.workers[node]
        worker.draining = True
        self._perform_worker_effects(worker, worker.executor.begin_shutdown(self.now))

    def restart_gateway(self) -> None:
        """Restart the gateway, which loses all its clients (W9)."""
        for channel in [c for c, wire in self.wires.items() if wire.node == GATEWAY]:
            self.cut(channel)
        self.abandoned |= {number for number, given in self.answers.items() if not given}
        self.gateway_boot += 1
        self.client_requests = ClientRequests(SETTINGS, GatewaySettings(), CacheSettings(), GATEWAY)
        self.client_requests.on_epoch_changed(Epoch(self.epoch))

    def advance(self, seconds: float, *, disk_fails: bool = False) -> None:
        """Let time pass: runs end, writes complete, deadlines are met."""
        self.now += seconds
        for worker in list(self.workers.values()):
            while worker.writes:
                self._finish_write(
                    worker, worker.writes.popleft(), failed=disk_fails and self.rng.random() < 0.2
                )
            for job, (at, stopped) in sorted(worker.ends.items()):
                if at <= self.now:
                    del worker.ends[job]
                    result = JobResult(Verdict.CANCELLED) if stopped else build_result(stdout=job.encode())
                    self._perform_worker_effects(
                        worker, worker.executor.on_run_finished(job, result, self.now)
                    )
            self._perform_worker_effects(worker, self.durable_states[worker.node].tick(self.now))
            self._perform_worker_effects(worker, worker.executor.tick(self.now))
            if worker.draining and worker.executor.is_idle:
                self.crash(worker.node)
        self._perform_gateway_effects(self.client_requests.tick(self.now))
        if self.scheduler is not None:
            self._perform_leader_effects(self.scheduler.tick(self.now))

    def deliver(self) -> bool:
        """One frame arrives somewhere; False when none is under way."""
        ready = [
            (c, up)
            for c, wire in self.wires.items()
            for up in (True, False)
            if (wire.up if up else wire.down)
        ]
        if not ready:
            return False
        channel, up = self.rng.choice(ready)
        wire = self.wires[channel]
        if up:
            self._deliver_to_leader(channel, wire.node, wire.up.popleft())
        else:
            self._deliver_to_node(channel, wire.node, wire.down.popleft())
        return True

    def validate(self) -> None:
        """Every core's own invariants."""
        self.client_requests.validate()
        if self.scheduler is not None:
            self.scheduler.validate()
        for worker in self.workers.values():
            worker.executor.validate()
            assert len(worker.ends) <= SLOTS, "more runs than slots (W4)"

    # --- performing ----------------------------------------------------------------------------------

    def _deliver_to_leader(self, channel: ChannelId, node: NodeId, frame: Frame) -> None:
        assert self.scheduler is not None
        if isinstance(frame, Hello):
            self._perform_leader_effects(self.scheduler.on_hello(channel, node, frame.role, frame, self.now))
        else:
            assert not isinstance(frame, Fenced), "no stale leader speaks here"
            self._perform_leader_effects(self.scheduler.on_frame(channel, frame, self.now))

    def _deliver_to_node(self, channel: ChannelId, node: NodeId, frame: Frame) -> None:
        if isinstance(frame, Ping):
            self.wires[channel].up.append(Pong(frame.nonce))
        elif node == GATEWAY:
            if isinstance(frame, Welcome):
                self._perform_gateway_effects(
                    self.client_requests.on_welcome(channel, self.leader, Epoch(frame.epoch), self.now)
                )
            else:
                assert isinstance(frame, Result | Refused | LossCounted | Placed | Progressed | Pong | Offers)
                self._perform_gateway_effects(self.client_requests.on_frame(channel, frame, self.now))
        else:
            worker = self.workers[node]
            if isinstance(frame, Welcome):
                self._perform_worker_effects(
                    worker, worker.executor.on_welcome(channel, Epoch(frame.epoch), self.now)
                )
            elif isinstance(frame, Pong):
                self._perform_worker_effects(worker, worker.executor.on_pong(frame.nonce))
            else:
                assert isinstance(frame, Assign | CancelRun | Recount | Release)
                self._perform_worker_effects(
                    worker, worker.executor.on_frame(channel, self.leader, Boot(1), frame, self.now)
                )

    def _perform_leader_effects(self, steps: Steps) -> None:
        for step in steps:
            if isinstance(step, SendFrame) and step.channel in self.wires:
                self.wires[step.channel].down.append(step.frame)
            elif isinstance(step, CloseChannel):
                self.cut(step.channel)

    def _perform_gateway_effects(self, steps: Steps) -> None:
        for step in steps:
            if isinstance(step, SendFrame) and step.channel in self.wires:
                self.wires[step.channel].up.append(step.frame)
            elif isinstance(step, Respond):
                assert step.request not in self.abandoned
                self.shown.pop(step.request, None)
                self.answers[step.request].append(step)
                assert len(self.answers[step.request]) == 1, "one answer (W8)"

            elif isinstance(step, StreamProgress):
                self._record_progress(step)

    def _record_progress(self, step: StreamProgress) -> None:
        attempt = (step.progress.key.epoch, step.progress.key.attempt)
        for number in step.requests:
            assert number not in self.abandoned
            assert not self.answers[number], "progress after the answer (W13)"
            assert attempt >= self.shown.get(number, attempt), "progress of an earlier attempt (W13)"
            self.shown[number] = attempt
        self.told += bool(step.progress.pieces)

    def _perform_worker_effects(self, worker: Worker, steps: Steps) -> None:
        for step in steps:
            if isinstance(step, SendFrame) and step.channel in self.wires:
                self.wires[step.channel].up.append(step.frame)
            elif isinstance(step, StartRun):
                assert step.job.id not in worker.ends, "one run of a job at a worker (W5)"
                self.starts[step.job.id] += 1
                worker.ends[step.job.id] = (self.now + self.rng.choice((0.0, 0.05, 0.3, 2.0)), False)
                if step.job.progress:
                    self._write_output(worker, step.job.id)
            elif isinstance(step, ResendProgress):
                self._write_output(worker, step.job)
            elif isinstance(step, StopRun):
                if step.job in worker.ends:
                    worker.ends[step.job] = (self.now, True)
            elif isinstance(step, Persist):
                worker.writes.append(step)

    def _write_output(self, worker: Worker, job: str) -> None:
        """The job's program writes the job's id to its standard output."""
        pieces = (Piece(0, Stream.STDOUT, 0, job.encode()),)
        self._perform_worker_effects(
            worker, worker.executor.on_run_progressed(RunProgressed(job, pieces=pieces), self.now)
        )

    def _finish_write(self, worker: Worker, write: Persist, *, failed: bool) -> None:
        disk = self.durable_states[worker.node]
        if failed:
            disk.on_persist_failed(write.token, self.now)
            self._perform_worker_effects(worker, worker.executor.on_persist_failed(write.token, self.now))
        else:
            self._perform_worker_effects(worker, write.then)
            disk.on_persisted(write.token)

    # --- a run ---------------------------------------------------------------------------------------

    def run_random_steps(self, steps: int) -> None:
        """Perform random steps: requests, deliveries and faults."""
        for _ in range(steps):
            dice = self.rng.random()
            if dice < 0.55:
                self.deliver()
            elif dice < 0.75:
                self.advance(self.rng.choice((0.001, 0.02, 0.2, 1.0)), disk_fails=True)
            elif dice < 0.84:
                self.send_request()
            elif dice < 0.86:
                self.abandon()
            elif dice < 0.95:
                self.connect(self.rng.choice([*self.workers, GATEWAY]))
            elif dice < 0.975 and self.wires:
                self.cut(self.rng.choice(list(self.wires)))
            elif dice < 0.985:
                self.crash(self.rng.choice(list(self.workers)))
            elif dice < 0.989:
                self.drain(self.rng.choice(list(self.workers)))
            elif dice < 0.991:
                self.restart_gateway()
            elif dice < 0.997:
                self.elect()
            elif self.scheduler is not None:
                nodes = frozenset(self.rng.sample(list(self.workers), 1))
                self.scheduler.set_suspects(nodes)
            self.validate()

    def heal(self) -> None:
        """End all faults: elect a leader, connect every node, and run long enough for every timer to fire."""
        self.elect()
        for _ in range(600):
            for node in (*self.workers, GATEWAY):
                self.connect(node)
            while self.deliver():
                pass
            self.advance(0.05)
            self.validate()

    def check_settled(self) -> None:
        """Every client has one response, every slot is free, nothing is kept for ever."""
        for number, given in self.answers.items():
            assert len(given) == (number not in self.abandoned), f"request {number}: {given}"
            for answer in given:
                self._check_response(answer)
        assert self.client_requests.is_idle
        assert self.scheduler is not None
        view = self.scheduler.snapshot()
        assert view.queued == 0, view
        assert view.running == 0, view
        assert view.finished == 0, view
        assert view.unclaimed == 0, view
        assert [(w.slots, w.running) for w in view.workers] == [(SLOTS, 0)] * 3, "a slot leaked"
        for worker in self.workers.values():
            assert not worker.executor.snapshot().running
            assert worker.executor.is_idle, "a result is kept for ever"

    def _check_response(self, answer: Respond) -> None:
        if isinstance(answer.result, JobResult):
            assert answer.result.verdict in {Verdict.OK, Verdict.WORKER_LOST, Verdict.EXPIRED}
        else:
            assert answer.result.reason in {
                RefusalReason.OVERLOADED,
                RefusalReason.QUEUE_TIMEOUT,
                RefusalReason.NO_WORKER,
                RefusalReason.NO_LEADER,
            }
            assert answer.result.message
