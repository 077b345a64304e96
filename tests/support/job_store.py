"""Builders and checks for tests of the job store, on either database."""

from __future__ import annotations

import hashlib
from collections.abc import Sequence
from typing import Any

from cluster.config import GatewaySettings
from cluster.gateway.store.listing import START, JobFilter
from cluster.gateway.store.records import (
    JobRecord,
    JobSpec,
    NewJob,
    Rejection,
    StoredResult,
)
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
        return [jobs.add(one, 0, 1000, at_once=at_once) for one in new]


def perform(jobs: JobStore, works: Sequence[Work]) -> list[Any]:
    """Return the results of work that is queued together and may not wait; errors are `Failure`s."""
    completions: list[Completion] = []
    requests = [StoreRequest(work, 0, 0, lambda _result: None) for work in works]
    WorkQueue(jobs, lambda: 0, completions.extend).run(requests)
    return [result for _request, result in completions]


def claim(jobs: JobStore, number: int = 1000, size: int = 10**9, **most: int) -> list[str]:
    with jobs.transaction():
        return [due.record.id for due in jobs.claim(number, size, most)]


def ended(jobs: JobStore, name: str, tenant: str = "", size: int = 0, at: float = 1) -> None:
    add(jobs, job(name, tenant), at_once=True)
    with jobs.transaction():
        assert jobs.end(name, ending(size), at)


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
        running, waiting = jobs.claim(9, 10**6, {})
        program = Program((Source("A.java", "class A {}"),), sharing=Sharing.OFF)
        assert running.spec == JobSpec(program, progress=True, slots=2)
        (upload,) = waiting.spec.program.uploads
        assert jobs.file_sizes("ann", [upload.sha256], now) == {upload.sha256: 7}
        assert jobs.read_files([upload.sha256]) == [b"\0\xffinput"]
        assert all(jobs.end(name, ending(), now) for name in ("running", "waiting"))
    found = add(jobs, job("x", key="ann\nk1"), job("y", key="bob\nk2"), job("new"))
    assert [(one.id, one.deleted) for one in found] == [
        ("finished", False),
        ("deleted", True),
        ("new", False),
    ]
    jobs.validate()
