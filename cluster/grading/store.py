"""Keeps the answers of earlier gradings in a file, so that only what changed is run again."""

from __future__ import annotations

import secrets
import sqlite3
import zlib
from pathlib import Path

import msgspec

from cluster.errors import StorageError
from cluster.grading.responses import RunResult

KEPT_RUNS = 20
"""An answer that so many gradings did not need is forgotten."""

COMMITTED = 200
"""After so many new answers they are written to disk; after a crash the gateway still has those before."""

LOCKED_S = 1.0
"""How long another grading may keep the file before this one gives up: each keeps it while it runs."""

_TABLES = """
CREATE TABLE IF NOT EXISTS round (name TEXT NOT NULL);
CREATE TABLE IF NOT EXISTS answers (key TEXT PRIMARY KEY, answer BLOB NOT NULL, used INTEGER NOT NULL);
"""


class Store:
    """A file of answers by the hashes of their requests; it satisfies `cluster.client.grading.Kept`.

    Args:
        path: the file, which is made if it is not there.
        again: forget all answers, so that everything runs again.

    Attributes:
        round: see `Kept`.
    """

    def __init__(self, path: Path, *, again: bool = False) -> None:
        self._path = path
        self._new = 0
        try:
            # One thread uses it at a time: the one that takes the steps of the grading.
            self._file = sqlite3.connect(path, LOCKED_S, check_same_thread=False)
            self._file.executescript(_TABLES)
            (self._number,) = self._file.execute("SELECT coalesce(max(used), 0) + 1 FROM answers").fetchone()
            if again:
                self._file.execute("DELETE FROM answers")
                self._file.execute("DELETE FROM round")
            row = self._file.execute("SELECT name FROM round").fetchone()
            self.round: str = row[0] if row else self._begin()
            self._file.commit()
        except sqlite3.Error as error:
            raise self._broken(error) from error

    def get(self, key: str) -> RunResult | None:
        """Return the answer to a request, by its hash."""
        try:
            row = self._file.execute("SELECT answer FROM answers WHERE key = ?", (key,)).fetchone()
            self._file.execute("UPDATE answers SET used = ? WHERE key = ?", (self._number, key))
            return None if row is None else msgspec.json.decode(zlib.decompress(row[0]), type=RunResult)
        except (sqlite3.Error, zlib.error, msgspec.DecodeError) as error:
            raise self._broken(error) from error

    def put(self, key: str, answer: RunResult) -> None:
        """Keep an answer."""
        self._new += 1
        data = zlib.compress(msgspec.json.encode(answer))
        try:
            self._file.execute("INSERT OR REPLACE INTO answers VALUES (?, ?, ?)", (key, data, self._number))
            if self._new % COMMITTED == 0:
                self._file.commit()
        except sqlite3.Error as error:
            raise self._broken(error) from error

    def finish(self) -> None:
        """Begin another round: what has no answer by now is run again the next time."""
        try:
            self.round = self._begin()
        except sqlite3.Error as error:
            raise self._broken(error) from error

    def _begin(self) -> str:
        name = secrets.token_hex(8)
        self._file.execute("DELETE FROM round")
        self._file.execute("INSERT INTO round VALUES (?)", (name,))
        return name

    def close(self) -> None:
        """Forget what was not needed for long, and close the file."""
        try:
            self._file.execute("DELETE FROM answers WHERE used <= ?", (self._number - KEPT_RUNS,))
            self._file.commit()
            self._file.close()
        except sqlite3.Error as error:
            raise self._broken(error) from error

    def _broken(self, error: Exception) -> StorageError:
        if isinstance(error, sqlite3.Error) and getattr(error, "sqlite_errorname", "") == "SQLITE_BUSY":
            folder = self._path.parent
            return StorageError(
                f"another `javacluster grade` writes to {folder}: wait for it, or use `--results`"
            )
        return StorageError(f"{self._path}: {error}: delete this file; then all tests run again")
