"""Migrates a job store in PostgreSQL, which gateways of the last release may be using."""

from __future__ import annotations

import re

from cluster.errors import StorageError, UpdateIncomplete
from cluster.gateway.store.postgres_schema import TABLES, translate
from cluster.migrations.store import last_release, steps
from cluster.migrations.store.steps import Catalog, Execute
from cluster.version import LEVEL

_HAS_TABLES = "SELECT 1 FROM pg_class WHERE oid = to_regclass('javacluster')"
"""Opening a catalog also refreshes the session's cache of names, which waiting for a lock does not."""

_NAMES = "unnest(?::text[]) AS name"
_RELATIONS = f"SELECT name FROM {_NAMES} WHERE to_regclass(name) IS NOT NULL"  # noqa: S608 (constant)
_COLUMNS = f"SELECT name, attname FROM {_NAMES} JOIN pg_attribute ON attrelid = to_regclass(name)"  # noqa: S608 (constant)
_FUNCTIONS = f"SELECT name FROM {_NAMES} WHERE to_regproc(name) IS NOT NULL"  # noqa: S608 (constant)
_FOREIGN_KEYS = (
    f"SELECT name, attname FROM {_NAMES} JOIN pg_constraint ON conrelid = to_regclass(name)"  # noqa: S608 (constant)
    " JOIN pg_attribute ON attrelid = conrelid AND attnum = conkey[1] WHERE contype = 'f'"
)
_OLDER_GATEWAYS = "SELECT node FROM gateways WHERE level < ? ORDER BY node"

_SINCE_0_5_0 = "courses, members, offerings, grade_changes, outcomes, drafts, regrades"

_OBSOLETE_INDEXES = ("tallies_by_version", "later_kinds_by_version")
"""They prevent heap-only updates, so each update visits all row versions that a backup keeps alive."""

_DROP_TRIGGERS = f"DROP FUNCTION IF EXISTS {', '.join(last_release.TRIGGERS)} CASCADE"

_FENCES = {"gateways": f"level >= {LEVEL}", "tallies": f"kind <> 'commit' OR size >= {LEVEL}"}
"""Conditions that the last release violates with each new lease, and with each change of exercises."""

_LOCK_OUT = (
    _DROP_TRIGGERS,
    *(f"ALTER TABLE {table} DROP IF EXISTS {column}" for table, column in last_release.COLUMNS),
    *(
        f"ALTER TABLE {table} ADD CONSTRAINT fence CHECK ({rule}) NOT VALID"
        for table, rule in _FENCES.items()
    ),
    f"UPDATE javacluster SET format = {LEVEL}, oldest = {LEVEL}",  # noqa: S608 (constant)
)
"""A gateway checks the format only in a new session, and one that is starting or was paused has no lease.

Its open sessions can then neither write (`_FENCES`) nor read an exercise (`COLUMNS`). An error ends them.
"""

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
    return int(found)


def is_current(execute: Execute, cluster: str) -> bool:
    """Whether `migrate` has nothing to do. This needs no lock; it raises as `read_format` does."""
    return bool(read_format(execute, cluster)) and steps.is_current(TABLES, _read_catalog(execute))


def migrate(execute: Execute, cluster: str) -> None:
    """Create or migrate the tables, in the caller's transaction, which holds the lock of the whole store."""
    is_new = not read_format(execute, cluster)
    if not is_new and ("students", "is_stale") not in _read_catalog(execute).columns:
        # A dump of release 0.4.0 may have replaced the other tables, and the students to whom these refer.
        execute(f"DROP TABLE IF EXISTS {_SINCE_0_5_0}")
    steps.migrate(execute, TABLES, _read_catalog(execute), translate)
    _add_foreign_keys(execute)
    if is_new:
        execute("INSERT INTO javacluster VALUES (?, 0, 0, 0)", (cluster,))
    # The last release would create tables again that a lower `format` lacks.
    execute("UPDATE javacluster SET format = ?, oldest = ? WHERE format < ?", (last_release.FORMAT,) * 3)


def list_leftovers(execute: Execute) -> list[str]:
    """Return the statements that drop what is unused."""
    indexes = execute(_RELATIONS, (list(_OBSOLETE_INDEXES),))
    triggers = execute(_FUNCTIONS, (list(last_release.TRIGGERS),))
    statements = [f"DROP INDEX {name}" for (name,) in indexes]
    if not execute(_OLDER_GATEWAYS, (LEVEL,)).fetchall():
        statements += [f"DROP FUNCTION {name} CASCADE" for (name,) in triggers]
    return statements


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
    execute(_UNLESS_BUSY.format("; ".join(_LOCK_OUT)))
    if not is_locked_out(execute):
        raise UpdateIncomplete(
            "this needs a change of the database, which a backup or an export delays: try again later"
        )


def reset_format(execute: Execute, number: int) -> None:
    """Give a database that no gateway uses the format of the backup that is about to replace its rows."""
    execute(_DROP_TRIGGERS)
    for table in _FENCES:
        execute(f"ALTER TABLE {table} DROP CONSTRAINT IF EXISTS fence")
    execute("UPDATE javacluster SET format = ?, oldest = ?", (number, number))
    for statement in _LOCK_OUT if number >= LEVEL else ():
        execute(statement)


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
