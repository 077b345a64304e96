"""Attempts whose results come from other tests than those of their student's version.

An attempt's result stands for the version that has graded it, and for its `valid_version`: a later version
with the same tests, or one for which the teacher has kept the old points. For any other version the attempt
is outdated. If it is also held, exports leave its student's grade empty until the teacher has decided.
"""

from __future__ import annotations

from collections.abc import Iterable

from cluster.gateway.store.engine import Execute
from cluster.teaching.exercise_server.store.attempts import OF_STUDENTS
from cluster.teaching.exercise_server.store.exercises import Selection

HELD = -1
"""The `valid_version` of a held attempt. No version has this number, so the last release reads it as outdated
too. The attempts that became outdated under that release are not held."""

_IS_OUTDATED = "? NOT IN (version, valid_version)"


def hold(execute: Execute, selection: Selection, version: int) -> None:
    """Hold the attempts that are outdated for a version, also those that are still being graded."""
    _set_valid_version(execute, selection, version, HELD)


def keep(execute: Execute, selection: Selection, version: int) -> None:
    """Let the results of all attempts stand for a version."""
    _set_valid_version(execute, selection, version, version)


def list_by_student(execute: Execute, groups: Iterable[tuple[Selection, int]]) -> dict[int, dict[int, bool]]:
    """Return whether each outdated attempt is held, by its student and its number.

    Args:
        groups: students, with the number of their version.
    """
    query = f"SELECT student, number, valid_version FROM {OF_STUDENTS} WHERE {_IS_OUTDATED} AND {{}}"  # noqa: S608 (constants)
    cursors = [selection.execute(execute, query, version) for selection, version in groups]
    found: dict[int, dict[int, bool]] = {}
    for cursor in cursors:
        for student, number, valid_version in cursor:
            found.setdefault(student, {})[number] = valid_version == HELD
    return found


def _set_valid_version(execute: Execute, selection: Selection, version: int, valid_version: int) -> None:
    selection.execute(
        execute,
        f"UPDATE attempts SET valid_version = ? WHERE {_IS_OUTDATED}"  # noqa: S608 (constants)
        " AND student IN (SELECT id FROM students WHERE {})",
        valid_version,
        version,
    )
