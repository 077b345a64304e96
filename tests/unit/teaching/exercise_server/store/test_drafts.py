"""Drafts in both engines, and in backups."""

import pytest

from cluster.config import GatewaySettings
from cluster.gateway.store.backup import back_up, restore
from cluster.gateway.store.sqlite import SqliteEngine
from cluster.gateway.store.store import JobStore
from cluster.teaching.api.exercises import Rules
from cluster.teaching.exercise_server.store import drafts, exercises
from cluster.teaching.exercise_server.store.drafts import DraftRecord
from cluster.teaching.exercise_server.store.exercises import (
    OVERHEAD,
    ExerciseRecord,
    Selection,
    VersionRecord,
)
from cluster.teaching.exercise_server.store.purge import purge_exercises

EXERCISE = ExerciseRecord("e", "ann", "bank", VersionRecord(1, "Bank", 10.0, True), Rules())
DRAFT = DraftRecord("a", 1_800_000_000.125, b"\x00" * 100)


def add_student(engine):
    assert exercises.add_version(engine, EXERCISE, b"first")
    empty = measure(engine)
    assert exercises.enrol(engine, EXERCISE, [("s1", "One")])
    return empty


def save(engine, draft, deadline=None):
    (student,) = exercises.select_students(engine.execute, exercises.Selection("e"))
    earlier = drafts.read(engine.execute, student.id)
    drafts.write(engine.execute, [drafts.NewDraft(student, draft, earlier, deadline=deadline)])


def measure(engine):
    return engine.execute("SELECT size FROM exercises").fetchone()[0]


def test_a_draft_counts_towards_the_quota_until_its_student_is_deleted(jobs):
    with jobs.transaction():
        engine = jobs.engine
        empty, enrolled = add_student(engine), measure(engine)
        for draft in (DraftRecord("b", 1.0, b"x" * 500), DRAFT):
            save(engine, draft)
            assert measure(engine) == enrolled + OVERHEAD + len(draft.data)
            assert drafts.read(engine.execute, 1) == draft
        exercises.delete_students(engine.execute, Selection("e"))
        assert (measure(engine), drafts.read(engine.execute, 1)) == (empty, None)


def test_a_punctual_draft_counts_towards_the_quota_until_it_is_replaced_or_deleted(jobs):
    first, second, third, fourth = (DraftRecord("r", at, b"x" * 10**at) for at in range(4))
    with jobs.transaction():
        engine = jobs.engine
        empty = add_student(engine)
        enrolled = measure(engine)
        save(engine, first)
        for latest, punctual in ((second, first), (third, first), (fourth, third)):
            save(engine, latest, deadline=punctual.time)
            assert drafts.read_punctual(engine.execute, 1, punctual.time) == punctual
            assert measure(engine) == enrolled + OVERHEAD + len(latest.data) + len(punctual.data)
        exercises.delete_students(engine.execute, Selection("e"))
        assert measure(engine) == empty


@pytest.mark.parametrize(
    "delete",
    [lambda jobs: exercises.delete(jobs.engine, "e"), lambda jobs: purge_exercises(jobs, "ann")],
    ids=["delete", "purge"],
)
def test_a_draft_is_deleted_with_its_exercise(jobs, delete):
    with jobs.transaction():
        add_student(jobs.engine)
        save(jobs.engine, DRAFT)
        delete(jobs)
        assert drafts.read(jobs.engine.execute, 1) is None


def test_a_restored_backup_has_the_drafts(tmp_path):
    (tmp_path / "new").mkdir()
    first, backup, second = (tmp_path / name for name in ("first", "backup", "new/second"))
    jobs = JobStore(SqliteEngine(first, GatewaySettings()))
    with jobs.transaction():
        add_student(jobs.engine)
        save(jobs.engine, DRAFT)
    back_up(first, backup)
    restore(backup, second)
    assert drafts.read(SqliteEngine(second, GatewaySettings()).execute, 1) == DRAFT
