"""The job store behaves the same on SQLite and on PostgreSQL: order, capacity, eviction."""

from __future__ import annotations

import attrs
import pytest

from cluster.errors import StorageError
from cluster.gateway.store.claims import Room
from cluster.gateway.store.probe import check_writable, read_backlog
from cluster.gateway.store.records import (
    JobRecord,
    JobSpec,
    Rejection,
)
from cluster.gateway.store.store import JobStore
from cluster.wire.jobs import Program, Source, UnitTests, Verdict
from tests.support.store.job_store import add, add_one, claim, end_one, ended, ending, job, perform


def test_id_with_a_nul_is_not_found(jobs: JobStore) -> None:
    with jobs.transaction():
        assert jobs.find("a\0b", 0) is None


def test_fair_queuing_follows_the_shares(jobs: JobStore) -> None:
    add(jobs, *(job(f"a{n}", "a") for n in range(9)))
    assert claim(jobs, 2) == ["a0", "a1"]
    add(jobs, *(job(f"b{n}", "b", share=2) for n in range(4)), job("c0", "c"))
    assert "".join(claim(jobs, 8)) == "b0c0b1a2b2b3a3a4"


def test_requeued_job_goes_behind_others(jobs: JobStore) -> None:
    add(jobs, *(job(f"a{n}") for n in range(4)))
    assert claim(jobs, 1) == ["a0"]
    with jobs.transaction():
        jobs.requeue("a0", 2)
    assert claim(jobs) == ["a1", "a0", "a2", "a3"]


def test_claims_are_limited_by_kind_and_size(jobs: JobStore) -> None:
    add(jobs, *(job(f"new{n}", java=99, size=100) for n in range(3)), job("usual"))
    kind = job("", java=99).needs
    assert claim(jobs, **{kind: 0}) == ["usual"]
    assert claim(jobs, **{kind: 1}) == ["new0"]
    assert claim(jobs, size=1) == ["new1"], "one at least, whatever its size"
    assert claim(jobs) == ["new2"]
    assert claim(jobs) == []


def kept(jobs: JobStore, *names: str) -> str:
    return "".join("+" if jobs.find(name, 1) else "-" for name in names)


def test_eviction_takes_the_oldest_results_of_the_largest_tenant(jobs: JobStore) -> None:
    ended(jobs, "good", "good", 50_000)
    for number in range(4):
        ended(jobs, f"greedy{number}", "greedy", 100_000, at=2 + number)
    assert kept(jobs, "good", "greedy0", "greedy1", "greedy2", "greedy3") == "+-+++"


def test_eviction_deletes_nothing_if_it_cannot_free_enough(jobs: JobStore) -> None:
    for tenant in "abc":
        ended(jobs, tenant, tenant, 120_000)
    (large,) = add(jobs, job("large", "d", size=150_000))
    assert isinstance(large, Rejection), "its tenant would use more than the victims"
    assert kept(jobs, "a", "b", "c") == "+++"


def test_batch_does_not_return_a_job_that_it_has_evicted_for_its_key(jobs):
    for name in "abc":
        add(jobs, job(name, key=name), at_once=True)
        with jobs.transaction():
            end_one(jobs, name, ending(120_000), 1)
    added = add(jobs, job("w", key="a"), job("large", size=100_000), job("x", key="a"), job("y", key="a"))
    assert [(record.id, record.new) for record in added] == [
        ("a", False),
        ("large", True),
        ("x", True),
        ("x", False),
    ]


def test_job_is_added_after_a_rejected_one_of_its_batch(jobs):
    for size, tenant in enumerate("abc", 120_000):
        ended(jobs, tenant, tenant, size)
    large, small = add(jobs, job("large", "d", size=190_000), job("small", "d", size=60_000))
    assert isinstance(large, Rejection)
    assert small.new
    assert kept(jobs, "a", "b", "c") == "++-"


def test_eviction_takes_the_oldest_result_after_a_rejected_job_of_its_batch(jobs):
    for number in range(4):
        ended(jobs, f"a{number}", "a", 55_000, at=2 + number)
    ended(jobs, "b", "b", 160_000)
    large, small = add(jobs, job("large", "c", size=163_000), job("small", "c", size=30_000))
    assert isinstance(large, Rejection), "two results free too little, and then its tenant would use most"
    assert small.new
    assert kept(jobs, "a0", "a1", "a2", "a3", "b") == "-++++"


def test_large_and_small_programs_of_one_batch_are_claimed_whole(jobs, monkeypatch):
    monkeypatch.setattr("cluster.gateway.store.statements.ARRAY_BYTES", 1000)
    new = [job(f"a{size}", size=size) for size in (1, 70_000, 2, 70_001)]
    add(jobs, *new)
    with jobs.transaction():
        claimed = jobs.claim(9, 10**9, {})
    assert [due.spec for due in claimed.jobs] == [added.spec for added in new]
    assert claimed.is_drained


def test_the_backlog_has_waiting_and_running_jobs(jobs: JobStore) -> None:
    add(jobs, *(attrs.evolve(job(name), created=at) for name, at in (("a", 5.0), ("b", 9.0), ("c", 7.0))))
    assert claim(jobs) == ["a", "b", "c"]
    for name, left in (("a", (2, 7.0)), ("c", (1, 9.0)), ("b", (0, None))):
        with jobs.transaction():
            end_one(jobs, name, ending(), 10)
            check_writable(jobs)
            assert read_backlog(jobs) == left


def test_pending_jobs_are_never_evicted_and_leave_capacity_for_others(jobs: JobStore) -> None:
    found = add(jobs, *(job(f"a{n}", "a") for n in range(31)), job("b", "b"))
    assert [isinstance(one, JobRecord) for one in found] == [True] * 30 + [False, True]
    (large,) = add(jobs, job("large", "c", size=300_000))
    assert isinstance(large, Rejection)
    assert len(claim(jobs)) == 31
    assert (jobs.totals().pending, jobs.totals().ended) == (31, 0)


def test_deleted_job_leaves_a_tombstone_with_its_key(jobs: JobStore) -> None:
    for name, done in (("pending", False), ("done", True)):
        add(jobs, job(name, key=name, size=10_000), at_once=True)
        with jobs.transaction():
            assert not done or end_one(jobs, name, ending(10_000), 1)
            jobs.delete_all([name], 2)
        assert jobs.find(name, 2) is None
        (again,) = add(jobs, job("other", key=name))
        assert isinstance(again, JobRecord)
        assert (again.id, again.deleted, again.size < 1000) == (name, True, True)
    assert jobs.engine.execute(
        "SELECT (SELECT count(*) FROM orders) + (SELECT count(*) FROM endings)"
    ).fetchone() == (0,)


def test_failed_work_does_not_roll_back_the_rest_of_its_batch(jobs: JobStore) -> None:
    def fail(_jobs: object) -> None:
        raise StorageError("for this one alone")

    works = [lambda jobs, name=name: add_one(jobs, job(name), 0, 9, at_once=False) for name in "abc"]
    results = perform(jobs, [*works[:2], fail, works[2]])
    assert [type(one).__name__ for one in results] == ["JobRecord", "JobRecord", "Failure", "JobRecord"]
    assert claim(jobs) == ["a", "b", "c"]


def test_corrupt_program_is_detected(jobs: JobStore) -> None:
    add(jobs, job("a"), job("b"))
    jobs.engine.execute("UPDATE orders SET data = substr(data, 1, 20) WHERE job = 1")
    with jobs.transaction():
        assert [due.spec is None for due in jobs.claim(2, 10_000, {}).jobs] == [True, False]


@pytest.mark.parametrize("tests", [UnitTests(protected=True), UnitTests(submitted=())])
def test_a_protected_job_keeps_its_protection(jobs: JobStore, tests) -> None:
    spec = JobSpec(Program((Source("", "x"),), unit_tests=tests))
    add(jobs, attrs.evolve(job("a"), spec=spec))
    with jobs.transaction():
        assert [claimed.spec for claimed in jobs.claim(1, 10**9, {}).jobs] == [spec]


@pytest.mark.parametrize(
    ("room", "expected"),
    [(Room(0), {"b"}), (Room(1), {"a0", "b"}), (Room(5, frozenset({job("").needs})), {"other kind", "b"})],
)
def test_claim_stays_within_a_tenants_room(jobs, room, expected):
    add(jobs, job("a0", "a"), job("a1", "a"), job("other kind", "a", java=99), job("b", "b"))
    with jobs.transaction():
        claimed = jobs.claim(9, 10**9, {}, {"a": room})
    assert {each.record.id for each in claimed.jobs} == expected
    assert not claimed.is_drained


def test_damaged_result_fails_only_its_job_which_can_be_deleted(jobs):
    ended(jobs, "a")
    with jobs.transaction():
        jobs.engine.execute("UPDATE endings SET data = ?", (b"x",))
        assert jobs.find("a", 1).result.outcome.verdict is Verdict.INTERNAL_ERROR
        jobs.delete_all(["a"], 1)
        assert jobs.find("a", 1) is None
