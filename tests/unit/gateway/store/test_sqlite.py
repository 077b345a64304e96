"""The job store on SQLite: query plans, migrations, crashes, full disks and damaged files."""

from __future__ import annotations

import ast
import os
import re
import resource
import shutil
import sqlite3
import stat
from collections.abc import Callable, Iterator
from pathlib import Path

import msgspec
import pytest

from cluster.config import GatewaySettings
from cluster.errors import StorageError
from cluster.gateway.store import claims, job_rows, sqlite
from cluster.gateway.store.probe import read_backlog
from cluster.gateway.store.records import (
    JobRecord,
    JobSpec,
    NewJob,
    StoredResult,
    pack,
    unpack,
)
from cluster.gateway.store.sqlite import SqliteEngine
from cluster.gateway.store.store import JobStore
from cluster.version import LEVEL
from cluster.wire.jobs import JobResult, Options, Program, Run, Source, Verdict
from tests.support.store.job_store import (
    NO_EXPIRY,
    SETTINGS,
    add,
    check_release_0_2_1,
    claim,
    end_one,
    ended,
    ending,
    job,
)

RECORDED = Path(__file__).parent / "jobs-format-1.sql"
"""A file of jobs as release 0.2.0 wrote it, as SQL: no later release may fail to read it."""


@pytest.fixture
def jobs() -> Iterator[JobStore]:
    """Jobs in memory, whose numbers agree with the tables at the end of every test."""
    jobs = JobStore(SqliteEngine(Path(":memory:"), SETTINGS))
    yield jobs
    jobs.validate()


def test_scrub_erases_deleted_jobs_from_the_disk(tmp_path: Path) -> None:
    """Neither the file nor its write-ahead log has a byte of it."""
    jobs = JobStore(SqliteEngine(tmp_path / "jobs.sqlite", SETTINGS))

    def found(word: bytes) -> bool:
        return any(word in path.read_bytes() for path in tmp_path.iterdir())

    outcome = JobResult(Verdict.OK, runs=(Run(Verdict.OK, stdout=b"of ann"),))
    for number in range(20):
        text = f"class Secret{number} {{}}" + "// of ann" * number * 100
        spec = JobSpec(Program((Source("", text),)))
        add(jobs, NewJob(f"job{number}", "", 1, "", "", 0.0, spec, b"her note", "Ann A.", "http://ann/"))
        with jobs.transaction():
            if number % 2:
                end_one(jobs, f"job{number}", StoredResult(outcome), 0.0)
    assert found(b"Secret1 ")
    with jobs.transaction():
        for number in range(20):
            jobs.delete_all([f"job{number}"], 0.0)
        jobs.engine.scrub()
    for word in (b"Secret", b"of ann", b"her note", b"Ann A.", b"http://ann", b"job1"):
        assert not found(word), word
    jobs.engine.close()


# --- fair queuing ----------------------------------------------------------------------------------------


def test_the_order_survives_a_restart(tmp_path: Path) -> None:
    jobs = JobStore(SqliteEngine(tmp_path / "jobs", SETTINGS))
    add(jobs, *(job(f"a{n}", "a") for n in range(5)))
    assert claim(jobs, 3) == ["a0", "a1", "a2"]
    with jobs.transaction():
        assert end_one(jobs, "a0", ending(), 1)
        assert end_one(jobs, "a1", ending(), 1)
    again = JobStore(SqliteEngine(tmp_path / "jobs", SETTINGS))
    assert (jobs.engine.generation, again.engine.generation) == (0, 1)
    add(again, job("b0", "b"), job("b1", "b"))
    assert claim(again) == ["a2", "b0", "a3", "b1", "a4"]


# --- capacity --------------------------------------------------------------------------------------------


@pytest.mark.exhaustive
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


def test_expired_jobs_are_purged(jobs: JobStore) -> None:
    ended(jobs, "old")
    assert jobs.find("old", 100) is not None
    assert jobs.find("old", 101) is None
    with jobs.transaction():
        assert (jobs.purge_expired(100), jobs.purge_expired(101), jobs.purge_expired(101)) == (0, 1, 0)


# --- faults of the disk ----------------------------------------------------------------------------------


@pytest.mark.exhaustive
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
    for work in (lambda: end_one(jobs, "a", ending(), 1), lambda: jobs.delete_all(["b"], 1)):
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


DAMAGED = "damaged: restore it, or move it away"


@pytest.mark.parametrize(
    ("damage", "words"),
    [
        pytest.param(lambda path: path.write_bytes(b"no such file" * 500), DAMAGED, id="header"),
        pytest.param(lambda path: _overwrite(path, 4096, b"\xff" * 4096), DAMAGED, id="page"),
        pytest.param(lambda path: _set_format(path, LEVEL + 1), "written by a newer release", id="newer"),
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
        (due,) = jobs.claim(9, 10**6, {}).jobs
    assert due.spec is not None
    assert due.spec.program.sources == (Source("A.java", "class A {}"),)
    assert due.spec.program.options == Options(assertions=True)
    assert due.spec.progress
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


def test_shared_statements_use_no_syntax_that_sqlite_3_34_lacks():
    """RHEL 9 has this version. The list is from SQLite's release notes for 3.35 to 3.50."""
    newer = re.compile(
        r"\b(RETURNING|MATERIALIZED|DROP COLUMN|STRICT|(RIGHT|FULL)( OUTER)? JOIN|DISTINCT FROM)\b|->>"
        r"|\b(unixepoch|concat|concat_ws|string_agg|octet_length|unhex|timediff|ceil|floor|pow|sqrt)\("
    )
    files = [file for file in Path(sqlite.__file__).parent.glob("*.py") if "postgres" not in file.name]
    trees = [ast.parse(file.read_text()) for file in files]
    nodes = [node for tree in trees for node in ast.walk(tree)]
    docstrings = {node.value for node in nodes if isinstance(node, ast.Expr)}
    texts = [str(node.value) for node in nodes if isinstance(node, ast.Constant) and node not in docstrings]
    assert any("INSERT INTO jobs" in text for text in texts)
    assert list(filter(newer.search, texts)) == []


def test_claim_for_one_tenant_scans_no_other_backlog(jobs):
    query, values = job_rows.build_query(jobs.engine, claims._TENANT_HEADS, "ann ", 1)
    plan = str(jobs.engine.execute(f"EXPLAIN QUERY PLAN {query}", values).fetchall())
    assert "SEARCH jobs USING INDEX jobs_by_tenant_and_kind" in plan
