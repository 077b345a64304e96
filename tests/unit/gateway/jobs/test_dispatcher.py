"""Which jobs go to the core, how many, and what becomes of those that are refused (W4)."""

from __future__ import annotations

import hashlib
from unittest.mock import patch

import pytest

from twisted.internet.defer import Deferred, fail

from cluster.core.events import RequestArrived
from cluster.errors import StorageError
from cluster.gateway import backlog_window
from cluster.gateway.core_bridge import SubmitOptions
from cluster.gateway.jobs import dispatcher
from cluster.gateway.jobs.dispatcher import GROWTH_S, QUEUE_S, RECENT_S, SPARE_S, TENANT
from cluster.gateway.jobs.jobs import JobRequest
from cluster.gateway.jobs.stored_job import StoredJob
from cluster.gateway.store.retries import RETRY_S
from cluster.limits import TENANT_MAX, Limits
from cluster.wire.jobs import (
    Input,
    JobResult,
    Options,
    Program,
    Refusal,
    RefusalReason,
    Source,
    TestVerdict,
    UnitTest,
    UnitTests,
    Upload,
    Verdict,
)
from tests.support.gateway import jobs_scene
from tests.support.gateway.fake_gateway import report_long
from tests.support.gateway.jobs_scene import Scene, result


def send(scene: Scene, java: int = 0) -> StoredJob:
    program = Program((Source("", "class A {}"),), options=Options(java=java))
    return result(scene.jobs.send(JobRequest(program)))


def sent(scene: Scene) -> list[str]:
    """The jobs that the core was given so far, in order."""
    return [event.job_id for event in scene.events if isinstance(event, RequestArrived)]


def refused(reason: RefusalReason, retry_after_s: float = 2.0) -> Refusal:
    return Refusal(reason, "no", retry_after_s)


def test_the_core_has_two_jobs_for_each_slot() -> None:
    scene = Scene(slots=2)
    jobs = [send(scene) for _ in range(10)]
    assert sent(scene) == [job.id for job in jobs[:4]]
    scene.end(jobs[2])
    assert sent(scene) == [job.id for job in jobs[:5]]


def delay_claims(scene, seconds):
    claim = scene.store.database.claim

    def claim_slowly(*limits):
        claimed = claim(*limits)
        scene.clock.rightNow += seconds if claimed.jobs else 0
        return claimed

    scene.store.database.claim = claim_slowly


@pytest.mark.parametrize(("run_s", "width"), [(0.001, 3), (0.1, 2)])
def test_only_a_job_that_ends_sooner_than_a_claim_widens_the_window(run_s, width):
    scene = Scene(slots=1)
    delay_claims(scene, 0.02)
    scene.jobs._dispatcher.stop()
    jobs = [send(scene) for _ in range(10)]
    scene.jobs.start()
    scene.clock.advance(run_s)
    scene.end(jobs[0])
    assert sent(scene) == [job.id for job in jobs[: 1 + width]]


def test_window_narrows_again_soon_after_quick_jobs():
    scene = Scene(slots=1)
    delay_claims(scene, 0.02)
    for _ in range(5):
        scene.end(send(scene))
    scene.clock.advance(2 * RECENT_S)
    for _ in range(10):
        send(scene)
    assert len(sent(scene)) == 5 + 2


def test_job_reclaimed_after_a_lost_lease_is_not_sent_twice() -> None:
    scene = Scene()
    job = send(scene)
    scene.store.database.engine.execute("DELETE FROM sent")
    scene.jobs.wake()
    assert sent(scene) == [job.id]
    scene.end(job)
    assert (scene.jobs.store.totals().ended, len(scene.jobs._dispatcher)) == (1, 0)


def test_new_workers_get_jobs_while_all_others_are_busy() -> None:
    scene = Scene(slots=1)
    for _ in range(10):
        send(scene)
    scene.slots = 3
    scene.clock.advance(GROWTH_S)
    assert len(sent(scene)) == 6


def test_c5_a_stored_job_uses_the_caches_of_its_own_tenant() -> None:
    scene = Scene()
    request = JobRequest(Program((Source("", "class A {}"),)), SubmitOptions(tenant="ann"))
    arrived = scene.arrived(result(scene.jobs.send(request)).id)
    assert (arrived.tenant, arrived.owner) == ("@jobs/ann", "ann")


def test_a_job_runs_for_as_long_as_its_own_limits_allow() -> None:
    scene = Scene()
    limits = Limits(compile_s=10, wall_s=100)
    program = Program((Source("", "class A {}"),), inputs=(Input(),) * 9, limits=limits)
    job = result(scene.jobs.send(JobRequest(program)))
    arrived = scene.arrived(job.id)
    assert (arrived.tenant, arrived.queue_s, arrived.run_s) == ("@jobs/", QUEUE_S, 940)


@pytest.mark.parametrize(
    "method", ["@Test void sum%d() {}", "@Test public void testSum%d() {}", "void test%d() {}"]
)
def test_each_unit_test_may_run_into_its_limit(method: str) -> None:
    """A student's endless loop that all tests call costs points, and no retry."""
    scene = Scene()
    source = Source("ATest.java", f"class ATest {{ {' '.join(method % number for number in range(12))} }}")
    program = Program((Source("", "class A {}"),), unit_tests=UnitTests((source,)))
    job = result(scene.jobs.send(JobRequest(program)))
    assert scene.arrived(job.id).run_s == 10 + 12 * 10 + SPARE_S


@pytest.mark.parametrize(
    "reason",
    [RefusalReason.OVERLOADED, RefusalReason.NO_LEADER, RefusalReason.QUEUE_TIMEOUT, RefusalReason.STOPPING],
)
def test_cluster_wide_refusal_pauses_all_jobs(reason: RefusalReason) -> None:
    scene = Scene(slots=1)
    jobs = [send(scene) for _ in range(4)]
    scene.end(jobs[0], refused(reason))
    scene.clock.advance(1.9)
    assert len(sent(scene)) == 2
    scene.clock.advance(0.1)
    assert len(sent(scene)) == 3
    for _ in range(4):
        scene.end(scene.jobs._active[sent(scene)[-1]])
    assert sorted(sent(scene)) == sorted([*(job.id for job in jobs), jobs[0].id])


def test_unaccepted_kind_backs_off_and_blocks_no_other() -> None:
    """Of that kind one is retried at a time, with exponential backoff."""
    scene = Scene(slots=1)
    strange = [send(scene, java=99) for _ in range(6)]
    usual = [send(scene) for _ in range(3)]
    assert sent(scene) == [job.id for job in (*strange[:2], *usual[:2])]
    for job in strange[:2]:
        scene.end(job, refused(RefusalReason.NO_WORKER))
    for job in usual:
        scene.end(job)
    before = len(sent(scene))
    times = []
    for _ in range(200):
        scene.clock.advance(1)
        if len(sent(scene)) > before:
            times.append(scene.clock.seconds() - 1000)
            before = len(sent(scene))
            scene.end(scene.jobs._active[sent(scene)[-1]], refused(RefusalReason.NO_WORKER))
    assert times == [4, 12, 28, 60, 120, 180]
    scene.clock.advance(60)
    scene.end(scene.jobs._active[sent(scene)[-1]])
    assert len(sent(scene)) == before + 3, "a worker takes them: the others follow"


def test_a_job_that_no_worker_could_ever_take_ends_with_the_reason() -> None:
    scene = Scene()
    job = send(scene, java=99)
    scene.clock.advance(1001)
    scene.end(job, refused(RefusalReason.NO_WORKER))
    assert job.response is not None
    assert job.response.result == JobResult(Verdict.EXPIRED, "no")


def test_job_that_reaches_its_deadline_gets_three_attempts() -> None:
    """Its own limits end it before: workers or leaders were lost."""
    scene = Scene()
    job = send(scene)
    for _ in range(3):
        assert job.response is None
        scene.end(job, JobResult(Verdict.EXPIRED))
    assert job.response is not None
    assert len(sent(scene)) == 3


def test_refusals_use_none_of_a_jobs_attempts() -> None:
    scene = Scene()
    job = send(scene)
    for _ in range(3):
        scene.end(job, refused(RefusalReason.QUEUE_TIMEOUT))
        scene.clock.advance(2)
    for _ in range(3):
        assert job.response is None
        scene.end(job, JobResult(Verdict.EXPIRED))
    assert job.response is not None


@pytest.mark.parametrize(
    ("protected", "verdict", "runs"), [(True, "failed", 1), (True, "not_run", 2), (False, "failed", 2)]
)
def test_expired_job_is_not_rerun_after_a_protected_test_failed(protected, verdict, runs) -> None:
    scene = Scene()
    program = Program((Source("", "class A {}"),), unit_tests=UnitTests(protected=protected))
    job = result(scene.jobs.send(JobRequest(program)))
    scene.end(job, JobResult(Verdict.EXPIRED, unit_tests=(UnitTest("A", "a()", "a", TestVerdict(verdict)),)))
    assert len(sent(scene)) == runs


@pytest.mark.parametrize("uploaded", [True, False])
def test_reading_an_upload_is_retried_unless_it_is_missing(uploaded: bool) -> None:
    scene, name = Scene(), hashlib.sha256(b"data").hexdigest()
    if uploaded:
        scene.store.do(lambda database: database.put_file("", name, b"data", 0))
    program = Program((Source("", "class A {}"),), uploads=(Upload("stdin", name, size=4),))
    job = result(scene.jobs.send(JobRequest(program)))
    with patch.object(scene.store, "do", lambda _work: fail(StorageError("unreachable"))):
        scene.end(job, JobResult(Verdict.INTERNAL_ERROR, missing=(name,)))
        scene.clock.advance(RETRY_S)
    assert job.response is None
    scene.clock.advance(RETRY_S)
    if uploaded:
        assert scene.events[-1].program.contents == (b"data",)
    else:
        assert "upload it again" in job.response.result.message


def test_outcome_is_returned_and_its_failed_write_is_retried() -> None:
    scene = Scene()
    job = send(scene)
    do = scene.store.do
    scene.store.do = lambda _work: fail(StorageError("the disk is full"))  # type: ignore[method-assign]
    waiter: Deferred[None] = job.wait()
    scene.end(job)
    assert waiter.called
    scene.store.do = do  # type: ignore[method-assign]
    found = scene.store.database.find(job.id, 0)
    assert found is not None
    assert found.result is None
    scene.clock.advance(RETRY_S)
    found = scene.store.database.find(job.id, 0)
    assert found is not None
    assert found.result is not None


@pytest.mark.parametrize("step", ["scan", "longest_s"])
def test_job_ends_with_an_internal_error_if_its_preparation_fails(step, logged_failures):
    scene = Scene()
    owner = scene.jobs.requests.core if step == "scan" else dispatcher
    with patch.object(owner, step, lambda *_: fail(MemoryError()) if step == "scan" else 1 / 0):
        job = send(scene)
    assert job.response.result.verdict is Verdict.INTERNAL_ERROR
    assert len(logged_failures.take()) == 1


def test_job_that_comes_alone_causes_one_claim():
    scene = Scene()
    database = scene.store.database
    with patch.object(database, "claim", wraps=database.claim) as claim:
        scene.end(scene.send())
    assert claim.call_count == 1


@pytest.mark.parametrize("bound", ["LONG_MAX", "LONG_BYTES_MAX"])
def test_long_jobs_leave_the_window_up_to_a_bound(monkeypatch, bound):
    monkeypatch.setattr(backlog_window, bound, 3 if bound == "LONG_MAX" else 3 * Scene().send().size)
    scene = Scene(slots=1)
    jobs = [scene.send() for _ in range(9)]
    for job in jobs[:5]:
        report_long(scene.requests, scene.arrived(job.id), scene.arrived(job.id))
    assert len(sent(scene)) == 2 + 3
    scene.end(jobs[0])
    assert len(sent(scene)) == 6


def test_backlog_and_refusals_of_a_tenant_hold_up_no_other():
    scene = Scene(slots=1)
    backlog = [scene.send(tenant="ann") for _ in range(10)]
    first = scene.send(tenant="bob")
    scene.end(backlog[0], refused(RefusalReason.OVERLOADED))
    second = scene.send(tenant="bob")
    assert sent(scene) == [job.id for job in (*backlog[:2], first, second)]


def test_many_tenants_get_narrower_windows(monkeypatch):
    monkeypatch.setattr(backlog_window, "SHARED_PLACES", 8)
    scene = Scene(slots=2)
    for tenant in "abcd" * 4:
        scene.send(tenant=tenant)
    assert len(sent(scene)) == 8


def test_t8_each_tenants_jobs_wait_in_their_own_queue_with_its_share():
    scene = Scene()
    for letter, share in (("a", 1), ("b", 3)):
        options = SubmitOptions(tenant=letter.rjust(TENANT_MAX, "x"), share=share)
        result(scene.jobs.send(JobRequest(jobs_scene.program(), options)))
    first, second = scene.events
    assert first.tenant[:TENANT_MAX] != second.tenant[:TENANT_MAX]
    assert (first.share, second.share, first.patience_s) == (1, 3, backlog_window.PATIENCE_S)


def test_without_a_quantum_all_tenants_share_one_window_queue_and_pause():
    scene = Scene(slots=1, has_quantum=False)
    jobs = [scene.send(tenant=tenant) for tenant in "abc"]
    scene.end(jobs[0], refused(RefusalReason.OVERLOADED))
    assert [(each.tenant, each.owner) for each in scene.events] == [(TENANT, "a"), (TENANT, "b")]
    scene.clock.advance(2)
    assert len(sent(scene)) == 3
