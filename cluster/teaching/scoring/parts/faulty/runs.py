"""Builds the job that runs a student's tests with one version, and reads its result.

The sides of protected unit tests are swapped. The version is in `unit_tests.files`, so the worker removes its
class files and withholds its sources. The tests are the program, so the worker analyzes them.
"""

from __future__ import annotations

import json
import re
from collections.abc import Mapping, Sequence
from typing import NamedTuple

import attrs
from msgspec.structs import replace

from cluster.api.requests import Uploads, encode_files, merge
from cluster.api.schemas import LimitsAsked, RunRequest, UnitTestsAsked, VariantsAsked
from cluster.source.declarations import list_classes, read_declarations
from cluster.source.java_text import find_imports
from cluster.teaching.scoring.model.assignment import Assignment, Environment, ProvidedFiles
from cluster.teaching.scoring.model.settings import FaultySettings
from cluster.teaching.scoring.parts.faulty.allowed_api import TRUSTED
from cluster.teaching.scoring.parts.faulty.flattening import flatten
from cluster.teaching.scoring.parts.faulty.suite import Suite, TestName, name_test
from cluster.teaching.scoring.points.grades import split_messages
from cluster.teaching.scoring.points.responses import ProgramOutcome, UnitResult
from cluster.teaching.scoring.tasks.options import add_unit_options, build_options
from cluster.teaching.scoring.tasks.task import Task, hash_json

CPU_S = 2.0
"""The default limit of a test. With an endless loop in a version, most tests reach it."""

CORRECT = ""
"""The name of the version that is the solution."""

_PRELUDE = "GradingPrelude"
_LISTENERS = "META-INF/services/org.junit.platform.launcher.TestExecutionListener"
_PRELUDE_SOURCE = """{header}
public final class {name} implements org.junit.platform.launcher.TestExecutionListener {{
    static {{
        System.setProperty("sun.java.command", "");
        for (int i = 0; i < {hashes}; i++) new Object().hashCode();
    }}
    {classes}
    {mentions}
    private static String[] names() {{ return new String[] {{{names}}}; }}
    @org.junit.jupiter.api.Test void runs() {{ }}
    {methods}
}}"""
"""A class on the version's side, which JUnit creates before it runs any of the student's code.

- The worker analyzes a test class of the program only if a type of this side contains its name.
- Identity hash codes follow from what a JVM has loaded and hashed. Each run skips some and loads further
  names and classes, so these codes vary between the runs of one version as they do between versions.
- It clears the command line, which lists the version's classes.
- It makes each run a request of its own, which no cache can answer with the result of another.
- Its own test is in each result, also if the others are refused. A result without tests would be retried.
- The gateway gives a job time for each method of this side whose name begins with `test`.
"""

_SHARED_PRELUDE_SOURCE = "{header} final class {name} {{ {mentions} {methods} }}"
"""The prelude of runs that share a JVM. The worker itself varies their identity hash codes."""

_TIMED_TESTS = 6
"""Tests that may reach the limit of wall time before a job expires."""

_TIMED_METHODS = " ".join(f"private void test{number}() {{ }}" for number in range(_TIMED_TESTS))

_ERROR = re.compile(r"([^\n:]+\.java):(\d+): error: ([^\n]*)")


class CompileError(NamedTuple):
    """An error of javac, with the first line of its message."""

    file: str
    line: int
    message: str


def list_errors(result: ProgramOutcome) -> list[CompileError]:
    matches = (_ERROR.match(text) for _file, text in split_messages(result.compiler_text))
    return [CompileError(found[1], int(found[2]), found[3]) for found in matches if found]


def index_tests(result: ProgramOutcome, suite: Suite) -> dict[TestName, UnitResult]:
    """Return the worst result of each of the suite's tests. One that JUnit did not list has its class's."""
    found: dict[TestName, UnitResult] = {}
    classes: dict[str, UnitResult] = {}
    for test in sorted(result.unit_tests, key=lambda each: each.is_failure):
        name = name_test(test.test_class, test.name)
        if test.is_class_failure:
            classes[name[0]] = test
        else:
            found[name] = test
    results = {
        name: found.get(name) or classes.get(name[0]) or classes.get(name[0].partition("$")[0])
        for name in suite.places
    }
    return {name: test for name, test in results.items() if test}


def apply_changes(sources: Mapping[str, str], changes: Mapping[str, str]) -> dict[str, str]:
    """Return the sources with others in place of those that have the same file name or the same classes."""
    names = list_classes(changes.values())
    kept = {name: text for name, text in sources.items() if names.isdisjoint(read_declarations(text).names())}
    return {**kept, **changes}


@attrs.frozen
class _StudentSide:
    """The parts of a request that are the same for all versions.

    Attributes:
        package: that of the prelude.
        names: simple names of the student's top-level classes.
    """

    request: RunRequest
    tests: UnitTestsAsked
    uploads: Uploads
    package: str
    names: Sequence[str]


class Versions:
    """The solution and the faulty versions, with everything that their requests share.

    Attributes:
        classes: simple names of the top-level classes of all versions.
    """

    def __init__(self, assignment: Assignment, environment: Environment, *, keep_lines: bool = False) -> None:
        """`keep_lines` is for the teacher's compile errors: otherwise stack traces would show the version."""
        correct = assignment.correct or ProvidedFiles()
        changes = {CORRECT: {}, **{each.name: each.sources for each in assignment.faulty}}
        texts = {text for each in (correct.sources, *changes.values()) for text in each.values()}
        flat = {text: text if keep_lines else flatten(text) for text in texts}
        self._sources = {
            version: {name: flat[text] for name, text in apply_changes(correct.sources, each).items()}
            for version, each in changes.items()
        }
        self.classes = frozenset(name for text in texts for name in read_declarations(text).types)
        self._packages = sorted({read_declarations(text).package for text in correct.sources.values()})
        self._identity = environment.identity
        self._secret = hash_json(self._sources)
        self._uploads: Uploads = {}
        self._data = encode_files(correct.data, self._uploads)
        # Tests capture the error output of the code that they check.
        self._allowed = (*(assignment.settings.faulty or FaultySettings()).allow, "java.lang.System.setErr")
        self._trusted = (*TRUSTED, *sorted(list_classes(texts)))
        with_all_jars = attrs.evolve(assignment, test_jars=())  # these tests are protected
        options = add_unit_options(build_options(with_all_jars, environment, self._uploads), environment)
        self._options = replace(options, limits=merge(LimitsAsked(cpu_s=CPU_S), options.limits))

    def build_tasks(self, suite: Suite, runs: Sequence[tuple[str, int]]) -> list[Task]:
        """Return a task for each version and number. Tasks with different numbers are independent runs."""
        side = self._prepare(suite)
        tests = replace(side.tests, classes=(_name_prelude(side.package), *side.tests.classes))
        digest = hash_json([self._secret, side.request.files])
        tasks = []
        for version, number in runs:
            prelude = _create_prelude(side, hash_json([digest, version, number]))
            files = {**self._data, **self._sources[version], **prelude}
            request = replace(side.request, unit_tests=replace(tests, files=files))
            key = hash_json([self._identity, request])
            tasks.append(Task(request, key, side.uploads, accepts_partial=True))
        return tasks

    def is_variant(self, version: str) -> bool:
        """Whether a version only replaces or adds files of the solution, as `build_shared_task` requires."""
        return self._sources[version].keys() >= self._sources[CORRECT].keys()

    def build_shared_task(self, suite: Suite, versions: Sequence[str], repeats: int) -> Task:
        """Return a task that runs each version so often in one JVM. Its result may lack `variants`."""
        side = self._prepare(suite)
        correct = self._sources[CORRECT]
        changes = tuple(
            {name: text for name, text in self._sources[version].items() if text != correct.get(name)}
            for version in versions
        )
        files = {**self._data, **correct, **_write_prelude(_SHARED_PRELUDE_SOURCE, side)}
        tests = replace(side.tests, files=files, variants=VariantsAsked(changes, repeats))
        request = replace(side.request, unit_tests=tests)
        key = hash_json([self._identity, request])
        return Task(request, key, side.uploads, accepts_partial=True, is_optional=True)

    def _prepare(self, suite: Suite) -> _StudentSide:
        uploads = dict(self._uploads)
        data = encode_files(suite.data, uploads)
        files = {**{name: each for name, each in data.items() if name not in self._data}, **suite.sources}
        declarations = [read_declarations(text) for text in suite.sources.values()]
        names = [name for each in declarations for name in each.types]
        package, classes = self._place(suite, {each.package for each in declarations})
        tests = UnitTestsAsked(
            classes=tuple(classes),
            protected=self._allowed,
            trusted=self._trusted,
            submitted_classes=(),
        )
        return _StudentSide(replace(self._options, files=files), tests, uploads, package, names)

    def _place(self, suite: Suite, packages: set[str]) -> tuple[str, Sequence[str]]:
        """Return the package for the prelude, and the names by which the worker finds the test classes.

        The worker moves tests whose package the version's side lacks. That helps those without a package,
        and those in a wrong one, which import nothing from the solution.
        """
        if len(self._packages) == len(packages) == 1 and packages != {*self._packages}:
            (home,) = self._packages
            imports = {name for text in suite.sources.values() for name in find_imports(text)}
            if packages == {""} or not any(name.startswith(f"{home}.") for name in imports):
                return home, [name.rpartition(".")[2] for name in suite.classes]
        return max(packages, default=""), suite.classes


def _write_prelude(template: str, side: _StudentSide, **fields: object) -> dict[str, str]:
    source = template.format(
        header=f"package {side.package};" if side.package else "",
        name=_PRELUDE,
        mentions=" ".join(f"private interface Has{name} {{ }}" for name in dict.fromkeys(side.names)),
        methods=_TIMED_METHODS,
        **fields,
    )
    return {f"{_name_prelude(side.package).replace('.', '/')}.java": source}


def _create_prelude(side: _StudentSide, nonce: str) -> dict[str, str]:
    padding = [f"{nonce[:16]}{number}" for number in range(1 + int(nonce[-2:], 16))]
    classes = " ".join(f"private interface P{each} {{ }}" for each in padding[: int(nonce[-6], 16)])
    names = ", ".join(map(json.dumps, padding))
    files = _write_prelude(_PRELUDE_SOURCE, side, hashes=int(nonce[-5:-2], 16), classes=classes, names=names)
    return {**files, _LISTENERS: _name_prelude(side.package)}


def _name_prelude(package: str) -> str:
    return f"{package}.{_PRELUDE}".lstrip(".")
