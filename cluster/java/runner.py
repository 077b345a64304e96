"""The Java side of a worker: takes jobs and returns outcomes, using the compiler, JVM pool and sandbox."""

from __future__ import annotations

from collections.abc import Callable, Generator
from functools import partial
from pathlib import Path
from typing import Any, TypeVar

import msgspec

from twisted.internet.defer import CancelledError, Deferred, inlineCallbacks, succeed
from twisted.internet.defer import TimeoutError as DeferredTimeoutError
from twisted.internet.interfaces import IDelayedCall
from twisted.internet.task import deferLater
from twisted.logger import Logger
from twisted.python.failure import Failure

from cluster.backoff import increase_backoff
from cluster.config import JavaSettings, SandboxSettings
from cluster.config.dialogues import DialogueSettings
from cluster.core.events import RunProgressed
from cluster.errors import EnvironmentFault, HostExhausted
from cluster.java.compile.compiler import Compiler
from cluster.java.compile.entry_finder import EntryFinder
from cluster.java.dialogues.dialogue_run import DialogueRun
from cluster.java.dialogues.monitor import DialogueMonitor
from cluster.java.dialogues.probes import measure_host
from cluster.java.execution import input_runs
from cluster.java.execution.job_run import JobContext, JobRun, WorkerUnavailable
from cluster.java.host import libraries
from cluster.java.host.errors import START_FAULTS, start_fault
from cluster.java.host.startup_steps import Receive, do_in_thread, in_thread
from cluster.java.jdk import find as jdk
from cluster.java.jdk.cache_directories import CacheDirectories
from cluster.java.sandbox import cgroups
from cluster.java.sandbox.sandbox import SandboxReport
from cluster.java.snapshot import JavaSnapshot, snapshot_of
from cluster.java.style import checks as style_checks
from cluster.java.style.pool import StylePool
from cluster.java.style.request import is_style_check
from cluster.java.toolchains.integrity import JdkIntegrity
from cluster.java.toolchains.registry import AGAIN_MAX_S, AGAIN_S, Toolchains
from cluster.java.toolchains.self_test import RetryRule
from cluster.java.toolchains.toolchain import Toolchain, ToolchainContext
from cluster.java.trace import trace_runs
from cluster.java.unit_tests import running, variant_runs
from cluster.java.uploads.parts import Perform, with_uploads
from cluster.java.uploads.store import UploadStore
from cluster.java.vm.live_output import LiveOutput, OnProgress
from cluster.java.vm.pool import RunnerPool
from cluster.limits import Limits, bounded
from cluster.wire.jobs import Job, JobResult, Verdict
from cluster.wire.messages import Feed
from cluster.wire.runtimes import Offer

T = TypeVar("T")

UPLOADS = "uploads"
"""Name of the directory, in the state directory, with what jobs name by its hash."""


CACHE_CHECK_S = 1.0
"""Seconds between two checks that the user's cache still has this node's files."""


class JavaRunner:
    """Compiles and runs the jobs of one node.

    Args:
        reactor: timers, processes and threads.
        java, sandbox: settings.
        state_directory: by default for the compiled harness; also for the private directories of mode `none`.
        slots: how many programs run at once, and how many JVMs wait for one.
        caps: the highest limits that a job may ask for.
        on_capacity: called with the number of jobs that can be taken, when it changes: 0 while there is no
            compiler or no JVM can be started.
        on_progress: called with the live output of a job that asks for it, while it runs (W13).
        on_trouble: called with what this host lacks to run programs, and with "" once it lacks nothing.
        default_limits: the limits of most programs; the waiting JVMs are started for these at first.
        on_step: called with each step of the start and how far it is, and with "" when the start is over, or
            was given up until the next attempt.

        on_offer: called with what programs may ask for, when it changes after the start.
        dialogues: limits of interactive programs.

    Attributes:
        java_version: such as `17.0.15`; empty before `start` is done.
        dialogues: the interactive programs.
        integrity: checks the files of the JDKs.
    """

    _log = Logger()

    def __init__(
        self,
        reactor: Any,
        java: JavaSettings,
        sandbox: SandboxSettings,
        state_directory: Path,
        slots: int,
        caps: Limits,
        on_capacity: Callable[[int], None],
        on_progress: OnProgress = lambda _progress: None,
        on_trouble: Callable[[str], None] = lambda _why: None,
        default_limits: Limits | None = None,
        on_step: Receive = lambda _name, _how_far: None,
        on_offer: Callable[[Offer], None] = lambda _offer: None,
        dialogues: DialogueSettings | None = None,
    ) -> None:
        self._reactor = reactor
        self._in_thread = partial(in_thread, reactor)
        self._entry_finder = EntryFinder(reactor)
        self._java = java
        self._settings = sandbox
        self._directory = state_directory
        self._cache = CacheDirectories(
            Path(java.cache_directory or state_directory), use_user_cache=java.user_cache
        )
        self._slots = slots
        self._caps = caps
        self._default_limits = bounded(default_limits or caps, caps)
        self._on_capacity = on_capacity
        self._on_progress = on_progress
        self._on_trouble = on_trouble
        self._on_step = on_step
        self._on_offer = on_offer
        self._troubles: dict[str, str] = {}
        self._reported_trouble = ""
        self._reported_slots = -1
        self._pause: Deferred[None] | None = None
        self._stopping = False
        self._restarting = False
        self._poll: IDelayedCall | None = None
        self._entered: tuple[Path | None, str] | None = None if sandbox.mode == "bubblewrap" else (None, "")
        self._libraries: libraries.Libraries | None = None
        self._own: Toolchain | None = None
        self._toolchains: Toolchains | None = None
        self._pool: RunnerPool | None = None
        self._works: dict[str, JobRun] = {}
        self._queries: dict[str, Deferred[JobResult]] = {}
        self._awaiting_jdk: dict[str, Deferred[None]] = {}
        self._uploads = UploadStore(state_directory / UPLOADS)
        self._style_pool = StylePool(reactor, slots)
        self._serving = False
        self._killed_externally = 0
        self._retry_rule = RetryRule()
        self.java_version = ""
        self.integrity = JdkIntegrity(reactor, java, lambda: self._toolchains, self._begin_restart)
        self.dialogues = DialogueMonitor(reactor, dialogues or DialogueSettings(), measure_host(), slots)

    @inlineCallbacks
    def start(self) -> Generator[Deferred[Any], Any, SandboxReport]:
        """Find the JDK, build the harness, warm up the compiler, and test the sandbox with a real run.

        After a transient host error, such as a lack of memory, the start is tried again until it succeeds or
        `stop` is called. Fails with EnvironmentFault, whose text says what to install or change.
        """
        wait = AGAIN_S
        while True:
            try:
                # Divide the cgroup first: that fails once it holds another process, and the steps
                # below start some.
                entered = self._entered = self._entered or (yield self._in_thread(cgroups.enter))
                report: SandboxReport = yield self._try_to_start(*entered)
            except START_FAULTS as error:
                self._step("")
                yield self._take_down()
                fault = start_fault(error)
                if self._stopping or not isinstance(fault, HostExhausted):
                    raise fault from error
                self._note("start", f"{fault}; trying again in {wait:g} s")
                self._pause = deferLater(self._reactor, wait)
                yield self._pause
                wait = increase_backoff(wait, max_s=AGAIN_MAX_S)
            else:
                return report

    @inlineCallbacks
    def _try_to_start(
        self, group: Path | None, no_cgroups: str
    ) -> Generator[Deferred[Any], Any, SandboxReport]:
        do_step = partial(do_in_thread, self._reactor, self._step, self._is_stopping)
        kit, further = yield do_step("finding the JDK", jdk.in_order, self._java)
        cache_directory = yield self._in_thread(self._cache.open_for_libraries, self._java.libraries)
        found: libraries.Libraries = yield do_step(
            "checking the libraries", libraries.prepare, self._java.libraries, cache_directory
        )
        self._libraries = found
        for missing in found.missing:
            self._log.warn("{missing}", missing=missing)
        context = ToolchainContext(
            self._reactor,
            msgspec.structs.replace(self._java, homes=further),
            self._settings,
            self._directory,
            self._cache,
            found.path,
            cgroups.Subtree(group, self._in_thread) if group is not None else None,
            self._default_limits,
            self._is_stopping,
            found.offered,
        )
        own = self._own = Toolchain(context, kit, self._step)
        yield own.open()
        report: SandboxReport = own.sandbox.report(kit.version, no_cgroups)
        pool = self._pool = RunnerPool(self._reactor, self._slots, own.default_key, self._caps.cpu_s)
        pool.sandboxes[own.release] = own.sandbox
        yield own.test(pool, self._retry_rule, set_up=self._watch)
        self.java_version = kit.version
        if not own.sandbox.confined:
            self._log.critical("{text}", text=report.text)
        self._serving = True
        self._restarting = False
        toolchains = self._toolchains = Toolchains(context, own, pool, self._report_offer)
        pool.on_trouble = partial(self._note, "pool")
        pool.fill()
        self._step("")
        self._note("start", "")
        self._report_capacity()
        self._reactor.callLater(0, toolchains.prepare)
        if self._java.user_cache:
            self._check_cache()
        return report

    def _check_cache(self) -> None:
        if self._cache.is_removed():
            self._begin_restart("the user's cache of prepared JDKs was removed")
        else:
            self._poll = self._reactor.callLater(CACHE_CHECK_S, self._check_cache)

    def _begin_restart(self, reason: str) -> None:
        """Take no more jobs, and start again once those that run have ended."""
        if not self._serving:
            return
        self._log.warn("{reason}: preparing the JDK again", reason=reason)
        self._serving = False
        self._restarting = True
        self._reported_slots = 0
        self._on_capacity(0)
        self._cancel_poll()
        self._restart_when_idle()

    def _restart_when_idle(self) -> None:
        if self._works or self._queries or self._awaiting_jdk:
            self._poll = self._reactor.callLater(CACHE_CHECK_S, self._restart_when_idle)
        else:
            self._restart()

    def _cancel_poll(self) -> None:
        if self._poll is not None and self._poll.active():
            self._poll.cancel()

    @inlineCallbacks
    def _restart(self) -> Generator[Deferred[Any], Any, None]:
        yield self._take_down()
        self._troubles.clear()
        try:
            if not self._stopping:
                yield self.start()
                self._report_offer()
        except (CancelledError, EnvironmentFault) as error:
            if not self._stopping:
                self._note("start", f"{error}; then restart this node")

    def _watch(self, compiler: Compiler) -> None:
        """Report how the compiler of the worker's own JDK is."""
        compiler.on_trouble = partial(self._note, "compiler")
        compiler.on_warming = lambda number, of: self._step("warming the compiler", f"{number} of {of}")
        compiler.on_ready = lambda _ready: self._report_capacity()

    @property
    def offer(self) -> Offer:
        """The JDKs and libraries that programs may ask for now."""
        found = self._libraries.offered if self._libraries else ()
        return Offer(self._toolchains.versions if self._toolchains else (), found)

    def _report_offer(self) -> None:
        self._on_offer(self.offer)

    def _is_stopping(self) -> bool:
        return self._stopping

    def _step(self, name: str, how_far: str = "") -> None:
        if not self._stopping:  # a thread may outlast the stop
            self._on_step(name, how_far)

    def _report_capacity(self) -> None:
        if self._serving:
            able = _started(self._own).snapshot().ready and not _started(self._pool).trouble
            slots = self._slots if able else 0
            if slots != self._reported_slots:
                self._reported_slots = slots
                self._on_capacity(slots)

    def _note(self, part: str, trouble: str) -> None:
        """Record why a part can't run programs now; an empty `trouble` means that it can."""
        self._troubles[part] = " ".join(trouble.split())
        if part == "pool":
            self._report_capacity()  # reported before any job is handed back because of this trouble
        told = "; ".join(filter(None, self._troubles.values()))
        if told != self._reported_trouble:
            self._reported_trouble = told
            self._on_trouble(told)

    def run(self, job: Job, remaining_s: float) -> Deferred[JobResult | None]:
        """Compile and run a job; never fails. None: this host can't work on it now, another worker may.

        Args:
            job: no other job with its id may run at the same time.
            remaining_s: seconds until the job's deadline; then it ends as `expired`.
        """
        if self._restarting:
            return succeed(None)
        toolchains = _started(self._toolchains)
        if release := toolchains.find_lazy(job.program):
            return self._run_when_prepared(
                f"Java {release}", toolchains.prepare_lazy(release), job, remaining_s
            )
        if archives := toolchains.find_pending_archives(job.program):
            return self._run_when_prepared("JUnit", archives.wait(), job, remaining_s)
        if job.program.query is not None:
            return self._analyze(job)
        try:
            work = self._begin(job, remaining_s)
        except WorkerUnavailable:
            return succeed(None)
        if job.program.options.seed is not None and not work.can_seed:
            message = "a seed needs a worker with a sandbox, and a JDK with `jlink`: leave out `seed`"
            return succeed(JobResult(Verdict.INTERNAL_ERROR, message, request_fault=True))
        self._works[job.id] = work
        pool = _started(self._pool)
        pool.begin()
        perform: Perform = input_runs.perform
        if (tests := job.program.unit_tests) is not None:
            perform = variant_runs.perform if tests.variants else running.perform
        elif not job.interactive and is_style_check(job.program):
            perform = partial(style_checks.perform, self._style_pool)
        if job.program.options.trace is not None:
            perform = trace_runs.perform
        report_uploads = partial(self._on_progress, RunProgressed(job.id, has_uploads=True))
        done: Deferred[Any] = with_uploads(work, self._uploads, perform, report_uploads)

        def broken(failure: Failure) -> JobResult | None:
            if failure.check(WorkerUnavailable):
                return None
            self._log.failure("internal error while a job ran", failure)
            return JobResult(
                Verdict.INTERNAL_ERROR,
                "internal error of the worker: its log shows why (`javacluster logs ID`)",
            )

        def settled(outcome: JobResult | None) -> JobResult | None:
            pool.end()
            if work.progress is not None:
                work.progress.end()
            if self._works.get(job.id) is work:
                del self._works[job.id]
            return outcome

        return done.addBoth(work.attribute_starvation).addErrback(broken).addCallback(settled)

    def _analyze(self, job: Job) -> Deferred[JobResult | None]:
        toolchain = _started(self._toolchains).choose(job.program.options.java)
        if toolchain is None:
            return succeed(None)

        def forget(outcome: JobResult) -> JobResult | None:
            del self._queries[job.id]
            return outcome

        query = self._queries[job.id] = toolchain.analyzer.analyze(job.program)
        return query.addCallback(forget)

    @inlineCallbacks
    def _run_when_prepared(
        self, subject: str, waiter: Deferred[None], job: Job, remaining_s: float
    ) -> Generator[Deferred[Any], Any, JobResult | None]:
        deadline = self._reactor.seconds() + remaining_s
        self._awaiting_jdk[job.id] = waiter
        try:
            # The program needs the other half. The gateway sends it again, with a new deadline.
            yield waiter.addTimeout(max(0.0, remaining_s / 2), self._reactor)
        except CancelledError:
            return JobResult(Verdict.CANCELLED, "cancelled")
        except DeferredTimeoutError:
            message = f"{subject} is being prepared for its first use: retry"
            return JobResult(Verdict.EXPIRED, message, preparing=True)
        finally:
            del self._awaiting_jdk[job.id]
        outcome: JobResult | None = yield self.run(job, deadline - self._reactor.seconds())
        return outcome

    def cancel(self, job_id: str) -> None:
        """Cancel a running job; its Deferred fires with `cancelled` once all its processes are dead."""
        if work := self._works.get(job_id):
            work.cancel()
        elif waiter := self._awaiting_jdk.get(job_id) or self._queries.get(job_id):
            waiter.cancel()

    def repeat(self, job_id: str) -> None:
        """Send the live output of a running job again from its beginning."""
        work = self._works.get(job_id)
        if work is not None and work.progress is not None:
            work.progress.resend()

    def feed(self, frame: Feed) -> None:
        """Pass input or an order to an interactive job."""
        if (work := self._works.get(frame.job)) and work.dialogue is not None:
            work.dialogue.feed(frame)

    def resume(self, job_id: str) -> None:
        """Continue an interactive job that has a slot again."""
        if (work := self._works.get(job_id)) and work.dialogue is not None:
            work.dialogue.resume()

    def _begin(self, job: Job, remaining_s: float) -> JobRun:
        """Return the job's run; raise WorkerUnavailable if this worker does not have its JDK now."""
        context = JobContext(
            self._reactor,
            self._caps,
            _started(self._toolchains),
            _started(self._pool),
            self._entry_finder,
            self._count_killed,
        )
        if job.interactive:
            dialogue = DialogueRun(
                self._reactor, job, self._on_progress, self.dialogues, partial(_count_parked, context.pool)
            )
            work = JobRun(context, job, remaining_s, dialogue.reports)
            work.dialogue = dialogue
            return work
        progress = LiveOutput(self._reactor, job.id, self._on_progress) if job.progress else None
        return JobRun(context, job, remaining_s, progress)

    def _count_killed(self) -> None:
        self._killed_externally += 1

    @inlineCallbacks
    def stop(self) -> Generator[Deferred[Any], Any, None]:
        """Cancel all jobs and end all processes; fires when no process is left."""
        self._serving = False
        self._step("")
        self._stopping = True
        if self._pause is not None:
            self._pause.cancel()
        self._cancel_poll()
        for job_id in (*self._works, *self._awaiting_jdk):
            self.cancel(job_id)
        yield self._take_down()

    @inlineCallbacks
    def _take_down(self) -> Generator[Deferred[Any], Any, None]:
        toolchains = self._toolchains.all if self._toolchains else (self._own,) if self._own else ()
        if self._toolchains is not None:
            yield self._toolchains.stop()
        elif self._own is not None:
            yield self._own.stop()
        if self._pool is not None:
            yield self._pool.stop()
        if self._own is not None:
            yield self._own.settled()
        for toolchain in toolchains:
            toolchain.release_files()
        if self._libraries is not None:
            self._libraries.release()
        self._cache.release()
        self._own = self._toolchains = self._pool = self._libraries = None

    def snapshot(self) -> JavaSnapshot:
        """Figures for status and metrics."""
        toolchains = self._toolchains.all if self._toolchains else (self._own,) if self._own else ()
        return snapshot_of(
            [toolchain.snapshot() for toolchain in toolchains],
            self._pool,
            [toolchain.classes for toolchain in toolchains],
            analyzers=[toolchain.analyzer for toolchain in toolchains],
            style_pool=self._style_pool,
            running=len(self._works),
            killed_externally=self._killed_externally,
            archived=bool(self._own and self._own.archived),
            troubled=bool(self._reported_trouble),
        )


def _count_parked(pool: RunnerPool, parked: bool) -> None:
    """Let the pool warm up JVMs while all jobs are parked."""
    if parked:
        pool.end()
    else:
        pool.begin()


def _started(part: T | None) -> T:
    if part is None:
        raise RuntimeError("start() comes first")
    return part
