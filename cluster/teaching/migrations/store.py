"""Converts teaching's tables in a job store of any release, as part of `cluster.migrations.store.steps`."""

from __future__ import annotations

import msgspec

from cluster.migrations.store.catalog import Catalog, Execute

UNUSED_COLUMNS = (("exercises", "late_rules"), ("students", "is_corrected"))
"""Columns of the releases up to 0.10.0. They remain in SQLite files, and so in backups."""

UNUSED_TRIGGERS = (
    "mark_result",
    "mark_rules",
    "keep_corrected_grade",
    "keep_pinned_version",
    "delete_offerings",
    "delete_grade_changes",
    "delete_outcomes",
    "delete_drafts",
    "delete_regrades",
)
"""Triggers of the releases up to 0.10.0, which a migration drops."""

_RESAVE_S = 30

_SINCE_0_5_0 = "courses, members, offerings, grade_changes, outcomes, drafts, regrades"


def _merge_late_rules(execute: Execute, found: Catalog) -> None:
    """Releases 0.5.0 to 0.10.0 kept the late period apart, because 0.4.0 dropped it from `rules`."""
    if ("exercises", "late_rules") not in found.columns:
        return
    rows = execute("SELECT id, rules, late_rules FROM exercises WHERE late_rules IS NOT NULL").fetchall()
    for exercise, rules, late in rows:
        merged = msgspec.json.encode(msgspec.json.decode(rules) | msgspec.json.decode(late))
        execute("UPDATE exercises SET rules = ?, late_rules = NULL WHERE id = ?", (merged, exercise))


def _compare_drafts(execute: Execute, _found: Catalog) -> None:
    """Release 0.5.0 compared no draft with its attempt. Its page saved a draft again after submitting it."""
    execute(
        "UPDATE drafts SET compared = saved, is_submitted = CASE WHEN EXISTS (SELECT 1 FROM attempts"
        " WHERE attempts.student = drafts.student AND created >= saved - ?) THEN 1 ELSE 0 END"
        " WHERE compared IS NULL OR compared <> saved",
        (_RESAVE_S,),
    )


def _clear_timeouts(execute: Execute, _found: Catalog) -> None:
    """Release 0.9.0 finished an attempt without clearing the timeout that 0.10.0 had reported."""
    execute("UPDATE attempts SET timeout_location = NULL WHERE due IS NULL AND timeout_location IS NOT NULL")


STEPS = (_merge_late_rules, _compare_drafts, _clear_timeouts)


def prepare_postgres(execute: Execute, found: Catalog) -> None:
    """A dump of release 0.4.0 may have replaced the other tables, and the students to whom these refer."""
    if ("students", "is_stale") not in found.columns:
        execute(f"DROP TABLE IF EXISTS {_SINCE_0_5_0}")


def prepare_copy(execute: Execute) -> None:
    """Add the column that `_merge_late_rules` needs when the copy is migrated."""
    execute("ALTER TABLE exercises ADD COLUMN late_rules BLOB")
