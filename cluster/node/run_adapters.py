"""The driver's adapters for the effects that concern runs: one for workers, one for nodes without Java."""

from __future__ import annotations

from collections.abc import Callable
from typing import TYPE_CHECKING

from twisted.internet.defer import Deferred
from twisted.internet.interfaces import IReactorTime
from twisted.logger import Logger
from twisted.python.failure import Failure

from cluster.core.events import Event, RunFinished, RunNotStarted
from cluster.core.shared.time_ledger import Loss
from cluster.node.host_pauses import HostPauses
from cluster.node.self_checks import SelfChecks
from cluster.node.supervised_runs import SupervisedRuns
from cluster.wire.jobs import Job, JobResult, Verdict
from cluster.wire.messages import Feed

if TYPE_CHECKING:
    from cluster.java.runner import JavaRunner


class JavaRunAdapter:
    """Passes the effects to the Java runner, and reports to the core how each run ended."""

    _log = Logger()

    def __init__(
        self, clock: IReactorTime, runner: JavaRunner, checks: SelfChecks, feed_core: Callable[[Event], None]
    ) -> None:
        self._runner = runner
        self._checks = checks
        self._feed_core = feed_core
        self._runs = SupervisedRuns(clock, self._run_once, HostPauses(clock))

    def start(self, job: Job, remaining_s: float) -> None:
        """Compile and run a job, and report its end to the core."""

        def on_finished(result: JobResult | None) -> None:
            self._feed_core(RunNotStarted(job.id) if result is None else RunFinished(job.id, result))

        running = Deferred.fromCoroutine(self._runs.run(job, remaining_s))
        running.addErrback(self._report_failure).addCallback(on_finished)

    def _report_failure(self, failure: Failure) -> JobResult:
        """Turn an unexpected error into a result, without which the core would never free the slot."""
        self._log.failure("internal error while a job started", failure)
        return JobResult(Verdict.INTERNAL_ERROR, "the run could not be started")

    def _run_once(self, job: Job, remaining_s: float) -> Deferred[JobResult | None]:
        return self._checks.supervise(job, lambda: self._runner.run(job, remaining_s))

    def stop(self, job: str) -> None:
        """Stop a job now."""
        self._runs.stop(job)
        self._runner.cancel(job)

    def resend_progress(self, job: str) -> None:
        """Send a job's live output again from the beginning."""
        self._runner.repeat(job)

    def feed(self, feed: Feed) -> None:
        """Pass input or a command to an interactive job."""
        self._runner.feed(feed)

    def resume(self, job: str) -> None:
        """Continue an interactive job that has a slot again."""
        self._runner.resume(job)

    def suspend(self, job: str) -> None:
        """Stop an interactive job until it has a slot again."""
        self._runner.suspend(job)

    def extend(self, job: str, cause: Loss, seconds: float) -> None:
        """Postpone a job's deadline."""
        self._runs.extend(job, seconds)
        self._runner.extend(job, cause, seconds)


class NoRunAdapter:
    """Fails on every effect: the core of a gateway never runs a job, so a call is a bug."""

    def start(self, job: Job, remaining_s: float) -> None:
        """Fail: a gateway runs no jobs."""
        raise AssertionError(f"a gateway was told to run job {job.id} ({remaining_s} s)")

    def stop(self, job: str) -> None:
        """Fail: a gateway has no job to stop."""
        raise AssertionError(f"a gateway was told to stop job {job}")

    def resend_progress(self, job: str) -> None:
        """Fail: a gateway has no job with live output."""
        raise AssertionError(f"a gateway was told to repeat the progress of job {job}")

    def feed(self, feed: Feed) -> None:
        """Fail: a gateway has no job that takes input."""
        raise AssertionError(f"a gateway was told to feed job {feed.job}")

    def resume(self, job: str) -> None:
        """Fail: a gateway has no job to resume."""
        raise AssertionError(f"a gateway was told to resume job {job}")

    def suspend(self, job: str) -> None:
        """Fail: a gateway has no job to suspend."""
        raise AssertionError(f"a gateway was told to suspend job {job}")

    def extend(self, job: str, cause: Loss, seconds: float) -> None:
        """Fail: a gateway has no job to extend."""
        raise AssertionError(f"a gateway was told to extend job {job} by {seconds} s of {cause.name}")
