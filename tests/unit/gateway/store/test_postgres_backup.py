"""Backups of a store in PostgreSQL, and the move of a SQLite store into it."""

import os
import threading
from contextlib import closing
from pathlib import Path

import pytest

from cluster.errors import StorageError
from cluster.gateway.store import backup as backups
from cluster.gateway.store import postgres_backup
from cluster.gateway.store.sqlite import SqliteEngine
from cluster.gateway.store.store import JobStore
from cluster.gateway.store.tables import Contents
from tests.support.store import postgres
from tests.support.store.backup_host import host_fixture, read_rows, write_file  # noqa: F401 (fixture)
from tests.support.store.job_store import NO_EXPIRY, SETTINGS, add, check_release_0_2_1, claim, job

pytestmark = [pytest.mark.exhaustive, postgres.needed, pytest.mark.usefixtures("gateway")]

HERE = Path(__file__).parent
RECORDED = [HERE / "jobs-format-1.sql", HERE / "jobs-0.2.1-sqlite.sql"]


def write_jobs(path, *names):
    with closing(SqliteEngine(path, SETTINGS)) as engine:
        add(JobStore(engine), *(job(name, key=name) for name in names))
    return path


@pytest.mark.parametrize("dump", RECORDED, ids=lambda path: path.stem)
def test_a_recorded_store_has_the_same_rows_after_a_move_there_and_back(host, tmp_path, dump):
    original = write_file(tmp_path / "original", dump)
    contents = backups.back_up(original, tmp_path / "backup")
    assert host.restore(tmp_path / "backup") == (contents, None)
    assert host.back_up(tmp_path / "second") == (contents, [])
    backups.restore(tmp_path / "second", host.store)
    assert read_rows(host.store) == read_rows(original)


def test_jobs_keys_callbacks_and_uploads_of_release_0_2_1_work_after_the_move(host, gateway, tmp_path):
    host.restore(write_file(tmp_path / "old", HERE / "jobs-0.2.1-sqlite.sql"))
    check_release_0_2_1(gateway(settings=NO_EXPIRY))


def test_event_ids_of_a_pending_job_keep_rising(host, gateway, tmp_path):
    for _ in range(3):
        write_jobs(tmp_path / "file", "a")
    with closing(SqliteEngine(tmp_path / "file", SETTINGS)) as engine:
        generation = engine.generation
    host.restore(tmp_path / "file")
    jobs = gateway()
    with jobs.transaction():
        (claimed,) = jobs.claim(1, 10**6, {}).jobs
    assert claimed.record.lease > generation


def test_the_gateways_own_file_is_moved_with_its_log_and_set_aside(host, gateway, tmp_path):
    with closing(SqliteEngine(tmp_path / "running", SETTINGS)) as engine:
        add(JobStore(engine), job("a"))
        for end in ("", "-wal"):
            Path(f"{host.store}{end}").write_bytes((tmp_path / f"running{end}").read_bytes())
    _contents, kept = host.restore(host.store)
    assert os.listdir(host.store.parent) == [kept.name]
    assert claim(gateway()) == ["a"]
    assert read_rows(kept / host.store.name)["jobs"]


def test_a_database_with_data_is_replaced_only_on_request_and_its_data_is_kept(host, gateway, tmp_path):
    host.restore(write_jobs(tmp_path / "first", "a", "b"))
    second = write_jobs(tmp_path / "second", "c")
    with pytest.raises(StorageError, match=r"not empty.*--replace"):
        host.restore(second)
    assert os.listdir(host.store.parent) == []
    _contents, kept = host.restore(second, replace=True)
    jobs = gateway()
    assert claim(jobs) == ["c"]
    jobs.validate()
    jobs.engine.close()
    host.restore(kept / postgres_backup.REPLACED_FILE, replace=True)
    assert claim(gateway()) == ["a", "b"]


def test_a_restore_that_was_interrupted_after_its_commit_can_be_repeated(host, tmp_path):
    file = write_jobs(tmp_path / "file", "a")
    assert host.restore(file) == host.restore(file)


def test_a_restore_is_refused_while_a_gateway_renews_its_lease(host, gateway, tmp_path, monkeypatch):
    jobs = gateway(4)

    def renew(_seconds):
        with jobs.transaction():
            jobs.engine.renew()

    add(jobs, job("a"))
    monkeypatch.setattr(postgres_backup.time, "sleep", renew)
    with pytest.raises(StorageError, match="in use by gateway 4: stop all gateways"):
        host.restore(write_jobs(tmp_path / "file", "b"), replace=True)
    assert claim(jobs) == ["a"]


@pytest.mark.parametrize("ahead_s", [0, 7200])
def test_a_restore_waits_for_the_lease_of_a_killed_gateway(host, gateway, tmp_path, monkeypatch, ahead_s):
    claim(gateway(4))
    host.query(f"UPDATE gateways SET until = until + {ahead_s}")
    monkeypatch.setattr(
        postgres_backup.time, "sleep", lambda _s: host.query("UPDATE gateways SET until = until - 10")
    )
    assert host.restore(write_jobs(tmp_path / "file", "b"))[0] == Contents(1, 0, 0)


def test_a_value_that_the_database_changes_fails_the_verification(host, gateway, tmp_path):
    jobs = gateway()
    claim(jobs)
    jobs.engine.close()
    host.query(
        "CREATE FUNCTION rename() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN NEW.label = 'x'; RETURN NEW;"
        " END $$; CREATE TRIGGER rename BEFORE UPDATE ON jobs FOR EACH ROW EXECUTE FUNCTION rename()"
    )
    with pytest.raises(StorageError, match="table `jobs` differs"):
        host.restore(write_jobs(tmp_path / "file", "a"))
    assert host.query("SELECT id FROM jobs") == []


def test_another_clusters_database_is_not_replaced(host, tmp_path):
    host.restore(write_jobs(tmp_path / "file", "a"))
    with pytest.raises(StorageError, match="belongs to cluster `demo`"):
        host.restore(tmp_path / "file", cluster="other", replace=True)


def test_a_backup_during_writes_is_one_snapshot(host, gateway, tmp_path):
    jobs = gateway(settings=NO_EXPIRY)
    add(jobs, job("first"), job("second"))
    stop = threading.Event()

    def write():
        for number in range(400):
            if not stop.is_set():
                add(jobs, job(f"a{number}"), job(f"b{number}"))

    writer = threading.Thread(target=write)
    writer.start()
    try:
        contents, _unknown = host.back_up(tmp_path / "backup")
    finally:
        stop.set()
        writer.join()
    assert contents.pending % 2 == 0
    assert not contents.damage
    assert (tmp_path / "backup").stat().st_mode & 0o777 == 0o600
    assert sorted(os.listdir(tmp_path)) == ["backup", "state"]


def test_a_backup_names_the_tables_and_columns_that_it_leaves_out(host, gateway, tmp_path):
    add(gateway(), job("a"))
    host.query("ALTER TABLE jobs ADD COLUMN wish TEXT; CREATE TABLE wishes (wish TEXT)")
    assert host.back_up(tmp_path / "backup") == (Contents(1, 0, 0), ["jobs.wish", "wishes"])


def test_a_database_that_no_gateway_has_used_has_no_backup(host, tmp_path):
    with pytest.raises(StorageError, match="no gateway has used it"):
        host.back_up(tmp_path / "backup")


@postgres.pooler_needed
def test_backup_and_restore_work_through_pgbouncer(host, server, tmp_path):
    with postgres.pooled(server) as host.address:
        contents, _kept = host.restore(write_file(tmp_path / "old", RECORDED[-1]))
        assert host.back_up(tmp_path / "backup") == (contents, [])
