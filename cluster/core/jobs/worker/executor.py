"""The worker's side of work: its runs, its stored results, and which leader it obeys (W2, W5, W10, L6).

The executor lives as long as its node. Losing the leader changes nothing here: jobs run on, results stay
until a leader releases them, and the next HELLO lists both.
"""

from __future__ import annotations

from collections import OrderedDict, deque

import attrs
import msgspec

from cluster.config import WorkSettings
from cluster.core.durable_state import DurableState
from cluster.core.effects import (
    Effect,
    Effects,
    FeedRun,
    Level,
    Log,
    Persist,
    ResendProgress,
    ResumeRun,
    SendFrame,
    StartRun,
    StopRun,
)
from cluster.core.events import OWN_CHANNEL, ChannelId, RunProgressed
from cluster.core.jobs.worker.deadline import compute_run_timeout, mark_expired
from cluster.core.jobs.worker.result_store import ResultStore, StoredRunResult
from cluster.core.shared.sizes import result_bytes
from cluster.core.shared.timers import Timers
from cluster.ids import MAX_EPOCH_JUMP, Boot, Epoch, NodeId
from cluster.wire.dialogues import SlotUse
from cluster.wire.features import FEATURES
from cluster.wire.jobs import JobResult, Verdict, describe_verdict
from cluster.wire.messages import (
    Assign,
    CancelRun,
    DispatchKey,
    Feed,
    Fenced,
    Finished,
    Frame,
    Progress,
    Recount,
    Release,
    Returned,
    Slots,
)
from cluster.wire.runtimes import NO_OFFER, Offer, collect_capabilities


@attrs.define
class Run:
    """One job that the runner has.

    Attributes:
        key: the newest attempt that its result belongs to; began: the attempt that started it.
        deadline: when it is stopped.
        inputs: with how many inputs the program is run.
        token: the write that its start waits for, or waited for; None when it did not have to wait (N4).
        stop: the write that its stop waits for, which comes after that of its start.
        cancelled: its result is wanted no longer.
        expired: it was stopped at its deadline.
        interactive: its client sends input while it runs.
        is_query: it needs no slot (Q2).
    """

    key: DispatchKey
    began: DispatchKey
    deadline: float
    inputs: int
    token: int | None
    stop: int | None = None
    cancelled: bool = False
    expired: bool = False
    interactive: bool = False
    is_query: bool = False


@attrs.frozen
class ExecutorSnapshot:
    """Figures for status and metrics.

    Attributes:
        fenced: orders refused because of an older epoch (L6).
        returned: jobs handed back unrun.
        dropped: stored results that were dropped because of the limits of W5.
        strays: ends of runs that are unknown here.
        parked: those of `running` that hold no slot (D6, Q2).
    """

    slots: int
    running: tuple[DispatchKey, ...]
    kept: int
    kept_bytes: int
    draining: bool
    finished: int
    fenced: int
    returned: int
    dropped: int
    strays: int
    parked: int = 0


SEEN_MAX = 10_000
"""Attempts remembered so that none runs twice (W5)."""

_DRAINED = ""
"""The timer of the drain timeout; every other timer is named by a job's id, and none of these is empty."""


class Executor:
    """The jobs that this node runs, and the results that it stores.

    Invariants: a job has at most one run; a job never has both a run and a stored result.

    Attributes:
        offer: the JDKs and libraries of this host.
    """

    def __init__(self, settings: WorkSettings, me: NodeId, durable_state: DurableState) -> None:
        self._settings = settings
        self._me = me
        self._durable_state = durable_state
        self._slots = 0
        self.offer = NO_OFFER
        self._has = collect_capabilities(FEATURES, "", NO_OFFER)
        self._channel: ChannelId | None = None
        self._runs: dict[str, Run] = {}
        self._parked: set[str] = set()
        self._suspended: dict[str, None] = {}
        """Runs that were parked and wait for a slot, the oldest first. They come before new jobs (D6)."""
        self._results = ResultStore(settings)
        self._seen: OrderedDict[DispatchKey, None] = OrderedDict()
        self._to_hand_back: deque[DispatchKey] = deque(maxlen=SEEN_MAX)
        self._timers: Timers[str] = Timers()
        self._draining = False
        self._drained = False
        """An operator has drained this node. Unlike `_draining`, this has no timeout and can be undone."""
        self._capacity_told = Slots(0)
        self._drain_over = False
        self._finished = self._fenced = self._returned = self._strays = 0

    # --- events from the node ----------------------------------------------------------------------

    def on_capacity_changed(self, slots: int, now: float) -> Effects:
        """Set how many jobs the runner can take at once from now on."""
        del now
        if slots == self._slots:
            return ()
        self._slots = slots
        return (*self._send_slots(), *self._resume())

    def on_offer_changed(self, offer: Offer) -> Effects:
        """Set which JDKs and libraries this host has from now on."""
        if offer == self.offer:
            return ()
        self.offer = offer
        self._has = collect_capabilities(FEATURES, "", offer)
        return self._send_slots()

    def _capacity(self) -> Slots:
        return Slots(self._slots, self._refuses_jobs(), self.offer)

    def on_welcome(self, channel: ChannelId, epoch: Epoch, now: float) -> Effects:
        """Send a leader that accepted this node every stored result (W5).

        The leader also learns which jobs were handed back meanwhile, and how many slots there are if that has
        changed since HELLO.
        """
        del now
        self._channel = channel
        self._results.on_connected(is_own_leader=channel == OWN_CHANNEL)
        handed_back = tuple(self._to_leader(Returned(key)) for key in self._to_hand_back)
        self._to_hand_back.clear()
        news = self._send_slots() if self._capacity_told != self._capacity() else ()
        # HELLO does not say which runs are parked. No run has the number 0, so each only reports its state.
        reports = tuple(FeedRun(Feed(epoch, job, 0)) for job, run in self._runs.items() if run.interactive)
        return news + handed_back + self._send_results() + reports

    def prepare_hello(self) -> tuple[int, tuple[DispatchKey, ...], tuple[DispatchKey, ...], bool]:
        """Slots, attempts running, attempts whose results are stored, draining: for HELLO (W2)."""
        running = tuple(run.key for run in self._runs.values() if not run.cancelled)
        self._capacity_told = self._capacity()  # a change before the WELCOME is sent after it
        return self._slots, running, self._results.keys(), self._refuses_jobs()

    def on_disconnected(self, now: float) -> Effects:
        """Handle the loss of the leader's channel; jobs and results stay (W2)."""
        del now
        self._channel = None
        self._results.on_disconnected()
        return ()

    def on_pong(self, nonce: int) -> Effects:
        """Note that the leader has read earlier results, and send the next ones (W14)."""
        self._results.on_pong(nonce)
        return self._send_results()

    def on_frame(
        self,
        channel: ChannelId,
        leader: NodeId,
        leader_boot: Boot,
        frame: Assign | CancelRun | Recount | Feed | Release,
        now: float,
    ) -> Effects:
        """Handle an order of the leader at the other end of `channel`."""
        if isinstance(frame, Release):
            for job in frame.jobs:
                self._results.remove(job)
            return ()
        fence = self._durable_state.record
        implausible = frame.epoch > fence.accepted + MAX_EPOCH_JUMP  # an accepted epoch can't be undone (N6)
        another = frame.epoch == fence.fence_epoch and leader != fence.fence_leader
        if frame.epoch < fence.fence_epoch or another or implausible:
            self._fenced += 1
            return self._durable_state.when_durable((SendFrame(channel, Fenced(fence.fence_epoch)),))
        if isinstance(frame, CancelRun):
            return tuple(step for job in frame.jobs for step in self._cancel(job))
        if isinstance(frame, Recount):
            return tuple(ResendProgress(job) for job in frame.jobs if job in self._runs)
        if isinstance(frame, Feed):
            return (FeedRun(frame),) if frame.job in self._runs else ()
        return self._assign(channel, leader, leader_boot, frame, now)

    def on_persist_failed(self, token: int, now: float) -> Effects:
        """Handle a failed write: runs that waited for it never start, so their jobs are handed back (N4)."""
        del now
        lost = [job for job, run in self._runs.items() if run.token == token]
        steps: list[Effect] = []
        for job in lost:
            run = self._runs.pop(job)
            self._timers.clear(job)
            steps.extend(self._hand_back(self._channel, run.key))
        for job, run in self._runs.items():
            if run.stop == token:
                steps.extend(self._stop(job))
        return (*steps, *self._resume())

    def on_run_progressed(self, event: RunProgressed) -> Effects:
        """Send a run's live output to the leader, if there is one; it is not stored (W13)."""
        run = self._runs.get(event.job)
        if run is None:
            return ()
        resumed = () if event.dialogue is None else self._note_slot(event.job, event.dialogue.slot)
        if run.cancelled or self._channel is None:
            return resumed
        return (
            *resumed,
            self._to_leader(
                Progress(run.began, event.compilation, event.pieces, event.dialogue, event.results)
            ),
        )

    def on_run_finished(self, job: str, result: JobResult, now: float) -> Effects:
        """Store the result of a finished run, and send it if there is a leader (W5)."""
        run = self._runs.pop(job, None)
        if run is None:
            self._strays += 1
            return ()
        self._timers.clear(job)
        resumed = self._note_slot(job, None)
        if run.cancelled:
            return (*resumed, *self._hand_back(self._channel, run.key))
        if run.expired and result.verdict is Verdict.CANCELLED:
            result = mark_expired(result, run.inputs)
        result = msgspec.structs.replace(result, worker=self._me)
        self._finished += 1
        self._results.add(StoredRunResult(run.key, result, now, result_bytes(result)))
        log = self._log(f"finished job {job[:8]}: {describe_verdict(result)}")
        return (log, *resumed, *self._send_results(), *self._make_room(now))

    def on_run_not_started(self, job: str, now: float) -> Effects:
        """Hand back a job that this host can't run now: another may be able to (W10)."""
        run = self._runs.get(job)
        if run is not None and run.expired:
            return self.on_run_finished(job, JobResult(Verdict.CANCELLED), now)
        if run is None:
            self._strays += 1
            return ()
        del self._runs[job]
        self._timers.clear(job)
        log = self._log(f"job {job[:8]} can't be run here now")
        return (*self._note_slot(job, None), *self._hand_back(self._channel, run.key), log)

    def drain(self, now: float) -> Effects:
        """Take nothing new and finish what runs, for `drain_s` at most (W10)."""
        if self._draining:
            return ()
        self._draining = True
        self._timers.set(_DRAINED, now + self._settings.drain_s)
        return self._send_slots()

    def set_drained(self, *, drained: bool) -> Effects:
        """Take no new jobs and finish those that run, or take jobs again."""
        if drained == self._drained:
            return ()
        self._drained = drained
        return self._send_slots()

    def _refuses_jobs(self) -> bool:
        return self._draining or self._drained

    @property
    def is_idle(self) -> bool:
        """Whether the process may exit: no run or stored result is left, or draining took too long (W10)."""
        return self._drain_over or not (self._runs or len(self._results))

    def tick(self, now: float) -> Effects:
        """Stop runs past their deadline, drop results that are too old, end a drain that takes too long."""
        steps: list[Effect] = []
        while (job := self._timers.pop_due(now)) is not None:
            if job == _DRAINED:
                steps.extend(self._end_drain())
            elif job in self._runs:
                self._runs[job].expired = True
                steps.extend(self._stop(job))
                steps.append(self._log(f"job {job[:8]} passed its deadline: stopping it"))
        steps.extend(self._make_room(now))
        return tuple(steps)

    def next_deadline(self) -> float | None:
        """When `tick` has something to do."""
        deadline = self._timers.next_deadline()
        expiry = self._results.next_deadline()
        if deadline is None or expiry is None:
            return expiry if deadline is None else deadline
        return min(deadline, expiry)

    def load(self) -> tuple[int, int]:
        """Slots, and how many of them are busy."""
        return self._slots, self._busy()

    @property
    def waiting(self) -> int:
        """Interactive programs that hold no slot (D6)."""
        return len(self._parked) + len(self._suspended)

    def snapshot(self) -> ExecutorSnapshot:
        """Figures for people and metrics."""
        return ExecutorSnapshot(
            slots=self._slots,
            running=tuple(run.key for run in self._runs.values()),
            kept=len(self._results),
            kept_bytes=self._results.bytes,
            draining=self._refuses_jobs(),
            finished=self._finished,
            fenced=self._fenced,
            returned=self._returned,
            dropped=self._results.dropped,
            strays=self._strays,
            parked=len(self._runs) - self._busy(),
        )

    def validate(self) -> None:
        """Assert the invariants of the class."""
        assert not any(job in self._results for job in self._runs), "running and finished at once (W5)"
        self._results.validate()
        assert len(self._seen) <= SEEN_MAX
        assert self._parked | self._suspended.keys() <= self._runs.keys()
        assert self._parked.isdisjoint(self._suspended)
        assert not self._suspended or self._busy() >= self._slots, "a run waits beside a free slot (D6)"
        for job, run in self._runs.items():
            assert run.key.job == job
            assert run.key.epoch <= self._durable_state.record.fence_epoch, (
                "runs for an epoch above its fence (L6)"
            )
            assert job in self._timers or run.expired or run.cancelled

    # --- orders ------------------------------------------------------------------------------------

    def _assign(
        self, channel: ChannelId, leader: NodeId, leader_boot: Boot, frame: Assign, now: float
    ) -> Effects:
        """Run a job, unless it runs already, has a stored result, was run before or does not fit (W4, W5).

        Whatever becomes of the job, the order of a higher epoch raises the fence (L6).
        """
        key = DispatchKey(frame.job.id, frame.epoch, frame.attempt)
        steps = self._decide(channel, key, now, frame)
        if frame.epoch > self._durable_state.record.fence_epoch:
            # Handing a job back does not depend on the record, and must not be lost with a write that fails.
            back = tuple(step for step in steps if _hands_back(step))
            rest = tuple(step for step in steps if not _hands_back(step))
            write = self._durable_state.fence(Epoch(frame.epoch), leader, leader_boot, then=rest)
            self._note_write((write,), frame.job.id)
            return (write, *back)
        if any(isinstance(step, StartRun) for step in steps):
            steps = self._durable_state.when_durable(steps)
            self._note_write(steps, frame.job.id)
        return steps

    def _decide(self, channel: ChannelId, key: DispatchKey, now: float, frame: Assign) -> Effects:
        run = self._runs.get(key.job)
        if run is not None:
            if run.cancelled:
                return self._hand_back(channel, key)
            run.key = max(run.key, key, key=_order)
            return ()
        stored = self._results.get(key.job)
        if stored is not None:
            stored.key = max(stored.key, key, key=_order)
            if self._results.is_unsent(key.job):
                return ()  # the result will be sent anyway
            return (SendFrame(channel, Finished(stored.key, stored.result)),)
        # The leader may not have heard yet that a JDK or a library is gone.
        able = self._has.issuperset(frame.job.needs)
        is_query = frame.job.program.query is not None
        is_full = not self._slots if is_query else self._busy() >= self._slots
        if key in self._seen or self._refuses_jobs() or is_full or not able:
            return self._hand_back(channel, key)
        self._seen[key] = None
        if len(self._seen) > SEEN_MAX:
            self._seen.popitem(last=False)
        left = compute_run_timeout(frame.remaining_s)
        self._runs[key.job] = Run(key, key, now + left, len(frame.job.program.inputs), token=None)
        self._runs[key.job].interactive = frame.job.interactive
        self._runs[key.job].is_query = is_query
        self._timers.set(key.job, now + left)
        return (
            self._log(f"running job {key.job[:8]}, attempt {key.attempt}, epoch {key.epoch}"),
            StartRun(frame.job, left),
        )

    def _note_write(self, steps: tuple[Effect, ...], job: str) -> None:
        """Remember which write the start of `job` waits for."""
        for step in steps:
            if isinstance(step, Persist) and any(
                isinstance(then, StartRun) and then.job.id == job for then in step.then
            ):
                self._runs[job].token = step.token

    def _cancel(self, job: str) -> Effects:
        """Stop and forget a job: no result of it is stored or sent (W9)."""
        self._results.remove(job)
        run = self._runs.get(job)
        if run is None or run.cancelled:
            return ()
        run.cancelled = True
        self._timers.clear(job)
        return (*self._stop(job), self._log(f"job {job[:8]} cancelled: stopping it"))

    def _end_drain(self) -> Effects:
        """Hand back the jobs that still run when the drain timeout has passed (W10)."""
        self._drain_over = True
        steps: list[Effect] = []
        for job, run in self._runs.items():
            if run.cancelled:
                continue
            run.cancelled = True
            self._timers.clear(job)
            steps.extend(self._stop(job))
            steps.extend(self._hand_back(self._channel, run.key))
        return tuple(steps)

    # --- slots -------------------------------------------------------------------------------------

    def _busy(self) -> int:
        programs = sum(not run.is_query for run in self._runs.values())
        return programs - len(self._parked) - len(self._suspended)

    def _note_slot(self, job: str, use: SlotUse | None) -> Effects:
        """Note a run's need for a slot, or its end (None), and resume the runs that now have one (D6)."""
        if use is SlotUse.WANTED and job not in self._parked:
            return ()  # repeated, or sent before the run was resumed
        self._parked.discard(job)
        if use is SlotUse.WANTED:
            self._suspended[job] = None
        else:
            self._suspended.pop(job, None)
        if use is SlotUse.RELEASED:
            self._parked.add(job)
        return self._resume()

    def _resume(self) -> Effects:
        steps: list[Effect] = []
        while self._suspended and self._busy() < self._slots:
            job = next(iter(self._suspended))
            del self._suspended[job]
            steps.append(ResumeRun(job))
        return tuple(steps)

    # --- small steps -------------------------------------------------------------------------------

    def _stop(self, job: str) -> Effects:
        """Stop a run, but never before its start, which may still wait for the disk: writes are in order."""
        run = self._runs[job]
        if run.token is None or not self._durable_state.is_pending(run.token):
            return (StopRun(job),)
        write = self._durable_state.after_pending_writes((StopRun(job),))
        run.stop = write.token
        return (write,)

    def _hand_back(self, channel: ChannelId | None, key: DispatchKey) -> Effects:
        """Hand a job back to the leader; also a cancelled run that has stopped, to report its slot as free.

        Without a leader this is sent after the next WELCOME: if that comes over the same channel, the leader
        still counts the slot as busy.
        """
        self._returned += 1
        if channel is None:
            self._to_hand_back.append(key)
            return ()
        return (SendFrame(channel, Returned(key)),)

    def _send_results(self) -> Effects:
        """Send results while the leader reads them (W14)."""
        steps: list[Effect] = []
        for stored, ping in self._results.take_sendable():
            steps.append(self._to_leader(Finished(stored.key, stored.result)))
            if ping is not None:
                steps.append(self._to_leader(ping))
        return tuple(steps)

    def _make_room(self, now: float) -> Effects:
        """Drop results beyond the limits.

        A job whose result the leader has not got is handed back, so that it runs again.
        """
        dropped = self._results.evict(now)
        return tuple(step for key in dropped for step in self._hand_back(self._channel, key))

    def _send_slots(self) -> Effects:
        if self._channel is None:
            return ()
        self._capacity_told = self._capacity()
        return (self._to_leader(self._capacity_told),)

    def _to_leader(self, frame: Frame) -> SendFrame:
        assert self._channel is not None
        return SendFrame(self._channel, frame)

    def _log(self, text: str) -> Log:
        return Log(Level.VERBOSE, f"{self._me}: {text}")


def _hands_back(step: Effect) -> bool:
    return isinstance(step, SendFrame) and isinstance(step.frame, Returned)


def _order(key: DispatchKey) -> tuple[int, int]:
    return key.epoch, key.attempt
