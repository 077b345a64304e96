"""Uploaded files, by SHA-256 and tenant.

A file expires a week after its last use, but never while a pending job refers to it. A tenant at its quota
loses its least recently used file.
"""

from __future__ import annotations

import hashlib
from collections.abc import Collection, Iterable, Mapping, Sequence

from cluster.core.shared.quota import admits
from cluster.errors import StorageError
from cluster.gateway.store.engine import Engine, Execute
from cluster.gateway.store.records import NewJob
from cluster.gateway.store.retention import PURGE_MAX
from cluster.gateway.store.statements import Rows
from cluster.gateway.store.waits import Wait

OVERHEAD = 4096
"""Bytes that each file counts besides its own: so their number is bounded, too."""

KEPT_S = 7 * 86400.0
"""Seconds after its last use until a file expires."""

SAFE_S = 3600.0
"""Seconds after its last use in which a file is not evicted: a job may be about to use it."""

TOUCH_S = 60.0
"""The precision of a file's last use. Most uses therefore write nothing, and wait for no lock."""

EVICTION_WAIT = Wait("files", "used", [0.0])
"""A last use in the future would keep a file from being evicted."""

_FIND_ID = "SELECT id FROM files WHERE sha256 = ? AND tenant = ?"
_UNPINNED = " NOT EXISTS (SELECT 1 FROM named WHERE named.sha256 = files.sha256)"
"""No pending job refers to the file."""
_OLDEST = f"SELECT id, size FROM files WHERE tenant = ? AND used < ? AND {_UNPINNED} ORDER BY used LIMIT 1"  # noqa: S608 (constant text)


class UploadTables:
    """The methods of `JobStore` that concern uploads."""

    def __init__(self, engine: Engine) -> None:
        self.engine = engine
        self._execute = engine.execute

    def put_file(self, tenant: str, sha256: str, data: bytes, now: float) -> bool | None:
        """Store a file; return whether it is new, or None if it exceeds the tenant's quota.

        A damaged copy is repaired.

        Of `uploads_bytes`, each tenant may have as many as it leaves free (`core.shared.quota`).
        """
        now = self.engine.now(now)
        size = len(data) + OVERHEAD
        known = self._execute(_FIND_ID, (sha256, tenant)).fetchone()
        if known is not None:
            self._execute("UPDATE files SET used = ?, size = ? WHERE id = ?", (now, size, known[0]))
            if self._execute("SELECT data FROM contents WHERE file = ?", known).fetchone() != (data,):
                self._execute("DELETE FROM contents WHERE file = ?", known)
                self._execute("INSERT INTO contents VALUES (?, ?)", (known[0], data))
            return False
        held = dict(self._execute("SELECT tenant, sum(size) FROM files GROUP BY tenant", ()).fetchall())
        total = int(sum(held.values()))
        mine = int(held.get(tenant, 0))
        while not admits(self.engine.settings.uploads_bytes, total, mine, size):
            oldest = self._execute(_OLDEST, (tenant, now - SAFE_S)).fetchone()
            if oldest is None:
                return None
            self._execute("DELETE FROM files WHERE id = ?", (oldest[0],))
            total = total - oldest[1]
            mine = mine - oldest[1]
        self._execute(
            "INSERT INTO files (sha256, tenant, size, used) VALUES (?, ?, ?, ?)", (sha256, tenant, size, now)
        )
        (number,) = self._execute(_FIND_ID, (sha256, tenant)).fetchone()
        self._execute("INSERT INTO contents VALUES (?, ?)", (number, data))
        return True

    def file_sizes(self, tenant: str, hashes: Iterable[str], now: float) -> Mapping[str, int]:
        """Return the sizes of those files that the tenant has, and mark them as used."""
        now = self.engine.now(now)
        query = "SELECT id, sha256, size, used FROM files WHERE sha256 IN ? AND tenant = ?"
        sizes = {}
        outdated = []
        for file, sha256, size, used in self._execute(query, (list(set(hashes)), tenant)).fetchall():
            sizes[sha256] = size - OVERHEAD
            if abs(now - used) >= TOUCH_S:
                outdated.append(file)
        if outdated:
            self._execute("UPDATE files SET used = ? WHERE id IN ?", (now, outdated))
        return sizes

    def read_files(self, hashes: Sequence[str]) -> list[bytes | None]:
        """Return the bytes of each file, whoever has uploaded it; None if there is no intact copy.

        Damaged copies are deleted, because clients upload only the files that the gateway lacks.
        """
        query = (
            "SELECT id, sha256, (SELECT data FROM contents WHERE file = id) FROM files"
            " WHERE id IN (SELECT min(id) FROM files WHERE sha256 IN ? GROUP BY sha256)"
        )
        intact = {}
        wanted = list(set(hashes))
        while wanted:
            damaged = {}
            for file, sha256, data in self._execute(query, (wanted,)).fetchall():
                if data is not None and hashlib.sha256(data).hexdigest() == sha256:
                    intact[sha256] = bytes(data)
                else:
                    damaged[sha256] = file
            if damaged:
                self._execute("DELETE FROM files WHERE id IN ?", (list(damaged.values()),))
            wanted = list(damaged)
        return [intact.get(sha256) for sha256 in hashes]

    def measure_files(self, tenant: str) -> tuple[int, int, int]:
        """Return the number of a tenant's files, the bytes that they count, and the tenant's quota."""
        rows = self._execute("SELECT tenant, count(*), sum(size) FROM files GROUP BY tenant", ()).fetchall()
        count, size = next(((row[1], int(row[2])) for row in rows if row[0] == tenant), (0, 0))
        others = sum(int(row[2]) for row in rows) - size
        return count, size, max(self.engine.settings.uploads_bytes - others, 0) // 2

    def list_files(self, tenant: str) -> list[str]:
        """Return the hashes of a tenant's files."""
        return [
            row[0] for row in self._execute("SELECT sha256 FROM files WHERE tenant = ?", (tenant,)).fetchall()
        ]

    def delete_files(
        self, tenant: str, hashes: Iterable[str], in_use: frozenset[str]
    ) -> Mapping[str, int | None]:
        """`delete`, and erase the files from the disk."""
        self.engine.scrub()
        return delete(self._execute, tenant, hashes, in_use)

    def purge_files(self, now: float) -> int:
        """Delete up to `PURGE_MAX` expired files; return how many."""
        rows = self._execute(
            f"SELECT id FROM files WHERE used < ? AND {_UNPINNED} ORDER BY used LIMIT ?",  # noqa: S608 (constant text)
            (self.engine.now(now) - KEPT_S, PURGE_MAX),
        ).fetchall()
        for row in rows:
            self._execute("DELETE FROM files WHERE id = ?", row)
        return len(rows)


def require(found: Sequence[bytes | None]) -> list[bytes]:
    """Return the files that were read; call it after the transaction, which must commit its deletions.

    Raises:
        StorageError: one is missing.
    """
    if None in found:
        raise StorageError("it was deleted or damaged: upload it again")
    return [data for data in found if data is not None]


def delete(
    execute: Execute, tenant: str, hashes: Iterable[str], in_use: Collection[str]
) -> Mapping[str, int | None]:
    """Delete files of a tenant; return the size of each one found, or None if a job still needs it.

    A job reads any tenant's copy. So the jobs of other tenants keep only the last copy, and a tenant learns
    nothing about them. `in_use` has the hashes that jobs outside the store name.
    """
    wanted = list(dict.fromkeys(hashes))
    copies = execute("SELECT sha256, tenant, size FROM files WHERE sha256 IN ?", (wanted,))
    pins = execute(
        "SELECT DISTINCT sha256, tenant FROM named JOIN jobs ON job = seq WHERE sha256 IN ?", (wanted,)
    )
    sizes_by_hash: dict[str, dict[str, int]] = {sha256: {} for sha256 in wanted}
    for sha256, owner, size in copies:
        sizes_by_hash[sha256][owner] = size
    users_by_hash: dict[str, set[str]] = {sha256: set() for sha256 in wanted}
    for sha256, user in pins:
        users_by_hash[sha256].add(user)
    found: dict[str, int | None] = {}
    for sha256, sizes in sizes_by_hash.items():
        if tenant not in sizes:
            continue
        users = users_by_hash[sha256]
        if tenant in users or (len(sizes) == 1 and (users or sha256 in in_use)):
            found[sha256] = None
        else:
            execute("DELETE FROM files WHERE sha256 = ? AND tenant = ?", (sha256, tenant))
            found[sha256] = sizes[tenant] - OVERHEAD
    return found


def transfer(execute: Execute, source: str, target: str) -> int:
    """Give a tenant's files to another, even beyond its quota; return their number.

    Of a file that both have, the copy with the later use stays.
    """
    (count,) = execute("SELECT count(*) FROM files WHERE tenant = ?", (source,)).fetchone()
    for loser, winner in ((source, target), (target, source)):
        execute(
            "DELETE FROM files WHERE tenant = ? AND EXISTS (SELECT 1 FROM files AS other"
            " WHERE other.sha256 = files.sha256 AND other.tenant = ? AND other.used >= files.used)",
            (loser, winner),
        )
    execute("UPDATE files SET tenant = ? WHERE tenant = ?", (target, source))
    return int(count)


def pin(execute: Execute, jobs: Sequence[NewJob]) -> None:
    """Keep the files of new jobs while these are pending."""
    pins: set[tuple[str, str]] = set()
    for job in jobs:
        pins.update((job.id, upload.sha256) for upload in job.spec.program.uploads)
    execute(
        "INSERT INTO named SELECT (SELECT seq FROM jobs WHERE id = given.job), sha256 FROM given",
        Rows("job TEXT, sha256 TEXT", sorted(pins)),
    )
