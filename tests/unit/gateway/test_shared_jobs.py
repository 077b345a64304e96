"""A gateway that shares its jobs with others: what becomes of them there is told here."""

from __future__ import annotations

from collections.abc import Sequence
from pathlib import Path
from typing import Any

import pytest

from twisted.internet.defer import Deferred

from cluster.core.events import RequestAbandoned
from cluster.core.jobs.gateway.output_assembler import Restarted
from cluster.errors import StorageError
from cluster.gateway.jobs.leases import LOOK_S, RENEW_S, STUCK_S, Leases
from cluster.gateway.jobs.shared_jobs import SharedJobs
from cluster.gateway.jobs.storage.records import JobRecord, StoredResult
from cluster.gateway.jobs.storage.retries import PAUSE_S
from cluster.gateway.jobs.storage.sqlite import SqliteJobs
from cluster.gateway.jobs.storage.store import Ownership
from cluster.gateway.jobs.stored_job import StoredJob
from cluster.wire.jobs import Outcome, Refusal, Verdict
from tests.support.deferreds import assert_no_result, success_result_of
from tests.unit.gateway.fakes import InlineStore, returned
from tests.unit.gateway.test_jobs import SETTINGS, Scene


class OfSeveral(SqliteJobs):
    """A database in which another gateway may have a job, or end it."""

    elsewhere: frozenset[str] = frozenset()
    renewed = 0
    interrupted = 0
    away = False

    def renew(self) -> None:
        self.renewed += 1

    def interrupt(self) -> None:
        self.interrupted += 1

    def look(self, jobs: Sequence[str]) -> dict[str, Ownership]:
        return {job: self._place(job) for job in jobs}

    def _place(self, job: str) -> Ownership:
        row = self._row("id", job)
        if row is None or row.deleted or row.ended is not None:
            return Ownership.ENDED
        return Ownership.ELSEWHERE if job in self.elsewhere else Ownership.LOCAL

    def end(self, job: str, ending: StoredResult, now: float) -> bool:
        if self.away:
            raise StorageError("away")
        return job not in self.elsewhere and super().end(job, ending, now)


class Shared(Scene):
    """One of several gateways."""

    def __init__(self) -> None:
        super().__init__()
        self.database = OfSeveral(Path(":memory:"), SETTINGS)
        self.store = InlineStore(self.database)
        now = self.clock.seconds
        jobs = SharedJobs(
            self.requests, self.store, self.clock, now, lambda: self.slots, 1000, SETTINGS.jobs_s
        )
        self.jobs = jobs
        jobs.start()
        self.leases = Leases(self.store, self.database, jobs, self.clock)
        self.leases.start()

    def taken_over(self, job: StoredJob) -> None:
        self.database.elsewhere = frozenset({job.id})

    def ended_elsewhere(self, job: StoredJob, outcome: Outcome) -> None:
        with self.database.transaction():
            assert SqliteJobs.end(self.database, job.id, StoredResult(outcome), self.clock.seconds())


@pytest.fixture
def scene() -> Shared:
    return Shared()


def test_a_client_is_told_what_another_gateway_has_found(scene: Shared) -> None:
    """The run here is let go, and its outcome does not count."""
    job = scene.send()
    waits = job.wait()
    scene.taken_over(job)
    scene.clock.advance(LOOK_S)
    (let_go,) = (event for event in scene.events if isinstance(event, RequestAbandoned))
    assert let_go.request == scene.arrived(job.id).request
    assert_no_result(waits)
    scene.ended_elsewhere(job, returned(b"there"))
    scene.clock.advance(LOOK_S)
    success_result_of(waits)
    assert job.answered is not None
    assert job.answered.result == returned(b"there")


def test_a_job_that_was_deleted_at_another_gateway_is_cancelled_here(scene: Shared) -> None:
    job = scene.send()
    waits = job.wait()
    with scene.database.transaction():
        scene.database.delete(job.id, 0)
    scene.clock.advance(LOOK_S)
    success_result_of(waits)
    assert job.answered is not None
    assert isinstance(job.answered.result, Outcome)
    assert job.answered.result.verdict is Verdict.CANCELLED
    assert any(isinstance(event, RequestAbandoned) for event in scene.events)


def test_a_request_that_another_gateway_was_refused_is_refused_here(scene: Shared) -> None:
    """Two requests with one key came to two gateways at once."""
    job = scene.run()
    waits = job.wait()
    with scene.database.transaction():
        scene.database.forget(job.id)
    scene.clock.advance(LOOK_S)
    success_result_of(waits)
    assert job.answered is not None
    assert isinstance(job.answered.result, Refusal)


def test_no_outcome_is_told_before_it_is_stored(scene: Shared) -> None:
    """Another gateway may have the job by the time that the database is back."""
    job = scene.send()
    waits = job.wait()
    scene.database.away = True
    scene.end(job)
    assert_no_result(waits)
    scene.database.away = False
    scene.clock.advance(PAUSE_S)
    success_result_of(waits)


def test_the_id_of_a_job_with_a_key_is_the_same_at_all_gateways() -> None:
    assert Shared().send(key="k").id == Shared().send(key="k").id != Scene().send(key="k").id


def test_a_server_that_does_not_answer_is_left_after_a_while(scene: Shared) -> None:
    class Stuck(InlineStore):
        def do(self, work: object) -> Deferred[Any]:
            del work
            return Deferred()

    assert isinstance(scene.jobs, SharedJobs)
    Leases(Stuck(scene.database), scene.database, scene.jobs, scene.clock).start()
    scene.clock.advance(STUCK_S - 1)
    assert scene.database.interrupted == 0
    scene.clock.advance(1)
    assert scene.database.interrupted == 1


def test_a_reader_of_events_who_comes_from_the_last_gateway_is_told_that_the_run_is_told_anew(
    scene: Shared,
) -> None:
    """The numbers of events rise with each lease."""
    first, second = (
        scene.jobs._job(JobRecord(name, "", "", 0, 0, lease=lease)).log
        for name, lease in (("a", 1), ("b", 2))
    )
    entry = second.after(second.seen(first._last + 50))
    assert entry is not None
    assert isinstance(entry.happening, Restarted)


def test_the_lease_is_renewed_and_jobs_of_others_are_looked_for_until_the_end(scene: Shared) -> None:
    before = scene.database.renewed
    scene.clock.pump([RENEW_S] * 3)
    assert scene.database.renewed == before + 3
    scene.leases.stop()
    scene.clock.advance(10 * RENEW_S)
    assert scene.database.renewed == before + 3
