"""The job store behaves the same on SQLite and on PostgreSQL: order, capacity, uploads, callbacks."""

from __future__ import annotations

import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path
from unittest.mock import patch

import attrs
import pytest

from cluster.errors import StorageError
from cluster.gateway.jobs.storage import listing
from cluster.gateway.jobs.storage.listing import START, Cursor, JobFilter, Page
from cluster.gateway.jobs.storage.probe import check_writable, read_backlog
from cluster.gateway.jobs.storage.records import (
    CallbackState,
    JobRecord,
    JobSpec,
    Rejection,
    pack_spec,
)
from cluster.gateway.jobs.storage.sqlite import SqliteEngine
from cluster.gateway.jobs.storage.store import JobStore
from cluster.gateway.jobs.storage.thread import perform
from cluster.wire.jobs import Program, Source, UnitTests, Upload
from tests.support.job_store import SETTINGS, add, claim, ended, ending, hash_of, job
from tests.support.postgres import needed
from tests.support.postgres_store import gateway_fixture, server_fixture  # noqa: F401 (fixtures)
from tests.support.releases import RELEASES, source_of


@pytest.fixture(params=["sqlite", pytest.param("postgres", marks=[pytest.mark.exhaustive, needed])])
def jobs(request: pytest.FixtureRequest) -> Iterator[JobStore]:
    """An empty store, whose numbers agree with the tables at the end of every test."""
    if request.param == "sqlite":
        jobs = JobStore(SqliteEngine(Path(":memory:"), SETTINGS))
    else:
        jobs = request.getfixturevalue("gateway")()
    yield jobs
    jobs.validate()


@patch.object(listing, "ROWS", 4)
def test_pages_end_after_the_row_limit(jobs: JobStore) -> None:
    """A page behind which there may be more says so, even if nothing was found so far."""
    for number in range(10):
        labelled = attrs.evolve(job(f"j{number}", "ab"[number % 2]), label="x" if number == 3 else "")
        add(jobs, attrs.evolve(labelled, created=float(number // 2)))
    found: list[list[str]] = []
    mark: Cursor | None = START
    while mark is not None:
        with jobs.transaction():
            page = jobs.list_page(JobFilter(tenant="b", until=4.0), mark, 3, 0.0)
        found.append([one.id for one in page.jobs])
        mark = page.next
    assert found == [["j7", "j5", "j3"], ["j1"]]
    with jobs.transaction():
        assert jobs.list_page(JobFilter(verdicts=frozenset({"ok"})), START, 3, 0.0) == Page([], (3.0, 7))
        assert [one.id for one in jobs.list_page(JobFilter(label="x"), START, 3, 0.0).jobs] == ["j3"]
        assert jobs.list_page(JobFilter("a", "x"), START, 3, 0.0) == Page([], None)


def test_callback_is_due_after_the_job_and_retried_unless_recorded(
    jobs: JobStore,
) -> None:
    add(jobs, *(attrs.evolve(job(name), callback="http://x/") for name in ("a", "b")))

    def due(hold_s: float = 1000.0) -> list[tuple[str, int]]:
        with jobs.transaction():
            return [(call.job, call.attempt) for call in jobs.claim_callbacks(10, 0.0, hold_s).due]

    assert claim(jobs, 1) == ["a"]
    assert due() == []
    with jobs.transaction():
        jobs.end("a", ending(), 0.0)
    assert (due(0.0), due(), due()) == ([("a", 1)], [("a", 1)], [])
    with jobs.transaction():
        jobs.record_callback("a", CallbackState.PENDING, 0.0, 0.0)
    assert due() == [("a", 2)]
    with jobs.transaction():
        jobs.record_callback("a", CallbackState.DELIVERED, 0.0)
        assert jobs.claim_callbacks(10, 1e12, 1.0).due == []
        found = jobs.find("a", 0.0)
    assert found is not None
    assert found.callback_state is CallbackState.DELIVERED


def test_id_with_a_nul_is_not_found(jobs: JobStore) -> None:
    with jobs.transaction():
        assert jobs.find("a\0b", 0) is None


def test_only_uploads_that_no_job_needs_are_deleted(jobs: JobStore) -> None:
    named, running, unused = hash_of(b"data"), hash_of(b"more"), hash_of(b"idle")
    with jobs.transaction():
        for tenant, data in (("ann", b"data"), ("bob", b"data"), ("ann", b"more"), ("ann", b"idle")):
            jobs.put_file(tenant, hash_of(data), data, 0.0)
    program = Program((Source("", "x"),), uploads=(Upload("stdin", named),))
    add(jobs, attrs.evolve(job("j"), tenant="ann", spec=JobSpec(program)))
    with jobs.transaction():
        assert jobs.delete_files("bob", [named, unused], frozenset()) == {named: 4}
        found = jobs.delete_files("ann", jobs.list_files("ann"), frozenset({running}))
        assert found == {named: None, running: None, unused: 4}
        assert jobs.read_files([named, running]) == [b"data", b"more"]
        assert jobs.measure_files("ann") == (2, 2 * 4100, SETTINGS.uploads_bytes // 2)


def test_a_callback_keeps_its_method_and_one_of_an_earlier_release_uses_put(jobs: JobStore) -> None:
    add(jobs, attrs.evolve(job("new"), callback="http://localhost/", callback_method="POST"), job("old"))
    claim(jobs)
    with jobs.transaction():
        jobs.engine.execute(
            "INSERT INTO calls (job, url, state)"
            " SELECT seq, 'http://localhost/', 'pending' FROM jobs WHERE id = 'old'"
        )
        assert all(jobs.end(name, ending(), 0.0) for name in ("new", "old"))
        due = jobs.claim_callbacks(9, 0.0, 1.0).due
    assert {call.job: call.method for call in due} == {"new": "POST", "old": "PUT"}


def test_a_new_upload_repairs_a_damaged_one(jobs: JobStore) -> None:
    name = hash_of(b"data")
    with jobs.transaction():
        jobs.put_file("ann", name, b"data", 0.0)
    for damage in ("UPDATE contents SET data = substr(data, 2)", "DELETE FROM contents"):
        with jobs.transaction():
            jobs.engine.execute(damage)
            jobs.engine.execute("UPDATE files SET size = 1")
            assert jobs.put_file("ann", name, b"data", 0.0) is False
        with jobs.transaction():
            assert (jobs.read_files([name]), jobs.file_sizes("ann", [name], 0.0)) == ([b"data"], {name: 4})


def test_a_damaged_upload_is_deleted_and_another_copy_is_read(jobs: JobStore) -> None:
    name = hash_of(b"data")
    with jobs.transaction():
        jobs.put_file("ann", name, b"date", 0.0)
        jobs.put_file("bob", name, b"data", 0.0)
        assert jobs.read_files([name]) == [b"data"]
        assert (jobs.list_files("ann"), jobs.list_files("bob")) == ([], [name])
        jobs.engine.execute("UPDATE contents SET data = ?", (b"date",))
        assert (jobs.read_files([name]), jobs.list_files("bob")) == ([None], [])


def test_uploads_stay_as_long_as_a_pending_job_names_them(jobs: JobStore) -> None:
    names = [hash_of(b"\0\xff"), "b" * 64]
    program = Program((Source("", "x"),), uploads=(Upload("stdin", names[0]), Upload("expected", names[0])))
    with jobs.transaction():
        assert [jobs.put_file("ann", name, b"\0\xff", 0.0) for name in (*names, names[0])] == [
            True,
            True,
            False,
        ]
        assert jobs.file_sizes("ann", [*names, "c" * 64], 0.0) == dict.fromkeys(names, 2)
        assert jobs.file_sizes("bob", names, 0.0) == {}
    add(jobs, attrs.evolve(job("j"), spec=JobSpec(program)))
    with jobs.transaction():
        jobs.engine.execute("UPDATE files SET used = 0")  # more than a week ago, by any clock
        assert jobs.purge_files(1e9) == 1
        assert jobs.read_files(names[:1]) == [b"\0\xff"]
    claim(jobs)
    with jobs.transaction():
        jobs.end("j", ending(), 0.0)
        assert jobs.purge_files(1e9) == 1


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


def test_the_backlog_has_waiting_and_running_jobs(jobs: JobStore) -> None:
    add(jobs, *(attrs.evolve(job(name), created=at) for name, at in (("a", 5.0), ("b", 9.0), ("c", 7.0))))
    assert claim(jobs) == ["a", "b", "c"]
    for name, left in (("a", (2, 7.0)), ("c", (1, 9.0)), ("b", (0, None))):
        with jobs.transaction():
            jobs.end(name, ending(), 10)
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
            assert not done or jobs.end(name, ending(10_000), 1)
            jobs.delete(name, 2)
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

    works = [lambda jobs, name=name: jobs.add(job(name), 0, 9, at_once=False) for name in "abc"]
    results = perform(jobs, [*works[:2], fail, works[2]])
    assert [type(one).__name__ for one in results] == ["JobRecord", "JobRecord", "Failure", "JobRecord"]
    assert claim(jobs) == ["a", "b", "c"]


def test_corrupt_program_is_detected(jobs: JobStore) -> None:
    add(jobs, job("a"), job("b"))
    jobs.engine.execute("UPDATE orders SET data = substr(data, 1, 20) WHERE job = 1")
    with jobs.transaction():
        assert [due.spec is None for due in jobs.claim(2, 10_000, {})] == [True, False]


@pytest.mark.parametrize("tests", [UnitTests(protected=True), UnitTests(submitted=())])
def test_a_protected_job_keeps_its_protection(jobs: JobStore, tests) -> None:
    spec = JobSpec(Program((Source("", "x"),), unit_tests=tests))
    add(jobs, attrs.evolve(job("a"), spec=spec))
    with jobs.transaction():
        assert [claimed.spec for claimed in jobs.claim(1, 10**9, {})] == [spec]


READS_SPEC = """import sys; from cluster.gateway.jobs.storage.records import JobSpec, unpack
unpack(sys.stdin.buffer.read(), JobSpec)"""


@pytest.mark.parametrize("protected", [True, False])
def test_release_0_3_0_reads_a_job_unless_it_is_protected(protected) -> None:
    spec = JobSpec(Program((Source("", "x"),), unit_tests=UnitTests(protected=protected, trusted=("a",))))
    command, source = [sys.executable, "-c", READS_SPEC], source_of(RELEASES["0.3.0"])
    done = subprocess.run(command, cwd=source, input=pack_spec(spec), capture_output=True, check=False)
    assert (bool(done.returncode), b"StorageError" in done.stderr) == (protected, protected)
