"""Deletes expired jobs, and the data of a tenant, in batches that are short enough for other work to wait."""

from __future__ import annotations

from collections import Counter
from collections.abc import Sequence

from cluster.gateway.store import job_rows
from cluster.gateway.store.engine import Engine
from cluster.gateway.store.records import CallbackState
from cluster.gateway.store.statements import Query, Row
from cluster.limits import MIB

PURGE_MAX = 100
"""Jobs or files that one call deletes."""
PURGE_BYTES = 8 * MIB
"""Bytes of a tenant's data that one call deletes: SQLite overwrites them."""

_FIRST_END = Query("SELECT (SELECT ended FROM jobs WHERE ended IS NOT NULL ORDER BY ended LIMIT 1)")


def purge_expired(engine: Engine, now: float) -> int:
    """Delete up to `PURGE_MAX` expired jobs; return how many."""
    ended_by = engine.now(now) - engine.settings.jobs_s
    condition = "ended IS NOT NULL AND ended <= ? ORDER BY ended LIMIT ?"
    rows = job_rows.select(engine, condition, ended_by, PURGE_MAX)
    job_rows.drop(engine, rows)
    return len(rows)


def fetch_after_purge(engine: Engine, now: float, queries: Sequence[Query]) -> list[list[Row]]:
    """Purge, and return the rows of some queries. That is one round trip unless a job has expired."""
    results = engine.fetch(*queries, _FIRST_END)
    ((first_end,),) = results.pop()
    if not job_rows.is_expired(engine, first_end, now):
        return results
    purge_expired(engine, now)
    return engine.fetch(*queries)


def purge_tenant(engine: Engine, tenant: str) -> Counter[str]:
    """Delete a batch of a tenant's jobs, pending ones first, or else of its uploads; return their numbers.

    No tombstone stays. Callbacks are deleted with their jobs.
    """
    rows = job_rows.select(engine, "ended IS NULL AND tenant = ? LIMIT ?", tenant, PURGE_MAX)
    rows = rows or job_rows.select(engine, "tenant = ? LIMIT ?", tenant, PURGE_MAX)
    if not rows:
        return _purge_uploads(engine, tenant)
    rows = rows[: _count_batch([row.size for row in rows])]
    job_rows.drop(engine, rows)
    deleted = Counter(jobs=len(rows))
    deleted.update("callbacks" for row in rows if row.callback_state == CallbackState.PENDING)
    return deleted


def _purge_uploads(engine: Engine, tenant: str) -> Counter[str]:
    query = "SELECT id, size FROM files WHERE tenant = ? LIMIT ?"
    sizes = dict(engine.execute(query, (tenant, PURGE_MAX)).fetchall())
    if not sizes:
        return Counter()
    files = list(sizes)[: _count_batch(list(sizes.values()))]
    engine.execute("DELETE FROM files WHERE id IN ?", (files,))
    return Counter(uploads=len(files))


def _count_batch(sizes: Sequence[int]) -> int:
    """Return the number of items up to the one that exceeds `PURGE_BYTES`."""
    total = 0
    for count, size in enumerate(sizes, 1):
        total += size
        if total > PURGE_BYTES:
            return count
    return len(sizes)
