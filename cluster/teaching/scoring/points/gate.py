"""The gate for doubts: no grade leaves grading, and no version is published, while a doubt about it stands.

A check reports a doubt where it finds it, and grading goes on, so that one run shows all doubts:

- `Assignment.warnings` and `Rubric.warnings` have those about everybody,
- `Submission.doubts` and `Grade.doubts` those about one student.
"""

from __future__ import annotations

import hashlib
from collections.abc import Iterable, Sequence

import attrs
import msgspec
from msgspec.structs import replace

from cluster.errors import DetailedConfigError
from cluster.formatting import pluralize
from cluster.teaching.scoring.model.doubts import (
    Doubt,
    Notice,
    address,
    list_doubts,
    merge_doubts,
    name_subject,
)
from cluster.teaching.scoring.model.settings import Settings
from cluster.teaching.scoring.model.submission import Submission
from cluster.teaching.scoring.points.doubt_text import describe_doubts
from cluster.teaching.scoring.points.grades import Grade


class Doubtful(DetailedConfigError):
    """Doubts stand.

    Attributes:
        settings: the assignment's, which the answers change.
    """

    def __init__(self, doubts: Sequence[Doubt], settings: Settings) -> None:
        self.doubts = tuple(list_doubts(doubts, settings))
        count = pluralize(len(self.doubts), "doubt")
        summary = f"points may be wrong, so grades wait for your answer to {count}"
        super().__init__(summary, *describe_doubts(self.doubts, settings))
        self.settings = settings


def withhold(grade: Grade) -> Grade:
    """Return a grade as it may be shown: with its open doubts, and without any result if it has one.

    The teacher's own programs keep their results, which are no grades.
    """
    if grade.rubric is None:
        return grade
    settings = grade.rubric.assignment.settings
    own = [*grade.submission.doubts, *grade.doubts]
    attempt = _name_attempt(grade.submission) if own and grade.rubric.assignment.is_exercise else ""
    if attempt:  # an answer may hold for these files, or for all attempts of the student
        own = [each for each in own if list_doubts([address(each, attempt)], settings)]
    notices = (*grade.rubric.warnings, *(_assign(each, grade.submission, attempt) for each in own))
    doubts = tuple(list_doubts(notices, settings))
    if not doubts or grade.submission.is_reference:
        return attrs.evolve(grade, doubts=doubts)
    causes = "; ".join(each.cause for each in doubts if each.students)
    return Grade(
        grade.submission,
        points=None,
        points_max=grade.points_max,
        notes=grade.submission.notes,
        trouble=f"in doubt: {causes}" if causes else "the assignment is in doubt",
        rubric=grade.rubric,
        doubts=doubts,
    )


def _assign(doubt: Doubt, submission: Submission, attempt: str) -> Doubt:
    named = address(doubt, _name_student(submission), attempt)
    if submission.is_reference:  # an answer about the solution holds for everybody
        named = replace(named, answers=tuple(replace(each, subject="") for each in named.answers))
    return replace(named, students=(submission.student.name,))


def _name_student(submission: Submission) -> str:
    return submission.student.name or _name_attempt(submission)


def _name_attempt(submission: Submission) -> str:
    """Return a name for a submission's files."""
    files = sorted((file.name, file.read()) for file in submission.files)
    return f"attempt {hashlib.sha256(msgspec.msgpack.encode(files)).hexdigest()[:12]}"


def is_answered_for(submission: Submission, subject: str, settings: Settings) -> bool:
    """Whether the teacher has given the answer with this `subject` for this student alone."""
    return bool(settings.confirmed) and name_subject(_name_student(submission), subject) in settings.confirmed


def collect_doubts(grades: Iterable[Grade]) -> list[Doubt]:
    """Return each doubt of grades that have passed `withhold` once, with all the students that it affects."""
    return merge_doubts(doubt for grade in grades for doubt in grade.doubts)


def require_certainty(notices: Iterable[Notice], settings: Settings) -> None:
    """Raise `Doubtful` if one of the warnings is an open doubt."""
    if doubts := list_doubts(notices, settings):
        raise Doubtful(doubts, settings)
