"""Lets marks follow their parts when students get a version in which the parts have other names.

Marks are stored under the names of their student's version, so a rename rewrites them. A course that keeps
its version keeps its names too. The marks of a removed part stay stored, and count again if its name returns,
or if the teacher names its successor later.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Collection, Iterable, Iterator, Mapping, Sequence
from typing import NamedTuple, TypeVar

import attrs
from msgspec import UNSET
from msgspec.structs import replace

from cluster.api.schema_errors import quoted
from cluster.formatting import number, pluralize
from cluster.gateway.problems import invalid
from cluster.gateway.store.engine import Execute
from cluster.teaching.api.exercises import ChangedPart, Exercise, Marks, Publication
from cluster.teaching.exercise_server.service.problems import Conflict
from cluster.teaching.exercise_server.service.standings import Cohort
from cluster.teaching.exercise_server.store import exercises
from cluster.teaching.exercise_server.store.exercises import Selection, StudentRecord, VersionRecord
from cluster.teaching.scoring.gradebook.part_matching import Parts, match_parts

T = TypeVar("T")


class PartChanges(NamedTuple):
    """The effect of a publication on marks.

    Attributes:
        returned: the number of students whose marks count again, by the part's name.
        ignored: the marked parts whose answers had no effect, because the parts are unchanged.
        descriptions: the cause for the history of the grades, by the cohorts whose parts change.
    """

    changed: tuple[ChangedPart, ...] = ()
    returned: Mapping[str, int] = {}
    ignored: Collection[str] = ()
    descriptions: Mapping[Selection, str] = {}

    def add_to(self, exercise: Exercise) -> Exercise:
        """Return the response to the publication with these changes, and a warning for each."""
        returned = (
            f"The part {name} returns, so its earlier marks count again for {pluralize(count, 'student')}"
            for name, count in self.returned.items()
        )
        ignored = (
            f"The parts are the same as before, so {name} keeps its marks. "
            "To move marks between parts, also change the order of the parts"
            for name in sorted(self.ignored)
        )
        warnings = (*map(_describe, self.changed), *returned, *ignored, *exercise.warnings)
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
    ignored: set[str] = set()
    descriptions = {}
    for cohort in cohorts:
        old = cohort.version.manual
        if old == new and not answers:
            continue
        students = exercises.select_students(execute, cohort.selection)
        # Unchanged parts mean a repeated command, whose answers these marks have followed already.
        repeated = old.keys() & answers.keys() if [*old.items()] == [*new.items()] else set()
        move = _Move.plan(
            students, old, new, {at: each for at, each in answers.items() if at not in repeated}
        )
        ignored.update(name for name in repeated if move.marked[name] and answers[name] != name)
        if description := move.describe():
            descriptions[cohort.selection] = description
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
    return PartChanges(tuple(changed.values()), returned, ignored, descriptions)


def carry_marks(student: StudentRecord, old: Parts, new: Parts) -> tuple[StudentRecord, list[str]]:
    """Return a student who joins a cohort with other parts, and the names of the marks that count no more."""
    move = _Move.plan([student], old, new, {})
    names = move.list_names()
    return move.apply(student), [names[each.name] for each in move.list_changes() if each.new_name is None]


@attrs.frozen
class _Move:
    """The way from one version's parts to another's.

    Attributes:
        marked: the number of students who have marks, by the names under which they are stored.
        matched: see `match_parts`.
        successors: the teacher's answers for stored marks that belong to no part of either version.
    """

    old: Parts
    new: Parts
    marked: Counter[str]
    matched: Mapping[str, str | None]
    successors: Mapping[str, str]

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
        stranded = marked.keys() - old.keys() - new.keys()
        successors = {name: after for name, after in answers.items() if after and name in stranded}
        return cls(old, new, marked, matched, successors)

    def list_changes(self) -> Iterator[ChangedPart]:
        candidates = tuple(name for name in self.new if name not in self.matched.values())
        for name in self.old:
            if self.marked[name] and (new_name := self.matched.get(name)) != name:
                yield ChangedPart(name, self.marked[name], new_name, name not in self.matched, candidates)
        for name, new_name in self.successors.items():
            yield ChangedPart(name, self.marked[name], new_name, needs_answer=False, candidates=())

    def describe(self) -> str:
        """Return the changes that can alter a grade, for its history; empty if there are none."""
        pairs = [(name, self.matched.get(name)) for name in self.old]
        changes = [
            *(f"the part {name} was removed" for name, after in pairs if after is None),
            *(f"the part {name} was added" for name in self.new if name not in self.matched.values()),
            *(
                f"the maximum of {after} changed to {number(self.new[after])}"
                for name, after in pairs
                if after and self.old[name] != self.new[after]
            ),
            *(f"the marks of {name} count for {after}" for name, after in self.successors.items()),
        ]
        return ", ".join(changes)

    def count_returned(self) -> dict[str, int]:
        names = self.list_names()
        return {
            name: self.marked[name] for name in self.new if name not in self.old and name == names.get(name)
        }

    def apply(self, student: StudentRecord) -> StudentRecord:
        names = self.list_names()

        def rename_marks(marks: Marks) -> Marks:
            own = {name: names[name] for name in marks.points}
            for name, after in self.successors.items():
                if name in own and after not in own.values():  # a mark that was given meanwhile stays
                    own[name] = after

            def rename(values: Mapping[str, T]) -> dict[str, T]:
                return {own[name]: value for name, value in values.items() if name in own}

            authors = marks.authors and rename(marks.authors)
            return replace(
                marks, points=rename(marks.points), maximums=rename(marks.maximums), authors=authors
            )

        return attrs.evolve(student, marks={at: rename_marks(each) for at, each in student.marks.items()})

    def list_names(self) -> dict[str, str]:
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
