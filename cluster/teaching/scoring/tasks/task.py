"""A task: one program of a grading, with its keys in the result cache."""

from __future__ import annotations

import hashlib
from collections.abc import Callable, Container, Generator, Mapping, Sequence
from enum import Enum, auto
from typing import Any, TypeVar

import attrs
import msgspec
from msgspec import UNSET, UnsetType
from msgspec.structs import replace

from cluster.api.requests import Content, encode_fields
from cluster.api.schemas import RunRequest, TestInput
from cluster.teaching.scoring.points.responses import ProgramOutcome

T = TypeVar("T")

NAME_MAX = 200
"""Characters of a test's name that a request may have."""


class TaskKind(Enum):
    """Tells the two runs of the teacher's unit tests from each other, and from all other tasks."""

    ALL_UNIT_TESTS = auto()
    VISIBLE_UNIT_TESTS = auto()
    OTHER = auto()


@attrs.frozen
class Task:
    """A program that is to be run.

    Attributes:
        request: the program, without `tests`.
        key: the hash of everything that decides its result.
        uploads: what the request names by hashes.
        tests: the input/output tests; empty for unit tests.
        keys: the hashes of the request with each of the tests.
        review: completes the result of the wanted tests on the client, before it is cached.
        has_default_compare: `compare` is a package's rule, and need not apply to any of the wanted tests.
        interact: runs the wanted tests instead of a job, given a function that starts an interactive program.
        accepts_partial: a job that expires after a unit test has timed out is not retried.
        is_optional: if the gateway refuses it or its uploads, its result says so, and the grading continues.
        complete: the same input/output tests with the secret files that this task lacks (`case_runs`).
        run: runs it in several rounds, in place of one job with `request`.
        keeps_output: its result has the whole output of each test.
        with_runners: the same unit tests with the sources that this task lacks, for code rules (`runners`).
    """

    request: RunRequest
    key: str
    uploads: Mapping[str, bytes]
    tests: tuple[TestInput, ...] = ()
    keys: tuple[str, ...] = ()
    review: Callable[[Sequence[int], ProgramOutcome], ProgramOutcome] | None = None
    has_default_compare: bool = False
    interact: Callable[[Sequence[int], Callable[[bytes], Any]], ProgramOutcome] | None = None
    accepts_partial: bool = False
    is_optional: bool = False
    complete: Task | None = None
    run: Callable[[], Generator[Sequence[Task], Sequence[ProgramOutcome], ProgramOutcome]] | None = None
    keeps_output: bool = False
    with_runners: Task | None = None
    kind: TaskKind = TaskKind.OTHER

    @property
    def uses_key(self) -> str:
        """The key of the uses of APIs, which all its input/output tests share."""
        return hash_json([self.key, "uses"])

    def build_request(self, wanted: Sequence[int]) -> RunRequest:
        """Return the request with the tests that have these numbers."""
        tests = tuple(self.tests[number] for number in wanted)
        request = replace(self.request, tests=tests or UNSET)
        has_expected = any(test.expected is not UNSET or test.expected_base64 is not UNSET for test in tests)
        if self.has_default_compare and not has_expected:
            return replace(request, compare=UNSET)  # the gateway refuses it if there is nothing to compare
        return request


@attrs.frozen
class SubmissionTasks:
    """The tasks that grade one submission.

    Attributes:
        unit_tests: all unit tests, with one task for each module.
        visible_tests: the same without the hidden tests. Empty if none is hidden.
        cases: the input/output tests.
        notes: remarks on the submitted files that do not count.
        ignored: the names of the files that could change a result; for a replaced one, that of the original.
    """

    unit_tests: Sequence[Task]
    visible_tests: Sequence[Task]
    cases: Sequence[Task]
    notes: tuple[str, ...]
    ignored: tuple[str, ...] = ()

    def list_all(self) -> list[Task]:
        """Return the tasks in the order in which scoring expects their results."""
        return [*self.unit_tests, *self.visible_tests, *self.cases]


def select_sources(files: Mapping[str, Content] | UnsetType) -> dict[str, str]:
    """Return the Java sources among the files of a request."""
    texts = {name: text for name, text in (files or {}).items() if isinstance(text, str)}
    return {name: text for name, text in texts.items() if name.endswith(".java")}


def omit_files(files: Mapping[str, T], names: Container[str]) -> dict[str, T]:
    """Return the files without those of these names."""
    return {name: content for name, content in files.items() if name not in names}


def hash_json(value: object) -> str:
    """Return a hash that does not depend on the order of keys. A list may have requests."""
    if isinstance(value, list):
        value = [encode_fields(element) if isinstance(element, RunRequest) else element for element in value]
    return hashlib.sha256(msgspec.json.encode(value, order="sorted")).hexdigest()


def encode_unnamed(test: TestInput) -> dict[str, Any]:
    """Return the part of a test that belongs in its key: renaming it reruns nothing."""
    return {**encode_fields(test), "name": ""}
