"""Decides which jobs of a batch are added, and at which turns, as if they came one after the other.

Each job has a number, its turn, and the lowest runs next. A tenant's turns are `STEP / share` apart, and
start at the turn of the job that was claimed last. So tenants are served in proportion to their shares,
however many jobs one of them has, and the order survives a restart (start-time fair queuing).
"""

from __future__ import annotations

from collections.abc import Sequence

import attrs

from cluster.config.tokens import OWNER
from cluster.gateway.store import callbacks, job_rows, uploads
from cluster.gateway.store.engine import Engine, Topic
from cluster.gateway.store.eviction import Evictor
from cluster.gateway.store.job_rows import JobRow
from cluster.gateway.store.records import (
    LARGE,
    Addition,
    CallbackState,
    JobRecord,
    NewJob,
    Rejection,
    pack,
)
from cluster.gateway.store.retention import fetch_after_purge
from cluster.gateway.store.statements import Query, Row, Rows

STEP = 1_000_000
"""Distance between the turns of a tenant with a share of one."""

_LAST_TURN = "SELECT tenant, turn FROM jobs WHERE ended IS NULL AND tenant = ? ORDER BY turn DESC LIMIT 1"

_COLUMNS = (
    "id TEXT, tenant TEXT, share INTEGER, key TEXT, digest TEXT, needs TEXT, turn INTEGER, size INTEGER,"
    " created REAL, accepted INTEGER, label TEXT"
)
_INSERT = (
    "INSERT INTO jobs (id, tenant, share, key, digest, needs, turn, size, created, accepted, label)"
    " SELECT * FROM given"
)
_INSERT_BLOBS = "INSERT INTO {} SELECT (SELECT seq FROM jobs WHERE id = given.job), data FROM given"


def add_jobs(engine: Engine, additions: Sequence[Addition]) -> list[JobRecord | Rejection]:
    """Return for each addition the new job, the job that has its key, or why it is refused."""
    if not additions:
        return []
    batch = _Batch(engine, len(additions))
    batch.read(additions)
    results = [batch.decide(addition) for addition in additions]
    batch.write()
    return results


class _Batch:
    """The rows that the decisions need, and those that they add."""

    def __init__(self, engine: Engine, size: int) -> None:
        self._engine = engine
        self._usage = engine.usage
        self._evictor = Evictor(engine, size)
        self._last_turns: dict[str, int] = {}
        self._stored_by_key: dict[str | None, JobRow] = {}
        self._added_by_key: dict[str, JobRecord] = {}
        self._added: list[Addition] = []
        self._rows: list[Row] = []
        self._accepted: list[str] = []
        """The pending jobs that a retry has queued, so that they can no longer be refused."""

    def read(self, additions: Sequence[Addition]) -> None:
        engine = self._engine
        now = max(addition.now for addition in additions)
        tenants = {addition.job.tenant for addition in additions}
        queries = [Query(_LAST_TURN, (tenant,)) for tenant in tenants]
        keys = [addition.job.key for addition in additions if addition.job.key]
        keys += [key.removeprefix(OWNER) for key in keys if key.startswith(OWNER)]
        if keys:
            queries.append(job_rows.build_query(engine, "key IN ?", keys, whole_bytes=LARGE))
        results = fetch_after_purge(engine, now, queries)
        with_keys = job_rows.parse(results.pop()) if keys else []
        for rows in results:
            self._last_turns.update(rows)
        if with_keys:
            engine.require_replication()
        expired = []
        for row in with_keys:
            if job_rows.is_expired(engine, row.ended, now):
                expired.append(row)
            else:
                self._stored_by_key[row.key] = row
        job_rows.drop(engine, expired)

    def decide(self, addition: Addition) -> JobRecord | Rejection:
        job = addition.job
        if (earlier := self._find_earlier(job)) is not None:
            if not addition.at_once and earlier.ended is None and job.digest == earlier.digest:
                self._accepted.append(earlier.id)
            return earlier
        ahead = 0 if addition.at_once else self._estimate_ahead(job, addition.ahead_max)
        if ahead > addition.ahead_max:
            return Rejection(self._usage.stored.jobs.held, ahead)
        size = job.size
        pending = self._usage.pending
        is_within_quota = pending.jobs.admits(job.tenant) and pending.bytes.admits(job.tenant, size)
        if not is_within_quota or not self._evictor.make_room(job.tenant, 1, size):
            return Rejection(self._usage.stored.jobs.held)
        return self._admit(addition, size)

    def write(self) -> None:
        execute = self._engine.execute
        jobs = [addition.job for addition in self._added]
        programs = [(job.id, pack(job.spec)) for job in jobs]
        notes = [(job.id, job.note) for job in jobs if job.note]
        self._evictor.flush()
        execute(_INSERT, Rows(_COLUMNS, self._rows))
        execute(_INSERT_BLOBS.format("orders"), Rows("job TEXT, data BLOB", programs))
        execute(_INSERT_BLOBS.format("notes"), Rows("job TEXT, data BLOB", notes))
        uploads.pin(execute, jobs)
        callbacks.add(execute, jobs)
        if self._accepted:
            execute("UPDATE jobs SET accepted = 1 WHERE id IN ?", (self._accepted,))
        running = [addition.job.id for addition in self._added if addition.at_once]
        if running:
            self._engine.acquire(running)
        if len(running) < len(jobs):
            self._engine.notify(Topic.QUEUED)

    def _find_earlier(self, job: NewJob) -> JobRecord | None:
        """Return the job that has this job's key.

        The owner's retry also finds a job that was sent without the token, if it has the same program.
        Another program is no conflict, or anybody could use up the owner's keys.
        """
        found = self._find_by_key(job.key)
        if found is not None or not job.key.startswith(OWNER):
            return found
        found = self._find_by_key(job.key.removeprefix(OWNER))
        return found if found is not None and found.digest == job.digest and not found.deleted else None

    def _find_by_key(self, key: str) -> JobRecord | None:
        if key in self._added_by_key:
            return attrs.evolve(self._added_by_key[key], new=False)
        row = self._stored_by_key.get(key)
        if row is None or row.seq in self._evictor.evicted:
            return None
        return row.to_record()

    def _estimate_ahead(self, job: NewJob, ahead_max: float) -> float:
        """Return how many jobs run before a new one; an upper bound, unless that exceeds `ahead_max`."""
        pending = self._usage.pending.jobs
        if pending.held <= ahead_max:
            return pending.held
        own = pending.get_held(job.tenant)
        turns = own // job.share + 1
        return own + sum(min(count, turns) for other, count in pending.holders.items() if other != job.tenant)

    def _take_turn(self, job: NewJob) -> int:
        turn = self._usage.clock
        if job.tenant in self._last_turns:
            turn = max(turn, self._last_turns[job.tenant] + STEP // job.share)
        self._last_turns[job.tenant] = turn
        return turn

    def _admit(self, addition: Addition, size: int) -> JobRecord:
        job = addition.job
        needs = job.needs
        is_accepted = not addition.at_once
        identity = (job.id, job.tenant, job.share, job.key or None, job.digest)
        self._rows.append(
            (*identity, needs, self._take_turn(job), size, job.created, int(is_accepted), job.label)
        )
        self._added.append(addition)
        self._usage.count_jobs(job.tenant, 1, size, needs)
        record = JobRecord(
            id=job.id,
            tenant=job.tenant,
            digest=job.digest,
            created=job.created,
            size=size,
            note=job.note,
            accepted=is_accepted,
            new=True,
            label=job.label,
            callback_state=CallbackState.PENDING if job.callback else None,
            lease=1 if addition.at_once and self._engine.is_shared else 0,
        )
        if job.key:
            self._added_by_key[job.key] = record
        return record
