"""Runs test classes in one JVM, as Maven and Gradle do, and prints each class as soon as it has finished."""

from __future__ import annotations

from collections import Counter, defaultdict
from collections.abc import Iterator, Sequence
from contextlib import closing

import msgspec

from cluster.api.schemas import CompiledEvent, ProgramResult, TestsEvent, UnitTestResult
from cluster.cli.spinner import show_spinner
from cluster.cli.testing.console import Console
from cluster.cli.testing.report import Sources
from cluster.cli.testing.schedule import Schedule
from cluster.cli.testing.suite import Suite
from cluster.client.cli_requests import Event
from cluster.formatting import pluralize
from cluster.source.name_patterns import outermost
from cluster.wire.jobs import TestVerdict


class ClassRuns(msgspec.Struct, frozen=True):
    """The unit tests of a module.

    Attributes:
        total: the number of the module's tests, including those by input and output.
    """

    schedule: Schedule
    console: Console
    sources: Sources
    total: int

    def run(self, suite: Suite, classes: Sequence[str]) -> bool:
        """Run some classes; return False if further tests can't run either."""
        console = self.console
        includes = self.schedule.includes
        with closing(suite.run_classes(classes)) as events:
            job = _LiveJob(events)
            for name in dict.fromkeys(map(outermost, classes)):
                with show_spinner(self._describe_progress(name)):
                    tests = job.wait_for(name)
                if job.has_compile_errors:
                    break
                console.preview(filter(includes, tests), self.sources)
            else:
                return console.collect(
                    self._describe_progress(name), job.list_results(), self.sources, includes
                )
        # Only a job's result explains the errors, and a job with one class has it sooner.
        with closing(suite.run_classes(classes[:1])) as events:
            return console.collect("compiling", _LiveJob(events).list_results(), self.sources, includes)

    def _describe_progress(self, running: str) -> str:
        # Classes run in sorted order.
        done = sum(count for name, count in self.schedule.classes.items() if name < running)
        return f"{done} of {pluralize(self.total, 'test')}, running {running.rpartition('.')[2]}"


class _LiveJob:
    """Reads the events of `Suite.run_classes`. Live results may be missing, and are never final."""

    def __init__(self, events: Iterator[Event]) -> None:
        self._events = events
        self._listed: Counter[str] = Counter()
        self._finished: dict[str, dict[tuple[str, str], UnitTestResult]] = defaultdict(dict)
        self._results: list[ProgramResult] = []
        self.has_compile_errors = False

    def wait_for(self, name: str) -> list[UnitTestResult]:
        """Return the live results of a top-level class; none if the job ends or does not compile before."""
        while not 0 < self._listed[name] <= len(self._finished[name]):
            if self._results or self.has_compile_errors:
                return []
            self._receive(next(self._events))
        return list(self._finished[name].values())

    def list_results(self) -> Iterator[ProgramResult]:
        yield from self._results
        yield from (event for event in self._events if isinstance(event, ProgramResult))

    def _receive(self, event: Event) -> None:
        match event:
            case CompiledEvent():
                self.has_compile_errors = any(each.severity == "error" for each in event.diagnostics)
            case TestsEvent():
                if event.listed:
                    self._listed = Counter(map(outermost, Counter(event.listed).elements()))
                for test in event.unit_tests:
                    if test.verdict is not TestVerdict.NOT_RUN:  # it may get another job
                        self._finished[outermost(test.test_class)][test.test_class, test.name] = test
            case ProgramResult():
                self._results.append(event)
