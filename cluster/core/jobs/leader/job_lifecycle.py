"""Assigns jobs to workers, and follows each one from its acceptance to its outcome (W3-W9)."""

from __future__ import annotations

import enum

import attrs

from cluster.config import WorkSettings
from cluster.core.effects import Level, Outbox
from cluster.core.jobs.leader.ejections import Ejections
from cluster.core.jobs.leader.job_table import JobEntry, JobRequest, JobTable
from cluster.core.jobs.leader.pools import ASSUMED_SLOT_TIME_S, estimate_wait
from cluster.core.jobs.leader.result_delivery import ResultDelivery, SchedulerCounters
from cluster.core.jobs.leader.retry_policy import RETRY_MIN_S, RetryPolicy
from cluster.core.jobs.leader.timer_keys import TimerKey, TimerKind
from cluster.core.jobs.leader.worker_table import Dispatch, NodeConnection, Worker, WorkerTable
from cluster.core.shared.retries import add_retries, classify_failure, describe_cause
from cluster.core.shared.timers import Timers
from cluster.ids import Epoch, NodeId
from cluster.limits import ATTEMPTS_BELIEVED, measure_remaining
from cluster.wire.dialogues import SlotUse
from cluster.wire.features import LARGE_INPUTS, RUNTIMES
from cluster.wire.jobs import (
    Features,
    Job,
    JobResult,
    JobRetry,
    Refusal,
    RefusalReason,
    Verdict,
    describe_verdict,
)
from cluster.wire.messages import (
    Assign,
    CancelRun,
    DispatchKey,
    Feed,
    Finished,
    LossCounted,
    Progress,
    Recount,
    Release,
    Submit,
)
from cluster.wire.runtimes import format_need, is_runtime_need

RETRY_AFTER_MAX_S = 30.0
"""The longest `Retry-After` that an overloaded leader asks for."""

PAUSE_S = 0.1
"""Seconds without jobs for a worker that handed one back: its free slots are not yet known correctly here."""

LOCATIONS_S = 0.1
"""Seconds until gateways learn which worker has a job (W6); most jobs end before and need no message."""

_UNFINISHED = frozenset({Verdict.INTERNAL_ERROR, Verdict.EXPIRED, Verdict.CANCELLED})
"""Verdicts that show neither how fast a worker is, nor that it can run the job."""


class _Admission(enum.Enum):
    """Whether a new job may wait in the queue."""

    ACCEPT = enum.auto()
    WAIT_TOO_LONG = enum.auto()
    QUEUE_FULL = enum.auto()


@attrs.frozen
class WorkerAbsence:
    """The loss of a worker: its boot number at that time, and the jobs that it had (W6)."""

    boot: int
    jobs: tuple[str, ...]


class JobLifecycle:
    """Moves the jobs of one leadership between the job table and the workers.

    This class does not see channels open or close: `Scheduler` reports what that means for jobs.
    """

    def __init__(
        self,
        settings: WorkSettings,
        me: NodeId,
        epoch: Epoch,
        workers: WorkerTable,
        job_table: JobTable,
        timers: Timers[TimerKey],
        out: Outbox,
    ) -> None:
        self._settings = settings
        self._epoch = epoch
        self._workers = workers
        self._job_table = job_table
        self._timers = timers
        self._out = out
        self._relocated: dict[str, None] = {}
        self.counters = SchedulerCounters()
        self.delivery = ResultDelivery(epoch, workers, job_table, out, self.counters)
        self.ejections = Ejections(settings, me, epoch, workers, timers, out, self.counters)
        self.retry_policy = RetryPolicy(settings, workers, self.counters)

    def on_submit(self, connection: NodeConnection, frame: Submit, now: float) -> None:
        """Accept or refuse a gateway's job, new or sent again (W4, W7)."""
        job = frame.job.id
        state = self._job_table.jobs.get(job)
        if state is not None and not self._may_have(connection, frame, state.request):
            owned = Refusal(
                RefusalReason.OVERLOADED, "another gateway has a job with this id: try again later"
            )
            self.delivery.refuse(connection.node, job, owned)
            return
        admission = _Admission.ACCEPT if state is not None else self._decide_admission(frame)
        worker = None
        refusal = None
        if admission is not _Admission.ACCEPT:
            refusal = self._overloaded(frame.job.needs)
            if admission is _Admission.WAIT_TOO_LONG:
                worker = self._find_reserve(frame.job, frozenset(), frame.remaining_s)
            if worker is None:
                self.delivery.refuse(connection.node, job, refusal)
                return
        if state is None and frame.job.program.query is not None:
            jobs_wait = self._job_table.count_waiting() > 0
            if (worker := self._workers.choose_for_query(job, frame.job.needs, jobs_wait=jobs_wait)) is None:
                self.delivery.refuse(connection.node, job, self._explain_dropped(frame.job.needs))
                return
        self._job_table.reopen(job)
        patience = now + frame.queue_s
        deadline = now + frame.remaining_s
        request = JobRequest(
            frame.job, connection.node, patience, deadline, frame.tenant, frame.share, lease=frame.lease
        )
        request.is_client_retry = frame.is_client_retry
        known = state is not None
        if state is None:
            state = self._job_table.jobs[job] = JobEntry()
        elif state.request is not None:
            request.result_sent_on = state.request.result_sent_on
        state.request = request
        state.losses = max(state.losses, frame.losses)
        if frame.again:
            self.retry_policy.restore(job, state, frame.retries)
        self._timers.clear(("orphan", job, 0))
        self._timers.clear(("forget", job, 0))
        self._timers.set(("deadline", job, 0), request.deadline)
        if worker is not None:
            self._send_to(worker, job, now, deferred_refusal=refusal)
            return
        if state.outcome is not None:
            self.delivery.send_result(job, connection.channel)
        elif not state.workers:
            self._timers.set(("queue", job, 0), request.queue_deadline)
        else:
            self._note_location(job, now)
            if request.job.progress:
                self._resend_output(job, state)
        if not known:
            if frame.again and self._job_table.collecting:
                self._job_table.hold(job)
            else:
                self._job_table.enqueue(job)
            self._fail_if_too_many_losses(job, now)

    def _may_have(self, connection: NodeConnection, frame: Submit, owner: JobRequest | None) -> bool:
        """Whether a gateway may ask for this job: its own, or by a later lease one of a gateway away (W1)."""
        if owner is None or owner.gateway == connection.node:
            return True
        return 0 < owner.lease <= frame.lease and self._workers.get_channel(owner.gateway) is None

    def _decide_admission(self, frame: Submit) -> _Admission:
        """Return whether there is capacity for this job, and it would not time out in the queue (W4, W11).

        Waiting jobs are no reason to turn away a job that an earlier leader had accepted, nor one that a
        worker can take at once: if others wait although a worker is ready, they wait for other workers.
        """
        needs = frame.job.needs
        tenant = frame.tenant
        table = self._job_table
        if table.is_full(self._workers.count_slots() + self._workers.parked):
            return _Admission.QUEUE_FULL
        if frame.again or self._workers.has_ready_worker(needs):
            return _Admission.ACCEPT
        # Looked at only when needed, because it counts the jobs of every tenant.
        soonest = estimate_wait(
            self._workers.list_pools(needs), lambda fits: table.queue.ahead(tenant, frame.share, fits)
        )
        if not table.admits(tenant, soonest.accepts if soonest.pools else None):
            return _Admission.QUEUE_FULL
        if soonest.is_measured and soonest.wait_s > frame.queue_s:
            return _Admission.WAIT_TOO_LONG
        return _Admission.ACCEPT

    def _find_reserve(self, job: Job, avoided: frozenset[NodeId], remaining_s: float) -> Worker | None:
        """Return an idle reserve worker for a job that would otherwise be refused for its wait (W18)."""
        is_tied_to_worker = job.worker >= 0 and LARGE_INPUTS in job.needs
        if is_tied_to_worker or job.program.query is not None or remaining_s < RETRY_MIN_S:
            return None
        return self._workers.choose_reserve(job.id, job.needs, avoided)

    def on_dispatch_reported(self, worker: Worker, key: DispatchKey, now: float, *, finished: bool) -> None:
        """Note that a worker runs this attempt, or has finished it and will send the result."""
        if key.job in worker.dispatches:
            return
        state = self._job_table.jobs.get(key.job)
        if state is None and self._job_table.has_ended(key.job):
            if finished:
                self._out.send(worker.channel, Release((key.job,)))
            else:
                self._stop_duplicate(worker, key)
            return
        if state is None:
            state = self._job_table.jobs[key.job] = JobEntry()
            self._timers.set(("orphan", key.job, 0), now + self._settings.absence_s)
        state.dispatched_to.add(worker.node)
        if state.outcome is not None or (state.workers and not finished):
            if not finished:  # a stored result is sent without being asked for, and released when it arrives
                self._stop_duplicate(worker, key)
            return
        self._job_table.dequeue(key.job)
        self._timers.clear(("queue", key.job, 0))
        state.workers[worker.node] = None
        state.attempt = max(state.attempt, min(key.attempt, ATTEMPTS_BELIEVED))
        self._workers.add_dispatch(worker, key.job, Dispatch(key, finished=finished))
        self._note_location(key.job, now)
        self.counters.attached += 1
        if finished:
            self._timers.set(("result", key.job, worker.node), now + self._settings.collect_s)
        elif state.request is not None and state.request.job.progress:
            self._resend_output(key.job, state)
        word = "is finished at" if finished else "runs at"
        self._out.log(f"job {key.job[:8]} {word} node {worker.node} already: not assigned again")

    def _stop_duplicate(self, worker: Worker, key: DispatchKey) -> None:
        self._workers.add_dispatch(worker, key.job, Dispatch(key, cancelled=True))
        self._out.send(worker.channel, CancelRun(self._epoch, (key.job,)))

    def _resend_output(self, job: str, state: JobEntry) -> None:
        """Have a job's live output sent again: its gateway asks anew and may have missed some (W13)."""
        for node in state.workers:
            worker = self._workers.get_worker(node)
            assert worker is not None
            self._out.send(worker.channel, Recount(self._epoch, (job,)))

    def on_feed(self, gateway: NodeConnection, frame: Feed) -> None:
        """Pass input from a job's own gateway to its worker; without one, the gateway repeats it (D2)."""
        state = self._job_table.jobs.get(frame.job)
        if state is None or state.request is None or frame.epoch != self._epoch:
            return
        if state.request.gateway == gateway.node and state.request.job.interactive:
            for node in state.workers:
                worker = self._workers.get_worker(node)
                assert worker is not None
                self._out.send(worker.channel, frame)

    def on_progress(self, worker: Worker, frame: Progress, now: float) -> None:
        """Pass on a run's live output, and note whether an interactive run needs a slot (D6)."""
        attempt = worker.dispatches.get(frame.key.job)
        if attempt is not None and frame.dialogue is not None:
            self._workers.set_parked(worker, attempt, parked=frame.dialogue.slot is SlotUse.RELEASED)
            if attempt.parked and attempt.since is not None:  # waiting for input must not count as slot time
                self._workers.record_slot_time(worker, now - attempt.since)
                attempt.since = None
        self.delivery.forward_progress(worker, frame)

    def on_finished(self, worker: Worker, frame: Finished, now: float) -> None:
        """Take a result. The first one wins, of any attempt, if its worker was given the job (W8)."""
        job = frame.key.job
        attempt = self._workers.remove_dispatch(worker, job)
        cause = classify_failure(frame.outcome)
        if attempt is not None and attempt.since is not None:
            self._workers.record_slot_time(worker, now - attempt.since)
            if frame.outcome.verdict not in _UNFINISHED:
                self.ejections.on_run_completed(worker, now - attempt.since, frame.outcome, now)
        self._timers.clear(("result", job, worker.node))
        state = self._job_table.jobs.get(job)
        if state is None and (self._job_table.has_ended(job) or (attempt is not None and attempt.cancelled)):
            self.counters.duplicates += 1
            self._out.send(worker.channel, Release((job,)))
            return
        if state is None or (attempt is None and worker.node not in state.dispatched_to):
            self.counters.strays += 1
            return
        worker.finished_at = now
        state.workers.pop(worker.node, None)
        if state.outcome is None and cause and self._retry(worker, frame.key, cause, now):
            return
        if state.outcome is None:
            if frame.outcome.verdict not in _UNFINISHED and not (attempt and attempt.is_query):
                self.retry_policy.on_run_completed(state, worker)
                self.ejections.on_retry_succeeded(state.retries, worker, now)
            self.counters.finished += 1
            state.result_holders[worker.node] = None
            verdict = describe_verdict(frame.outcome)
            self._out.log(f"job {job[:8]} finished by node {worker.node}: {verdict}", Level.VERBOSE)
            self._finish(job, frame.outcome, now)
        elif worker.node not in state.result_holders:
            self.counters.duplicates += 1
            self._out.send(worker.channel, Release((job,)))

    def _retry(self, worker: Worker, key: DispatchKey, cause: str, now: float) -> bool:
        """Discard the result of a worker that has failed a job, if the job may run again (W16).

        A worker sends that result again if its `Release` was lost. The failure then counts only once.
        """
        job = key.job
        state = self._job_table.jobs[job]
        retry = JobRetry(worker.node, cause)
        is_latest = (key.epoch, key.attempt) == (self._epoch, state.attempt) and not state.failed
        if is_latest or retry not in state.retries:
            if state.request is None or state.request.job.program.query is None:
                self.retry_policy.on_run_failed(state, worker, now)
                self.ejections.on_run_failed(worker, now)
            if state.deferred_refusal is not None and state.request is not None and not state.workers:
                self._out.send(worker.channel, Release((job,)))
                self.delivery.refuse(state.request.gateway, job, state.deferred_refusal)
                self._forget(job)
                return True
            if not (state.workers or self.retry_policy.allows(state, retry, now)):
                return False
            self.retry_policy.record_failure(job, state, retry)
            state.failed = state.failed or is_latest
            self.counters.retried += 1
            self._out.log(f"job {job[:8]} runs again: worker {worker.node} {describe_cause(cause)}")
            if state.request is not None:
                report = LossCounted(self._epoch, job, state.losses, worker.node, state.retries)
                self.delivery.send(state.request.gateway, report)
        self._out.send(worker.channel, Release((job,)))
        self._job_table.dequeue(job)
        self.requeue(job, now)
        return True

    def on_result_timeout(self, job: str, node: NodeId, now: float) -> None:
        """Handle a stored result that its worker has not sent in time (W7, W14).

        While other results arrive from that worker, wait on: this one will have its turn. Else run the job
        again.
        """
        worker = self._workers.get_worker(node)
        assert worker is not None
        # If no gateway has requested the job, always wait on: once it is forgotten, a late result of it would
        # never be released.
        wanted = self._job_table.jobs[job].request is not None
        until = (worker.finished_at if wanted else now) + self._settings.collect_s
        if now < until:
            self._timers.set(("result", job, node), until)
            return
        self._workers.remove_dispatch(worker, job)
        del self._job_table.jobs[job].workers[node]
        self.requeue(job, now)

    def on_returned(self, worker: Worker, key: DispatchKey, now: float) -> None:
        """Take back a job: its cancelled run has stopped, or the worker is full and is paused (W10)."""
        attempt = worker.dispatches.get(key.job)
        if attempt is None or attempt.key != key:
            return
        self._workers.remove_dispatch(worker, key.job)
        self._timers.clear(("result", key.job, worker.node))
        if attempt.cancelled:
            return
        self.counters.returned += 1
        if not attempt.is_query:
            self.retry_policy.record_return(self._job_table.jobs[key.job], worker.node)
            self._workers.set_paused(worker, paused=True)
            self._timers.set(("pause", "", worker.node), now + PAUSE_S)
        self._out.log(f"job {key.job[:8]} handed back by node {worker.node}", Level.VERBOSE)
        del self._job_table.jobs[key.job].workers[worker.node]
        self.requeue(key.job, now)

    def requeue(self, job: str, now: float) -> None:
        """Put a job that its worker does not have any longer back at the head of the queue (W6)."""
        state = self._job_table.jobs[job]
        if state.workers or state.outcome is not None:
            return
        if state.request is None:
            self._timers.clear(("orphan", job, 0))
            self._job_table.forget(job)
        elif state.request.deadline <= now:
            self._expire(job, now)
        elif state.request.job.program.query is not None:
            self.delivery.refuse(state.request.gateway, job, self._explain_dropped(state.request.job.needs))
            self._forget(job)
        else:
            state.request.queue_deadline = now + self._settings.queue_timeout_s
            self._timers.set(("queue", job, 0), state.request.queue_deadline)
            self._job_table.enqueue(job, head=True)

    def dispatch_queued_jobs(self, now: float) -> None:
        """Give waiting jobs to ready workers, in circular order; fair queuing (W3, W4)."""
        table = self._job_table
        for job in tuple(table.kept_turns.values()):
            self._assign_if_possible(job, now)
        # Jobs that must wait for a certain worker, or for the end of an earlier run of them.
        skipped = set(table.kept_turns.values())
        while not self._workers.are_all_busy():
            head = table.queue.head(self._workers.has_ready_worker, skipped)
            if head is None:
                break
            request = table.jobs[head].request
            assert request is not None
            if (worker := self._choose_worker(head, now)) is not None:
                table.queue.count_turn(head)
                self._dequeue_to(worker, head, now)
                continue
            skipped.add(head)
            if head in table.avoiding and request.tenant not in table.kept_turns:
                # Otherwise the retry's turns might never coincide with a free slot on its worker.
                table.queue.count_turn(head)
                table.kept_turns[request.tenant] = head
        # The slots that are still free, such as the leader's, are of no use to any other job.
        for job in [job for job in table.avoiding if job not in skipped]:
            self._assign_if_possible(job, now)

    def _choose_worker(self, job: str, now: float) -> Worker | None:
        """Return a free worker for a queued job. The tiers of pools don't apply to a retry (W16)."""
        state = self._job_table.jobs[job]
        assert state.request is not None
        needs = state.request.job.needs
        if job in self._job_table.avoiding:
            return self._workers.choose_for_retry(job, needs, state.avoided, now)
        return self._workers.choose_round_robin(job, needs, NodeId(state.request.job.worker))

    def _assign_if_possible(self, job: str, now: float) -> None:
        if (worker := self._choose_worker(job, now)) is not None:
            self._dequeue_to(worker, job, now)

    def _dequeue_to(self, worker: Worker, job: str, now: float) -> None:
        self._job_table.dequeue(job)
        self._timers.clear(("queue", job, 0))
        self._send_to(worker, job, now)

    def _send_to(self, worker: Worker, job: str, now: float, deferred_refusal: Refusal | None = None) -> None:
        state = self._job_table.jobs[job]
        assert state.request is not None
        is_query = state.request.job.program.query is not None
        state.attempt += 1
        state.failed = False
        state.deferred_refusal = deferred_refusal
        if deferred_refusal is not None:
            self.counters.overflowed += 1
        state.workers[worker.node] = None
        state.dispatched_to.add(worker.node)
        key = DispatchKey(job, self._epoch, state.attempt)
        self._workers.add_dispatch(
            worker, job, Dispatch(key, since=None if is_query else now, is_query=is_query)
        )
        worker.given += not is_query
        self._note_location(job, now)
        self.counters.assigned += 1
        remaining = measure_remaining(state.request.deadline, now)
        self._out.send(worker.channel, Assign(self._epoch, state.attempt, state.request.job, remaining))
        if (ping := self._workers.on_job_sent(worker, state.request.size)) is not None:
            self._out.send(worker.channel, ping)
        if state.request.job.progress:
            self.delivery.forward_progress(worker, Progress(worker.dispatches[job].key))
        attempt = f"attempt {state.attempt}, epoch {self._epoch}"
        self._out.log(f"job {job[:8]} assigned to node {worker.node}, {attempt}", Level.VERBOSE)

    def _note_location(self, job: str, now: float) -> None:
        """Schedule notifying the job's gateway of which worker has it."""
        if not self._relocated:
            self._timers.set(("locations", "", 0), now + LOCATIONS_S)
        self._relocated[job] = None

    def take_relocated(self) -> tuple[str, ...]:
        """The jobs that came to a worker since the last call."""
        relocated = tuple(self._relocated)
        self._relocated.clear()
        return relocated

    def count_losses(self, node: NodeId, absence: WorkerAbsence, now: float) -> None:
        """Count a loss for each job of a worker that did not come back, or came back restarted (W6)."""
        for job in absence.jobs:
            state = self._job_table.jobs.get(job)
            if state is None or state.outcome is not None:
                continue
            state.losses += 1
            self.counters.losses += 1
            self._out.log(f"job {job[:8]} lost worker {node}, loss {state.losses}")
            if state.request is not None:
                self.delivery.send(state.request.gateway, LossCounted(self._epoch, job, state.losses, node))
            self._fail_if_too_many_losses(job, now)

    def _fail_if_too_many_losses(self, job: str, now: float) -> None:
        state = self._job_table.jobs[job]
        if state.losses < self._settings.losses_max or state.request is None:
            return
        self.counters.worker_lost += 1
        text = f"{state.losses} workers failed while they ran this program: `javacluster logs ID` shows why"
        self._finish(job, JobResult(Verdict.WORKER_LOST, text), now)

    def on_queue_timeout(self, job: str, now: float) -> None:
        """Refuse a job that has waited long enough for a slot, unless a reserve worker is idle (W11, W18)."""
        state = self._job_table.jobs[job]
        assert state.request is not None
        needs = state.request.job.needs
        slots = sum(pool.slots for pool in self._workers.list_pools(needs))
        reason = RefusalReason.NO_WORKER
        text = "no worker can run programs now: `javacluster status` or /cluster-info shows why"
        if slots:
            reason = RefusalReason.QUEUE_TIMEOUT
            text = f"all {slots} slots stayed busy: try again later"
        elif self._workers.count_slots():
            text = self._missing(needs)
        refusal = Refusal(reason, text, self._retry_after(needs))
        reserve = self._find_reserve(state.request.job, state.avoided, state.request.deadline - now)
        if reserve is None:
            self.delivery.refuse(state.request.gateway, job, refusal)
            self._forget(job)
        else:
            self._job_table.dequeue(job)
            self._send_to(reserve, job, now, deferred_refusal=refusal)

    def _explain_dropped(self, needs: Features) -> Refusal:
        """Return the refusal of a query, which never waits in the queue (Q2)."""
        if self._workers.count_slots() and not self._workers.list_pools(needs):
            return Refusal(RefusalReason.NO_WORKER, self._missing(needs), RETRY_AFTER_MAX_S)
        return Refusal(RefusalReason.OVERLOADED, "no worker has capacity for editors now: try again later")

    def _missing(self, needs: Features) -> str:
        """Say what no worker has that a job needs."""
        unknown = [need for need in needs if not (is_runtime_need(need) or self._workers.list_pools((need,)))]
        if unknown:
            return f"no worker's release supports {', '.join(unknown)}: update the workers, or leave this out"
        things = " and ".join(format_need(need) for need in needs if need != RUNTIMES)
        return f"no running worker has {things}: try again later"

    def on_deadline(self, job: str, now: float) -> None:
        """Handle the deadline of a job.

        A waiting job expires. A running one is stopped by its worker, which reports that. A finished one has
        been there for its gateway long enough. Running and finished jobs are dropped after another
        `absence_s`.
        """
        if job in self._job_table.queue or job in self._job_table.held:
            self._expire(job, now)
        else:
            self._timers.set(("forget", job, 0), now + self._settings.absence_s)

    def _finish(self, job: str, outcome: JobResult, now: float) -> None:
        """Set the outcome of a job: cancel every other attempt, and notify the gateway (W8)."""
        state = self._job_table.jobs[job]
        self._job_table.dequeue(job)
        self._timers.clear(("queue", job, 0))
        self._cancel_runs(job, state)
        crowded = self._job_table.finish(job, add_retries(outcome, state.retries))
        if state.request is not None:
            channel = self._workers.get_channel(state.request.gateway)
            if channel is not None:
                self.delivery.send_result(job, channel)
            if state.request.deadline <= now:
                self._timers.set(("forget", job, 0), now + self._settings.absence_s)
        for other in crowded:
            if self.delivery.is_result_unsent(other):
                self._give_up_telling(other)
            else:  # its worker still stores the result, and its gateway was notified or will ask again
                self._forget(other)

    def _give_up_telling(self, job: str) -> None:
        """Refuse a job whose outcome does not fit here: its gateway reads too slowly for its demand (W14)."""
        request = self._job_table.jobs[job].request
        assert request is not None
        text = "this gateway reads its results too slowly: try again later"
        retry_s = self._retry_after(request.job.needs)
        self.delivery.refuse(request.gateway, job, Refusal(RefusalReason.OVERLOADED, text, retry_s))
        self.end(job)

    def end(self, job: str) -> None:
        """End a job that is no longer needed: stop it, release its results, remember its id."""
        state = self._job_table.jobs[job]
        self._cancel_runs(job, state)
        for node in state.result_holders:
            worker = self._workers.get_worker(node)
            if worker is not None:
                self._out.send(worker.channel, Release((job,)))
        self._clear_timers(job)
        self._job_table.end(job)

    def cancel(self, job: str) -> None:
        """Cancel a job that its gateway does not want any longer, or whose gateway is away (W9)."""
        self.counters.cancelled += 1
        self.end(job)

    def _forget(self, job: str) -> None:
        self._clear_timers(job)
        self._job_table.forget(job)

    def _clear_timers(self, job: str) -> None:
        kinds: tuple[TimerKind, ...] = ("queue", "deadline", "forget", "orphan")
        for kind in kinds:
            self._timers.clear((kind, job, 0))

    def _cancel_runs(self, job: str, state: JobEntry) -> None:
        """Stop a job wherever it runs; a slot is free when its worker says so."""
        for node in state.workers:
            worker = self._workers.get_worker(node)
            assert worker is not None
            attempt = worker.dispatches[job]
            self._timers.clear(("result", job, node))
            self._out.send(worker.channel, CancelRun(self._epoch, (job,)))
            if attempt.finished:
                self._workers.remove_dispatch(worker, job)
            else:
                attempt.cancelled = True
        state.workers.clear()

    def _expire(self, job: str, now: float) -> None:
        self.counters.expired += 1
        self._finish(job, JobResult(Verdict.EXPIRED, "the job's deadline passed before a worker ran it"), now)

    def _overloaded(self, needs: Features) -> Refusal:
        text = f"the leader's queue is full ({self._job_table.count_waiting()} jobs): try again later"
        return Refusal(RefusalReason.OVERLOADED, text, self._retry_after(needs))

    def _retry_after(self, needs: Features) -> float:
        """Seconds after which those will have gone that wait now for the same workers."""
        table = self._job_table
        soonest = estimate_wait(
            self._workers.list_pools(needs), lambda fits: table.queue.count(fits) + len(table.held)
        )
        return min(
            RETRY_AFTER_MAX_S,
            1.0 + (soonest.wait_s if soonest.pools else ASSUMED_SLOT_TIME_S * table.count_waiting()),
        )
