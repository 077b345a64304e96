"""A node's checks of its own host: its disk, its JDKs and a gateway's job store (G8)."""

from __future__ import annotations

import shutil
from collections.abc import Callable
from contextlib import suppress
from functools import partial
from pathlib import Path
from typing import TYPE_CHECKING, Any, NamedTuple

from twisted.internet.defer import Deferred, succeed

from cluster.api.job_store import JobStoreStatus
from cluster.core.events import DiskTimed, FaultChanged
from cluster.net.disk.periodic_check import RETRY_S, PeriodicCheck, RunInThread
from cluster.net.disk.write_check import check_writable
from cluster.timer import Timer
from cluster.wire.health import Cause
from cluster.wire.jobs import HostFault, Job, JobResult, Verdict, build_host_fault

if TYPE_CHECKING:
    from cluster.java.toolchains.integrity import JdkIntegrity

_INTERRUPTED = frozenset({Verdict.CANCELLED, Verdict.EXPIRED})


class JdkChanged(Exception):
    """A job has failed while its JDK was updated or repaired, so another run may succeed."""


class DiskSpace(NamedTuple):
    """The space that a node can use: without the blocks that are reserved for root."""

    free_bytes: int
    size_bytes: int


class SelfChecks:
    """Reports the faults of this host to the core, and keeps them out of the jobs' verdicts.

    Args:
        reactor: timers.
        state_directory: on the disk that is checked.
        feed: passes an event to the core.
        jdks: checks a worker's JDKs; None on a gateway.
        store_status: returns the state of a gateway's job store, which checks itself.
        run_in_thread: replaced in tests.

    Attributes:
        disk_space: as of the last check; None before the first.
    """

    def __init__(
        self,
        reactor: Any,
        state_directory: Path,
        feed: Callable[[FaultChanged | DiskTimed], None],
        jdks: JdkIntegrity | None,
        store_status: Callable[[], JobStoreStatus | None],
        run_in_thread: RunInThread | None = None,
    ) -> None:
        self.disk_space: DiskSpace | None = None
        self._reactor = reactor
        self._feed = feed
        self._jdks = jdks
        self._store_status = store_status
        self._store_error = ""
        self._store_poll = Timer(reactor)
        self._disk_check = PeriodicCheck(
            reactor,
            f"the disk of {state_directory}",
            partial(self._check_disk, state_directory),
            partial(self._report, Cause.DISK),
            run_in_thread,
        )
        self._jdk_check = PeriodicCheck(
            reactor,
            "the disk of the JDK",
            jdks.check if jdks else lambda: "",
            partial(self._report, Cause.JDK),
            run_in_thread,
        )

    def start(self) -> None:
        """Begin the periodic checks."""
        self._disk_check.check_now()
        if self._jdks is None:
            self._store_poll.repeat(RETRY_S, self._poll_store)
        else:
            self.check_jdks()

    def check_jdks(self) -> None:
        """Check at once, as the worker has other JDKs now: damage is recognised by their first state."""
        self._jdk_check.check_now()

    def stop(self) -> None:
        self._disk_check.stop()
        self._jdk_check.stop()
        self._store_poll.close()

    def supervise(
        self, job: Job, run: Callable[[], Deferred[JobResult | None]]
    ) -> Deferred[JobResult | None]:
        """Run a job, and replace its outcome with a host fault if it fails by damage.

        Fails with JdkChanged.
        """
        if self._jdks is None:
            return run()
        has_jdk_changed = self._jdks.watch(job.program)  # first: the start of a JVM may find the change
        return run().addCallback(self._review, job, has_jdk_changed)

    def _review(
        self, outcome: JobResult | None, job: Job, has_jdk_changed: Callable[[], bool]
    ) -> Deferred[JobResult | None]:
        jdks = self._jdks
        if jdks is None or outcome is None or not _needs_review(job, outcome):
            return succeed(outcome)

        def judge_jdk(error: str) -> JobResult | Deferred[JobResult]:
            if damage := error if self._jdk_check.is_hung else jdks.find_damage(job.program):
                return build_host_fault(HostFault.DAMAGED, f"the worker's JDK is damaged: {damage}")
            if has_jdk_changed():
                raise JdkChanged
            # Programs write to memory, so only the worker's own errors can be the disk's.
            if outcome.verdict is Verdict.INTERNAL_ERROR:
                return self._disk_check.check_now().addCallback(judge_disk)
            return outcome

        def judge_disk(error: str) -> JobResult:
            return (
                build_host_fault(HostFault.DAMAGED, f"the worker's disk fails: {error}") if error else outcome
            )

        reviewed: Deferred[Any] = self._jdk_check.check_now().addCallback(judge_jdk)
        return reviewed

    def _check_disk(self, directory: Path) -> str:
        with suppress(OSError):  # the write reports it
            usage = shutil.disk_usage(directory)
            self.disk_space = DiskSpace(usage.free, usage.used + usage.free)
        began_at = self._reactor.seconds()
        error = check_writable(directory)
        if not error:
            self._reactor.callFromThread(self._feed, DiskTimed(self._reactor.seconds() - began_at))
        return error

    def _poll_store(self) -> None:
        status = self._store_status()
        if status is not None and status.error != self._store_error:
            self._store_error = status.error
            self._report(Cause.STORE, status.error)

    def _report(self, cause: Cause, detail: str) -> None:
        self._feed(FaultChanged(cause, detail))


def _needs_review(job: Job, outcome: JobResult) -> bool:
    """Whether the job has failed. Unit tests may fail within an `ok`, if they run with several variants."""
    if outcome.host_fault or outcome.missing or outcome.verdict in _INTERRUPTED:
        return False
    tests = job.program.unit_tests
    return outcome.verdict is not Verdict.OK or (tests is not None and bool(tests.variants))
