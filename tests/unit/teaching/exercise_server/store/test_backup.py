"""Backup and restore of teaching's tables in SQLite."""

import pytest

from cluster.config import GatewaySettings
from cluster.errors import StorageError
from cluster.gateway.store.backup import back_up, restore
from cluster.gateway.store.sqlite import SqliteEngine
from cluster.gateway.store.store import JobStore
from cluster.teaching.api.exercises import Rules
from cluster.teaching.exercise_server.store import exercises


def open_store(path):
    return JobStore(SqliteEngine(path, GatewaySettings()))


def test_exercises_survive_a_restore_and_are_sealed(tmp_path):
    store = tmp_path / "jobs.sqlite"
    jobs = open_store(store)
    record = exercises.ExerciseRecord(
        "e", "ann", "bank", exercises.VersionRecord(1, "Bank", 10.0, True), Rules()
    )
    with jobs.transaction():
        exercises.add_version(jobs.engine, record, b"the content")
        key = exercises.read_key(jobs.engine.execute)
    jobs.engine.close()
    back_up(store, tmp_path / "backup")
    store.unlink()
    restore(tmp_path / "backup", store)
    execute = open_store(store).engine.execute
    assert (exercises.read_version(execute, "e", 1), exercises.read_key(execute)) == (b"the content", key)
    (tmp_path / "backup").write_bytes(
        (tmp_path / "backup").read_bytes().replace(b"the content", b"the cOntent")
    )
    with pytest.raises(StorageError, match="checksum is wrong"):
        restore(tmp_path / "backup", tmp_path / "other")
