"""The gate for doubts: no grade leaves grading, and no version is published, while a doubt about it stands.

A check reports a doubt where it finds it, and grading goes on, so that one run shows all doubts:

- `Assignment.warnings` and `Rubric.warnings` have those about everybody,
- `Submission.doubts` and `Grade.doubts` those about one student.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence

import attrs
import msgspec

from cluster.errors import DetailedConfigError
from cluster.formatting import abbreviate, pluralize
from cluster.teaching.scoring.model.doubts import Doubt, Notice, apply_answers, list_doubts
from cluster.teaching.scoring.model.offers import format_setting
from cluster.teaching.scoring.model.settings import FILE, Settings
from cluster.teaching.scoring.points.grades import Grade


class Doubtful(DetailedConfigError):
    """Doubts stand.

    Attributes:
        settings: the assignment's, which the answers change.
    """

    def __init__(self, doubts: Sequence[Doubt], settings: Settings) -> None:
        super().__init__(*_describe(doubts, settings))
        self.doubts = tuple(doubts)
        self.settings = settings


def withhold(grade: Grade) -> Grade:
    """Return a grade as it may be shown: with its open doubts, and without any result if it has one.

    The teacher's own programs keep their results, which are no grades.
    """
    if grade.rubric is None:
        return grade
    own = (*grade.submission.doubts, *grade.doubts)
    notices = (
        *grade.rubric.warnings,
        *(msgspec.structs.replace(each, students=(grade.name,)) for each in own),
    )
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


def collect_doubts(grades: Iterable[Grade]) -> list[Doubt]:
    """Return each doubt of grades that have passed `withhold` once, with all the students that it affects."""
    found: dict[str, tuple[Doubt, list[str]]] = {}
    for grade in grades:
        for doubt in grade.doubts:
            found.setdefault(doubt.cause, (doubt, []))[1].extend(doubt.students)
    return [msgspec.structs.replace(doubt, students=tuple(names)) for doubt, names in found.values()]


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
