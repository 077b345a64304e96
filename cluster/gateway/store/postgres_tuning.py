"""Changes of the schema without which the store works too, and which must therefore never stop it.

They need the tables' owner, and locks that a backup withholds for as long as it runs.
"""

from __future__ import annotations

from cluster.gateway.store.engine import Execute
from cluster.gateway.store.postgres_connection import Lock, PostgresConnection
from cluster.gateway.store.schema import TABLES
from cluster.migrations.store.postgres import list_leftovers

_KEYLESS_TABLES = ("javacluster", *(name for name, table in TABLES.items() if table.is_single_row))
"""Tables of one row. Under logical replication, they can be changed only with a replica identity."""

_INDEXES = {"javacluster_row": "javacluster (cluster)", "progress_row": "progress (life)"}
"""After a backup, the only row lies behind many empty pages, which `VACUUM` therefore can't remove."""

_RELATIONS = (
    "SELECT name, relreplident = 'f' FROM unnest(?::text[]) AS name"
    " JOIN pg_class ON pg_class.oid = to_regclass(name)"
)
_TRY = "DO $$ BEGIN SET LOCAL lock_timeout = '250ms'; {}; EXCEPTION WHEN OTHERS THEN NULL; END $$"
"""All gateways wait while it waits for its lock. An error that reached the gateway would end the session."""


def list_pending(execute: Execute) -> list[str]:
    """Return the statements of the changes that are missing."""
    names = [*_KEYLESS_TABLES, *_INDEXES]
    has_identity = dict(execute(_RELATIONS, (names,)).fetchall())
    present = has_identity.keys()
    return [
        *(
            f"ALTER TABLE {name} REPLICA IDENTITY FULL"
            for name in _KEYLESS_TABLES
            if not has_identity.get(name)
        ),
        *(f"CREATE INDEX {name} ON {text}" for name, text in _INDEXES.items() if name not in present),
        *list_leftovers(execute),
    ]


def try_pending(connection: PostgresConnection) -> list[str]:
    """Make changes until one fails, and return the rest. One transaction for all could deadlock."""
    pending = list_pending(connection.execute)
    while pending:
        statement = pending[0]
        connection.begin(Lock.NONE)
        connection.execute(_TRY.format(statement))
        connection.commit()
        pending = list_pending(connection.execute)
        if statement in pending:
            break
    return pending
