"""Uploads in the job store, on SQLite and on PostgreSQL."""

from __future__ import annotations

import attrs

from cluster.gateway.store.records import (
    JobSpec,
)
from cluster.gateway.store.store import JobStore
from cluster.wire.jobs import Program, Source, Upload
from tests.support.store.job_store import SETTINGS, add, claim, end_one, ending, hash_of, job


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
        end_one(jobs, "j", ending(), 0.0)
        assert jobs.purge_files(1e9) == 1
