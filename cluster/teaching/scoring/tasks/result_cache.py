"""The result cache: an SQLite file, so that only what changed is run again."""

from __future__ import annotations

import secrets
import sqlite3
import zlib
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

import msgspec

from cluster.errors import StorageError
from cluster.teaching.scoring.points.responses import ProgramOutcome

UNUSED_RUNS_MAX = 20
"""A result is evicted after so many gradings that did not use it."""

COMMIT_INTERVAL = 200
"""New results per commit. After a crash, the gateway still has the uncommitted ones."""

LOCK_TIMEOUT_S = 1.0
"""Timeout for the database lock, which a grading holds while it runs."""

_TABLES = """
BEGIN;
CREATE TABLE IF NOT EXISTS round (name TEXT NOT NULL);
CREATE TABLE IF NOT EXISTS answers (key TEXT PRIMARY KEY, answer BLOB NOT NULL, used INTEGER NOT NULL);
"""
"""The transaction ends with the first round, as each commit waits for the disk."""


class InMemory:
    """Results by the hashes of their requests. They last as long as the process.

    Attributes:
        round: a name for a grading until it is finished: with it one that was interrupted finds its jobs.
    """

    def __init__(self) -> None:
        self._cached: dict[str, ProgramOutcome] = {}
        self.round = secrets.token_hex(16)

    def finish(self) -> None:
        """Begin another round."""
        self.round = secrets.token_hex(16)

    def get(self, key: str) -> ProgramOutcome | None:
        return self._cached.get(key)

    def put(self, key: str, result: ProgramOutcome) -> None:
        self._cached[key] = result


class Store:
    """Like `InMemory`, in a file that is made if it is missing. With `again`, it starts empty."""

    def __init__(self, path: Path, *, again: bool = False) -> None:
        self._path = path
        self._put_count = 0
        with self._translate_errors():
            # One thread uses it at a time: the one that takes the steps of the grading.
            self._database = sqlite3.connect(path, timeout=LOCK_TIMEOUT_S, check_same_thread=False)
            self._database.executescript(_TABLES)
            (self._grading_number,) = self._database.execute(
                "SELECT coalesce(max(used), 0) + 1 FROM answers"
            ).fetchone()
            if again:
                self._database.execute("DELETE FROM answers")
                self._database.execute("DELETE FROM round")
            row = self._database.execute("SELECT name FROM round").fetchone()
            self.round: str = row[0] if row else self._begin_round()
            self._database.commit()

    def get(self, key: str) -> ProgramOutcome | None:
        with self._translate_errors():
            row = self._database.execute("SELECT answer FROM answers WHERE key = ?", (key,)).fetchone()
            self._database.execute("UPDATE answers SET used = ? WHERE key = ?", (self._grading_number, key))
            return msgspec.json.decode(zlib.decompress(row[0]), type=ProgramOutcome) if row else None

    def put(self, key: str, result: ProgramOutcome) -> None:
        self._put_count += 1
        data = zlib.compress(msgspec.json.encode(result))
        with self._translate_errors():
            self._database.execute(
                "INSERT OR REPLACE INTO answers VALUES (?, ?, ?)", (key, data, self._grading_number)
            )
            if self._put_count % COMMIT_INTERVAL == 0:
                self._database.commit()

    def finish(self) -> None:
        """Begin a new round, so that requests without a cached result get new jobs."""
        with self._translate_errors():
            self.round = self._begin_round()

    def _begin_round(self) -> str:
        name = secrets.token_hex(8)
        self._database.execute("DELETE FROM round")
        self._database.execute("INSERT INTO round VALUES (?)", (name,))
        return name

    def close(self) -> None:
        """Evict unused results, and close the file."""
        with self._translate_errors():
            self._database.execute(
                "DELETE FROM answers WHERE used <= ?", (self._grading_number - UNUSED_RUNS_MAX,)
            )
            self._database.commit()
            self._database.close()

    @contextmanager
    def _translate_errors(self) -> Iterator[None]:
        try:
            yield
        except (sqlite3.Error, zlib.error, msgspec.DecodeError) as error:
            message = f"{self._path}: {error}: delete this file; then all tests run again"
            if getattr(error, "sqlite_errorname", "") == "SQLITE_BUSY":
                folder = self._path.parent
                message = f"another `javacluster grade` writes to {folder}: wait for it, or use `--results`"
            raise StorageError(message) from error


Kept = InMemory | Store
"""Results of earlier gradings."""
