"""Verifies a copy of a SQLite job store. SQLite checks only the structure of a file, not its values.

Programs and results have a CRC (`records`), and uploads their SHA-256. A backup also has seals: checksums
of all other tables. A gateway's own file has none, and can be restored too.
"""

from __future__ import annotations

import hashlib
from collections.abc import Sequence
from functools import partial
from sqlite3 import Connection
from typing import NamedTuple

import msgspec

from cluster.gateway.store.records import is_intact
from cluster.gateway.store.schema import PLUGINS, TABLES

_SELF_CHECKED = ("orders", "endings", "contents")


def _list_seals() -> dict[str, tuple[str, ...]]:
    """Return the tables of each seal. Their order is part of the format of backups.

    The last release checks its seals against the tables that it knows, so newer tables have the fourth.
    """
    seals: dict[str, tuple[str, ...]] = {
        "backup_seal": ("jobs", "notes", "calls", "files", "named", "progress")
    }
    for plugin in PLUGINS:
        for seal, tables in plugin.SEALS.items():
            seals[seal] = (*seals.get(seal, ()), *tables)
    covered = set(_SELF_CHECKED).union(*seals.values())
    return {**seals, "fourth_seal": tuple(table for table in TABLES if table not in covered)}


_SEALS = _list_seals()

_JOB_BLOBS = {"orders": "ended IS NULL", "endings": "ended IS NOT NULL AND deleted = 0"}
"""The tables of programs and results, and the jobs that must have a row in each."""


class Damage(NamedTuple):
    """The records that fail their checksums: the ids of jobs and the hashes of uploads, by row id."""

    jobs: dict[int, str]
    uploads: dict[int, str]

    def describe(self) -> str:
        """Return how many there are, with an example of each kind; empty if there are none."""
        return " and ".join(
            f"{len(names)} damaged {kind}{'s' if len(names) > 1 else ''}"
            f" (the first is {min(names.values())!a})"
            for kind, names in (("job", self.jobs), ("upload", self.uploads))
            if names
        )


def has_table(database: Connection, name: str) -> bool:
    """Return whether there is such a table; a backup is verified before it is migrated."""
    return database.execute("SELECT 1 FROM sqlite_master WHERE name = ?", (name,)).fetchone() is not None


def find_damage(database: Connection) -> Damage:
    """Verify each program, result and upload, one at a time."""
    damage = Damage({}, {})
    for table, condition in _JOB_BLOBS.items():
        query = f"SELECT seq, id, data FROM jobs LEFT JOIN {table} ON job = seq WHERE {condition}"  # noqa: S608 (constants)
        for seq, job, data in database.execute(query):
            if not (isinstance(data, bytes) and is_intact(data)):
                damage.jobs[seq] = job
    if has_table(database, "files"):
        query = "SELECT id, sha256, data FROM files LEFT JOIN contents ON file = id"
        for file, sha256, data in database.execute(query):
            if not (isinstance(data, bytes) and hashlib.sha256(data).hexdigest() == sha256):
                damage.uploads[file] = sha256
    return damage


def delete_damaged(database: Connection, damage: Damage) -> None:
    """Delete damaged records, with the rows that refer to them."""
    database.execute("PRAGMA foreign_keys = ON")
    with database:
        for seq in damage.jobs:
            database.execute("DELETE FROM jobs WHERE seq = ?", (seq,))
        for file in damage.uploads:
            database.execute("DELETE FROM files WHERE id = ?", (file,))


def add_seal(database: Connection) -> None:
    """Store the checksums of the tables whose rows have none.

    The last release restores no unknown table into PostgreSQL, so a backup has these only if they have rows.
    """
    with database:
        for table in filter(partial(has_table, database), _SEALS["fourth_seal"]):
            if not database.execute(f"SELECT 1 FROM {table} LIMIT 1").fetchall():  # noqa: S608 (constants)
                database.execute(f"DROP TABLE {table}")
        for seal, tables in _SEALS.items():
            database.execute(f"DROP TABLE IF EXISTS {seal}")
            if seal == "fourth_seal" and not any(has_table(database, table) for table in tables):
                continue
            database.execute(f"CREATE TABLE {seal} (life INTEGER NOT NULL, sha256 BLOB NOT NULL)")
            digest = _hash_tables(database, tables)
            database.execute(f"INSERT INTO {seal} SELECT life, ? FROM progress", (digest,))  # noqa: S608 (constant)


def remove_seal(database: Connection) -> bool:
    """Drop the seals; return False if one does not match its tables.

    A backup that was copied into place as a store keeps its seals. So a seal counts only if no gateway has
    opened the file since, which raises `life`.
    """
    is_valid = True
    for seal, tables in _SEALS.items():
        if has_table(database, seal):
            found = database.execute(f"SELECT sha256 FROM {seal} JOIN progress USING (life)").fetchone()  # noqa: S608 (constant)
            database.execute(f"DROP TABLE {seal}")
            is_valid = is_valid and (found is None or found[0] == _hash_tables(database, tables))
    return is_valid


def _hash_tables(database: Connection, tables: Sequence[str]) -> bytes:
    digest = hashlib.sha256()
    for table in tables:
        if has_table(database, table):
            for row in database.execute(f"SELECT * FROM {table} ORDER BY rowid"):  # noqa: S608 (constants)
                digest.update(msgspec.msgpack.encode((table, row)))
    return digest.digest()
