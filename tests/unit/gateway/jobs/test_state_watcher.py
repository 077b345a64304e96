"""The warnings that a gateway derives from its state directory."""

from contextlib import closing

import pytest

from twisted.internet.defer import execute
from twisted.internet.task import Clock

from cluster.api.job_store import BackupStatus, JobStoreStatus
from cluster.gateway.jobs.state_watcher import BACKUP_OVERDUE, POLL_S, UNUSED_FILE, StateWatcher
from cluster.gateway.store.sqlite import FILE, SqliteEngine
from cluster.gateway.store.state_files import BACKUP_RECORD
from cluster.gateway.store.store import JobStore
from tests.support.store.job_store import SETTINGS, add, job

HEALTHY = JobStoreStatus(ok=True, error="", shared=True, backlog=0, oldest_s=0)


@pytest.fixture
def clock():
    return Clock()


def watch(state, clock, *, shared=True):
    watcher = StateWatcher(state, clock, clock.seconds, execute, shared=shared)
    watcher.start()
    return lambda: watcher.annotate(HEALTHY)


def write_store(state, *jobs):
    with closing(SqliteEngine(state / FILE, SETTINGS)) as engine:
        engine.execute("INSERT INTO exercise_key VALUES (x'00')")
        add(JobStore(engine), *jobs)


@pytest.mark.teaching
def test_an_unused_file_with_data_is_reported_until_it_is_gone(tmp_path, clock):
    write_store(tmp_path, job("a"))
    read_status = watch(tmp_path, clock)
    assert read_status().unused_file
    assert read_status().warnings == (UNUSED_FILE,)
    (tmp_path / FILE).unlink()
    clock.advance(POLL_S)
    assert read_status() == HEALTHY


@pytest.mark.teaching
def test_a_file_with_only_generated_keys_is_not_reported(tmp_path, clock):
    write_store(tmp_path)
    assert watch(tmp_path, clock)() == HEALTHY


@pytest.mark.teaching
def test_the_file_that_a_gateway_uses_is_not_reported(tmp_path, clock):
    write_store(tmp_path, job("a"))
    assert watch(tmp_path, clock, shared=False)() == HEALTHY


def test_an_unreadable_file_is_reported(tmp_path, clock):
    (tmp_path / FILE).write_bytes(b"damaged" * 1000)
    assert watch(tmp_path, clock)().unused_file


def test_a_backup_is_overdue_after_its_deadline(tmp_path, clock):
    (tmp_path / BACKUP_RECORD).write_text('{"completed": 0, "due": 100}')
    read_status = watch(tmp_path, clock)
    clock.advance(100)
    assert read_status().backup == BackupStatus(100, overdue=False)
    assert read_status().warnings == ()
    clock.advance(1)
    assert read_status().backup == BackupStatus(101, overdue=True)
    assert read_status().warnings == (BACKUP_OVERDUE,)


@pytest.mark.parametrize("record", ['{"completed": null, "due": 0}', "", '{"completed": "noon"}'])
def test_a_backup_that_never_completed_or_has_a_damaged_record_is_overdue(tmp_path, clock, record):
    (tmp_path / BACKUP_RECORD).write_text(record)
    clock.advance(1)
    assert watch(tmp_path, clock)().backup == BackupStatus(None, overdue=True)
