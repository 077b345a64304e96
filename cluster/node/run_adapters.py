"""The driver's adapter for the effects that concern runs."""

from __future__ import annotations

from collections.abc import Callable
from typing import TYPE_CHECKING

from twisted.internet.defer import Deferred
from twisted.internet.interfaces import IReactorTime
from twisted.logger import Logger
from twisted.python.failure import Failure

from cluster.core import effects
from cluster.core.events import Event, RunFinished, RunNotStarted
from cluster.net.driver import NOT_STARTED, RunEffect
from cluster.node.host_pauses import HostPauses
from cluster.node.self_checks import SelfChecks
from cluster.node.supervised_runs import SupervisedRuns
from cluster.wire.jobs import Job, JobResult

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

    def perform(self, effect: RunEffect) -> None:
        match effect:
            case effects.StartRun(job, remaining_s):
                self.start(job, remaining_s)
            case effects.StopRun(job_id):
                self._runs.stop(job_id)
                self._runner.cancel(job_id)
            case effects.ResendProgress(job_id):
                self._runner.repeat(job_id)
            case effects.FeedRun(feed):
                self._runner.feed(feed)
            case effects.ResumeRun(job_id):
                self._runner.resume(job_id)
            case effects.SuspendRun(job_id):
                self._runner.suspend(job_id)
            case effects.ExtendRun(job_id, cause, seconds):
                self._runs.extend(job_id, seconds)
                self._runner.extend(job_id, cause, seconds)

    def start(self, job: Job, remaining_s: float) -> None:
        """Compile and run a job, and report its end to the core."""

        def on_finished(result: JobResult | None) -> None:
            self._feed_core(RunNotStarted(job.id) if result is None else RunFinished(job.id, result))

        running = Deferred.fromCoroutine(self._runs.run(job, remaining_s))
        running.addErrback(self._report_failure).addCallback(on_finished)

    def _report_failure(self, failure: Failure) -> JobResult:
        """Turn an unexpected error into a result, without which the core would never free the slot."""
        self._log.failure("internal error while a job started", failure)
        return NOT_STARTED

    def _run_once(self, job: Job, remaining_s: float) -> Deferred[JobResult | None]:
        return self._checks.supervise(job, lambda: self._runner.run(job, remaining_s))


def refuse_run_effect(effect: RunEffect) -> None:
    """Stand in for the adapter on a gateway, whose core never runs a job."""
    raise AssertionError(f"a gateway got the effect {type(effect).__name__}")
