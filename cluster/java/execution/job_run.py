"""One job on one JDK: compiles its sources and takes the JVMs that run its classes.

`input_runs` and `unit_tests` decide which sources are compiled, and which programs run.
"""

from __future__ import annotations

from collections.abc import Awaitable, Callable, Mapping, Sequence
from typing import Any, TypeVar

import attrs
import msgspec

from twisted.internet.defer import CancelledError, succeed
from twisted.internet.interfaces import IReactorTime
from twisted.logger import Logger

from cluster.core.events import RunProgressed
from cluster.core.shared.sizes import program_bytes, result_bytes
from cluster.core.shared.time_ledger import Loss
from cluster.java.compile.compiler_process import NoResponse
from cluster.java.compile.entry_finder import EntryFinder
from cluster.java.compile.source_hints import find_source_hint
from cluster.java.dialogues.dialogue_run import DialogueRun
from cluster.java.execution.run_meter import RunMeter
from cluster.java.host.startup_steps import in_thread
from cluster.java.toolchains.registry import Toolchains
from cluster.java.toolchains.toolchain import Toolchain
from cluster.java.uploads.jar_cache import JarCache
from cluster.java.vm.flags import CLASSES_BYTES, clamp_stack_bytes
from cluster.java.vm.live_output import LiveOutput, OnProgress
from cluster.java.vm.one_shot import JvmTask, OneShot, RunOptions
from cluster.java.vm.pool import RunnerPool
from cluster.java.vm.pool_key import PoolKey
from cluster.java.vm.protocol import CRASHED, CompilerOptions, CompilerResponse, jar_files
from cluster.java.vm.source_files import add_sources, measure_extra_tmp_bytes
from cluster.java.vm.starvation import Expiry, Timing, WaitBudget, decide_expiry
from cluster.java.vm.thread_dump import STACK_MAX
from cluster.java.windows.link import ScreenLink
from cluster.limits import INPUT_MAX, Limits, bounded
from cluster.wire.features import has_large_input
from cluster.wire.hints import Hint
from cluster.wire.jobs import (
    Compilation,
    Diagnostic,
    HostFault,
    Input,
    Job,
    JobResult,
    Options,
    Program,
    Run,
    Source,
    Stream,
    TestCase,
    TimedOutTest,
    Verdict,
    build_host_fault,
)

TRIES = 4
"""How many JVMs are tried for a program if they die before they have received it."""
RERUNS = 1
"""How often a program is run again after its JVM was killed externally."""

T = TypeVar("T")
LoadTest = Callable[[int, Input, TestCase], Awaitable[tuple[Input, TestCase]]]


class WorkerUnavailable(Exception):
    """This host can't work on the job now; the next worker starts it again from the beginning."""


class JobStarved(Exception):
    """A time limit expired while the job waited for a CPU; the argument is the message of its result."""


@attrs.frozen
class JobContext:
    """The parts of a worker that its jobs share.

    Attributes:
        caps: the highest limits that a job may ask for.
        on_killed: called when a JVM was killed externally while its program ran.
        on_progress: takes the reports that need no live output.
        yield_slot: see `SlotMonitor.yield_slot`.
    """

    reactor: Any
    caps: Limits
    toolchains: Toolchains
    pool: RunnerPool
    entry_finder: EntryFinder
    on_killed: Callable[[], None]
    on_progress: OnProgress = lambda _report: None
    yield_slot: Callable[[str, int], Awaitable[None]] = lambda _job, _size: succeed(None)


class JobRun:
    """A job while it is worked on.

    Args:
        remaining_s: seconds until its deadline.
        progress: takes live output; None if the client has not asked for it.

    Attributes:
        limits, options: those of the program, none above its cap.
        program, toolchain: the job's program, and its JDK.
        budget: the time that it has lost.
        meter: measures its JVMs, with those of its helpers.
        had_neighbours: it was crowded by the runs of this host's other workers; see `SharedCpus`.
        repeats: how often such runs have starved the job before.
        dialogue: set for an interactive job; `progress` is its `reports`.
        toolkit: if set, these classes give each of its JVMs a screen.
        load_test: returns a test, by its number, with the uploaded parts that it names by hash.

    Raises:
        WorkerUnavailable: this worker does not have the JDK now.
    """

    _log = Logger()

    def __init__(
        self, context: JobContext, job: Job, remaining_s: float, progress: LiveOutput | None
    ) -> None:
        caps = self.caps = context.caps
        self.entry_finder = context.entry_finder
        self._context = context
        self._job = job
        self._helpers: list[JobRun] = []
        self.clock: IReactorTime = context.reactor
        self._deadline: float = self.clock.seconds() + remaining_s
        self._granted_s = remaining_s
        self.budget = WaitBudget.for_job(remaining_s)
        self.program: Program = job.program
        self.progress = progress
        self.limits = bounded(job.program.limits, caps)
        requested = job.program.options
        self.options = msgspec.structs.replace(
            requested,
            stack_bytes=clamp_stack_bytes(requested.stack_bytes, caps),
            thread_stack_bytes=clamp_stack_bytes(requested.thread_stack_bytes, caps),
        )
        toolchain = context.toolchains.choose(requested.java)
        if toolchain is None:
            raise WorkerUnavailable
        self.toolchain: Toolchain = toolchain
        self.meter = RunMeter()
        self.cancelled = False
        self.had_neighbours = False
        self.repeats = 0
        self.dialogue: DialogueRun | None = None
        self.toolkit: Mapping[str, bytes] | None = None
        self.load_test: LoadTest = lambda _number, given, case: succeed((given, case))
        self._stop: Callable[[], None] = lambda: None
        self._has_reported_timeout = False

    @property
    def remaining_s(self) -> float:
        """Seconds until the deadline; negative once it has passed."""
        return self._deadline + self.budget.postponed_s - self.clock.seconds()

    def is_over(self) -> bool:
        """Return whether the job was cancelled, or its deadline has passed."""
        return self.cancelled or self.remaining_s <= 0

    @property
    def job_id(self) -> str:
        return self._job.id

    @property
    def tenant(self) -> str:
        """The job's owner; empty if it is unknown."""
        return self._job.tenant

    @property
    def cache_scope(self) -> str:
        """Equal for jobs that may share cached results; one of an unknown tenant shares with none (C5)."""
        return self.tenant or f"job {self._job.id}"

    @property
    def jar_cache(self) -> JarCache:
        """The requests' jars that this worker has prepared for the job's JDK."""
        return self.toolchain.sandbox.jar_cache

    @property
    def can_seed(self) -> bool:
        """Whether the job's JDK has the patches for `Options.seed`."""
        return self.toolchain.sandbox.launch.has_image

    def pool_key(self, limits: Limits, options: Options) -> PoolKey:
        if extra := measure_extra_tmp_bytes(self.program.sources):
            limits = msgspec.structs.replace(limits, tmp_bytes=limits.tmp_bytes + extra)
        key = PoolKey.of(self.toolchain.release, limits, options, self.caps)
        if self.toolkit is not None:
            key = attrs.evolve(key, has_screen=True)
        is_large = has_large_input(self.program) or _has_large_copies(self.program)
        return attrs.evolve(key, input_room=INPUT_MAX) if is_large else key

    def cancel(self) -> None:
        """Stop the current compilation or run, and start no other."""
        self.cancelled = True
        if self.dialogue is not None:
            self.dialogue.cancel()
        self._stop()
        for helper in self._helpers:
            helper.cancel()

    def stop_with(self, stop: Callable[[], None]) -> None:
        """Have `cancel` call this function, until the next JVM is taken."""
        self._stop = stop

    def create_helper(self, program: Program) -> JobRun:
        """Return a `JobRun` for another program of this job, such as a checker; `cancel` ends both.

        Raises:
            WorkerUnavailable: this worker does not have the JDK of that program now.
        """
        job = msgspec.structs.replace(self._job, program=program)
        helper = JobRun(self._context, job, self.remaining_s, None)
        helper.cancelled = self.cancelled
        helper.budget = self.budget
        helper._deadline = self._deadline
        helper.meter = self.meter
        self._helpers.append(helper)
        return helper

    def attribute_starvation(self, result: JobResult) -> JobResult:
        """Return the job's result, or the host's fault if the deadline has passed by it."""
        if result.verdict is Verdict.EXPIRED:
            timing = Timing(self._granted_s + self.budget[Loss.CROWDING], self.budget[Loss.CPU_WAIT])
            if decide_expiry(self._granted_s, timing) is Expiry.STARVED:
                return build_host_fault(HostFault.STARVED, timing.describe("the job"))
        return result

    def raise_if_starved(self, *starvations: str) -> None:
        """Raise JobStarved with the first of these messages that is not empty; see `WallWatch.starvation`."""
        for starvation in starvations:
            if starvation and not self.cancelled:
                raise JobStarved(starvation)

    def report_timeout(self, name: str, stack: str, test_class: str = "") -> None:
        """Tell the gateway of a test's timeout while the other tests run, if it is the job's first."""
        if self._has_reported_timeout or self.dialogue is not None:
            return
        self._has_reported_timeout = True
        timeout = TimedOutTest(name, test_class, stack[:STACK_MAX])
        self._context.on_progress(RunProgressed(self._job.id, timeout=timeout))

    async def yield_slot(self, results: JobResult) -> None:
        """Let other jobs go first, after a timeout and before the next test. No JVM may be left (T11).

        `results` has those of the tests so far, which stay in memory with the program.
        """
        if self.is_over() or self.dialogue is not None:
            return
        pool = self._context.pool
        pool.end()
        await self._context.yield_slot(self._job.id, program_bytes(self.program) + result_bytes(results))
        pool.begin()

    def count_external_kill(self) -> None:
        """Note that a JVM was killed externally while its program ran."""
        self._context.on_killed()

    def recheck_jdk(self) -> None:
        """Repeat the JDK's self-test, because its JVMs don't start; it is not offered until it passes."""
        self._context.toolchains.doubt(self.toolchain, compiles=True)

    async def in_thread(self, work: Callable[..., T], *args: object) -> T:
        """Call `work` in a thread; fails with WorkerUnavailable if threads or memory are exhausted."""
        try:
            return await in_thread(self._context.reactor, work, *args)
        except (RuntimeError, MemoryError) as error:
            raise WorkerUnavailable from error

    async def compile(
        self, sources: Sequence[Source], options: Options, limit_s: float = 0.0, *, shared: bool = False
    ) -> JobResult | tuple[Compilation, CompilerResponse]:
        """Compile sources; return the compiler's response, which may have errors, or else a result.

        Fails with WorkerUnavailable if this worker has no compiler now, and with JobStarved.

        Args:
            options: only those of the compiler and the libraries are used.
            limit_s: the time limit; 0 for the program's own.
            shared: the sources are the worker's own, so all tenants may use the cached classes.
        """
        scope = "" if shared else self.cache_scope
        began_at = self.clock.seconds()
        limit_s = limit_s or self.limits.compile_s
        pending = self.toolchain.classes.compile(sources, options, limit_s, self.remaining_s, scope)
        self._stop = pending.cancel
        try:
            response = await pending
        except CancelledError:
            return JobResult(Verdict.CANCELLED, "cancelled")
        finally:
            self._stop = lambda: None
        compilation = Compilation(seconds=self.clock.seconds() - began_at, java=self.toolchain.version)
        if response is NoResponse.UNAVAILABLE:
            self._context.toolchains.doubt(self.toolchain, compiles=False)
            raise WorkerUnavailable
        if response is NoResponse.BUSY:
            raise WorkerUnavailable
        if isinstance(response, Timing):
            raise JobStarved(response.describe("the compiler"))
        if response is NoResponse.EXPIRED:
            return JobResult(Verdict.EXPIRED, "the job's deadline passed before it was compiled", compilation)
        if response is NoResponse.TIME_LIMIT:
            run = Run(Verdict.TIME_LIMIT, "compile", f"compiling took longer than {limit_s:g} s")
            return JobResult(run.verdict, run.message, compilation, (run,))
        compilation = msgspec.structs.replace(
            compilation, diagnostics=response.diagnostics, text=response.text or response.crash
        )
        if options.uses is not None and response.status != CRASHED:
            compilation = msgspec.structs.replace(compilation, uses=response.uses)
        errors = [diagnostic for diagnostic in response.diagnostics if diagnostic.severity == "error"]
        if errors:
            hint = await self.in_thread(self._find_hint, errors, sources, options)
            compilation = msgspec.structs.replace(
                compilation, hints=(hint,) if hint else (), missing_package=response.missing_package
            )
        return compilation, response

    def _find_hint(
        self, errors: list[Diagnostic], sources: Sequence[Source], options: Options
    ) -> Hint | None:
        test_count = max(options.own, 0) if isinstance(options, CompilerOptions) else 0
        if hint := find_source_hint(errors, sources[test_count:]):
            return hint
        return self.toolchain.find_hint(errors, sources, options.libraries) if options.libraries else None

    async def run_tests(self, task: JvmTask) -> Run:
        """Run unit tests in one JVM, whose end decides nothing here: the task's listener has the results."""
        key = self.pool_key(task.limits, task.options)
        tests = self.program.unit_tests
        if tests is not None and tests.variants:  # C2 would double their CPU time by compiling JUnit
            key = attrs.evolve(key, uses_c2=False)
        if tests is None or not tests.junit:  # a waiting JVM must not open the jars of a request
            key = attrs.evolve(key, tested_with=task.options.libraries)
            self._context.pool.warm_up_tests(key, task.opening)
        else:
            key = attrs.evolve(key, has_own_junit=True)
        if tests is not None and tests.sources:  # otherwise the tests are among the program's sources
            test_names = {source.name for source in tests.sources}
            own = (source for source in self.program.sources if source.name not in test_names)
            task = attrs.evolve(task, files=add_sources(task.files, own))
        return await self._run(attrs.evolve(task, reports_stack=True), key, number=None, reruns=0)

    def take(self, key: PoolKey, *, fresh: bool = False) -> OneShot:
        """Return a JVM for one run, which `cancel` ends from then on; for `fresh` see `RunnerPool.take`.

        Raises:
            WorkerUnavailable: none can be started now.
        """
        if jar_files(self.program.support):
            self._context.pool.warm_up_jars(key.java, self.jar_cache.warmup_path)
        try:
            one_shot = self._context.pool.take(key, fresh=fresh)
        except OSError as error:
            raise WorkerUnavailable from error
        self._stop = one_shot.cancel
        self.meter.add(one_shot)
        return one_shot

    def connect(self, one_shot: OneShot, number: int | None = None) -> RunOptions:
        """Give a JVM the job's dialogue and live output; return its options. For `number` see `run`."""
        is_live = self.dialogue is not None and self.options.live_windows
        screen = None if self.toolkit is None else ScreenLink(self.toolkit, is_live=is_live)
        options = RunOptions(budget=self.budget, screen=screen)
        if self.dialogue is not None:
            options = self.dialogue.attach(one_shot, options)
        if self.progress is not None and number is not None:
            streams = {stream: one_shot.written(stream) for stream in Stream}
            returned_bytes = self.program.judging.returned_bytes if self.program.judging else 0
            self.progress.set_output(number, streams, one_shot.interleaving.sizes, returned_bytes)
            options = attrs.evolve(options, on_output=self.progress.on_change)
        return options

    async def run(self, task: JvmTask, key: PoolKey, number: int | None = None) -> Run:
        """Run a program once, and again in another JVM if the first died for a reason outside the program.

        A kill from outside therefore loses no job. Running a program twice is safe, because it has no effect
        outside its JVM. Fails with WorkerUnavailable or JobStarved.
        `number` is that of the run in the live output; None for a run without live output.
        """
        if self.dialogue is not None:
            return await self.dialogue.run(lambda: self._run(task, key, number))
        return await self._run(task, key, number)

    async def _run(self, task: JvmTask, key: PoolKey, number: int | None, reruns: int = RERUNS) -> Run:
        tries = TRIES
        fresh = False
        while not self.is_over():
            remaining_s = self.remaining_s
            one_shot = self.take(key, fresh=fresh)
            run = await one_shot.run(task, remaining_s, self.connect(one_shot, number))
            self.raise_if_starved(one_shot.wall.starvation)
            not_started = run.verdict is Verdict.INTERNAL_ERROR and not one_shot.has_program
            tries = tries - 1 if not_started else tries
            if tries == 0:  # responding now would free the slot and attract the next job
                self._log.error("no JVM started for a program: {why}", why=run.message)
                self.recheck_jdk()
                raise WorkerUnavailable
            may_rerun = one_shot.killed_externally and reruns > 0
            if self.cancelled or not (not_started or may_rerun):
                return run
            if may_rerun:
                reruns -= 1
                fresh = True
                self.count_external_kill()
            self._log.warn(
                "the JVM did not start, or was killed from outside: {why}; running the program again",
                why=run.message,
            )
        return self.build_skipped_run()

    def build_skipped_run(self) -> Run:
        """Return the run of a program that is not started, as the job `is_over`."""
        if self.cancelled:
            return Run(Verdict.CANCELLED, message="cancelled")
        return Run(Verdict.EXPIRED, message="the job's deadline passed")


def _has_large_copies(program: Program) -> bool:
    """Return whether the data files may not fit beside the classes, where protected tests copy them."""
    tests = program.unit_tests
    if tests is None or not tests.protected:
        return False
    return sum(len(file.data) for file in (*program.files, *tests.files)) > CLASSES_BYTES // 8
