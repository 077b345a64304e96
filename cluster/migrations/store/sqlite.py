"""Migrates a SQLite job store."""

from __future__ import annotations

from cluster.gateway.store.schema import APPLICATION, TABLES
from cluster.migrations.store import last_release, steps
from cluster.migrations.store.catalog import Catalog, Execute

_COLUMNS = (
    "SELECT tables.name, columns.name FROM sqlite_master AS tables"
    " JOIN pragma_table_info(tables.name) AS columns WHERE tables.type = 'table'"
)
_NAMES = "SELECT name FROM sqlite_master WHERE type = ?"

_FIRST_FORMAT_OF_COPIES = 3
"""A copy has today's tables, which the releases of lower formats would try to create again."""


def migrate(execute: Execute) -> None:
    """Create or migrate the tables, in the caller's transaction. A current store is only read."""
    found = Catalog(set(execute(_COLUMNS)), {name for (name,) in execute(_NAMES, ("index",))})
    if steps.is_current(TABLES, found) and read_format(execute) >= last_release.FORMAT:
        return
    for name in steps.UNUSED_TRIGGERS:
        execute(f"DROP TRIGGER IF EXISTS {name}")
    steps.migrate(execute, TABLES, found)
    execute(f"PRAGMA application_id = {APPLICATION}")
    raise_format(execute, last_release.FORMAT)


def read_format(execute: Execute) -> int:
    """Return the store's format (`last_release`)."""
    return int(execute("PRAGMA user_version").fetchone()[0])


def raise_format(execute: Execute, number: int) -> None:
    """Lock out the releases that refuse this format."""
    if read_format(execute) < number:
        execute(f"PRAGMA user_version = {number}")


def prepare_copy(execute: Execute, number: int) -> None:
    """Let a new store take the rows of an unmigrated database of this format, and be migrated later."""
    for plugin in steps.PLUGINS:
        plugin.prepare_copy(execute)
    execute(f"DROP INDEX {steps.MARK}")
    execute(f"PRAGMA user_version = {max(number, _FIRST_FORMAT_OF_COPIES)}")
