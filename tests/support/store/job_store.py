"""Builders and checks for tests of the job store, on either database."""

from __future__ import annotations

import copy
import hashlib
from collections.abc import Sequence
from typing import Any

from cluster.config import GatewaySettings
from cluster.gateway.store.engine import WriteRefused
from cluster.gateway.store.listing import START, JobFilter
from cluster.gateway.store.records import (
    Addition,
    Ending,
    JobRecord,
    JobSpec,
    NewJob,
    Rejection,
    StoredResult,
)
from cluster.gateway.store.statements import is_write
from cluster.gateway.store.store import JobStore
from cluster.gateway.store.work_queue import Completion, StoreRequest, Work, WorkQueue
from cluster.wire.jobs import JobResult, Options, Program, Run, Sharing, Source, Verdict

SETTINGS = GatewaySettings(jobs_max=60, jobs_bytes=400_000, jobs_s=100)
NO_EXPIRY = GatewaySettings(jobs_s=10**10)


def job(
    name: str, tenant: str = "", *, share: int = 1, size: int = 0, key: str = "", java: int = 0
) -> NewJob:
    program = Program((Source("", "x" * size),), options=Options(java=java))
    return NewJob(name, tenant, share, key, f"digest of {size}", 0.0, JobSpec(program))


def hash_of(data: bytes) -> str:
    return hashlib.sha256(data).hexdigest()


def ending(size: int = 0) -> StoredResult:
    return StoredResult(JobResult(Verdict.OK, runs=(Run(Verdict.OK, stdout=b"x" * size),)))


def add(jobs: JobStore, *new: NewJob, at_once: bool = False) -> list[JobRecord | Rejection]:
    with jobs.transaction():
        return jobs.add_all([Addition(added, 0, 1000, at_once) for added in new])


def add_one(jobs, new, now, ahead_max, *, at_once):
    """Add a job in the caller's transaction."""
    return jobs.add_all([Addition(new, now, ahead_max, at_once)])[0]


def end_one(jobs, name, result, now):
    """Store a result in the caller's transaction."""
    return jobs.end_all([Ending(name, result, now)])[0]


def perform(jobs: JobStore, works: Sequence[Work]) -> list[Any]:
    """Return the results of work that is queued together and may not wait; errors are `Failure`s."""
    completions: list[Completion] = []
    requests = [StoreRequest(work, 0, 0, lambda _result: None) for work in works]
    queue = WorkQueue(jobs, lambda: 0, completions.extend)
    queue.add(requests)
    queue.run()
    return [result for _request, result in completions]


class _ReadOnlyEngine:
    def __init__(self, engine):
        self._engine = engine

    def __getattr__(self, name):
        return getattr(self._engine, name)

    def execute(self, statement, parameters=()):
        if is_write(statement):
            raise WriteRefused
        return self._engine.execute(statement, parameters)


def refuse_writes(jobs):
    """Return the store as a lane that reads has it."""
    reader = copy.copy(jobs)  # keeps what a test has patched
    reader.__init__(_ReadOnlyEngine(jobs.engine))
    return reader


def claim(jobs: JobStore, number: int = 1000, size: int = 10**9, **most: int) -> list[str]:
    with jobs.transaction():
        return [due.record.id for due in jobs.claim(number, size, most).jobs]


def ended(jobs: JobStore, name: str, tenant: str = "", size: int = 0, at: float = 1) -> None:
    add(jobs, job(name, tenant), at_once=True)
    with jobs.transaction():
        assert end_one(jobs, name, ending(size), at)


def check_release_0_2_1(jobs: JobStore) -> None:
    """The recorded stores have a finished, a deleted, a running and a waiting job, and an upload."""
    now = 1_700_000_001.0
    with jobs.transaction():
        finished = jobs.find("finished", now)
        assert (finished.tenant, finished.note, finished.label) == ("ann", b"note", "exam")
        assert finished.result.outcome.runs == (Run(Verdict.OK, stdout=b"hello\xff"),)
        assert [(one.job, one.url) for one in jobs.claim_callbacks(9, now, 1).due] == [
            ("finished", "http://localhost/done")
        ]
        listed = jobs.list_page(JobFilter(), START, 9, now).jobs
        assert [one.id for one in listed] == ["waiting", "running", "finished"]
        running, waiting = jobs.claim(9, 10**6, {}).jobs
        program = Program((Source("A.java", "class A {}"),), sharing=Sharing.OFF)
        assert running.spec == JobSpec(program, progress=True, slots=2)
        (upload,) = waiting.spec.program.uploads
        assert jobs.file_sizes("ann", [upload.sha256], now) == {upload.sha256: 7}
        assert jobs.read_files([upload.sha256]) == [b"\0\xffinput"]
        assert all(end_one(jobs, name, ending(), now) for name in ("running", "waiting"))
    found = add(jobs, job("x", key="ann\nk1"), job("y", key="bob\nk2"), job("new"))
    assert [(one.id, one.deleted) for one in found] == [
        ("finished", False),
        ("deleted", True),
        ("new", False),
    ]
    jobs.validate()
