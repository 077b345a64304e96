"""Runs the task of unit tests, and runs it again where its result calls for another request.

| result | next request |
| --- | --- |
| a submitted class has the name of another that the tests see | names the classes that students write |
| the student's code uses a forbidden API or a class of the tests | has stubs in place of these uses |
"""

from __future__ import annotations

from collections.abc import Iterable, Mapping

import attrs
from msgspec import UNSET
from msgspec.structs import replace

from cluster.api.schemas import RunRequest
from cluster.source.wrapped_source import LINE_END
from cluster.teaching.scoring.model.assignment import Assignment, Environment, Role
from cluster.teaching.scoring.points import protection
from cluster.teaching.scoring.points.java_names import collect_types
from cluster.teaching.scoring.points.responses import ProgramOutcome, Reason
from cluster.teaching.scoring.tasks.rounds import Rounds, run_task
from cluster.teaching.scoring.tasks.task import Task, hash_json, select_sources
from cluster.wire.jobs import OTHER_PLACES_MAX, UnverifiedKind

_REVISION = 2
"""Part of the key of unit tests' results. Raise it when cached results must not count any more."""


def hash_unit_tests(environment: Environment, request: RunRequest) -> str:
    """Return the cache key of a request with unit tests."""
    return hash_json([environment.identity, _REVISION, request])


@attrs.frozen
class UnitRunner:
    """Runs tasks under one policy."""

    _assignment: Assignment
    _environment: Environment
    _policy: protection.Policy

    def run(self, task: Task) -> Rounds[ProgramOutcome]:
        """Return the result that counts. A task without unit tests runs as it is."""
        result = yield from self._run_with_names(task)
        tests = task.request.unit_tests
        if isinstance(tests, bool) or not result.unverified:
            return result
        result = self._mark_starter(task, result)
        if self._policy.needs_stubs(result):
            tests = replace(tests, on_forbidden="stub")
            task = self._vary(task, replace(task.request, unit_tests=tests))
            stubbed = self._mark_starter(task, (yield from self._run_with_names(task)))
            result = _mark_mentions(stubbed, result.unverified or ())
        return result

    def _mark_starter(self, task: Task, result: ProgramOutcome) -> ProgramOutcome:
        if not result.unverified:
            return result
        sources = select_sources(task.request.files)
        starter = self._assignment.select(Role.STUDENT, Role.FALLBACK)
        given = {"".join(line.split()) for source in starter for line in LINE_END.split(source.text)} - {""}
        reasons = (replace(each, is_starter=_is_given(each, sources, given)) for each in result.unverified)
        return replace(result, unverified=tuple(reasons))

    def _run_with_names(self, task: Task) -> Rounds[ProgramOutcome]:
        """Run a task. If its classes clash with others, run it again with the students' classes named."""
        first = yield from run_task(task)
        tests = task.request.unit_tests
        if (
            isinstance(tests, bool)
            or tests.submitted_classes is not UNSET
            or not protection.find_clashes(first)
        ):
            return first
        named = replace(task.request, unit_tests=self._policy.name_classes(tests))
        (second,) = yield [self._vary(task, named)]
        declared = collect_types(select_sources(task.request.files).values())
        return protection.settle_clashes(self._policy, declared, first, second)

    def _vary(self, task: Task, request: RunRequest) -> Task:
        return attrs.evolve(task, request=request, key=hash_unit_tests(self._environment, request))


def _mark_mentions(result: ProgramOutcome, refused: Iterable[Reason]) -> ProgramOutcome:
    """Tell the stubbed mentions of the tests' classes from the uses of guarded members, which look alike."""
    classes = {each.api for each in refused if each.kind == UnverifiedKind.TEST_CLASS}
    if not (classes and result.unverified):
        return result
    reasons = (replace(each, is_mention=each.api in classes) for each in result.unverified)
    return replace(result, unverified=tuple(reasons))


def _is_given(reason: Reason, sources: Mapping[str, str], given: set[str]) -> bool:
    """Whether each use of an API is on a line that the starter code has too, apart from white space."""
    if reason.kind != UnverifiedKind.API or len(reason.others) >= OTHER_PLACES_MAX:
        return False
    lines = (LINE_END.split(sources.get(each.file, ""))[each.line - 1 : each.line] for each in reason.places)
    return all("".join("".join(line).split()) in given for line in lines)
