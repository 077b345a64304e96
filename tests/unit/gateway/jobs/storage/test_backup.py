"""Backup and restore of the SQLite job store."""

import os
import sqlite3
import stat
import threading
from contextlib import closing
from pathlib import Path

import pytest

from cluster.config import GatewaySettings
from cluster.errors import StorageError
from cluster.gateway.jobs.storage.backup import Contents, back_up, restore
from cluster.gateway.jobs.storage.schema import FORMAT
from cluster.gateway.jobs.storage.sqlite import SqliteEngine
from cluster.gateway.jobs.storage.store import JobStore
from tests.support.job_store import NO_EXPIRY, add, check_release_0_2_1, claim, job


@pytest.fixture
def store(tmp_path):
    (tmp_path / "state ?#%").mkdir()
    return tmp_path / "state ?#%" / "jobs.sqlite"


def open_store(path):
    return JobStore(SqliteEngine(path, GatewaySettings()))


def test_a_backup_during_writes_has_every_job_committed_before(store, tmp_path):
    jobs, committed, stop = open_store(store), [], threading.Event()
    add(jobs, job("first"), job("second"))

    def write():
        while not stop.is_set() and len(committed) < 400:
            add(jobs, job(f"a{len(committed)}", size=5000), job(f"b{len(committed)}"))
            committed.append(None)

    writer = threading.Thread(target=write)
    writer.start()
    try:
        for _ in range(3):
            before = 2 + 2 * len(committed)
            pending = back_up(store, tmp_path / "backup").pending
            assert (pending >= before, pending % 2) == (True, 0)
    finally:
        stop.set()
        writer.join()
    assert sorted(os.listdir(tmp_path)) == ["backup", store.parent.name]
    assert stat.S_IMODE((tmp_path / "backup").stat().st_mode) == 0o600
    assert len(claim(open_store(tmp_path / "backup"))) == pending


def test_a_restore_after_a_crash_does_not_apply_the_old_log(store, tmp_path):
    running = open_store(tmp_path / "running")
    add(running, job("a"))
    back_up(tmp_path / "running", tmp_path / "backup")
    add(running, job("later"))
    for end in ("", "-wal", "-shm"):
        Path(f"{store}{end}").write_bytes((tmp_path / f"running{end}").read_bytes())
    contents, kept = restore(tmp_path / "backup", store)
    assert contents == Contents(1, 0, 0)
    assert claim(open_store(store)) == ["a"]
    assert claim(open_store(kept / store.name)) == ["a", "later"]


def test_a_store_of_release_0_2_1_survives_whole(store, tmp_path):
    with closing(sqlite3.connect(tmp_path / "old")) as old:
        old.executescript((Path(__file__).parent / "jobs-0.2.1-sqlite.sql").read_text())
    assert all(back_up(tmp_path / "old", tmp_path / "backup"))
    assert restore(tmp_path / "backup", store)[1] is None
    check_release_0_2_1(JobStore(SqliteEngine(store, NO_EXPIRY)))


@pytest.mark.skipif(os.geteuid() != 0, reason="needs root")
def test_root_restores_for_the_gateways_user(store, tmp_path):
    open_store(store).engine.close()
    os.chown(store.parent, 1, 1)
    back_up(store, tmp_path / "backup")
    _, kept = restore(tmp_path / "backup", store)
    assert [(path.stat().st_uid, path.stat().st_gid) for path in (store, kept)] == [(1, 1)] * 2


DAMAGES = {
    "empty": (lambda _data: b"", "no job store"),
    "text": (lambda _data: b"PGDMP" * 1000, "not a database"),
    "truncated": (lambda data: data[: len(data) // 2], "malformed"),
    "cut by a byte": (lambda data: data[:-1], "truncated"),
    "overwritten": (lambda data: data[:4096] + bytes(4096) + data[8192:], "malformed|damaged"),
    "foreign": (lambda data: data[:68] + bytes(4) + data[72:], "no job store"),
    "newer": (lambda data: data[:60] + (FORMAT + 1).to_bytes(4) + data[64:], "newer release"),
}


@pytest.mark.parametrize("damage", DAMAGES)
def test_an_unusable_backup_changes_nothing(store, tmp_path, damage):
    jobs, backup = open_store(store), tmp_path / "backup"
    add(jobs, job("a", size=50_000))
    back_up(store, backup)
    jobs.engine.close()
    change, message = DAMAGES[damage]
    backup.write_bytes(change(backup.read_bytes()))
    with pytest.raises(StorageError, match=message):
        restore(backup, store)
    assert os.listdir(store.parent) == [store.name]
    assert claim(open_store(store)) == ["a"]
