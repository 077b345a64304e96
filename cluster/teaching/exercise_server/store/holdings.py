"""Counts what tenants have stored for their classes."""

from __future__ import annotations

from collections.abc import Iterable
from typing import NamedTuple

from cluster.formatting import pluralize
from cluster.gateway.store.engine import Execute

# `grade_points` alone would miss stale students, whose grades are not recorded yet.
_COUNT = (
    "SELECT (SELECT count(*) FROM exercises WHERE tenant IN ?),"
    " (SELECT count(*) FROM courses WHERE tenant IN ?),"
    " (SELECT count(*) FROM exercises JOIN students ON students.exercise = exercises.id WHERE tenant IN ?"
    " AND (grade_points IS NOT NULL"
    " OR EXISTS (SELECT 1 FROM attempts WHERE student = students.id AND points IS NOT NULL)))"
)


class Holdings(NamedTuple):
    """Numbers of stored data. A grade is that of one student for one exercise."""

    exercises: int
    courses: int
    grades: int

    def describe(self) -> str:
        exercises = pluralize(self.exercises, "exercise")
        return f"{exercises}, {pluralize(self.courses, 'course')} and {pluralize(self.grades, 'grade')}"


def list_owners(execute: Execute) -> list[str]:
    """Return the tenants that have an exercise, a course or a draft. The empty name had no token."""
    rows = execute(
        "SELECT tenant FROM exercises UNION SELECT tenant FROM courses"
        " UNION SELECT tenant FROM folder_drafts",
        (),
    )
    return sorted(tenant for (tenant,) in rows)


def count(execute: Execute, tenants: Iterable[str]) -> Holdings:
    names = list(tenants)
    return Holdings(*execute(_COUNT, (names, names, names)).fetchone())
