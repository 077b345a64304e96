"""Migrates a job store in PostgreSQL, which gateways of the last release may be using."""

from __future__ import annotations

import re

from cluster.errors import StorageError, UpdateIncomplete
from cluster.gateway.store.postgres_schema import TABLES, translate
from cluster.gateway.store.schema import refuse_missing_parts
from cluster.migrations.store import last_release, steps
from cluster.migrations.store.catalog import Catalog, Execute
from cluster.version import LEVEL

_HAS_TABLES = "SELECT 1 FROM pg_class WHERE oid = to_regclass('javacluster')"
"""Opening a catalog also refreshes the session's cache of names, which waiting for a lock does not."""

_NAMES = "unnest(?::text[]) AS name"
_RELATIONS = f"SELECT name FROM {_NAMES} WHERE to_regclass(name) IS NOT NULL"  # noqa: S608 (constant)
_COLUMNS = f"SELECT name, attname FROM {_NAMES} JOIN pg_attribute ON attrelid = to_regclass(name)"  # noqa: S608 (constant)
_FOREIGN_KEYS = (
    f"SELECT name, attname FROM {_NAMES} JOIN pg_constraint ON conrelid = to_regclass(name)"  # noqa: S608 (constant)
    " JOIN pg_attribute ON attrelid = conrelid AND attnum = conkey[1] WHERE contype = 'f'"
)
_OLDER_GATEWAYS = "SELECT node FROM gateways WHERE level < ? ORDER BY node"
_LIVE_OLDER_GATEWAYS = (
    "SELECT node FROM gateways WHERE level < ? AND until > extract(epoch FROM clock_timestamp())"
    " ORDER BY node"
)

_OBSOLETE_INDEXES = ("tallies_by_version", "later_kinds_by_version")
"""They prevent heap-only updates, so each update visits all row versions that a backup keeps alive."""

_FENCES = {"gateways": "level >= {}", "tallies": "kind <> 'commit' OR size >= {}"}
"""Conditions that a release below some level violates with each new lease or change by an extension."""

_UNLESS_BUSY = (
    "DO $$ BEGIN SET LOCAL lock_timeout = '500ms'; {};"
    " EXCEPTION WHEN lock_not_available OR deadlock_detected THEN NULL; END $$"
)
"""A backup withholds the tables' locks for as long as it runs, and all gateways wait behind this request."""


def read_format(execute: Execute, cluster: str) -> int:
    """Return the format of the database (`last_release`); 0 if it has no tables yet.

    Raises:
        StorageError: it belongs to another cluster, or this release can't use it.
    """
    if not execute(_HAS_TABLES).fetchall():
        return 0
    ((owner, found),) = execute("SELECT cluster, oldest FROM javacluster")
    if owner != cluster:
        raise StorageError(f"the database of jobs belongs to cluster `{owner}`: give each one its own")
    if found > LEVEL:
        raise StorageError(
            f"the database of jobs is of a newer release (format {found}, this one knows {LEVEL}): "
            "update this gateway"
        )
    refuse_missing_parts("the database of jobs", lambda name: bool(execute(_RELATIONS, ([name],)).fetchall()))
    return int(found)


def is_current(execute: Execute, cluster: str) -> bool:
    """Whether `migrate` has nothing to do. This needs no lock; it raises as `read_format` does."""
    has_format = read_format(execute, cluster) >= last_release.FORMAT
    return has_format and steps.is_current(TABLES, _read_catalog(execute))


def migrate(execute: Execute, cluster: str) -> None:
    """Create or migrate the tables, in the caller's transaction, which holds the lock of the whole store."""
    found = read_format(execute, cluster)
    is_new = not found
    if not is_new:
        for plugin in steps.PLUGINS:
            plugin.prepare_postgres(execute, _read_catalog(execute))
    steps.migrate(execute, TABLES, _read_catalog(execute), translate)
    _add_foreign_keys(execute)
    if is_new:
        execute("INSERT INTO javacluster VALUES (?, 0, 0, 0)", (cluster,))
    if found < last_release.FORMAT:
        _lock_out_earlier_releases(execute)


def list_leftovers(execute: Execute) -> list[str]:
    """Return the statements that drop what is unused."""
    return [f"DROP INDEX {name}" for (name,) in execute(_RELATIONS, (list(_OBSOLETE_INDEXES),))]


def is_locked_out(execute: Execute) -> bool:
    """Whether the last release refuses the database."""
    return bool(execute("SELECT 1 FROM javacluster WHERE oldest >= ?", (LEVEL,)).fetchall())


def lock_out(execute: Execute) -> None:
    """See `Engine.lock_out_last_release`. The caller holds the queue's lock, so that no lease begins."""
    if is_locked_out(execute):  # by the lock's previous holder
        return
    if nodes := [str(node) for (node,) in execute(_OLDER_GATEWAYS, (LEVEL,))]:
        raise UpdateIncomplete(
            f"gateway {', '.join(nodes)} runs the previous release, which would misread this: "
            "update or stop it, and try again"
        )
    execute(_UNLESS_BUSY.format("; ".join(_list_format_changes(LEVEL))))
    if not is_locked_out(execute):
        raise UpdateIncomplete(
            "this needs a change of the database, which a backup or an export delays: try again later"
        )


def reset_format(execute: Execute, number: int) -> None:
    """Give the database this format, such as that of the backup that is about to replace its rows."""
    for statement in _list_format_changes(number):
        execute(statement)


def _list_format_changes(number: int) -> list[str]:
    """Return the statements that give the database a format, and fence the releases that refuse it.

    A gateway checks the format only in a new session, and one that is starting or was paused has no lease.
    The fences refuse its writes. Each such error makes it open new sessions, also for its reads.
    """
    fences = [
        f"ALTER TABLE {table} DROP CONSTRAINT IF EXISTS fence,"
        f" ADD CONSTRAINT fence CHECK ({rule.format(number)}) NOT VALID"
        for table, rule in _FENCES.items()
    ]
    return [*fences, f"UPDATE javacluster SET format = {number}, oldest = {number}"]  # noqa: S608 (a number)


def _lock_out_earlier_releases(execute: Execute) -> None:
    """Give the database the last release's format, and drop what only the releases before it used."""
    if nodes := [str(node) for (node,) in execute(_LIVE_OLDER_GATEWAYS, (last_release.FORMAT,))]:
        raise StorageError(
            f"gateway {', '.join(nodes)} uses the database of jobs with a release before "
            f"0.{last_release.FORMAT}: update with all nodes stopped (docs/operate/update.md)"
        )
    for name in steps.UNUSED_TRIGGERS:
        execute(f"DROP FUNCTION IF EXISTS {name} CASCADE")
    for table, column in steps.UNUSED_COLUMNS:
        execute(f"ALTER TABLE {table} DROP IF EXISTS {column}")
    reset_format(execute, last_release.FORMAT)


def _read_catalog(execute: Execute) -> Catalog:
    names = [steps.MARK, *(index for table in TABLES.values() for index in table.indexes)]
    columns = execute(_COLUMNS, (list(TABLES),))
    indexes = execute(_RELATIONS, (names,))
    return Catalog(set(columns), {name for (name,) in indexes})


def _add_foreign_keys(execute: Execute) -> None:
    """Releases 0.5.0 to 0.10.0 had triggers in place of some. So the rows need no scan."""
    present = set(execute(_FOREIGN_KEYS, (list(TABLES),)))
    for name, table in TABLES.items():
        for column, definition in table.columns.items():
            if (reference := re.search("REFERENCES .*", definition)) and (name, column) not in present:
                execute(f"ALTER TABLE {name} ADD FOREIGN KEY ({column}) {reference[0]} NOT VALID")
