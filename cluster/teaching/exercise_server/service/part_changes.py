"""Lets marks follow their parts when students get a version in which the parts have other names.

Marks are stored under the names of their student's version, so a rename rewrites them. A course that keeps
its version keeps its names too. The marks of a removed part stay stored, and count again if its name returns.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterable, Iterator, Mapping, Sequence
from typing import NamedTuple, TypeVar

import attrs
from msgspec import UNSET
from msgspec.structs import replace

from cluster.api.schema_errors import quoted
from cluster.formatting import pluralize
from cluster.gateway.problems import invalid
from cluster.gateway.store.engine import Execute
from cluster.teaching.api.exercises import ChangedPart, Exercise, Marks, Publication
from cluster.teaching.exercise_server.service.problems import Conflict
from cluster.teaching.exercise_server.service.standings import Cohort
from cluster.teaching.exercise_server.store import exercises
from cluster.teaching.exercise_server.store.exercises import StudentRecord, VersionRecord
from cluster.teaching.scoring.gradebook.part_matching import Parts, match_parts

T = TypeVar("T")


class PartChanges(NamedTuple):
    """The effect of a publication on marks.

    Attributes:
        returned: the number of students whose marks count again, by the part's name.
    """

    changed: tuple[ChangedPart, ...] = ()
    returned: Mapping[str, int] = {}

    def add_to(self, exercise: Exercise) -> Exercise:
        """Return the response to the publication with these changes, and a warning for each."""
        returned = (
            f"The part {name} returns, so its earlier marks count again for {pluralize(count, 'student')}"
            for name, count in self.returned.items()
        )
        warnings = (*map(_describe, self.changed), *returned, *exercise.warnings)
        return replace(exercise, changed_parts=self.changed or UNSET, warnings=warnings)


def move_marks(
    execute: Execute, cohorts: Iterable[Cohort], version: VersionRecord, asked: Publication
) -> PartChanges:
    """Rename the marks of cohorts that get a new version. After a refusal, the caller must roll back.

    Raises:
        HttpProblem: 409, a marked part needs the teacher's answer; 422, an answer is invalid.
    """
    new = version.manual
    is_current = asked.parts_version in {UNSET, version.number - 1}
    answers = (asked.parts or {}) if is_current else {}
    if unknown := {*answers.values()} - {*new, None}:
        text = f"the new version has no part {quoted(str(unknown.pop()))}"
        raise invalid("$.parts", f"{text}. Its parts are: {', '.join(new) or 'none'}")
    changed: dict[tuple[str, str | None], ChangedPart] = {}
    returned: Counter[str] = Counter()
    for cohort in cohorts:
        if cohort.version.manual == new and not answers:
            continue
        students = exercises.select_students(execute, cohort.selection)
        move = _Move.plan(students, cohort.version.manual, new, answers)
        for part in move.list_changes():
            if earlier := changed.get((part.name, part.new_name)):
                part = replace(earlier, students=earlier.students + part.students)
            changed[part.name, part.new_name] = part
        returned.update(move.count_returned())
        renamed = (move.apply(each) for each in students)
        exercises.write_all_adjustments(
            execute, [after for before, after in zip(students, renamed, strict=True) if after != before]
        )
    if not asked.dry_run and (unanswered := [each for each in changed.values() if each.needs_answer]):
        names = ", ".join(f"{each.name} ({pluralize(each.students, 'student')})" for each in unanswered)
        raise Conflict(
            f"nothing was published, because these marks would no longer count: {names}. "
            "Say whether each part was renamed or removed",
            path="$.parts",
        )
    return PartChanges(tuple(changed.values()), returned)


def carry_marks(student: StudentRecord, old: Parts, new: Parts) -> tuple[StudentRecord, list[str]]:
    """Return a student who joins a cohort with other parts, and the parts whose marks count no more."""
    move = _Move.plan([student], old, new, {})
    return move.apply(student), [each.name for each in move.list_changes() if each.new_name is None]


@attrs.frozen
class _Move:
    """The way from one version's parts to another's.

    Attributes:
        marked: the number of students who have marks, by the names under which they are stored.
        matched: see `match_parts`.
    """

    old: Parts
    new: Parts
    marked: Counter[str]
    matched: Mapping[str, str | None]

    @classmethod
    def plan(
        cls, students: Sequence[StudentRecord], old: Parts, new: Parts, answers: Mapping[str, str | None]
    ) -> _Move:
        marked = Counter(
            name for each in students for name in {at for marks in each.marks.values() for at in marks.points}
        )
        matched = match_parts(old, new, answers, returning=marked.keys() - old.keys())
        for name, count in Counter(filter(None, matched.values())).items():
            if count > 1:
                raise invalid("$.parts", f"only one part can become {quoted(name)}")
        return cls(old, new, marked, matched)

    def list_changes(self) -> Iterator[ChangedPart]:
        candidates = tuple(name for name in self.new if name not in self.matched.values())
        for name in self.old:
            if self.marked[name] and (new_name := self.matched.get(name)) != name:
                yield ChangedPart(name, self.marked[name], new_name, name not in self.matched, candidates)

    def count_returned(self) -> dict[str, int]:
        names = self._list_names()
        return {
            name: self.marked[name] for name in self.new if name not in self.old and name == names.get(name)
        }

    def apply(self, student: StudentRecord) -> StudentRecord:
        names = self._list_names()

        def rename(values: Mapping[str, T]) -> dict[str, T]:
            return {names[name]: value for name, value in values.items()}

        def rename_marks(marks: Marks) -> Marks:
            authors = marks.authors and rename(marks.authors)
            return replace(
                marks, points=rename(marks.points), maximums=rename(marks.maximums), authors=authors
            )

        return attrs.evolve(student, marks={at: rename_marks(each) for at, each in student.marks.items()})

    def _list_names(self) -> dict[str, str]:
        """Return the next name of all stored marks. A removed part's marks give way if its name is used."""
        names = {name: after for name in self.marked if (after := self.matched.get(name))}
        for name in sorted(self.marked.keys() - names.keys()):
            aside = name
            if name in names.values() or (name in self.old and name in self.new):
                while aside in {*self.marked, *self.new, *names.values()}:
                    aside += " (removed)"
            names[name] = aside
        return names


def _describe(part: ChangedPart) -> str:
    students = pluralize(part.students, "student")
    if part.new_name:
        return f"The part {part.name} is now {part.new_name}, and keeps the marks of {students}"
    if part.needs_answer:
        return f"The part {part.name} has marks for {students}: say whether it was renamed or removed"
    return f"The part {part.name} is removed, so its marks no longer count for {students}"
