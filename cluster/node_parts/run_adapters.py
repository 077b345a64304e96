"""The driver's adapters for the effects that concern runs: one for workers, one for nodes without Java."""

from __future__ import annotations

from collections.abc import Callable
from typing import TYPE_CHECKING

import attrs

from cluster.core.events import Event, RunFinished, RunNotStarted
from cluster.self_checks import SelfChecks
from cluster.wire.jobs import Job, JobResult
from cluster.wire.messages import Feed

if TYPE_CHECKING:
    from cluster.java.runner import JavaRunner


@attrs.frozen(kw_only=True)
class JavaRunAdapter:
    """Passes the effects to the Java runner, and reports to the core how each run ended."""

    runner: JavaRunner
    checks: SelfChecks
    feed_core: Callable[[Event], None]

    def start(self, job: Job, remaining_s: float) -> None:
        """Compile and run a job, and report its end to the core."""

        def on_finished(result: JobResult | None) -> None:
            self.feed_core(RunNotStarted(job.id) if result is None else RunFinished(job.id, result))

        self.checks.supervise(job, self.runner.run(job, remaining_s)).addCallback(on_finished)

    def stop(self, job: str) -> None:
        """Stop a job now."""
        self.runner.cancel(job)

    def resend_progress(self, job: str) -> None:
        """Send a job's live output again from the beginning."""
        self.runner.repeat(job)

    def feed(self, feed: Feed) -> None:
        """Pass input or a command to an interactive job."""
        self.runner.feed(feed)

    def resume(self, job: str) -> None:
        """Continue an interactive job that has a slot again."""
        self.runner.resume(job)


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
