"""The results of a job's unit tests, which one JVM after the other reports.

A test that ends its JVM costs only itself: another JVM runs those that are left. It is blamed at once only
if nothing else can be the reason. If threads of earlier tests were still there, or the JVM was killed from
outside, or earlier tests may have filled the memory, the test is run once more as the first of its JVM.
"""

from __future__ import annotations

import signal
from collections.abc import Iterator, Sequence

import attrs
import msgspec

from cluster.api.points import points_of
from cluster.java.unit_tests.events import (
    Began,
    Ended,
    Found,
    InvocationFinished,
    Listed,
    RunFinished,
    decode,
)
from cluster.limits import MIB
from cluster.wire.jobs import Run, TestVerdict, UnitTest, Verdict

TESTS_MAX = 5000
"""Tests of one job; further ones are not listed."""
NAMES_MAX = 2 * MIB
"""Bytes of names and tags of all tests together; further tests are not listed."""
TOLD_MAX = 4 * MIB
"""Bytes of messages, traces and values of all tests together; later failures are reported in short."""
LEAST_OUTPUT = 1024
"""Bytes of each test's output that are kept, whatever other tests have written."""
_SHORT = 200
# All this together, and what tests may write, fits the frame of an outcome (`limits.FRAME_MAX`).

_ENDS = {
    Verdict.TIME_LIMIT: TestVerdict.TIME_LIMIT,
    Verdict.MEMORY_LIMIT: TestVerdict.MEMORY_LIMIT,
    Verdict.OUTPUT_LIMIT: TestVerdict.OUTPUT_LIMIT,
}
_FINAL = frozenset({Verdict.CANCELLED, Verdict.EXPIRED})
_UNLISTED = Found("", "", "")
"""Stands for each test that is not listed."""


@attrs.define
class _Test:
    """A test and what is known of it; `ended` is None until it has a result."""

    found: Found
    ended: Ended | None = None
    stdout: bytearray = attrs.Factory(bytearray)
    tried: bool = False


class Results:
    """Follows the JVMs that run a job's unit tests, and says what the next one is to run.

    Args:
        classes: names of the test classes.
        cpu_s: CPU time that one test may use.
        jvm_cpu_s: CPU time that a JVM may use in all, as the kernel bounds it.
        output_bytes: how much standard output of all tests together is kept.

    Attributes:
        stopped: the run that ended because the job was cancelled or its deadline passed; None else.
        overflowed: whether there are tests or failures that the results have no capacity for.
    """

    def __init__(self, classes: Sequence[str], *, cpu_s: float, jvm_cpu_s: float, output_bytes: int) -> None:
        self._cpu_room = jvm_cpu_s - cpu_s
        self._output_room = output_bytes
        self._names_room = NAMES_MAX
        self._told_room = TOLD_MAX
        self._groups = [tuple(classes)] if classes else []
        self._tests: dict[str, _Test] = {}
        self._besides: dict[tuple[str, str], UnitTest] = {}
        self._barren = ""
        self.stopped: Run | None = None
        self.overflowed = False
        self._enter()

    def _enter(self) -> None:
        """Expect what another JVM reports."""
        self._numbered: list[_Test] = []
        self._running: _Test | None = None
        self._begun = 0
        self._accompanied = self._parted = self._over = False

    def arguments(self) -> tuple[str, ...]:
        """Return the driver's arguments for the next JVM; none if nothing is left to run."""
        if not self._groups or self.stopped is not None:
            return ()
        self._enter()
        done = (f"-{key}" for key, test in self._tests.items() if test.ended is not None)
        return (*(f"+{name}" for name in self._groups[0]), *done)

    def heard(self, event: bytes, stdout: bytes, cpu_s: float) -> bool:
        """Take an event; see `TestListener`. One that is none fails with RemoteProtocolError."""
        told = decode(event)
        if self._running is not None:
            self._keep(self._running, stdout)
        match told:
            case Listed():
                self._numbered.extend(map(self._known, told.tests))
            case Began():
                self._begun += 1
                self._accompanied = told.accompanied
                self._running = self._numbered[told.number] if told.number < len(self._numbered) else None
            case InvocationFinished():
                self._running = None
            case Ended():
                return self._end(self._cut(told, len(event)), cpu_s)
            case RunFinished():
                self._over = self._parted = True
        return not self._parted

    def _keep(self, test: _Test, stdout: bytes) -> None:
        """Keep a test's output, and little of it once the tests before have used up the capacity."""
        kept = stdout[: max(self._output_room, LEAST_OUTPUT - len(test.stdout))]
        self._output_room = max(self._output_room - len(kept), 0)
        test.stdout += kept

    def _cut(self, told: Ended, size: int) -> Ended:
        """Return a result of so many bytes, in short if the tests before have used up the capacity."""
        self._told_room -= size
        if self._told_room >= 0:
            return told
        message = told.message[:_SHORT]
        return msgspec.structs.replace(told, message=message, expected=None, actual=None, trace="")

    def _known(self, found: Found) -> _Test:
        """Return the test with this name; each JVM lists those that it will run."""
        key = f"{found.test_class}/{found.name}"
        test = self._tests.get(key)
        if test is None:
            is_listed = len(self._tests) < TESTS_MAX and self._has_room(found)
            test = _Test(found if is_listed else _UNLISTED)
            if is_listed:
                self._tests[key] = test
            else:
                self.overflowed = True
        return test

    def _has_room(self, found: Found) -> bool:
        """Take the capacity for a test's names, if there is any."""
        size = len(msgspec.json.encode(found))
        if size > self._names_room:
            return False
        self._names_room -= size
        return True

    def _end(self, told: Ended, cpu_s: float) -> bool:
        self._running, self._accompanied = None, told.accompanied
        if 0 <= told.number < len(self._numbered):
            self._numbered[told.number].ended = told
        elif len(self._besides) < TESTS_MAX:
            self._add_beside(told.test_class, told.verdict, told.message, told.trace)
        self._parted = told.spoilt or cpu_s > self._cpu_room
        return not self._parted

    def ended(self, run: Run) -> None:
        """Take the end of the JVM."""
        if run.verdict in _FINAL:
            self.stopped = run
            return
        if not self._parted:
            self._judge(run)
        if self._over:
            for test in self._left():
                test.ended = _blame(test, TestVerdict.NOT_RUN, "JUnit did not run it")
        if self._over or (self._numbered and not any(self._left())):
            del self._groups[0]

    def _left(self) -> Iterator[_Test]:
        """The tests of this JVM that have no result."""
        return (test for test in self._numbered if test.ended is None)

    def _judge(self, run: Run) -> None:
        """Find the test that ended the JVM; it has its result unless something else may be the reason."""
        verdict, message = _ENDS.get(run.verdict, TestVerdict.CRASHED), _why(run)
        if not self._numbered:
            self._judge_listing(verdict, message)
            return
        test = self._running or next(self._left(), None)
        if test is None:
            return
        killed = run.verdict is Verdict.SIGNALLED and run.signal == signal.SIGKILL
        filled = verdict is TestVerdict.MEMORY_LIMIT and self._begun > 1
        if (killed or filled or self._accompanied) and not test.tried:
            test.tried = True
            return
        if self._running is not None:
            self._keep(test, run.stdout)
            test.ended = _blame(test, verdict, message, run.wall_s)
            return
        # Its constructor ended the JVM, or what its class does before all tests: if no test of that class has
        # begun in two JVMs, it is the latter.
        name = test.found.test_class
        barren = self._barren == name and not self._begun
        self._barren = "" if self._begun else name
        for other in [test, *self._left()] if barren else [test]:
            if other.found.test_class == name:
                other.ended = _blame(other, verdict, message)

    def _judge_listing(self, verdict: TestVerdict, message: str) -> None:
        """Have each class listed by itself if a JVM ended while it listed them all."""
        group, *others = self._groups
        if len(group) > 1:
            self._groups = [*((name,) for name in group), *others]
            return
        self._groups = others
        self._add_beside(group[0], verdict, message)

    def _add_beside(self, test_class: str, verdict: TestVerdict, message: str, trace: str = "") -> None:
        """Add a result for a class, of which no test could be distinguished; each JVM may report it anew."""
        test = UnitTest(test_class, "", test_class, verdict, message=message, trace=trace)
        if (test_class, message) in self._besides or self._has_room(Found(test_class, "", test_class)):
            self._besides[test_class, message] = test
        else:
            self.overflowed = True

    def unit_tests(self) -> tuple[UnitTest, ...]:
        """Return a result for each test, in the order in which JUnit listed them."""
        return (*map(_result, self._tests.values()), *self._besides.values())


def _blame(test: _Test, verdict: TestVerdict, message: str, wall_s: float = 0.0) -> Ended:
    return Ended(0, test.found.test_class, verdict, message, wall_s=wall_s)


def _why(run: Run) -> str:
    """Say in one line how a JVM ended."""
    if run.verdict is Verdict.OK or (
        run.verdict is Verdict.RUNTIME_ERROR and run.message.startswith("exit code")
    ):
        return f"it ended the program with exit code {run.exit_code}, as System.exit does"
    return run.message


def _result(test: _Test) -> UnitTest:
    found, ended = test.found, test.ended
    if ended is None:
        ended = _blame(test, TestVerdict.NOT_RUN, "the job ended before it")
    worth = 0.0 if ended.verdict is TestVerdict.SKIPPED else points_of(found.tags)
    return UnitTest(
        found.test_class,
        found.name,
        found.display_name,
        ended.verdict,
        found.tags,
        ended.message,
        ended.expected,
        ended.actual,
        ended.trace,
        bytes(test.stdout),
        round(ended.wall_s, 6),
        worth if ended.verdict is TestVerdict.PASSED else 0.0,
        worth,
    )
