"""Merges two rows of one student of an exercise, so that the links of both keep working.

`students.merged_links` has a word `NUMBER.GENERATION>OWN` for each link of a deleted row. It is valid while
the row's own generation is `OWN`, so a revocation ends it.
"""

from __future__ import annotations

from collections.abc import Collection, Mapping, Sequence
from typing import NamedTuple

import attrs

from cluster.gateway.store.engine import Execute
from cluster.teaching.exercise_server.store import exercises, regrades, standings
from cluster.teaching.exercise_server.store.exercises import CHANGE_BYTES, Selection, StudentRecord
from cluster.teaching.exercise_server.store.standings import HISTORY_MAX, RecordedGrade

LINKS_MAX = 8
"""Links of deleted rows that one student keeps; a further one replaces the oldest."""


Pair = tuple[StudentRecord, StudentRecord]
"""The row that is kept, and the other one."""


class Link(NamedTuple):
    """The records that a student's credential names."""

    exercise: str
    number: int
    generation: int


def find_owners(execute: Execute, links: Sequence[Link]) -> dict[Link, StudentRecord]:
    """Return the students to whom links belong, even if they are revoked."""
    students = exercises.find_students(execute, {link.number for link in links})
    by_link = {
        Link(student.exercise, student.id, student.generation): student for student in students.values()
    }
    if unknown := set(links) - by_link.keys():
        by_link |= _find_merged(execute, unknown)
    return {link: by_link[link] for link in links if link in by_link}


def _find_merged(execute: Execute, links: Collection[Link]) -> dict[Link, StudentRecord]:
    wanted = {(link.exercise, f"{link.number}.{link.generation}"): link for link in links}
    query = (
        "SELECT id, exercise, generation, merged_links FROM students"
        " WHERE exercise IN ? AND merged_links <> ''"
    )
    numbers = {}
    for number, exercise, generation, text in execute(query, (list({link.exercise for link in links}),)):
        for word in _parse_links(text, generation):
            if link := wanted.get((exercise, word)):
                numbers[link] = number
    students = exercises.find_students(execute, numbers.values())
    return {link: students[number] for link, number in numbers.items()}


def merge(execute: Execute, exercise: str, pairs: Sequence[Pair]) -> dict[tuple[int, int], int]:
    """Give each kept row the work, the id and the course of the other, which is deleted.

    There must be a pair. The caller must write the adjustments and the marks, and record the grades.

    Returns:
        The new number of each attempt, by its earlier student and number.
    """
    owners = {row.id: kept.id for kept, other in pairs for row in (kept, other)}
    both = Selection(exercise, students=tuple(owners))
    regrades.discard(execute, both)  # the two may have been confirmed with different options
    numbers = _merge_attempts(execute, pairs, owners)
    _merge_drafts(execute, exercise, owners)
    _merge_histories(execute, pairs, both)
    rows = execute(
        "SELECT id, revoked, merged_links, generation FROM students WHERE id IN ?", (list(owners),)
    )
    admissions = {}
    own_links = {}
    for student, admission, text, generation in rows.fetchall():
        admissions[student] = admission
        own_links[student] = _parse_links(text, generation)
    exercises.delete_students(
        execute, Selection(exercise, students=tuple(other.id for _kept, other in pairs))
    )
    for kept, other in pairs:
        links = [*own_links[kept.id], *own_links[other.id], f"{other.id}.{other.generation}"]
        merged_links = " ".join(f"{link}>{kept.generation}" for link in links[-LINKS_MAX:])
        execute(
            "UPDATE students SET context = ?, external = ?, name = ?, revoked = ?, merged_links = ?"
            " WHERE id = ?",
            (other.context, other.external, other.name, admissions[other.id], merged_links, kept.id),
        )
    return numbers


def _parse_links(text: str, generation: int) -> list[str]:
    words = (word.partition(">") for word in text.split())
    return [link for link, _separator, own in words if int(own) == generation]


def _merge_attempts(
    execute: Execute, pairs: Sequence[Pair], owners: Mapping[int, int]
) -> dict[tuple[int, int], int]:
    """Number all attempts by their times, because the last one may be the one that counts."""
    query = "SELECT student, number, id FROM attempts WHERE student IN ? ORDER BY created, id"
    authors = set()
    merged: dict[int, list[int]] = {}
    rows = execute(query, (list(owners),)).fetchall()
    new_numbers = {}
    for student, _number, attempt in rows:
        authors.add(student)
        merged.setdefault(owners[student], []).append(attempt)
    for kept, other in pairs:
        if other.id not in authors:
            continue
        execute(
            "UPDATE attempts SET key = NULL WHERE student = ?"
            " AND key IN (SELECT key FROM attempts WHERE student = ?)",
            (other.id, kept.id),
        )
        for number, attempt in enumerate(merged[kept.id], 1):
            new_numbers[attempt] = number
            # Negative at first, so that a student's numbers stay unique.
            execute("UPDATE attempts SET student = ?, number = ? WHERE id = ?", (kept.id, -number, attempt))
        execute("UPDATE attempts SET number = -number WHERE student = ?", (kept.id,))
    return {(student, number): new_numbers.get(attempt, number) for student, number, attempt in rows}


def _merge_drafts(execute: Execute, exercise: str, owners: Mapping[int, int]) -> None:
    """Keep the newer draft of each pair."""
    query = f"SELECT student, {exercises.DRAFT_BYTES} FROM drafts WHERE student IN ? ORDER BY saved DESC"  # noqa: S608 (constants)
    newest: dict[int, int] = {}
    freed = 0
    for student, size in execute(query, (list(owners),)).fetchall():
        if owners[student] in newest:
            execute("DELETE FROM drafts WHERE student = ?", (student,))
            freed += size + exercises.OVERHEAD
        else:
            newest[owners[student]] = student
    exercises.charge(execute, exercise, -freed)
    for kept, author in newest.items():
        if author != kept:
            execute("UPDATE drafts SET student = ? WHERE student = ?", (kept, author))


def _merge_histories(execute: Execute, pairs: Sequence[Pair], both: Selection) -> None:
    histories = standings.list_histories(execute, list(both.students))
    earlier = standings.list_recorded(execute, both)
    grades = {}
    changes = []
    freed = 0
    for kept, other in pairs:
        recorded = earlier[kept.id]
        own = histories[kept.id]
        if others := histories[other.id]:
            history = sorted((*own, *others), key=lambda change: change.time)[-HISTORY_MAX:]
            execute("DELETE FROM grade_changes WHERE student = ?", (kept.id,))
            freed += CHANGE_BYTES * len(own)
            changes += [standings.NewChange(kept, number, change) for number, change in enumerate(history, 1)]
            last = history[-1]
            recorded = RecordedGrade(last.points, last.points_max, "", len(history))
        # The number of the attempt that counts may now be that of another attempt.
        grades[kept.id] = attrs.evolve(recorded, source=standings.OUTDATED_SOURCE)
    exercises.charge(execute, both.exercise, -freed)
    standings.add_changes(execute, changes)
    standings.record(execute, grades)
