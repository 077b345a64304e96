"""The migration that both databases share: create what the schema lacks, then convert the rows."""

from __future__ import annotations

from collections.abc import Callable, Collection, Iterator, Mapping
from typing import Any, NamedTuple

import msgspec

from cluster.gateway.store.schema import Table

Execute = Callable[..., Any]
"""See `Engine.execute`."""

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


class Catalog(NamedTuple):
    """A store's schema: its columns as pairs of a table and a name, and the names of its indexes."""

    columns: Collection[tuple[str, str]]
    indexes: Collection[str]


def _add_progress(execute: Execute, _found: Catalog) -> None:
    execute("INSERT INTO progress SELECT -1, 0 WHERE NOT EXISTS (SELECT 1 FROM progress)")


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


STEPS = (_add_progress, _merge_late_rules, _compare_drafts, _clear_timeouts)
"""Each migration runs all of them, in this order. A step gets the catalog from before the migration."""

MARK = f"migrated_{len(STEPS)}"
"""An empty index, which shows that the steps have run. The last release refuses a backup with a new table."""


def is_current(tables: Mapping[str, Table], found: Catalog) -> bool:
    """Whether a store needs no migration."""
    return MARK in found.indexes and not any(_list_missing(tables, found))


def migrate(
    execute: Execute, tables: Mapping[str, Table], found: Catalog, translate: Callable[[str], str] = str
) -> None:
    """Migrate in the caller's transaction. `translate` gives a definition the database's types."""
    for statement in _list_missing(tables, found):
        execute(translate(statement))
    for step in STEPS:
        step(execute, found)
    if MARK not in found.indexes:
        execute(f"CREATE INDEX {MARK} ON progress (life) WHERE life IS NULL")


def _list_missing(tables: Mapping[str, Table], found: Catalog) -> Iterator[str]:
    present = {table for table, _column in found.columns}
    for name, table in tables.items():
        missing = [
            f"{column} {definition}"
            for column, definition in table.columns.items()
            if (name, column) not in found.columns
        ]
        if name in present:
            yield from (f"ALTER TABLE {name} ADD COLUMN {column}" for column in missing)
        else:
            yield f"CREATE TABLE {name} ({', '.join(filter(None, (*missing, table.keys)))})"
        for index, definition in table.indexes.items():
            if index not in found.indexes:
                yield f"CREATE INDEX {index} ON {name} {definition}"
