"""Reads and deletes sets of rows of the table `jobs`."""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from typing import NamedTuple

from cluster.errors import StorageError
from cluster.gateway.store.engine import Engine
from cluster.gateway.store.records import CallbackState, JobRecord, StoredResult, unpack
from cluster.gateway.store.statements import Query, Row
from cluster.gateway.store.usage import Usage
from cluster.wire.jobs import JobResult, Verdict

ANY_SIZE = 2**62

_DAMAGED = StoredResult(JobResult(Verdict.INTERNAL_ERROR, "the stored result is damaged: send the job again"))

_COLUMNS = """seq, id, tenant, key, digest, needs, turn, size, created, ended, accepted, deleted, label,
    share, (SELECT state FROM calls WHERE job = seq),
    coalesce((SELECT length(data) FROM notes WHERE job = seq), 0)
        + coalesce((SELECT length(url) FROM calls WHERE job = seq), 0),
    size <= ?,
    CASE WHEN size <= ? THEN (SELECT data FROM notes WHERE job = seq) END,
    CASE WHEN size <= ? THEN (SELECT data FROM {blobs} WHERE job = seq) END"""

_LEASE_COLUMNS = "lease, (SELECT owner FROM sent WHERE job = seq)"


class JobRow(NamedTuple):
    """A job with its rows in other tables.

    Attributes:
        extra_bytes: those of its note and of its callback's URL.
        is_whole: `note` and `blob` are loaded.
        blob: its encoded result or program; see `build_query`.
        owner: the lease under which it runs; see `Engine.owns`.
    """

    seq: int
    id: str
    tenant: str
    key: str | None
    digest: str
    needs: str
    turn: int
    size: int
    created: float
    ended: float | None
    accepted: int
    deleted: int
    label: str
    share: int
    callback_state: str | None
    extra_bytes: int
    is_whole: int
    note: bytes | None
    blob: bytes | None
    lease: int = 0
    owner: int | None = None

    def to_record(self) -> JobRecord:
        """Decode the row. A damaged result fails its job, not the store."""
        result = None
        if self.ended is not None and self.blob is not None:
            try:
                result = unpack(self.blob, StoredResult)
            except StorageError:
                result = _DAMAGED
        return JobRecord(
            id=self.id,
            tenant=self.tenant,
            digest=self.digest,
            created=self.created,
            size=self.size,
            note=self.note or b"",
            accepted=bool(self.accepted),
            deleted=bool(self.deleted),
            ended=self.ended,
            result=result,
            whole=bool(self.is_whole),
            label=self.label,
            callback_state=CallbackState(self.callback_state) if self.callback_state else None,
            lease=self.lease,
        )


def build_query(
    engine: Engine, condition: str, *values: object, whole_bytes: int = -1, blobs: str = "endings"
) -> Query:
    """Return a query for `JobRow`s. Jobs of up to `whole_bytes` come with their row of the table `blobs`."""
    columns = _COLUMNS.format(blobs=blobs)
    if engine.is_shared:
        columns += f", {_LEASE_COLUMNS}"
    statement = f"SELECT {columns} FROM jobs WHERE {condition}"  # noqa: S608 (constants)
    return Query(statement, (whole_bytes, whole_bytes, whole_bytes, *values))


def parse(rows: Iterable[Row]) -> list[JobRow]:
    """Return the result of a `build_query`."""
    return [JobRow(*row) for row in rows]


def select(
    engine: Engine, condition: str, *values: object, whole_bytes: int = -1, blobs: str = "endings"
) -> list[JobRow]:
    """Return the jobs that meet a condition; see `build_query`."""
    (rows,) = engine.fetch(build_query(engine, condition, *values, whole_bytes=whole_bytes, blobs=blobs))
    return parse(rows)


def is_expired(engine: Engine, ended: float | None, now: float) -> bool:
    """Whether a job that ended at this time is no longer kept."""
    return ended is not None and ended + engine.settings.jobs_s <= engine.now(now)


def release_usage(usage: Usage, row: JobRow) -> None:
    """Remove a job from the counters."""
    usage.count_jobs(row.tenant, -1, -row.size, row.needs if row.ended is None else None)


def drop(engine: Engine, rows: Sequence[JobRow]) -> None:
    """Delete jobs without a trace."""
    if pending := [row.seq for row in rows if row.ended is None]:
        engine.execute("DELETE FROM sent WHERE job IN ?", (pending,))
    if rows:
        engine.execute("DELETE FROM jobs WHERE seq IN ?", ([row.seq for row in rows],))
    for row in rows:
        release_usage(engine.usage, row)
