"""Takes the next jobs from the queue, in the order of their turns (`admission`)."""

from __future__ import annotations

from collections.abc import Mapping, Sequence

import attrs

from cluster.errors import StorageError
from cluster.gateway.store import job_rows
from cluster.gateway.store.engine import Engine
from cluster.gateway.store.job_rows import ANY_SIZE, JobRow
from cluster.gateway.store.records import LARGE, ClaimedJob, unpack_spec

_HEADS = (
    "ended IS NULL AND needs = ? AND (SELECT job FROM sent WHERE job = seq) IS NULL"
    " ORDER BY turn, seq LIMIT ?"
)


@attrs.frozen
class ClaimedJobs:
    """The jobs to run now; `is_drained` if no other job is queued."""

    jobs: list[ClaimedJob]
    is_drained: bool


def claim_jobs(engine: Engine, number: int, size: int, kind_max: Mapping[str, int]) -> ClaimedJobs:
    """Return the next jobs to run; they are not returned again unless they are requeued.

    Args:
        number: the maximum number of jobs.
        size: their maximum bytes; the first job is returned whatever its size.
        kind_max: lower maxima for some kinds of jobs (`NewJob.needs`).
    """

    def read_heads(kinds: set[str]) -> list[JobRow]:
        whole_bytes = min(LARGE, size // max(1, number * len(kinds)))
        queries = []
        for kind in kinds:
            limit = min(number, kind_max.get(kind, number))
            if not limit:
                continue
            queries.append(
                job_rows.build_query(engine, _HEADS, kind, limit, whole_bytes=whole_bytes, blobs="orders")
            )
        found = []
        for rows in engine.fetch(*queries):
            found += job_rows.parse(rows)
        return found

    # A transaction's first round trip also brings the kinds that other gateways have added.
    known_kinds = set(engine.usage.kinds)
    heads = read_heads(known_kinds)
    heads += read_heads(engine.usage.kinds.keys() - known_kinds)
    heads.sort(key=lambda row: (row.turn, row.seq))
    chosen = _take_within(heads[:number], size)
    is_drained = not kind_max and len(chosen) == len(heads) < number
    if not chosen:
        return ClaimedJobs([], is_drained)
    chosen = _load_large(engine, chosen)
    engine.acquire([row.id for row in chosen])
    engine.usage.clock = max(engine.usage.clock, chosen[-1].turn)
    return ClaimedJobs([_decode(engine, row) for row in chosen], is_drained)


def _take_within(rows: Sequence[JobRow], size: int) -> list[JobRow]:
    taken: list[JobRow] = []
    for row in rows:
        size -= row.size
        if taken and size < 0:
            break
        taken.append(row)
    return taken


def _load_large(engine: Engine, rows: list[JobRow]) -> list[JobRow]:
    large = [row.seq for row in rows if not row.is_whole]
    if not large:
        return rows
    loaded = job_rows.select(engine, "seq IN ?", large, whole_bytes=ANY_SIZE, blobs="orders")
    by_seq = {row.seq: row for row in loaded}
    return [by_seq.get(row.seq, row) for row in rows]


def _decode(engine: Engine, row: JobRow) -> ClaimedJob:
    if engine.is_shared:
        row = row._replace(lease=row.lease + 1)  # it was read before `acquire`
    try:
        spec = unpack_spec(row.blob or b"")
    except StorageError:
        spec = None
    return ClaimedJob(row.to_record(), row.needs, spec)
