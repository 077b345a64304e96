"""A failed test costs points only if something shows that it can pass: a solution, or another submission."""

from __future__ import annotations

from collections import deque
from collections.abc import Iterator, Sequence

import attrs

from cluster.formatting import abbreviate
from cluster.teaching.scoring.files.contents import read_project
from cluster.teaching.scoring.model import doubt_codes as codes
from cluster.teaching.scoring.model.doubts import Answer, Doubt, list_doubts
from cluster.teaching.scoring.points.grades import RESOLVE_DEPENDENCY, Grade
from cluster.teaching.scoring.points.rubric import Rubric
from cluster.teaching.scoring.points.zeros import diagnose, summarize

_CLASS_MIN = 2
"""One submission's failure says nothing about a test."""


class UnprovenTests:
    """A queue of grades. A grade waits while it has a failed test that nobody has passed yet."""

    def __init__(self) -> None:
        self._passed: set[str] = set()
        self._tested = 0
        self._waiting: deque[Grade] = deque()

    def admit(self, grade: Grade) -> Iterator[Grade]:
        """Queue a grade, and yield the first grades as far as they need no further evidence."""
        self._waiting.append(grade)
        if not grade.submission.is_reference:
            self._tested += grade.points is not None and not _is_explained(grade)
            self._passed.update(test.key for test in grade.tests if test.passed)
        while self._waiting and not self._list_unproven(self._waiting[0]):
            yield self._waiting.popleft()

    def finish(self) -> Iterator[Grade]:
        """Yield the other grades after the last submission, with a doubt where evidence is still missing."""
        affected = [grade for grade in self._waiting if self._list_unproven(grade)]
        rubric = affected[0].rubric if affected else None
        doubt = rubric and self._create_doubt(rubric, affected)
        for grade in self._waiting:
            added = [doubt] if doubt and self._list_unproven(grade) else []
            yield attrs.evolve(grade, doubts=(*grade.doubts, *added))

    def _list_unproven(self, grade: Grade) -> list[str]:
        """Return the tests that cost a student points, and that nobody has passed or confirmed."""
        if not grade.rubric or grade.submission.is_reference or grade.points in {None, grade.points_max}:
            return []
        if _is_explained(grade):
            return []
        assignment = grade.rubric.assignment
        if assignment.solution or assignment.problem:  # a contest may have problems that nobody solves
            return []
        return [
            test.key
            for test, is_grouped in grade.list_tests()
            if test.is_failure and (test.points_max or is_grouped) and test.key not in self._passed
            if _name_subject(test.key) not in assignment.settings.confirmed
        ]

    def _create_doubt(self, rubric: Rubric, grades: Sequence[Grade]) -> Doubt | None:
        unresolved = rubric.environment and rubric.environment.unresolved
        if self._tested < _CLASS_MIN and not unresolved:
            return None
        assignment = rubric.assignment
        keys = dict.fromkeys(key for grade in grades for key in self._list_unproven(grade))
        diagnoses = []
        for grade in grades:
            unproven = attrs.evolve(grade, tests=tuple(test for test in grade.tests if test.key in keys))
            diagnoses.append(
                diagnose(unproven, read_project(grade.submission.files, assignment).sources.values())
            )
        diagnosis = summarize(diagnoses)
        answers = [Answer("Put your solution into the folder `solution`, to show whether the tests can pass")]
        if unresolved:
            answers.append(Answer(f"An unresolved dependency may be the cause: {RESOLVE_DEPENDENCY}"))
        answers += diagnosis.answers
        answers.append(Answer("The submissions are wrong", {"confirmed": [*map(_name_subject, keys)]}))
        if not (rubric.groups or assignment.scheme) and len(keys) < len(rubric.items):
            answers.append(Answer("Give no points for these tests", {"points": dict.fromkeys(keys, 0)}))
        cause = f"no submission passes {abbreviate([*keys])}, and there is no solution"
        return Doubt(f"{cause}. {diagnosis.describe()}", tuple(answers), code=codes.UNPROVEN_TEST)


def _is_explained(grade: Grade) -> bool:
    """Whether another doubt explains the lost points, so that the failures say nothing about the tests."""
    rubric = grade.rubric
    for_all = list_doubts(rubric.warnings, rubric.assignment.settings) if rubric else ()
    return any(doubt.code in {codes.RESTRICTION, codes.UNCLEAR_MAIN} for doubt in (*grade.doubts, *for_all))


def _name_subject(key: str) -> str:
    return f"nobody passes {key}"
