"""Follows each job from a gateway's submission to its end, and handles its timeouts (W4, W7-W9)."""

from __future__ import annotations

from cluster.core.effects import Level
from cluster.core.jobs.leader.admission import AdmissionControl, AdmissionDecision
from cluster.core.jobs.leader.context import LeaderContext
from cluster.core.jobs.leader.dispatch import DispatchState
from cluster.core.jobs.leader.dispatcher import JobDispatcher
from cluster.core.jobs.leader.extensions import Extensions
from cluster.core.jobs.leader.job_table import JobEntry, JobRequest, JobState
from cluster.core.jobs.leader.result_delivery import ResultDelivery
from cluster.core.jobs.leader.retry_policy import RetryPolicy
from cluster.core.jobs.leader.timer_keys import (
    JobDeadline,
    PreferenceTimeout,
    QueueTimeout,
    ResultTimeout,
    RetentionTimeout,
    UnclaimedTimeout,
)
from cluster.core.jobs.leader.worker import NodeConnection
from cluster.core.shared.retries import add_retries
from cluster.ids import NodeId
from cluster.wire.jobs import JobResult, Refusal, RefusalReason, Verdict
from cluster.wire.messages import CancelRun, Feed, LossCounted, Recount, Release, ResultAck, Submit, Withdraw


class JobLifecycle:
    """Handles gateways' frames about jobs, and performs each transition with its timers and messages."""

    def __init__(
        self,
        context: LeaderContext,
        *,
        dispatcher: JobDispatcher,
        delivery: ResultDelivery,
        extensions: Extensions,
        retry_policy: RetryPolicy,
    ) -> None:
        self._settings = context.settings
        self._epoch = context.epoch
        self._workers = context.workers
        self._job_table = context.job_table
        self._timers = context.timers
        self._outbox = context.outbox
        self._counters = context.counters
        self._admission = AdmissionControl(context)
        self._dispatcher = dispatcher
        self._delivery = delivery
        self._extensions = extensions
        self._retry_policy = retry_policy

    # --- frames of gateways --------------------------------------------------------------------------

    def on_submit(self, gateway: NodeConnection, frame: Submit, now: float) -> None:
        """Accept or refuse a job. After an election or a reconnection, a gateway submits its jobs again."""
        entry = self._job_table.jobs.get(frame.job.id)
        if entry is None:
            self._on_new_job(gateway, frame, now)
        elif self._may_claim(gateway, frame, entry.request):
            self._on_known_job(gateway, frame, entry, now)
        else:
            text = "another gateway has a job with this id: try again later"
            self._delivery.refuse(gateway.node, frame.job.id, Refusal(RefusalReason.OVERLOADED, text))

    def _on_new_job(self, gateway: NodeConnection, frame: Submit, now: float) -> None:
        job = frame.job.id
        request = self._build_request(gateway, frame, now)
        decision = self._admission.decide(frame, request.kind, now)
        if decision is AdmissionDecision.QUEUE_FULL:
            self._count_slot_shortage(request)
            self._delivery.refuse(
                gateway.node, job, self._admission.build_full_queue_refusal(frame.job.needs)
            )
            return
        if decision is AdmissionDecision.WAIT_TOO_LONG:
            self._overflow_or_refuse(request, frame, now)
            return
        if frame.job.program.query is not None:
            self._dispatch_or_refuse_query(request, frame, now)
            return
        self._store_request(request, frame, self._job_table.add(job))
        self._timers.set(QueueTimeout(job), request.queue_deadline)
        may_run_already = frame.again and self._workers.awaits_hellos
        if may_run_already:
            self._job_table.hold(job)
        else:
            self._job_table.enqueue(job)
        self._fail_if_too_many_losses(job, now)

    def _overflow_or_refuse(self, request: JobRequest, frame: Submit, now: float) -> None:
        job = frame.job.id
        refusal = self._admission.build_long_wait_refusal(frame)
        reserve = self._dispatcher.choose_reserve(request, frozenset(), frame.remaining_s)
        if reserve is None:
            self._count_slot_shortage(request)
            self._delivery.refuse(request.gateway, job, refusal)
            return
        self._store_request(request, frame, self._job_table.add(job))
        self._dispatcher.dispatch(job, reserve, now, overflow_refusal=refusal)

    def _dispatch_or_refuse_query(self, request: JobRequest, frame: Submit, now: float) -> None:
        job = frame.job.id
        jobs_wait = self._job_table.count_waiting() > self._job_table.count_waiting_long()
        worker = self._workers.choose_for_query(job, request.kind, jobs_wait=jobs_wait)
        if worker is None:
            self._delivery.refuse(request.gateway, job, self._admission.build_query_refusal(frame.job.needs))
            return
        self._store_request(request, frame, self._job_table.add(job))
        self._dispatcher.dispatch(job, worker, now)

    def _on_known_job(self, gateway: NodeConnection, frame: Submit, entry: JobEntry, now: float) -> None:
        job = frame.job.id
        request = self._build_request(gateway, frame, now)
        self._store_request(request, frame, entry)
        self._timers.clear(UnclaimedTimeout(job))
        self._timers.clear(RetentionTimeout(job))
        if entry.is_long and not frame.is_long:
            self._delivery.report_prolonged(job, now)
        if entry.state is JobState.FINISHED:
            self._delivery.send_result(job, gateway.channel)
        elif entry.state is JobState.RUNNING:
            self._dispatcher.schedule_location_report(job, now)
            self.resend_live_output(job)
            self.attribute_runs(job)
        else:
            self._timers.set(QueueTimeout(job), request.queue_deadline)

    def _may_claim(self, gateway: NodeConnection, frame: Submit, present: JobRequest | None) -> bool:
        """Return whether the job is unclaimed, this gateway's, or taken over from an absent gateway (W1)."""
        if present is None or present.gateway == gateway.node:
            return True
        has_current_job_lease = 0 < present.job_lease <= frame.lease
        is_owner_absent = self._workers.get_channel(present.gateway) is None
        return has_current_job_lease and is_owner_absent

    def _build_request(self, gateway: NodeConnection, frame: Submit, now: float) -> JobRequest:
        return JobRequest(
            job=frame.job,
            gateway=gateway.node,
            queue_deadline=now + frame.queue_s,
            requeue_timeout_s=max(frame.queue_s, self._settings.queue_timeout_s),
            deadline=now + frame.remaining_s,
            tenant=frame.tenant,
            share=frame.share,
            job_lease=frame.lease,
            is_client_retry=frame.is_client_retry,
            student=frame.student,
            patience_s=frame.patience_s,
            may_extend=frame.may_extend,
            received_at=now,
        )

    def _store_request(self, request: JobRequest, frame: Submit, entry: JobEntry) -> None:
        if entry.request is not None:
            request.result_sent_on = entry.request.result_sent_on
        entry.request = request
        entry.is_long |= frame.is_long
        entry.losses = max(entry.losses, frame.losses)
        if frame.again:
            self._retry_policy.restore(frame.job.id, entry, frame.retries)
        self._timers.set(JobDeadline(frame.job.id), request.deadline)

    def on_feed(self, gateway: NodeConnection, frame: Feed) -> None:
        """Forward an interactive job's input. If no worker has the job, the gateway repeats it later (D2)."""
        entry = self._get_own_entry(gateway, frame.job)
        if entry is None or frame.epoch != self._epoch:
            return
        if self._job_table.get_request(frame.job).job.interactive:
            for worker in self._workers.get_workers(entry.workers):
                self._outbox.send(worker.channel, frame)

    def on_withdraw(self, gateway: NodeConnection, frame: Withdraw) -> None:
        """Cancel the jobs whose clients have gone."""
        for job in frame.jobs:
            if self._get_own_entry(gateway, job) is not None:
                self._outbox.log(f"job {job[:8]} cancelled by its client", Level.VERBOSE)
                self.cancel(job)

    def on_result_ack(self, gateway: NodeConnection, frame: ResultAck) -> None:
        """End the jobs whose results the gateway has received."""
        for job in frame.jobs:
            entry = self._get_own_entry(gateway, job)
            if entry is not None and entry.state is JobState.FINISHED:
                self._stop_and_remove(job)

    def _get_own_entry(self, gateway: NodeConnection, job: str) -> JobEntry | None:
        entry = self._job_table.jobs.get(job)
        if entry is None or entry.request is None or entry.request.gateway != gateway.node:
            return None
        return entry

    # --- timeouts ------------------------------------------------------------------------------------

    def on_queue_timeout(self, job: str, now: float) -> None:
        """Refuse a job that has waited too long for a slot, unless a reserve worker is idle (W11, W18)."""
        request = self._job_table.get_request(job)
        refusal = self._admission.build_timeout_refusal(request.job.needs)
        avoided = self._job_table.jobs[job].avoided
        reserve = self._dispatcher.choose_reserve(request, avoided, request.deadline - now)
        if reserve is not None and not self._extensions.is_patient(request):
            self._dispatcher.dispatch(job, reserve, now, overflow_refusal=refusal)
            return
        has_workers = refusal.reason is RefusalReason.QUEUE_TIMEOUT
        if not has_workers or not self._extensions.extend_wait(request, now):
            self._count_slot_shortage(request)
            self._refuse(job, refusal)

    def on_deadline(self, job: str, now: float) -> None:
        """Let a waiting job expire, and keep any other for `work.absence_s` more.

        In that time a running job's worker stops it and reports so, and a gateway can still fetch a result.
        """
        if self._job_table.jobs[job].is_waiting:
            self._expire(job, now)
        else:
            self._timers.set(RetentionTimeout(job), now + self._settings.absence_s)

    def on_unclaimed_timeout(self, job: str) -> None:
        """Cancel a job that a worker has reported and no gateway has claimed."""
        self._counters.orphans += 1
        self._outbox.log(f"job {job[:8]} is claimed by no gateway: cancelled")
        self._stop_and_remove(job)

    # --- transitions ---------------------------------------------------------------------------------

    def requeue(self, job: str, now: float, *, keeps_place: bool = False) -> None:
        """Put a job that no worker has back at the head of its tenant's queue (W6), or where it was (T3)."""
        entry = self._job_table.jobs[job]
        if entry.state is not JobState.UNPLACED:
            return
        request = entry.request
        if request is None:
            self._remove(job)
        elif request.deadline <= now:
            self._expire(job, now)
        elif request.is_query:
            self._refuse(job, self._admission.build_query_refusal(request.job.needs))
        elif (refusal := self._job_table.find_overflow_refusal(job)) is not None:
            self._count_slot_shortage(request)
            self._refuse(job, refusal)
        elif keeps_place:
            self._timers.set(QueueTimeout(job), max(request.queue_deadline, now))
            self._job_table.enqueue(job, keeps_place=True)
        else:
            request.queue_deadline = now + request.requeue_timeout_s
            self._timers.set(QueueTimeout(job), request.queue_deadline)
            self._job_table.enqueue(job, head=True)

    def attribute_runs(self, job: str) -> None:
        """Charge the runs that an earlier leader began to their tenant, once that is known (T8)."""
        entry = self._job_table.jobs[job]
        if entry.request is not None:
            for worker in self._workers.get_workers(entry.workers):
                self._workers.set_user(worker.dispatches[job], entry.request.user, entry.request.student)

    def resend_live_output(self, job: str) -> None:
        """Ask a job's workers for all live output again, if its gateway wants it and may have missed some."""
        entry = self._job_table.jobs[job]
        if entry.request is not None and entry.request.job.progress:
            for worker in self._workers.get_workers(entry.workers):
                self._outbox.send(worker.channel, Recount(self._epoch, (job,)))

    def count_loss(self, job: str, worker: NodeId, now: float) -> None:
        """Count a worker that died or disappeared against a job that it ran (W6)."""
        entry = self._job_table.jobs.get(job)
        if entry is None or entry.state is JobState.FINISHED:
            return
        entry.losses += 1
        self._counters.losses += 1
        self._outbox.log(f"job {job[:8]} lost worker {worker}, loss {entry.losses}")
        if entry.request is not None:
            self._delivery.send(entry.request.gateway, LossCounted(self._epoch, job, entry.losses, worker))
        self._fail_if_too_many_losses(job, now)

    def _fail_if_too_many_losses(self, job: str, now: float) -> None:
        """End a job that may be what kills its workers, before it kills more."""
        entry = self._job_table.jobs[job]
        if entry.losses < self._settings.losses_max or entry.request is None:
            return
        self._counters.worker_lost += 1
        text = f"{entry.losses} workers failed while they ran this program: `javacluster logs ID` shows why"
        self.finish(job, JobResult(Verdict.WORKER_LOST, text), now)

    def _expire(self, job: str, now: float) -> None:
        self._counters.expired += 1
        self.finish(job, JobResult(Verdict.EXPIRED, "the job's deadline passed before a worker ran it"), now)

    def finish(self, job: str, result: JobResult, now: float) -> None:
        """Store a job's result, cancel its other runs, and send the result to its gateway (W8)."""
        entry = self._job_table.jobs[job]
        self._timers.clear(QueueTimeout(job))
        self._cancel_runs(job)
        evicted_jobs = self._job_table.finish(job, add_retries(result, entry.retries))
        if entry.request is not None:
            entry.request.record_end(now)
            channel = self._workers.get_channel(entry.request.gateway)
            if channel is not None:
                self._delivery.send_result(job, channel)
            if entry.request.deadline <= now:
                self._timers.set(RetentionTimeout(job), now + self._settings.absence_s)
        for evicted in evicted_jobs:
            self._evict_result(evicted)

    def _evict_result(self, job: str) -> None:
        if not self._delivery.is_result_unsent(job):
            # The worker still stores the result, and the gateway either has it or will submit the job again.
            self._remove(job)
            return
        request = self._job_table.get_request(job)
        refusal = self._admission.build_slow_gateway_refusal(request.job.needs)
        self._delivery.refuse(request.gateway, job, refusal)
        self._stop_and_remove(job)

    def _refuse(self, job: str, refusal: Refusal) -> None:
        """Refuse a job that was accepted, and that no worker has."""
        self._delivery.refuse(self._job_table.get_request(job).gateway, job, refusal)
        self._remove(job)

    def _count_slot_shortage(self, request: JobRequest) -> None:
        """Count a job that may not wait any longer, if more slots would have served it."""
        if request.is_query:
            return
        needs = request.job.needs
        has_workers = any(pool.slots for pool in self._workers.list_pools(needs))
        if has_workers and not self._workers.waits_for_transfers(needs):
            self._counters.no_slot += 1

    def cancel(self, job: str) -> None:
        """End a job whose result nobody will fetch (W9)."""
        self._counters.cancelled += 1
        self._stop_and_remove(job)

    def _stop_and_remove(self, job: str) -> None:
        """Stop a job's runs, let its workers delete their stored results, and remove the job."""
        self._cancel_runs(job)
        for node in self._job_table.jobs[job].result_holders:
            worker = self._workers.get_worker(node)
            if worker is not None:
                self._outbox.send(worker.channel, Release((job,)))
        self._clear_timers(job)
        self._job_table.remove_with_tombstone(job)

    def _remove(self, job: str) -> None:
        self._clear_timers(job)
        self._job_table.remove(job)

    def _clear_timers(self, job: str) -> None:
        self._timers.clear(QueueTimeout(job))
        self._timers.clear(PreferenceTimeout(job))
        self._timers.clear(JobDeadline(job))
        self._timers.clear(RetentionTimeout(job))
        self._timers.clear(UnclaimedTimeout(job))

    def _cancel_runs(self, job: str) -> None:
        """Stop a job on all its workers. A slot is free only when its worker confirms the stop."""
        for worker in self._workers.get_workers(self._job_table.jobs[job].workers):
            self._timers.clear(ResultTimeout(job, worker.node))
            self._outbox.send(worker.channel, CancelRun(self._epoch, (job,)))
            dispatch = worker.dispatches[job]
            if dispatch.state is DispatchState.FINISHED:
                self._workers.remove_dispatch(worker, job)
            else:
                dispatch.cancel()
            self._job_table.detach_worker(job, worker.node)
