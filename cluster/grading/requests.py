"""Makes requests to a gateway of an assignment and a submission.

A request is known by the hash of all that decides its answer. So a result that is there already is not
computed again, whether the grading was interrupted or one test of many was corrected. Points are left out:
they are counted here, and changing them runs nothing.
"""

from __future__ import annotations

import base64
import hashlib
from collections.abc import Iterator, Mapping, Sequence
from typing import Any

import attrs
import msgspec
from msgspec import UnsetType

from cluster.api.schemas import FILES_MAX, TESTS_MAX
from cluster.errors import JobError
from cluster.grading.assignment import Assignment, Case
from cluster.grading.contents import Contents
from cluster.grading.settings import CompareSettings, JavaSettings
from cluster.java_source import read_declarations

LARGE = 4096
"""Bytes from which an input, an output or a data file is uploaded once instead of being sent each time."""

NAME_MAX = 200
"""Characters of a test's name that a request may have."""

Uploads = dict[str, bytes]
"""Contents by their hashes."""


@attrs.frozen
class Task:
    """A program that is to be run.

    Attributes:
        request: its JSON, without `tests`.
        key: the hash of the request.
        tests: the JSON of each test by input and output; empty for unit tests.
        keys: the hashes of the request with each of the tests.
        uploads: what the JSON names by hashes.
        stop: no test after the first that fails is run.
    """

    request: Mapping[str, Any]
    key: str
    tests: tuple[Mapping[str, Any], ...]
    keys: tuple[str, ...]
    uploads: Uploads
    stop: bool

    def body(self, wanted: Sequence[int]) -> dict[str, Any]:
        """Return the JSON of a request with these tests."""
        return {**self.request, **({"tests": [self.tests[at] for at in wanted]} if wanted else {})}


class Requests:
    """Makes the programs that grade submissions; what all of them share is made once."""

    def __init__(self, assignment: Assignment) -> None:
        self._assignment = assignment
        given = assignment.given
        self._given_types = {
            name for text in given.sources.values() for name in read_declarations(text).names()
        }
        self._uploads: Uploads = {}
        self._common = self._options()
        self._unit_tests = self._files({**given.sources, **assignment.tests}, given.data)
        self._given = self._files(given.sources, given.data)
        self._judging = self._judged_by()
        self._tests = tuple(self._test(case) for case in assignment.cases)
        self._hashes = tuple(_hash({**test, "name": ""}) for test in self._tests)

    def tasks(self, contents: Contents) -> tuple[list[Task], tuple[str, ...]]:
        """Return the programs that grade a submission, and its files that the assignment replaces.

        Raises:
            JobError: it has no source or too many files, or the assignment has all of its classes.
        """
        if not contents.sources:
            raise JobError(contents.trouble)
        own = {
            name: text
            for name, text in contents.sources.items()
            if not read_declarations(text).names() & self._given_types
        }
        replaced = tuple(name for name in contents.sources if name not in own)
        if not own:
            raise JobError(
                f"the assignment has {', '.join(replaced)} itself, so that nothing is left to grade: "
                "put your solution into a folder `solution`"
            )
        return [*self._of_unit_tests(own, contents.data), *self._of_cases(own, contents.data)], replaced

    def _of_unit_tests(self, own: Mapping[str, str], data: Mapping[str, bytes]) -> Iterator[Task]:
        """Yield the program with the unit tests, if there are any; the teacher's files win at the worker."""
        if not self._assignment.tests:
            return
        uploads = dict(self._uploads)
        students = {name: text for name, text in own.items() if not read_declarations(text).imports_junit}
        files = self._files(students, data, uploads)
        _check(len(files) + len(self._unit_tests))
        request = {**self._common, "files": files, "unit_tests": {"files": self._unit_tests}}
        yield Task(request, _hash(request), (), (), uploads, False)

    def _of_cases(self, own: Mapping[str, str], data: Mapping[str, bytes]) -> Iterator[Task]:
        """Yield the program with the tests by input and output, in portions that a request may have."""
        uploads = dict(self._uploads)
        files = {**self._files(own, data, uploads), **self._given}
        _check(len(files))
        request = {**self._common, **self._judging, "files": files}
        key = _hash(request)
        stop = self._assignment.settings.stop
        for at in range(0, len(self._tests), TESTS_MAX):
            tests = self._tests[at : at + TESTS_MAX]
            keys = tuple(_hash([key, each]) for each in self._hashes[at : at + TESTS_MAX])
            yield Task(request, key, tests, keys, uploads, stop)

    def _judged_by(self) -> dict[str, Any]:
        assignment, settings = self._assignment, self._assignment.settings
        judged: dict[str, Any] = {}
        if settings.main_class:
            judged["main_class"] = settings.main_class
        for field, helper in (("checker", assignment.checker), ("interactor", assignment.interactor)):
            if helper:
                judged[field] = {"files": self._files(helper.sources, helper.data)}
        if comparison := _comparison(settings.compare):
            judged["compare"] = comparison
        if settings.stop:
            judged["stop"] = "first_failure"
        return judged

    def _options(self) -> dict[str, Any]:
        settings = self._assignment.settings
        java = (
            settings.java if isinstance(settings.java, JavaSettings) else JavaSettings(version=settings.java)
        )
        common: dict[str, Any] = {}
        if asked := _said(java):
            common["java"] = asked
        if limits := _said(settings.limits):
            common["limits"] = limits
        if settings.libraries:
            common["libraries"] = settings.libraries
        return common

    def _files(
        self, sources: Mapping[str, str], data: Mapping[str, bytes], uploads: Uploads | None = None
    ) -> dict[str, Any]:
        uploads = self._uploads if uploads is None else uploads
        return {**sources, **{name: _content(each, uploads) for name, each in data.items()}}

    def _test(self, case: Case) -> dict[str, Any]:
        test: dict[str, Any] = {
            "name": case.name[:NAME_MAX],
            "points": 1,
            **({"args": case.args} if case.args else {}),
        }
        for field, data in (("stdin", case.stdin or None), ("expected", case.expected)):
            if data is not None:
                content = _content(data, self._uploads)
                if isinstance(content, dict) and "base64" in content:
                    test[f"{field}_base64"] = content["base64"]
                else:
                    test[field] = content
        return test


def _content(data: bytes, uploads: Uploads) -> str | dict[str, str]:
    if len(data) >= LARGE:
        name = hashlib.sha256(data).hexdigest()
        uploads[name] = data
        return {"sha256": name}
    try:
        return data.decode()
    except UnicodeDecodeError:
        return {"base64": base64.b64encode(data).decode()}


def _check(files: int) -> None:
    if files > FILES_MAX:
        raise JobError(
            f"the submission and the assignment have {files} files: at most {FILES_MAX} are allowed"
        )


def _comparison(compare: str | CompareSettings) -> dict[str, Any]:
    return {"mode": compare} if isinstance(compare, str) else _said(compare)


def _said(section: msgspec.Struct) -> dict[str, Any]:
    """Return the settings that differ from their defaults."""
    fields = msgspec.structs.fields(section)
    values = {field.name: getattr(section, field.name) for field in fields}
    return {
        field.name: values[field.name]
        for field in fields
        if not isinstance(values[field.name], UnsetType) and values[field.name] != field.default
    }


def _hash(value: object) -> str:
    return hashlib.sha256(msgspec.json.encode(value, order="sorted")).hexdigest()
