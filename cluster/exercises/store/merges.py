"""Merges two rows of one student of an exercise, so that the links of both keep working.

`students.merged_links` has a word `NUMBER.GENERATION>OWN` for each link of a deleted row. It is valid while
the row's own generation is `OWN`, so a revocation ends it, also one by an earlier release.
"""

from __future__ import annotations

from collections.abc import Collection, Sequence
from typing import NamedTuple

import attrs

from cluster.exercises.store import exercises, regrades, standings
from cluster.exercises.store.exercises import CHANGE_BYTES, Selection, StudentRecord
from cluster.exercises.store.standings import HISTORY_MAX, RecordedGrade
from cluster.gateway.store.engine import Execute

LINKS_MAX = 8
"""Links of deleted rows that one student keeps; a further one replaces the oldest."""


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


def merge(execute: Execute, kept: StudentRecord, other: StudentRecord) -> None:
    """Give `kept` the work, the id and the course of `other`, which is deleted.

    The caller must write the adjustments, and record the grade.
    """
    both = Selection(kept.exercise, students=(kept.id, other.id))
    regrades.discard(execute, both)  # the two may have been confirmed with different options
    _merge_attempts(execute, kept.id, other.id)
    _merge_drafts(execute, kept, other)
    _merge_histories(execute, kept, other)
    links = [*_list_links(execute, kept), *_list_links(execute, other), f"{other.id}.{other.generation}"]
    merged_links = " ".join(f"{link}>{kept.generation}" for link in links[-LINKS_MAX:])
    (admission,) = execute("SELECT revoked FROM students WHERE id = ?", (other.id,)).fetchone()
    exercises.delete_students(execute, Selection(other.exercise, students=(other.id,)))
    execute(
        "UPDATE students SET context = ?, external = ?, name = ?, revoked = ?, merged_links = ? WHERE id = ?",
        (other.context, other.external, other.name, admission, merged_links, kept.id),
    )


def _list_links(execute: Execute, student: StudentRecord) -> list[str]:
    (text,) = execute("SELECT merged_links FROM students WHERE id = ?", (student.id,)).fetchone()
    return _parse_links(text, student.generation)


def _parse_links(text: str, generation: int) -> list[str]:
    words = (word.partition(">") for word in text.split())
    return [link for link, _separator, own in words if int(own) == generation]


def _merge_attempts(execute: Execute, kept: int, other: int) -> None:
    """Number all attempts by their times, because the last one may be the one that counts."""
    query = "SELECT id FROM attempts WHERE student = ? ORDER BY number"
    if not execute(query, (other,)).fetchall():
        return
    execute(
        "UPDATE attempts SET key = NULL WHERE student = ?"
        " AND key IN (SELECT key FROM attempts WHERE student = ?)",
        (other, kept),
    )
    query = "SELECT id FROM attempts WHERE student IN (?, ?) ORDER BY created, id"
    for number, (attempt,) in enumerate(execute(query, (kept, other)).fetchall(), 1):
        # Negative at first, so that a student's numbers stay unique.
        execute("UPDATE attempts SET student = ?, number = ? WHERE id = ?", (kept, -number, attempt))
    execute("UPDATE attempts SET number = -number WHERE student = ?", (kept,))


def _merge_drafts(execute: Execute, kept: StudentRecord, other: StudentRecord) -> None:
    """Keep the newer draft."""
    query = "SELECT student, length(data) FROM drafts WHERE student IN (?, ?) ORDER BY saved DESC"
    for student, size in execute(query, (kept.id, other.id)).fetchall()[1:]:
        execute("DELETE FROM drafts WHERE student = ?", (student,))
        exercises.charge(execute, kept.exercise, -size - exercises.OVERHEAD)
    execute("UPDATE drafts SET student = ? WHERE student = ?", (kept.id, other.id))


def _merge_histories(execute: Execute, kept: StudentRecord, other: StudentRecord) -> None:
    own = standings.list_changes(execute, kept.id)
    others = standings.list_changes(execute, other.id)
    selection = Selection(kept.exercise, students=(kept.id,))
    recorded = standings.list_recorded(execute, selection)[kept.id]
    if others:
        history = sorted((*own, *others), key=lambda change: change.time)[-HISTORY_MAX:]
        execute("DELETE FROM grade_changes WHERE student = ?", (kept.id,))
        exercises.charge(execute, kept.exercise, -CHANGE_BYTES * len(own))
        standings.add_changes(
            execute, [standings.NewChange(kept, number, change) for number, change in enumerate(history, 1)]
        )
        last = history[-1]
        recorded = RecordedGrade(last.points, last.points_max, "", len(history), recorded.is_corrected)
    # The number of the attempt that counts may now be that of another attempt.
    standings.record(execute, {kept.id: attrs.evolve(recorded, source=standings.OUTDATED_SOURCE)})
