"""Takes the next jobs from the queue, in the order of their turns (`admission`)."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterable, Mapping, Sequence
from typing import NamedTuple

import attrs

from cluster.errors import StorageError
from cluster.gateway.store import job_rows
from cluster.gateway.store.engine import Engine
from cluster.gateway.store.job_rows import ANY_SIZE, JobRow
from cluster.gateway.store.records import LARGE, ClaimedJob, JobRecord, unpack_spec
from cluster.gateway.store.usage import Usage

_QUEUED = "ended IS NULL AND (SELECT job FROM sent WHERE job = seq) IS NULL ORDER BY turn, seq LIMIT ?"
_HEADS = f"needs = ? AND {_QUEUED}"
_TENANT_HEADS = f"tenant || ' ' || needs = ? AND {_QUEUED}"


@attrs.frozen
class Room:
    """How many jobs of a tenant may be claimed, and of which kinds none."""

    free: int
    full_kinds: frozenset[str] = frozenset()


class _Search(NamedTuple):
    """A query for the first jobs in a range of an index."""

    condition: str
    key: str
    limit: int


@attrs.frozen
class _Limits:
    """See `claim_jobs`."""

    number: int
    kind_max: Mapping[str, int]
    rooms: Mapping[str, Room]

    def count_free(self, tenant: str, kind: str) -> int:
        room = self.rooms.get(tenant)
        if room is None:
            return self.number
        return 0 if kind in room.full_kinds else room.free

    def plan_searches(self, usage: Usage) -> set[_Search]:
        """Return one search for each kind, or one for each tenant if that would meet a blocked backlog."""
        searches = set()
        for kind in usage.kinds:
            limit = min(self.number, self.kind_max.get(kind, self.number))
            free = {tenant: self.count_free(tenant, kind) for tenant in usage.pending.jobs.holders}
            if all(free.values()):
                searches.add(_Search(_HEADS, kind, min(limit, sum(free.values()))))
                continue
            for tenant, count in free.items():
                searches.add(_Search(_TENANT_HEADS, f"{tenant} {kind}", min(limit, count)))
        return searches

    def choose(self, heads: Iterable[JobRow]) -> list[JobRow]:
        """Return the first jobs that are within all limits."""
        tenants: Counter[str] = Counter()
        kinds: Counter[str] = Counter()
        chosen = []
        for row in sorted(heads, key=lambda row: (row.turn, row.seq)):
            has_room = tenants[row.tenant] < self.count_free(row.tenant, row.needs)
            if has_room and kinds[row.needs] < self.kind_max.get(row.needs, self.number):
                tenants[row.tenant] += 1
                kinds[row.needs] += 1
                chosen.append(row)
        return chosen[: self.number]


@attrs.frozen
class ClaimedJobs:
    """The jobs to run now; `is_drained` if no other job is queued."""

    jobs: list[ClaimedJob]
    is_drained: bool


def list_acquired(result: object) -> list[str]:
    """Return the jobs that the receiver of some work's result must run: claimed, or added `at_once`."""
    if isinstance(result, ClaimedJobs):
        return [job.record.id for job in result.jobs]
    if isinstance(result, JobRecord) and result.new and not result.accepted:
        return [result.id]
    return []


def claim_jobs(
    engine: Engine, number: int, size: int, kind_max: Mapping[str, int], rooms: Mapping[str, Room]
) -> ClaimedJobs:
    """Return the next jobs to run; they are not returned again unless they are requeued.

    Args:
        number: the maximum number of jobs.
        size: their maximum bytes; the first job is returned whatever its size.
        kind_max: lower maxima for some kinds of jobs (`NewJob.needs`).
        rooms: lower maxima for some tenants.
    """
    limits = _Limits(number, kind_max, rooms)
    found = _search(engine, limits.plan_searches(engine.usage), size)
    # A transaction's first round trip also brings the kinds and tenants that other gateways have added.
    found |= _search(engine, limits.plan_searches(engine.usage) - found.keys(), size)
    heads = {row.seq: row for rows in found.values() for row in rows}
    chosen = _take_within(limits.choose(heads.values()), size)
    has_seen_all = all(len(rows) < search.limit for search, rows in found.items())
    is_drained = not kind_max and has_seen_all and len(chosen) == len(heads)
    if not chosen:
        return ClaimedJobs([], is_drained)
    chosen = _load_large(engine, chosen)
    engine.acquire([row.id for row in chosen])
    engine.usage.clock = max(engine.usage.clock, chosen[-1].turn)
    return ClaimedJobs([_decode(engine, row) for row in chosen], is_drained)


def _search(engine: Engine, searches: set[_Search], size: int) -> dict[_Search, list[JobRow]]:
    """Perform searches in one round trip, which brings at most `size` bytes of programs."""
    needed = [search for search in searches if search.limit]
    rows_max = sum(search.limit for search in needed)
    whole_bytes = min(LARGE, size // max(1, rows_max))
    queries = [
        job_rows.build_query(engine, *search, whole_bytes=whole_bytes, blobs="orders") for search in needed
    ]
    results = dict(zip(needed, engine.fetch(*queries), strict=True))
    return {search: job_rows.parse(results.get(search, ())) for search in searches}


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
    return ClaimedJob(row.to_record(), row.needs, spec, row.share)
