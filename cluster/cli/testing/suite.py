"""Sends the tests of a module to the cluster, a few classes at a time."""

from __future__ import annotations

from collections import deque
from collections.abc import Collection, Generator, Iterator, Sequence
from contextlib import ExitStack, closing
from itertools import chain
from pathlib import Path

import attrs
import msgspec
from msgspec import UNSET

from cluster import client
from cluster.api.compile_only import compile_only
from cluster.api.requests import encode_files, merge
from cluster.api.schemas import ProgramResult, RunRequest, UnitTestResult, UnitTestsAsked
from cluster.cli.class_path import run_with_uploads
from cluster.cli.interrupt import interruptible
from cluster.cli.project_tests import ModuleFiles
from cluster.cli.testing.io_tests import LoadedCase, prepare_request
from cluster.client.cli_requests import Event, follow_events
from cluster.client.errors import Unfinished
from cluster.client.jars import LocalJar, hash_jars
from cluster.wire.jobs import TestVerdict


@attrs.frozen
class Suite:
    """The files of a module, and where they run.

    Attributes:
        options: further fields of each request, such as `limits`.
        jars: the class path.
    """

    gateway: str
    token: str | None
    files: ModuleFiles
    options: RunRequest
    jars: Sequence[Path]

    def run_classes(self, classes: Sequence[str]) -> Iterator[ProgramResult]:
        """Run unit tests; the classes that a job's deadline cuts off get another job."""
        while classes:
            try:
                yield self._send(self._request_classes(classes))
            except Unfinished as error:
                finished, remaining = _split_finished(classes, error.result.unit_tests or ())
                yield msgspec.structs.replace(error.result, unit_tests=tuple(finished))
                classes = remaining
            else:
                return

    def follow_classes(self, classes: Sequence[str]) -> Generator[Event, None, None]:
        """Run unit tests in one job, and yield its events with live results."""
        local: dict[str, LocalJar] = {}
        request = self._complete(self._request_classes(classes, live_results=True), local)

        def attempt() -> Iterator[Event]:
            events = interruptible(follow_events(self.gateway, request, fresh=True, token=self.token))
            stack.enter_context(closing(events))  # type: ignore[type-var]  # a generator
            return chain([next(events)], events)  # a refusal comes in place of the first event

        with ExitStack() as stack:
            yield from run_with_uploads(attempt, self.gateway, self.token, local)

    def run_cases(self, cases: Sequence[LoadedCase], main_class: str) -> Iterator[ProgramResult]:
        """Run input/output tests, with results as for unit tests; those after a deadline get another job."""
        files = {**self.files.sources, **encode_files(self.files.data)}
        while cases:
            request = msgspec.structs.replace(prepare_request(cases, files), main_class=main_class)
            try:
                result = self._send(request)
                runs = result.runs
            except Unfinished as error:
                result = error.result
                runs = tuple(run for run in result.runs if run.verdict is not result.verdict)
                if not runs:
                    raise
            has_run = result.compilation is not None and bool(result.compilation.entry)
            tests = tuple(map(LoadedCase.describe, cases, runs)) if has_run else ()
            yield msgspec.structs.replace(result, unit_tests=tests)
            cases = cases[len(tests) :] if tests else ()

    def compile(self) -> Iterator[ProgramResult]:
        """Compile the sources and the tests."""
        program = RunRequest(files={**self.files.sources, **self.files.tests})
        yield self._send(compile_only(merge(self.options, program)))

    def _request_classes(self, classes: Sequence[str], *, live_results: bool = False) -> RunRequest:
        # With the tests, resources such as `junit-platform.properties` count.
        tests = {**self.files.tests, **encode_files(self.files.data)}
        unit_tests = UnitTestsAsked(classes=tuple(classes), live_results=live_results)
        if not self.files.sources:
            return RunRequest(files=tests, unit_tests=unit_tests)
        unit_tests = msgspec.structs.replace(unit_tests, files=tests)
        return RunRequest(files={**self.files.sources}, unit_tests=unit_tests)

    def _complete(self, program: RunRequest, local: dict[str, LocalJar]) -> RunRequest:
        """Add the options and the jars to a request, and the jars' files to `local`."""
        jars = hash_jars(self.jars, local) or UNSET
        return msgspec.structs.replace(merge(self.options, program), jars=jars)

    def _send(self, program: RunRequest) -> ProgramResult:
        local: dict[str, LocalJar] = {}
        request = self._complete(program, local)

        def attempt() -> ProgramResult:
            # A stream outlasts the read timeout, and closing it after Ctrl-C cancels the job.
            events = client.follow_program(self.gateway, request, fresh=True, token=self.token)
            with closing(interruptible(events)) as received:  # type: ignore[type-var]  # a generator
                result = deque(received, maxlen=1)[0]
            assert isinstance(result, ProgramResult)  # noqa: S101  (a program ends with its result)
            return result

        return run_with_uploads(attempt, self.gateway, self.token, local)


def find_enclosing(test_class: str, classes: Collection[str]) -> str:
    """Return the innermost of the classes that is a test's class or encloses it; empty if there is none."""
    while test_class and test_class not in classes:
        test_class = test_class.rpartition("$")[0]
    return test_class


def _split_finished(
    classes: Sequence[str], tests: Sequence[UnitTestResult]
) -> tuple[list[UnitTestResult], list[str]]:
    """Return the results that are final after a job's deadline, and the classes to run again.

    A class that has had a job to itself is not run again.
    """
    owners = [find_enclosing(test.test_class, classes) for test in tests]
    cut = {name for name, test in zip(owners, tests, strict=True) if test.verdict is TestVerdict.NOT_RUN}
    cut -= {"", *owners[:1]}
    finished = [test for name, test in zip(owners, tests, strict=True) if name not in cut]
    return finished, [name for name in classes if name in cut]
