"""Follows one job that runs several groups of test classes, and decides which groups have passed in it.

Its classes share static state and files, which the groups' own JVMs would not. So a failure here proves
nothing: a group that has not passed completely runs again by itself.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Generator, Iterable, Mapping, Sequence

import msgspec

from cluster.api.schemas import CompilationResult, CompiledEvent, ProgramResult, TestsEvent, UnitTestResult
from cluster.cli.testing.suite import find_enclosing
from cluster.client.cli_requests import Event
from cluster.client.errors import Unfinished
from cluster.errors import ClusterError
from cluster.wire.jobs import TestVerdict, Verdict


class SharedRun:
    """The results of a job so far.

    Args:
        events: the job's events; closing them cancels it.
        declared: the job's classes, with the number of selected tests that their sources declare.
        has_conditions: whether another class may be the reason why a test is skipped.
    """

    def __init__(
        self, events: Generator[Event, None, None], declared: Mapping[str, int], *, has_conditions: bool
    ) -> None:
        # Never `aborted`, because another class may be the reason why an assumption does not hold.
        self._accepted = {TestVerdict.PASSED} if has_conditions else {TestVerdict.PASSED, TestVerdict.SKIPPED}
        self._events = events
        self._declared = declared
        self._compilation: CompilationResult | None = None
        self._listed: Counter[str] | None = None
        self._tests: dict[tuple[str, str], UnitTestResult] = {}
        self._finished = Counter[str]()
        self._result: ProgramResult | None = None

    def wait_for(self, classes: Sequence[str]) -> None:
        """Wait until these classes have finished, or the job has."""
        while not self._is_complete(classes) and self._receive():
            pass

    def wait_for_end(self) -> None:
        """Wait until the job has finished."""
        while self._receive():
            pass

    def close(self) -> None:
        """Cancel the job, unless it has finished."""
        self._events.close()

    def list_tests(self, classes: Sequence[str]) -> tuple[UnitTestResult, ...]:
        """Return the latest results of these classes."""
        wanted = set(classes)
        return tuple(test for test in self._tests.values() if self._find_owner(test.test_class) in wanted)

    def has_failure(self, classes: Sequence[str]) -> bool:
        """Return whether a result of these classes needs confirmation.

        The job's result can revoke a live one: JUnit closes the resources of extensions after the last class.
        """
        return any(test.verdict not in self._accepted for test in self.list_tests(classes))

    def find_passed(self, classes: Sequence[str]) -> ProgramResult | None:
        """Return the result of only these classes; None unless each test passed or is disabled."""
        if not self._is_complete(classes) or self.has_failure(classes):
            return None
        tests = self.list_tests(classes)
        # The hints of a failed job may be about a failure that its group does not confirm.
        if self._result is not None and self._result.verdict is Verdict.OK:
            return msgspec.structs.replace(self._result, unit_tests=tests)
        return ProgramResult(job="", verdict=Verdict.OK, compilation=self._compilation, unit_tests=tests)

    def _is_complete(self, classes: Sequence[str]) -> bool:
        listed = self._listed
        return listed is not None and all(
            self._finished[name] >= max(listed[name], self._declared[name]) for name in classes
        )

    def _receive(self) -> bool:
        """Handle the next event; return False if there is none."""
        try:
            event = next(self._events, None)
        except Unfinished as error:
            event = error.result
        except ClusterError:
            return False  # the groups' own jobs report it, if it concerns them too
        match event:
            case CompiledEvent():
                text = event.text or ""
                self._set_compilation(CompilationResult(event.diagnostics, text, event.seconds, "", ""))
            case TestsEvent():
                self._add_tests(event.listed, event.unit_tests)
            case ProgramResult():
                self._end(event)
        return event is not None

    def _set_compilation(self, compilation: CompilationResult) -> None:
        self._compilation = compilation
        if any(each.severity == "error" for each in compilation.diagnostics):
            self._abandon()

    def _end(self, result: ProgramResult) -> None:
        self._result = result
        self._tests.clear()
        self._finished.clear()
        tests = result.unit_tests or ()
        self._add_tests(Counter(test.test_class for test in tests), tests)
        if result.compilation is not None:
            self._set_compilation(result.compilation)

    def _add_tests(self, listed: Mapping[str, int], tests: Iterable[UnitTestResult]) -> None:
        for test in tests:
            key = (test.test_class, test.name)
            if key not in self._tests:
                self._finished[self._find_owner(test.test_class)] += 1
            self._tests[key] = test
        if listed:
            self._listed = Counter()
            for name, count in listed.items():
                self._listed[self._find_owner(name)] += count
            if self._listed[""]:
                self._abandon()  # a suite runs further classes, and its group is unknown

    def _find_owner(self, test_class: str) -> str:
        return find_enclosing(test_class, self._declared)

    def _abandon(self) -> None:
        self._listed = None
        self.close()
