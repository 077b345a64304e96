"""Chooses for each test of a program between a shared JVM and one of its own.

No tests share a JVM if:
- the request has fewer than three tests, a time limit below 1 s, an interactor, libraries, jars,
  `return_files`, `watch_files` or a `seed`;
- all tests of the request have the same input and arguments;
- the program has a finalizer, a method reference such as `File::new` or `Object::hashCode`, or a subclass of
  a JDK class outside the allowlist for shared JVMs;
- the worker has no sandbox, or can't patch its JDK.
A single test gets a JVM of its own if:
- the test throws an exception, catches an `Error`, exits with a code other than 0, or is the job's first
  wrong answer;
- the test uses more than a fraction of a limit, or has more than 4 MiB of input or output;
- the test reaches code that uses files, reflection, `System.setProperty`, `Set.of` or `Map.of` with several
  elements, or another API outside the allowlist;
- the test reads a clock, except for one call of `System.currentTimeMillis`;
- the test starts a thread, except for one `new Thread(null, task, name, stackSize)` with at least 4 MiB of
  stack;
- the test uses an identity hash code.
Enums, arrays, `Class` objects and objects without their own `hashCode` have identity hash codes. A test uses
such a code when the object is a key of a hash table (also inside `DateTimeFormatter`), is passed to
`Objects.hash`, or is printed like `[I@251a69d7`.
"""

from __future__ import annotations

from functools import partial

import attrs
from msgspec import UNSET

from twisted.internet.defer import Deferred, succeed

from cluster.java.compile.shareable import find_obstacle
from cluster.java.compile.sharing_guards import add_guards
from cluster.java.execution.compiled_program import CompiledProgram
from cluster.java.execution.job_run import JobRun
from cluster.java.execution.support_files import list_jars
from cluster.java.judging.judge import Judge
from cluster.java.vm.pool_key import PoolKey
from cluster.java.vm.shared_jvm import STREAM_BYTES_MAX, Allowance, SharedJvm
from cluster.java.windows.usage import DisplayMode
from cluster.wire.endless_loops import LOOP_DETAIL
from cluster.wire.jobs import SHARED_TESTS_MIN, Input, Run, Sharing, TestCase, Verdict, allows_sharing

JVM_CPU_S = 0.1
"""Estimated CPU time that a test saves in a shared JVM, and that an undecided test wastes on the start."""
CREDIT_S = 0.15
"""CPU time that undecided tests may waste beyond the savings: one early crash does not end the sharing."""
LONG_S = 1.0
"""Seconds that the remaining tests must be expected to take before other workers should help."""


@attrs.frozen
class Shareable:
    """A program with the guards for a shared JVM, and the allowance of each of its tests there."""

    program: CompiledProgram
    allowance: Allowance


class SharedRuns:
    """Runs and judges the tests of one job, in a shared JVM for as long as that pays off.

    Args:
        judge: judges the runs, and runs tests in JVMs of their own.
        key: of all its JVMs.
        shareable: the program for a shared JVM; None if the tests may not share one.
    """

    def __init__(
        self, work: JobRun, program: CompiledProgram, judge: Judge, key: PoolKey, shareable: Shareable | None
    ) -> None:
        self._work = work
        self._program = program
        self._judge = judge
        self._key = key
        self._shareable = shareable
        self._jvm: SharedJvm | None = None
        self._credit_s = CREDIT_S
        self._is_failure_confirmed = False
        self._first_ended_at: float | None = None

    def should_return(self, number: int) -> bool:
        """Return whether the gateway should spread the tests from this one on over the cluster."""
        program = self._work.program
        tests_left = len(program.inputs) - number
        if tests_left == 1:
            return False
        if program.sharing is Sharing.WHILE_FAST:
            return self._shareable is None or self._is_rest_long(number, tests_left, LONG_S)
        return program.return_above_s is not UNSET and self._is_rest_long(
            number, tests_left, program.return_above_s
        )

    def _is_rest_long(self, done: int, tests_left: int, long_s: float) -> bool:
        if self._first_ended_at is None:  # the first test includes the start of the JVM
            return False
        spent_s = self._work.clock.seconds() - self._first_ended_at
        return spent_s > long_s / 2 and spent_s / max(done - 1, 1) * tests_left > long_s

    async def run(self, number: int, given: Input, case: TestCase) -> Run | None:
        """Run and judge a test; None if it is left to the gateway. Fails as `Judge.run` does."""
        shared = await self._run_shared(number, given)
        if self._first_ended_at is None:
            self._first_ended_at = self._work.clock.seconds()
        if shared is None and self._shareable is None and self.should_return(number):
            return None
        if shared is not None:
            shared = await self._judge.assess(shared, given, case)
        if shared is not None and (shared.verdict is Verdict.OK or self._is_confirmed(shared)):
            return shared
        run = await self._judge.run(self._program, self._key, number, given, case)
        if shared is not None:
            self._is_failure_confirmed = _list_observables(run) == _list_observables(shared)
            if not self._is_failure_confirmed:
                self._shareable = None
                await self.close()
        return run

    def _is_confirmed(self, run: Run) -> bool:
        if run.detail == LOOP_DETAIL:
            return True
        return run.verdict is Verdict.WRONG_ANSWER and self._is_failure_confirmed

    async def _run_shared(self, number: int, given: Input) -> Run | None:
        work = self._work
        shareable = self._shareable
        if shareable is None or len(given.stdin) > STREAM_BYTES_MAX:
            return None
        if self._jvm is not None and self._jvm.cpu_s > work.caps.cpu_s:  # the kernel's limit comes soon
            await self.close()
        if self._jvm is None and len(work.program.inputs) - number >= SHARED_TESTS_MIN and not work.cancelled:
            jvm = await work.take(self._key).detach()
            if jvm is not None:
                task = shareable.program.task(work, self._key, Input(), ())
                self._jvm = SharedJvm(work.clock, jvm, task, shareable.allowance)
        if self._jvm is None or work.cancelled:
            return None
        work.stop_with(self._jvm.kill)
        run = await self._jvm.run(given, work.remaining_s)
        if run is not None:
            self._credit_s += JVM_CPU_S
            return run
        self._credit_s -= JVM_CPU_S + self._jvm.test_cpu_s
        if self._credit_s < 0 or (number == 0 and self._jvm.has_refused):
            self._shareable = None
        self._jvm = None
        return None

    def close(self) -> Deferred[Run | None]:
        """End the shared JVM, if there is one; fires when it is reaped."""
        jvm = self._jvm
        self._jvm = None
        return succeed(None) if jvm is None else jvm.close()


def _list_observables(run: Run) -> tuple[object, ...]:
    return run.verdict, run.message, run.stdout, run.value, run.points


async def prepare_sharing(work: JobRun, compiled: CompiledProgram) -> Shareable | None:
    """Return the program for a shared JVM; None if the job's tests may not share one."""
    program = work.program
    if program.sharing not in {Sharing.ON, Sharing.WHILE_FAST} or not allows_sharing(program):
        return None
    if work.dialogue is not None or list_jars(program) or compiled.display_mode is not DisplayMode.HEADLESS:
        return None
    allowance = Allowance.of(work.limits, work.options)
    if allowance is None:
        return None
    class_files = tuple(compiled.classes.values())
    obstacle = await work.entry_finder.read(partial(find_obstacle, class_files), class_files)
    if obstacle:
        return None
    classes = await work.entry_finder.read(partial(add_guards, compiled.classes), class_files)
    return None if classes is None else Shareable(attrs.evolve(compiled, classes=classes), allowance)
