"""A gateway that shares its jobs with others: it reports their results."""

from __future__ import annotations

from collections.abc import Sequence
from pathlib import Path

import pytest

from twisted.internet.defer import Deferred

from cluster.core.events import RequestAbandoned
from cluster.core.jobs.gateway.output_assembler import OutputReset
from cluster.errors import StorageError
from cluster.gateway.jobs.leases import HEAD_START_S, POLL_S, RENEW_S, Leases
from cluster.gateway.jobs.shared_jobs import ALL, SharedJobs
from cluster.gateway.jobs.stored_job import StoredJob
from cluster.gateway.store.engine import Topic
from cluster.gateway.store.records import JobRecord, Ownership, StoredResult, abbreviate_id
from cluster.gateway.store.retries import RETRY_S
from cluster.gateway.store.sqlite import SqliteEngine
from cluster.gateway.store.store import JobStore
from cluster.wire.jobs import JobResult, Refusal, Verdict
from tests.support.deferreds import assert_no_result, success_result_of
from tests.support.gateway.fake_gateway import InlineStore, returned
from tests.support.gateway.jobs_scene import SETTINGS, Scene
from tests.support.store import job_store
from tests.support.store.job_store import end_one


class FakeSharedEngine(SqliteEngine):
    """A database in which another gateway may own a job."""

    elsewhere: frozenset[str] = frozenset()
    renewed = 0
    unreachable = False

    def renew(self) -> None:
        self.renewed += 1

    def locate(self, jobs: Sequence[str]) -> dict[str, Ownership]:
        pending = {job for (job,) in self.execute("SELECT id FROM jobs WHERE ended IS NULL")}
        owners = dict.fromkeys(pending, Ownership.LOCAL)
        owners |= dict.fromkeys(pending & self.elsewhere, Ownership.ELSEWHERE)
        return {job: owners.get(job, Ownership.ENDED) for job in jobs}

    def owns(self, owner) -> bool:
        if self.unreachable:
            raise StorageError("unreachable")
        return not self.elsewhere


class Shared(Scene):
    """One of several gateways."""

    def __init__(self) -> None:
        super().__init__()
        self.engine = FakeSharedEngine(Path(":memory:"), SETTINGS)
        self.database = JobStore(self.engine)
        self.store = InlineStore(self.database)
        jobs = self.create_jobs(SharedJobs, ALL)
        self.jobs = jobs
        jobs.start()
        self.leases = Leases(self.store, self.engine, jobs, self.clock)
        self.leases.start()

    def taken_over(self, job: StoredJob) -> None:
        self.engine.elsewhere = frozenset({job.id})

    def ended_elsewhere(self, job: StoredJob, outcome: JobResult) -> None:
        elsewhere, self.engine.elsewhere = self.engine.elsewhere, frozenset()
        with self.database.transaction():
            assert end_one(self.database, job.id, StoredResult(outcome), self.clock.seconds())
        self.engine.elsewhere = elsewhere


@pytest.fixture
def scene() -> Shared:
    return Shared()


def test_client_gets_the_result_from_another_gateway(scene: Shared) -> None:
    """The local run is abandoned, and its outcome does not count."""
    job = scene.send()
    waits = job.wait()
    scene.taken_over(job)
    scene.clock.advance(POLL_S)
    (let_go,) = (event for event in scene.events if isinstance(event, RequestAbandoned))
    assert let_go.request == scene.arrived(job.id).request
    assert_no_result(waits)
    scene.ended_elsewhere(job, returned(b"there"))
    scene.clock.advance(POLL_S)
    success_result_of(waits)
    assert job.response is not None
    assert job.response.result == returned(b"there")


def test_a_job_that_was_deleted_at_another_gateway_is_cancelled_here(scene: Shared) -> None:
    job = scene.send()
    waits = job.wait()
    with scene.database.transaction():
        scene.database.delete_all([job.id], 0)
    scene.clock.advance(POLL_S)
    success_result_of(waits)
    assert job.response is not None
    assert isinstance(job.response.result, JobResult)
    assert job.response.result.verdict is Verdict.CANCELLED
    assert any(isinstance(event, RequestAbandoned) for event in scene.events)


def test_request_refused_at_another_gateway_is_refused_here(scene: Shared) -> None:
    """Two requests with one key came to two gateways at once."""
    job = scene.run()
    waits = job.wait()
    with scene.database.transaction():
        scene.database.refuse(job.id)
    scene.clock.advance(POLL_S)
    success_result_of(waits)
    assert job.response is not None
    assert isinstance(job.response.result, Refusal)


def test_no_outcome_is_returned_before_it_is_stored(scene: Shared) -> None:
    """Another gateway may have the job by the time that the database is back."""
    job = scene.send()
    waits = job.wait()
    scene.engine.unreachable = True
    scene.end(job)
    assert_no_result(waits)
    scene.engine.unreachable = False
    scene.clock.advance(RETRY_S)
    success_result_of(waits)


def test_the_id_of_a_job_with_a_key_is_the_same_at_all_gateways() -> None:
    assert Shared().send(key="k").id == Shared().send(key="k").id != Scene().send(key="k").id


def test_notification_brings_the_result_without_a_poll(scene):
    job = scene.send()
    waits = job.wait()
    scene.store.subscribers[Topic.ENDED]([abbreviate_id(job.id), "unknown"])
    assert_no_result(waits)
    scene.ended_elsewhere(job, returned(b"there"))
    scene.store.subscribers[Topic.ENDED]([abbreviate_id(job.id)])
    assert job.response.result == returned(b"there")


def test_notification_that_overtakes_a_lookup_is_not_lost(scene, monkeypatch):
    (pending,) = job_store.add(scene.database, job_store.job("a"), at_once=True)
    lookup = Deferred()
    with monkeypatch.context() as patch:
        patch.setattr(scene.store, "do", lambda _work: lookup)
        found = Deferred.fromCoroutine(scene.jobs.get("a"))
    scene.ended_elsewhere(pending, returned(b"there"))
    scene.store.subscribers[Topic.ENDED](["a"])
    lookup.callback(pending)
    assert success_result_of(found).response.result == returned(b"there")


def test_job_that_another_gateway_leaves_queued_is_claimed_after_its_head_start(scene):
    job_store.add(scene.database, job_store.job("a"))
    scene.store.subscribers[Topic.QUEUED]([])
    assert not scene.events
    scene.clock.advance(HEAD_START_S)
    assert scene.arrived("a")


def test_event_reader_from_the_previous_owner_gets_a_restart_event(
    scene: Shared,
) -> None:
    """The numbers of events rise with each lease."""
    first, second = (
        scene.jobs._job(JobRecord(name, "", "", 0, 0, lease=lease)).log
        for name, lease in (("a", 1), ("b", 2))
    )
    entry = second.after(second.seen(first._last + 50))
    assert entry is not None
    assert isinstance(entry.happening, OutputReset)


def test_lease_is_renewed_until_stop(scene: Shared) -> None:
    before = scene.engine.renewed
    scene.clock.pump([RENEW_S] * 3)
    assert scene.engine.renewed == before + 3
    scene.leases.stop()
    scene.clock.advance(10 * RENEW_S)
    assert scene.engine.renewed == before + 3
