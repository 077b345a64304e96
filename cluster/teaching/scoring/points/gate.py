"""The gate for doubts: no grade leaves grading, and no version is published, while a doubt about it stands.

A check reports a doubt where it finds it, and grading goes on, so that one run shows all doubts:

- `Assignment.warnings` and `Rubric.warnings` have those about everybody,
- `Submission.doubts` and `Grade.doubts` those about one student.
"""

from __future__ import annotations

import hashlib
from collections.abc import Iterable, Iterator, Sequence

import attrs
import msgspec

from cluster.errors import DetailedConfigError
from cluster.formatting import abbreviate, pluralize
from cluster.teaching.scoring.model.doubts import Doubt, Notice, address, apply_answers, list_doubts, unite
from cluster.teaching.scoring.model.offers import format_setting
from cluster.teaching.scoring.model.settings import FILE, Settings
from cluster.teaching.scoring.model.submission import Submission
from cluster.teaching.scoring.points.grades import Grade


class Doubtful(DetailedConfigError):
    """Doubts stand.

    Attributes:
        settings: the assignment's, which the answers change.
    """

    def __init__(self, doubts: Sequence[Doubt], settings: Settings) -> None:
        self.doubts = tuple(list_doubts(doubts, settings))
        super().__init__(*_describe(self.doubts, settings))
        self.settings = settings


def withhold(grade: Grade) -> Grade:
    """Return a grade as it may be shown: with its open doubts, and without any result if it has one.

    The teacher's own programs keep their results, which are no grades.
    """
    if grade.rubric is None:
        return grade
    own = (_assign(each, grade.submission) for each in (*grade.submission.doubts, *grade.doubts))
    notices = (*grade.rubric.warnings, *own)
    doubts = tuple(list_doubts(notices, grade.rubric.assignment.settings))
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
        changed_tests=grade.changed_tests,
        doubts=doubts,
    )


def _assign(doubt: Doubt, submission: Submission) -> Doubt:
    """Name the student in a doubt. An exercise grades attempts without names, so a digest stands for one."""
    name = submission.student.name
    if not name and address(doubt, "") != doubt:
        files = sorted((file.name, file.read()) for file in submission.files)
        name = f"attempt {hashlib.sha256(msgspec.msgpack.encode(files)).hexdigest()[:12]}"
        doubt = Doubt(f"{doubt.cause} ({name})", doubt.answers)
    return msgspec.structs.replace(address(doubt, name), students=(submission.student.name,))


def collect_doubts(grades: Iterable[Grade]) -> list[Doubt]:
    """Return each doubt of grades that have passed `withhold` once, with all the students that it affects."""
    found: dict[str, Doubt] = {}
    for grade in grades:
        for doubt in grade.doubts:
            found[doubt.cause] = unite(found[doubt.cause], doubt) if doubt.cause in found else doubt
    return list(found.values())


def require_certainty(notices: Iterable[Notice], settings: Settings) -> None:
    """Raise `Doubtful` if one of the warnings is an open doubt."""
    if doubts := list_doubts(notices, settings):
        raise Doubtful(doubts, settings)


def _describe(doubts: Sequence[Doubt], settings: Settings) -> Iterator[str]:
    yield f"points may be wrong, so grades wait for your answer to {pluralize(len(doubts), 'doubt')}"
    for number, doubt in enumerate(doubts, 1):
        yield ""
        yield f"{number}. {doubt.cause}"
        yield f"   affects: {abbreviate(doubt.students) if doubt.students else 'everybody'}"
        for letter, answer in zip("abcdefghij", doubt.answers, strict=False):
            lines = (format_setting(*each) for each in apply_answers(settings, [answer]).items())
            offered = " and ".join(f"`{line}`" for line in lines)
            yield f"   {letter}) {answer.meaning}{offered and ': '}{offered}"
    if likeliest := apply_answers(settings, (doubt.answers[0] for doubt in doubts)):
        yield ""
        yield f"To choose each answer a), paste this into {FILE}, in place of the same keys:"
        yield from (format_setting(*each) for each in likeliest.items())
