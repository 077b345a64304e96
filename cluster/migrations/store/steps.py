"""The migration that both databases share: create what the schema lacks, then convert the rows."""

from __future__ import annotations

from collections.abc import Callable, Iterator, Mapping

from cluster.extensions import load_plugins
from cluster.gateway.store.table import Table
from cluster.migrations.store.catalog import Catalog, Execute

PLUGINS = load_plugins("migrations")
"""The modules of the parts that have tables of their own. Each module has these names:

* `STEPS`: its conversions of rows.
* `UNUSED_COLUMNS`, `UNUSED_TRIGGERS`: what only earlier releases used. A column is a table and a name.
* `prepare_postgres(execute, catalog)`: runs before the missing tables are created in an existing database.
* `prepare_copy(execute)`: lets a new SQLite store take the rows of a database that is not migrated yet.
"""

UNUSED_COLUMNS: list[tuple[str, str]] = [column for plugin in PLUGINS for column in plugin.UNUSED_COLUMNS]
UNUSED_TRIGGERS: list[str] = [name for plugin in PLUGINS for name in plugin.UNUSED_TRIGGERS]


def _add_progress(execute: Execute, _found: Catalog) -> None:
    execute("INSERT INTO progress SELECT -1, 0 WHERE NOT EXISTS (SELECT 1 FROM progress)")


STEPS = (_add_progress, *(step for plugin in PLUGINS for step in plugin.STEPS))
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
