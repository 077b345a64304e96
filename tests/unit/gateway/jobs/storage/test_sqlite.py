"""The job store on SQLite: order, capacity, migrations, crashes, full disks and damaged files."""

from __future__ import annotations

import os
import resource
import shutil
import sqlite3
import stat
from collections.abc import Callable, Iterator
from pathlib import Path
from unittest.mock import patch

import attrs
import msgspec
import pytest

from cluster.config import GatewaySettings
from cluster.errors import StorageError
from cluster.gateway.jobs.storage import listing
from cluster.gateway.jobs.storage.listing import START, Cursor, JobFilter, Page
from cluster.gateway.jobs.storage.probe import check_writable, read_backlog
from cluster.gateway.jobs.storage.records import (
    CallbackState,
    JobRecord,
    JobSpec,
    NewJob,
    Rejection,
    StoredResult,
    pack,
    unpack,
)
from cluster.gateway.jobs.storage.schema import FORMAT
from cluster.gateway.jobs.storage.sqlite import SqliteEngine
from cluster.gateway.jobs.storage.store import JobStore
from cluster.gateway.jobs.storage.thread import perform
from cluster.wire.jobs import Options, Outcome, Program, Run, Source, Upload, Verdict

SETTINGS = GatewaySettings(jobs_max=60, jobs_bytes=400_000, jobs_s=100)
NO_EXPIRY = GatewaySettings(jobs_s=10**10)
RECORDED = Path(__file__).parent / "jobs-format-1.sql"
"""A file of jobs as release 0.2.0 wrote it, as SQL: no later release may fail to read it."""


def job(
    name: str, tenant: str = "", *, share: int = 1, size: int = 0, key: str = "", java: int = 0
) -> NewJob:
    program = Program((Source("", "x" * size),), options=Options(java=java))
    return NewJob(name, tenant, share, key, f"digest of {size}", 0.0, JobSpec(program))


def ending(size: int = 0) -> StoredResult:
    return StoredResult(Outcome(Verdict.OK, runs=(Run(Verdict.OK, stdout=b"x" * size),)))


def add(jobs: JobStore, *new: NewJob, at_once: bool = False) -> list[JobRecord | Rejection]:
    with jobs.transaction():
        return [jobs.add(one, 0, 1000, at_once=at_once) for one in new]


def claim(jobs: JobStore, number: int = 1000, size: int = 10**9, **most: int) -> list[str]:
    with jobs.transaction():
        return [due.record.id for due in jobs.claim(number, size, most)]


@pytest.fixture
def jobs() -> Iterator[JobStore]:
    """Jobs in memory, whose numbers agree with the tables at the end of every test."""
    jobs = JobStore(SqliteEngine(Path(":memory:"), SETTINGS))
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
    named, running, unused = (letter * 64 for letter in "abc")
    with jobs.transaction():
        for tenant, name in (("ann", named), ("bob", named), ("ann", running), ("ann", unused)):
            jobs.put_file(tenant, name, b"data", 0.0)
    program = Program((Source("", "x"),), uploads=(Upload("stdin", named),))
    add(jobs, attrs.evolve(job("j"), tenant="ann", spec=JobSpec(program)))
    with jobs.transaction():
        assert jobs.delete_files("bob", [named, unused], frozenset()) == {named: 4}
        found = jobs.delete_files("ann", jobs.list_files("ann"), frozenset({running}))
        assert found == {named: None, running: None, unused: 4}
        assert jobs.read_files([named, running]) == [b"data"] * 2
        assert jobs.measure_files("ann") == (2, 2 * 4100, SETTINGS.uploads_bytes // 2)


def test_uploads_stay_as_long_as_a_pending_job_names_them(jobs: JobStore) -> None:
    names = ["a" * 64, "b" * 64]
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


def test_scrub_erases_deleted_jobs_from_the_disk(tmp_path: Path) -> None:
    """Neither the file nor its write-ahead log has a byte of it."""
    jobs = JobStore(SqliteEngine(tmp_path / "jobs.sqlite", SETTINGS))

    def found(word: bytes) -> bool:
        return any(word in path.read_bytes() for path in tmp_path.iterdir())

    outcome = Outcome(Verdict.OK, runs=(Run(Verdict.OK, stdout=b"of ann"),))
    for number in range(20):
        text = f"class Secret{number} {{}}" + "// of ann" * number * 100
        spec = JobSpec(Program((Source("", text),)))
        add(jobs, NewJob(f"job{number}", "", 1, "", "", 0.0, spec, b"her note", "Ann A.", "http://ann/"))
        with jobs.transaction():
            if number % 2:
                jobs.end(f"job{number}", StoredResult(outcome), 0.0)
    assert found(b"Secret1 ")
    with jobs.transaction():
        for number in range(20):
            jobs.delete(f"job{number}", 0.0)
        jobs.engine.scrub()
    for word in (b"Secret", b"of ann", b"her note", b"Ann A.", b"http://ann", b"job1"):
        assert not found(word), word
    jobs.engine.close()


# --- fair queuing ----------------------------------------------------------------------------------------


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


def test_the_order_survives_a_restart(tmp_path: Path) -> None:
    jobs = JobStore(SqliteEngine(tmp_path / "jobs", SETTINGS))
    add(jobs, *(job(f"a{n}", "a") for n in range(5)))
    assert claim(jobs, 3) == ["a0", "a1", "a2"]
    with jobs.transaction():
        assert jobs.end("a0", ending(), 1)
        assert jobs.end("a1", ending(), 1)
    again = JobStore(SqliteEngine(tmp_path / "jobs", SETTINGS))
    assert (jobs.engine.generation, again.engine.generation) == (0, 1)
    add(again, job("b0", "b"), job("b1", "b"))
    assert claim(again) == ["a2", "b0", "a3", "b1", "a4"]


# --- capacity --------------------------------------------------------------------------------------------


def ended(jobs: JobStore, name: str, tenant: str = "", size: int = 0, at: float = 1) -> None:
    add(jobs, job(name, tenant), at_once=True)
    with jobs.transaction():
        assert jobs.end(name, ending(size), at)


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


@pytest.mark.parametrize("largest_has_results", [True, False])
def test_eviction_does_not_scan_other_jobs(largest_has_results: bool) -> None:
    """The cost is counted in steps of SQLite's virtual machine."""

    def count_steps(jobs_max: int) -> int:
        jobs = JobStore(SqliteEngine(Path(":memory:"), GatewaySettings(jobs_max=jobs_max)))
        for number in range(jobs_max):
            if number < 0.55 * jobs_max:
                ended(jobs, str(number), f"older{number % 2}")
            elif largest_has_results:
                ended(jobs, str(number), "largest", at=2)
            else:
                add(jobs, job(str(number), "largest"))
        steps: list[None] = []
        jobs.engine._db.set_progress_handler(lambda: steps.append(None), 1)
        assert isinstance(add(jobs, job("new", "new"))[0], JobRecord)
        assert jobs.totals().pending + jobs.totals().ended == jobs_max
        return len(steps)

    assert count_steps(400) < 1.2 * count_steps(40)


def test_the_backlog_has_waiting_and_running_jobs(jobs: JobStore) -> None:
    add(jobs, *(attrs.evolve(job(name), created=at) for name, at in (("a", 5.0), ("b", 9.0), ("c", 7.0))))
    assert claim(jobs) == ["a", "b", "c"]
    for name, left in (("a", (2, 7.0)), ("c", (1, 9.0)), ("b", (0, None))):
        with jobs.transaction():
            jobs.end(name, ending(), 10)
            check_writable(jobs)
            assert read_backlog(jobs) == left


def test_reading_the_backlog_scans_no_jobs() -> None:
    def count_steps(number: int) -> int:
        jobs = JobStore(SqliteEngine(Path(":memory:"), GatewaySettings()))
        for name in range(number):
            ended(jobs, f"ended{name}", "ann")
        add(jobs, *(job(str(name)) for name in range(number)))
        steps: list[None] = []
        jobs.engine._db.set_progress_handler(lambda: steps.append(None), 1)
        assert read_backlog(jobs) == (number, 0.0)
        return len(steps)

    assert count_steps(100) == count_steps(5)


def test_pending_jobs_are_never_evicted_and_leave_capacity_for_others(jobs: JobStore) -> None:
    found = add(jobs, *(job(f"a{n}", "a") for n in range(31)), job("b", "b"))
    assert [isinstance(one, JobRecord) for one in found] == [True] * 30 + [False, True]
    (large,) = add(jobs, job("large", "c", size=300_000))
    assert isinstance(large, Rejection)
    assert len(claim(jobs)) == 31
    assert (jobs.totals().pending, jobs.totals().ended) == (31, 0)


def test_expired_jobs_are_purged(jobs: JobStore) -> None:
    ended(jobs, "old")
    assert jobs.find("old", 100) is not None
    assert jobs.find("old", 101) is None
    with jobs.transaction():
        assert (jobs.purge_expired(100), jobs.purge_expired(101), jobs.purge_expired(101)) == (0, 1, 0)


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


# --- faults of the disk ----------------------------------------------------------------------------------


def test_a_crash_at_any_step_loses_nothing_that_was_committed(tmp_path: Path) -> None:
    """The file is copied before each statement, and each copy is opened as after a crash."""
    jobs = JobStore(SqliteEngine(tmp_path / "jobs", SETTINGS))
    statements: list[str] = []

    def copy(statement: str) -> None:
        for name in ("jobs", "jobs-wal"):
            shutil.copyfile(tmp_path / name, tmp_path / f"{len(statements)}-{name}".replace("-jobs", ""))
        statements.append(statement)

    jobs.engine._db.set_trace_callback(copy)
    add(jobs, job("a", key="k"), job("b"))
    claim(jobs)
    for work in (lambda: jobs.end("a", ending(), 1), lambda: jobs.delete("b", 1)):
        with jobs.transaction():
            work()
    jobs.engine._db.set_trace_callback(None)
    assert statements.count("COMMIT") == 4
    for number in range(len(statements)):
        found = JobStore(SqliteEngine(tmp_path / str(number), SETTINGS))
        state = "".join(
            "-" if one is None else "." if one.result is None else "+"
            for one in (found.find("a", 1), found.find("b", 1))
        )
        assert state == ["--", "..", "..", "+."][statements[:number].count("COMMIT")], statements[number]
        assert claim(found) == [name for name, one in zip("ab", state, strict=True) if one == "."]
        found.validate()


def test_a_full_disk_refuses_what_is_new_and_keeps_what_was_accepted(tmp_path: Path) -> None:
    """The remedy is in the message, and the store works again as soon as there is space."""
    jobs = JobStore(SqliteEngine(tmp_path / "jobs", SETTINGS))
    add(jobs, job("a"))
    soft, hard = resource.getrlimit(resource.RLIMIT_FSIZE)
    resource.setrlimit(resource.RLIMIT_FSIZE, ((tmp_path / "jobs-wal").stat().st_size + 8192, hard))
    try:
        with pytest.raises(StorageError, match=r"jobs: .*: (free some space|check its disk)"):
            add(jobs, job("b", size=100_000))
    finally:
        resource.setrlimit(resource.RLIMIT_FSIZE, (soft, hard))
    jobs.validate()
    add(jobs, job("c"))
    assert claim(JobStore(SqliteEngine(tmp_path / "jobs", SETTINGS))) == ["a", "c"]


def test_failed_work_does_not_roll_back_the_rest_of_its_batch(jobs: JobStore) -> None:
    def fail(_jobs: object) -> None:
        raise StorageError("for this one alone")

    works = [lambda jobs, name=name: jobs.add(job(name), 0, 9, at_once=False) for name in "abc"]
    results = perform(jobs, [*works[:2], fail, works[2]])
    assert [type(one).__name__ for one in results] == ["JobRecord", "JobRecord", "Failure", "JobRecord"]
    assert claim(jobs) == ["a", "b", "c"]


DAMAGED = "damaged: restore it, or move it away"


@pytest.mark.parametrize(
    ("damage", "words"),
    [
        pytest.param(lambda path: path.write_bytes(b"no such file" * 500), DAMAGED, id="header"),
        pytest.param(lambda path: _overwrite(path, 4096, b"\xff" * 4096), DAMAGED, id="page"),
        pytest.param(lambda path: _set_format(path, FORMAT + 1), "written by a newer release", id="newer"),
        pytest.param(lambda path: (path.unlink(), path.mkdir()), "check the file", id="directory"),
        pytest.param(lambda path: (path.unlink(), path.symlink_to("/dev/null")), "check the file", id="link"),
    ],
)
def test_unusable_file_is_reported_with_a_remedy(
    tmp_path: Path, damage: Callable[[Path], object], words: str
) -> None:
    path = tmp_path / "jobs"
    jobs = JobStore(SqliteEngine(path, SETTINGS))
    add(jobs, *(job(f"a{n}") for n in range(30)))
    jobs.engine.close()
    damage(path)
    with pytest.raises(StorageError, match=words) as caught:
        JobStore(SqliteEngine(path, SETTINGS))
    assert str(caught.value).startswith(str(path))


def _overwrite(path: Path, at: int, data: bytes) -> None:
    with path.open("r+b") as file:
        file.seek(at)
        file.write(data)


def _set_format(path: Path, number: int) -> None:
    database = sqlite3.connect(path)
    database.execute(f"PRAGMA user_version = {number}")
    database.close()


def test_corrupt_program_is_detected(jobs: JobStore) -> None:
    add(jobs, job("a"), job("b"))
    jobs.engine.execute("UPDATE orders SET data = substr(data, 1, 20) WHERE job = 1")
    with jobs.transaction():
        assert [due.spec is None for due in jobs.claim(2, 10_000, {})] == [True, False]


def test_only_its_owner_may_read_the_file(tmp_path: Path) -> None:
    before = os.umask(0)
    try:
        add(JobStore(SqliteEngine(tmp_path / "jobs", SETTINGS)), job("a"))
    finally:
        os.umask(before)
    assert {stat.S_IMODE(path.stat().st_mode) for path in tmp_path.iterdir()} == {0o600}


# --- formats ---------------------------------------------------------------------------------------------


def test_a_file_of_the_first_format_is_read_by_every_release(tmp_path: Path) -> None:
    database = sqlite3.connect(tmp_path / "jobs")
    database.executescript(RECORDED.read_text(encoding="utf-8"))
    database.close()
    jobs = JobStore(SqliteEngine(tmp_path / "jobs", SETTINGS))
    done = jobs.find("d" * 32, 50)
    assert done is not None
    assert done.result is not None
    assert (done.tenant, done.note, done.result.cached) == ("ann", b"note", True)
    (run,) = done.result.outcome.runs
    assert (run.verdict, run.stdout, run.exit_code) == (Verdict.OK, b"hello\xff", 0)
    with jobs.transaction():
        (due,) = jobs.claim(9, 10**6, {})
    assert due.spec is not None
    assert due.spec.program.sources == (Source("A.java", "class A {}"),)
    assert due.spec.program.options == Options(assertions=True)
    assert due.spec.progress
    jobs.validate()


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
        assert running.spec == JobSpec(Program((Source("A.java", "class A {}"),)), progress=True, slots=2)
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


def test_file_of_release_0_2_1_opens_whole(tmp_path: Path) -> None:
    database = sqlite3.connect(tmp_path / "jobs")
    database.executescript(RECORDED.with_name("jobs-0.2.1-sqlite.sql").read_text(encoding="utf-8"))
    database.close()
    check_release_0_2_1(JobStore(SqliteEngine(tmp_path / "jobs", NO_EXPIRY)))


def test_unknown_fields_of_a_newer_release_are_ignored() -> None:
    class Newer(msgspec.Struct):
        program: Program
        wish: str = "new"

    program = Program((Source("", "x"),))
    assert unpack(pack(Newer(program)), JobSpec) == JobSpec(program)
