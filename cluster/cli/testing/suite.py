"""Sends the tests of a module to the cluster."""

from __future__ import annotations

from collections import deque
from collections.abc import Collection, Generator, Iterator, Mapping, Sequence
from pathlib import Path

import msgspec
from msgspec import UNSET

from cluster.api.compile_only import compile_only
from cluster.api.requests import encode_files, merge
from cluster.api.schemas import ProgramResult, RunRequest, UnitTestResult, UnitTestsAsked
from cluster.cli.interrupt import interruptible
from cluster.cli.project_tests import ModuleFiles
from cluster.client.cli_requests import Event, build_run, follow_events, token_of_environment
from cluster.client.errors import Unfinished
from cluster.client.jars import LocalJar, hash_jars
from cluster.wire.jobs import TestVerdict


class Suite(msgspec.Struct, frozen=True):
    """The files of a module, and where they run.

    Attributes:
        options: further fields of each request, such as `limits`.
        jars: the class path.
    """

    gateway: str
    files: ModuleFiles
    options: RunRequest
    jars: Sequence[Path]

    def run_classes(self, classes: Sequence[str]) -> Generator[Event, None, None]:
        """Run unit tests, and yield the events. The classes that a deadline cuts off get another job."""
        while classes:
            try:
                yield from self._follow(self._request_classes(classes), {})
            except Unfinished as error:
                finished, classes = _split_finished(classes, error.result.unit_tests or ())
                yield msgspec.structs.replace(error.result, unit_tests=tuple(finished))
            else:
                return

    def compile(self) -> Iterator[ProgramResult]:
        program = RunRequest(files={**self.files.sources, **self.files.tests})
        yield self.send(compile_only(merge(self.options, program)), {})

    def send(self, program: RunRequest, uploads: Mapping[str, bytes]) -> ProgramResult:
        """Run a program that names some `uploads` by their hashes."""
        (result,) = deque(self._follow(program, uploads), maxlen=1)
        assert isinstance(result, ProgramResult)  # noqa: S101  (a program ends with its result)
        return result

    def _request_classes(self, classes: Sequence[str]) -> RunRequest:
        # With the tests, resources such as `junit-platform.properties` count.
        tests = {**self.files.tests, **encode_files(self.files.data)}
        unit_tests = UnitTestsAsked(classes=tuple(classes), live_results=True)
        if not self.files.sources:
            return RunRequest(files=tests, unit_tests=unit_tests)
        # The code is its tester's own, and may use any API, as under Maven.
        unit_tests = msgspec.structs.replace(unit_tests, files=tests, protected=False)
        return RunRequest(files={**self.files.sources}, unit_tests=unit_tests)

    def _follow(self, program: RunRequest, uploads: Mapping[str, bytes]) -> Generator[Event, None, None]:
        """A stream outlasts the read timeout, and closing it after Ctrl-C cancels the job."""
        local = {sha256: LocalJar("a file of the tests", data) for sha256, data in uploads.items()}
        request = msgspec.structs.replace(
            merge(self.options, program), jars=hash_jars(self.jars, local) or UNSET
        )
        call = build_run(request, local, fresh=True, token=token_of_environment())
        yield from interruptible(follow_events(self.gateway, call))


def _find_enclosing(test_class: str, classes: Collection[str]) -> str:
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
    owners = [_find_enclosing(test.test_class, classes) for test in tests]
    cut = {name for name, test in zip(owners, tests, strict=True) if test.verdict is TestVerdict.NOT_RUN}
    cut -= {"", *owners[:1]}
    finished = [test for name, test in zip(owners, tests, strict=True) if name not in cut]
    return finished, [name for name in classes if name in cut]
