"""Outlier detection: ejects the workers that starve or fail jobs, and readmits them after a probe (W17).

A worker is ejected only on evidence against it: probes that run much better on another worker, or a failure
rate far above another's. Starvation is judged by probes alone, because under load it strikes every worker.
"""

from __future__ import annotations

import enum
from math import inf

import attrs

from cluster.backoff import increase_backoff
from cluster.core.effects import Level
from cluster.core.jobs.leader.context import LeaderContext
from cluster.core.jobs.leader.dispatch import Dispatch, DispatchKind
from cluster.core.jobs.leader.failure_rates import FailureRates, is_outlier
from cluster.core.jobs.leader.latencies import Latencies
from cluster.core.jobs.leader.pools import Tier
from cluster.core.jobs.leader.probes import PROBE_S, ProbeResult, build_probe, evaluate_probe
from cluster.core.jobs.leader.timer_keys import EjectionBackoffEnd, PauseEnd, ProbeTimeout
from cluster.core.jobs.leader.worker import Worker
from cluster.core.shared.retries import describe_cause, select_failures
from cluster.core.shared.sizes import program_bytes
from cluster.ids import NodeId
from cluster.wire.jobs import HostFault, JobResult, Retries
from cluster.wire.messages import Assign, CancelRun, DispatchKey, Finished, Release, Returned

HEALTHY_SHARE = 0.5
"""The share of a CPU with which a probe passes without a control."""

EJECTION_RATIO = 3.0
READMISSION_RATIO = 2.0
"""How many times a worker's share the control must get for its ejection, and for it to stay ejected."""

PROBE_INTERVAL_S = 15.0
"""Seconds after a worker has passed, before it is probed again."""

PROBE_GRACE_S = 2.0
"""Seconds after a probe's deadline until a worker that has not responded has failed it."""

PAUSE_S = 2.0
"""Seconds for which a worker gets no jobs after a failed probe, so that the next one finds a free slot.

The pause ends as soon as a job would wait because of it.
"""

BACKOFF_MIN_S = 5.0
BACKOFF_MAX_S = 60.0
"""The time until an ejected worker is probed doubles with each ejection and each failed probe."""

BACKOFF_RESET_S = 300.0
"""Seconds after a readmission from which the next ejection begins with `BACKOFF_MIN_S` again."""


@attrs.frozen
class Ejection:
    """A worker that gets only the jobs which no other worker can run.

    Attributes:
        cause: as in `JobRetry`.
        detail: the evidence, for people.
    """

    node: NodeId
    cause: str
    detail: str


class _ProbeStep(enum.Enum):
    """The probe that is next: on the worker, on another worker as a control, and on the worker again.

    The last one rules out a short load on a host that both share.
    """

    FIRST = enum.auto()
    CONTROL = enum.auto()
    CONFIRMATION = enum.auto()


@attrs.frozen(eq=False)
class _RunningProbe:
    job: str
    worker: Worker


@attrs.define(eq=False)
class _HealthCheck:
    """The probes that decide about one worker.

    Attributes:
        own_result, control_result: the last results of the worker and of `control_node`.
        probe: None while the check waits for a slot.
        has_paused_worker: the worker's pause is this check's.
    """

    node: NodeId
    step: _ProbeStep = _ProbeStep.FIRST
    own_result: ProbeResult = attrs.Factory(ProbeResult)
    control_result: ProbeResult = attrs.Factory(ProbeResult)
    control_node: NodeId | None = None
    probe: _RunningProbe | None = None
    has_paused_worker: bool = False


@attrs.define
class _ProbeHistory:
    """The record of a worker that has had a health check.

    Attributes:
        next_probe_at: when it may be probed again.
        backoff_s: the last wait of an ejected worker for its next probe.
    """

    next_probe_at: float = -inf
    readmitted_at: float = -inf
    backoff_s: float = 0.0


class Ejections:
    """The ejected workers of one leadership, and the checks in progress.

    Invariants: a connected worker is marked as ejected exactly while it has an `Ejection`; each ejected
    worker has a check or a timer for one; only connected workers have checks.
    """

    def __init__(self, context: LeaderContext) -> None:
        self._settings = context.settings
        self._leader = context.leader
        self._epoch = context.epoch
        self._workers = context.workers
        self._timers = context.timers
        self._outbox = context.outbox
        self._counters = context.counters
        self._latencies = Latencies()
        self._failure_rates = FailureRates()
        self._ejections: dict[NodeId, Ejection] = {}
        self._histories: dict[NodeId, _ProbeHistory] = {}
        self._checks: dict[NodeId, _HealthCheck] = {}
        self._check_by_probe: dict[str, _HealthCheck] = {}

    def list_ejected(self) -> tuple[Ejection, ...]:
        """Return the ejections of connected workers, by id."""
        connected = (node for node in sorted(self._ejections) if self._workers.get_worker(node) is not None)
        return tuple(self._ejections[node] for node in connected)

    # --- evidence from clients' jobs -----------------------------------------------------------------

    def on_run_completed(self, worker: Worker, slot_time_s: float, result: JobResult, now: float) -> None:
        """Record a completed job, and probe its worker if that is much slower than another."""
        if worker.ejected:
            return
        self._failure_rates.add(worker.node, failed=False)
        if self._latencies.add(worker.node, slot_time_s, result):
            self.schedule_health_check(worker, now)

    def on_retry_succeeded(self, retries: Retries, successor: Worker, now: float) -> None:
        """Count a job against the workers that failed it, now that another one has not."""
        causes = {NodeId(retry.worker): retry.cause for retry in select_failures(retries)}
        for node, cause in causes.items():
            worker = self._workers.get_worker(node)
            if cause == HostFault.STARVED or worker is None or worker is successor or worker.ejected:
                continue
            self._failure_rates.add(node, failed=True)
            rate = self._failure_rates.measure(node)
            control = self._failure_rates.measure(successor.node)
            if is_outlier(rate, control):
                detail = (
                    f"it {describe_cause(cause)} for {rate.failures} of its last {rate.jobs} jobs, "
                    f"and node {successor.node} failed {control.failures} of {control.jobs}"
                )
                self._eject(worker, cause, detail, now)

    def schedule_health_check(self, worker: Worker, now: float) -> None:
        """Probe a worker that was slow or has failed a job, which may still be the job's fault."""
        if worker.ejected or worker.node in self._checks or not self._settings.ejected_percent_max:
            return
        if now >= self._histories.setdefault(worker.node, _ProbeHistory()).next_probe_at:
            self._checks[worker.node] = _HealthCheck(worker.node)

    # --- workers connect and disconnect --------------------------------------------------------------

    def on_worker_connected(self, worker: Worker) -> None:
        """Keep the ejection of a worker that has connected again, until a probe that starts at once."""
        if worker.node in self._ejections:
            self._timers.clear(EjectionBackoffEnd(worker.node))
            self._checks[worker.node] = _HealthCheck(worker.node)
            self._workers.set_ejected(worker, ejected=True)

    def on_worker_disconnected(self, worker: Worker, now: float) -> None:
        """End the check of a lost worker, and let the checks whose control it ran find another."""
        self._latencies.forget(worker.node)
        self._failure_rates.forget(worker.node)
        for check in self._checks.values():
            if check.probe is not None and check.probe.worker is worker:
                self._end_probe(check)
        self._drop_check(worker.node)
        if worker.node in self._ejections:
            self._timers.set(EjectionBackoffEnd(worker.node), now + BACKOFF_MAX_S)
        else:
            self._histories.pop(worker.node, None)

    def on_backoff_ended(self, node: NodeId) -> None:
        """Probe an ejected worker; one that is away is forgotten."""
        if self._workers.get_worker(node) is None:
            del self._ejections[node]
            del self._histories[node]
        else:
            self._checks[node] = _HealthCheck(node)

    # --- probes --------------------------------------------------------------------------------------

    def send_probes(self, now: float) -> None:
        """Give the waiting probes to workers with a free slot; called before jobs are dispatched."""
        if not self._checks:
            return
        for check in [check for check in self._checks.values() if check.probe is None]:
            worker = self._get_worker(check)
            if not (worker.usable_slots or worker.ejected):
                del self._checks[check.node]
            elif check.step is _ProbeStep.CONTROL:
                self._send_control(check, worker, now)
            elif not worker.has_free_slot():
                continue
            elif worker.ejected or self._list_controls(worker):
                self._send_probe(check, worker, now)
            else:
                self._pass_check(worker, now)

    def end_pauses(self) -> bool:
        """Let the workers that wait for their next probe take jobs again; return whether there were any."""
        paused = [check for check in self._checks.values() if check.has_paused_worker]
        for check in paused:
            check.has_paused_worker = False
            self._workers.set_paused(self._get_worker(check), paused=False)
        return bool(paused)

    def _send_control(self, check: _HealthCheck, checked: Worker, now: float) -> None:
        controls = self._list_controls(checked)
        if not controls:
            self._pass_check(checked, now)
        elif control := next(filter(Worker.has_free_slot, controls), None):
            self._send_probe(check, control, now)

    def _list_controls(self, checked: Worker) -> list[Worker]:
        """Return the workers to compare with: those without a check of their own, if there are any.

        The leader comes last, because a busy worker must not be compared with an idle one.
        """
        others = [
            other for other in self._workers.list_capable(()) if other is not checked and not other.ejected
        ]
        followers = [other for other in others if other.pool.tier is Tier.REGULAR]
        unchecked_followers = [follower for follower in followers if follower.node not in self._checks]
        return unchecked_followers or followers or others

    def _send_probe(self, check: _HealthCheck, worker: Worker, now: float) -> None:
        self._counters.probes += 1
        job = build_probe(self._leader, self._epoch, self._counters.probes)
        check.probe = _RunningProbe(job.id, worker)
        self._check_by_probe[job.id] = check
        self._outbox.log(f"job {job.id[:8]} is a probe of node {worker.node}", Level.VERBOSE)
        self._workers.add_dispatch(worker, Dispatch(DispatchKey(job.id, self._epoch, 1), DispatchKind.PROBE))
        self._outbox.send(worker.channel, Assign(self._epoch, 1, job, PROBE_S))
        if (ping := self._workers.on_job_sent(worker, program_bytes(job.program))) is not None:
            self._outbox.send(worker.channel, ping)
        self._timers.set(ProbeTimeout(job.id), now + PROBE_S + PROBE_GRACE_S)

    def is_probe(self, worker: Worker, job: str) -> bool:
        """Return whether this worker runs this job as a probe whose result is awaited."""
        if job not in self._check_by_probe or job not in worker.dispatches:
            return False
        return worker.dispatches[job].kind is DispatchKind.PROBE

    def on_probe_ended(self, worker: Worker, frame: Finished | Returned, now: float) -> None:
        """Take the result of a probe. One that is handed back ends its check without a decision."""
        check = self._check_by_probe[frame.key.job]
        self._end_probe(check)
        self._workers.remove_dispatch(worker, frame.key.job)
        if isinstance(frame, Finished):
            self._outbox.send(worker.channel, Release((frame.key.job,)))
            self._on_probe_result(check, worker, evaluate_probe(frame.outcome), now)
            return
        del self._checks[check.node]
        if check.node in self._ejections:
            self._timers.set(EjectionBackoffEnd(check.node), now + BACKOFF_MIN_S)

    def on_probe_timeout(self, job: str, now: float) -> None:
        """Count a probe without a response as starved."""
        check = self._check_by_probe[job]
        self._on_probe_result(check, self._cancel_probe(check), ProbeResult(), now)

    def _cancel_probe(self, check: _HealthCheck) -> Worker:
        """Stop a check's probe, and return the worker that ran it."""
        probe = self._end_probe(check)
        probe.worker.dispatches[probe.job].cancel()
        self._outbox.send(probe.worker.channel, CancelRun(self._epoch, (probe.job,)))
        return probe.worker

    def _end_probe(self, check: _HealthCheck) -> _RunningProbe:
        probe = check.probe
        assert probe is not None
        check.probe = None
        del self._check_by_probe[probe.job]
        self._timers.clear(ProbeTimeout(probe.job))
        return probe

    def _drop_check(self, node: NodeId) -> None:
        check = self._checks.pop(node, None)
        if check is not None and check.probe is not None:
            self._cancel_probe(check)

    # --- decisions -----------------------------------------------------------------------------------

    def _on_probe_result(self, check: _HealthCheck, probed: Worker, result: ProbeResult, now: float) -> None:
        self._outbox.log(f"a probe got {result.cpu_share:.0%} of a CPU on node {probed.node}", Level.VERBOSE)
        worker = self._get_worker(check)
        if check.step is _ProbeStep.CONTROL:
            check.control_result = result
            check.control_node = probed.node
        else:
            check.own_result = result
        ratio = READMISSION_RATIO if worker.ejected else EJECTION_RATIO
        is_control_better = check.control_result.cpu_share >= ratio * check.own_result.cpu_share
        is_healthy = check.own_result.cpu_share >= HEALTHY_SHARE
        is_as_good_as_control = check.step is not _ProbeStep.FIRST and not is_control_better
        # A control that is as starved excuses a worker. One that is as broken is no reason to readmit it.
        is_still_broken = worker.ejected and check.own_result.cause != HostFault.STARVED
        if is_healthy or (is_as_good_as_control and not is_still_broken):
            self._pass_check(worker, now)
        elif check.step is _ProbeStep.FIRST:
            check.step = _ProbeStep.CONTROL
            check.has_paused_worker = True
            self._workers.set_paused(worker, paused=True)
            self._timers.set(PauseEnd(worker.node), now + PAUSE_S)
        elif worker.ejected:
            del self._checks[worker.node]
            self._workers.set_paused(worker, paused=False)
            self._start_backoff(worker.node, now)
        elif check.step is _ProbeStep.CONTROL:
            check.step = _ProbeStep.CONFIRMATION
        else:
            del self._checks[worker.node]
            self._workers.set_paused(worker, paused=False)
            self._eject(worker, check.own_result.cause, _describe_check(check), now)

    def _pass_check(self, worker: Worker, now: float) -> None:
        del self._checks[worker.node]
        history = self._histories[worker.node]
        history.next_probe_at = now if worker.ejected else now + PROBE_INTERVAL_S
        self._workers.set_paused(worker, paused=False)
        if not worker.ejected:
            return
        del self._ejections[worker.node]
        history.readmitted_at = now
        self._workers.set_ejected(worker, ejected=False)
        self._counters.readmitted += 1
        self._outbox.log(f"worker {worker.node} is readmitted: a probe ran as well there as elsewhere")

    def _eject(self, worker: Worker, cause: str, detail: str, now: float) -> None:
        history = self._histories.setdefault(worker.node, _ProbeHistory())
        capable = self._workers.list_capable(())
        ejected = [other for other in capable if other.ejected]
        exceeds_limit = 100 * (len(ejected) + 1) > self._settings.ejected_percent_max * len(capable)
        if exceeds_limit:
            if now >= history.next_probe_at:
                history.next_probe_at = now + PROBE_INTERVAL_S
                self._outbox.log(
                    f"worker {worker.node} stays, because of work.ejected_percent_max, but {detail}"
                )
            return
        self._drop_check(worker.node)
        self._latencies.forget(worker.node)
        self._failure_rates.forget(worker.node)
        self._ejections[worker.node] = Ejection(worker.node, cause, detail)
        self._workers.set_ejected(worker, ejected=True)
        if now - history.readmitted_at > BACKOFF_RESET_S:
            history.backoff_s = 0.0
        self._start_backoff(worker.node, now)
        self._counters.ejected += 1
        self._outbox.log(f"worker {worker.node} is ejected: {detail}")

    def _start_backoff(self, node: NodeId, now: float) -> None:
        history = self._histories[node]
        history.backoff_s = increase_backoff(history.backoff_s, min_s=BACKOFF_MIN_S, max_s=BACKOFF_MAX_S)
        self._timers.set(EjectionBackoffEnd(node), now + history.backoff_s)

    def _get_worker(self, check: _HealthCheck) -> Worker:
        worker = self._workers.get_worker(check.node)
        assert worker is not None
        return worker

    def validate(self) -> None:
        """Assert the invariants of the class."""
        for worker in self._workers.list_workers():
            assert worker.ejected == (worker.node in self._ejections)
            for job, dispatch in worker.dispatches.items():
                if dispatch.kind is DispatchKind.PROBE and not dispatch.is_cancelled:
                    probe = self._check_by_probe[job].probe
                    assert probe is not None and probe.worker is worker
        for node in self._ejections:
            assert (node in self._checks) != (EjectionBackoffEnd(node) in self._timers), "ejected for ever"
        assert all(self._workers.get_worker(node) is not None for node in self._checks)
        running = {check.probe.job: check for check in self._checks.values() if check.probe is not None}
        assert running == self._check_by_probe
        assert all(ProbeTimeout(job) in self._timers for job in running)


def _describe_check(check: _HealthCheck) -> str:
    result = check.own_result
    if result.cause != HostFault.STARVED:
        return f"it {describe_cause(result.cause)} for a probe that succeeded on node {check.control_node}"
    control = check.control_result
    shares = f"{result.cpu_share:.0%} of a CPU, and {control.cpu_share:.0%} on node {check.control_node}"
    return f"it is starved: a probe got {shares}"
