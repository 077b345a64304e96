"""Creates the job store's tables in PostgreSQL, or brings them to this release's schema."""

from __future__ import annotations

from collections.abc import Callable
from typing import Any

from cluster.errors import StorageError
from cluster.gateway.store import postgres_tuning
from cluster.gateway.store.postgres_schema import COLUMNS, FORMAT, MIGRATIONS, OLDEST, TABLES, TRIGGERS
from cluster.gateway.store.schema import INDEXES, LATER_TABLES

_Execute = Callable[..., Any]
"""See `Engine.execute`."""

_HAS_TABLES = "SELECT 1 FROM pg_class WHERE oid = to_regclass('javacluster')"
"""Opening a catalog also refreshes the session's cache of names, which waiting for a lock does not."""

_RELATIONS = "SELECT name FROM unnest(?::text[]) AS name WHERE to_regclass(name) IS NOT NULL"
_COLUMNS = (
    "SELECT name, attname FROM unnest(?::text[]) AS name JOIN pg_attribute ON attrelid = to_regclass(name)"
)
_TRIGGERS = "SELECT name FROM unnest(?::text[]) AS name JOIN pg_trigger ON tgfoid = to_regproc(name)"


def read_format(execute: _Execute, cluster: str) -> int:
    """Return the format of the database; 0 if it has no tables yet.

    Raises:
        StorageError: it belongs to another cluster, or this release can't use it.
    """
    if not execute(_HAS_TABLES).fetchall():
        return 0
    ((owner, found, oldest),) = execute("SELECT cluster, format, oldest FROM javacluster")
    if owner != cluster:
        raise StorageError(f"the database of jobs belongs to cluster `{owner}`: give each one its own")
    if oldest > FORMAT:
        raise StorageError(
            f"the database of jobs is of a newer release (format {found}, this one knows {FORMAT}): "
            "update this gateway"
        )
    return int(found)


def is_current(execute: _Execute, cluster: str) -> bool:
    """Whether `migrate` has nothing to do. This needs no lock; it raises as `read_format` does."""
    return read_format(execute, cluster) >= FORMAT and not _list_missing(execute)


def migrate(execute: _Execute, cluster: str) -> None:
    """Create what is missing, in the caller's transaction, which holds the lock of the whole store."""
    found = read_format(execute, cluster)
    for statements in MIGRATIONS[found:]:
        for statement in statements:
            execute(statement)
    if ("students", "is_stale") not in execute(_COLUMNS, (["students"],)).fetchall():
        # After the restore of a dump of release 0.4.0, these tables have rows of students who are gone.
        execute(f"DROP TABLE IF EXISTS {', '.join(LATER_TABLES)}")
    for statement in _list_missing(execute):
        execute(statement)
    if not found:
        execute("INSERT INTO javacluster VALUES (?, ?, ?, 0)", (cluster, FORMAT, OLDEST))
        for statement in postgres_tuning.list_pending(execute):
            execute(statement)
    elif found < FORMAT:
        execute("UPDATE javacluster SET format = ?, oldest = ?", (FORMAT, OLDEST))


def _list_missing(execute: _Execute) -> list[str]:
    """Return the statements that create the missing parts of the schema that need no new format."""
    relation_rows = execute(_RELATIONS, ([*TABLES, *INDEXES],))
    trigger_rows = execute(_TRIGGERS, (list(TRIGGERS),))
    columns = set(execute(_COLUMNS, (list({table for table, _name in COLUMNS}),)))
    names = {name for (name,) in (*relation_rows, *trigger_rows)}
    missing = [f"CREATE TABLE {name} ({text})" for name, text in TABLES.items() if name not in names]
    for (table, name), text in COLUMNS.items():
        if (table, name) not in columns:
            missing.append(f"ALTER TABLE {table} ADD COLUMN {name} {text}")
    missing += [f"CREATE INDEX {name} ON {text}" for name, text in INDEXES.items() if name not in names]
    for name, statements in TRIGGERS.items():
        if name not in names:
            missing += statements
    return missing
