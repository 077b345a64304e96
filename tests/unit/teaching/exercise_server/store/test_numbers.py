"""The number of a student or a member never names another one."""

import time

import pytest

from cluster.config import GatewaySettings
from cluster.gateway.store.backup import back_up, restore
from cluster.gateway.store.sqlite import SqliteEngine
from cluster.teaching.api.exercises import Rules
from cluster.teaching.exercise_server.service.documents import parse_number
from cluster.teaching.exercise_server.store import courses, exercises
from cluster.teaching.exercise_server.store.exercises import ExerciseRecord, VersionRecord

EXERCISES = [
    ExerciseRecord(name, "ann", name, VersionRecord(1, "Bank", 10.0, True), Rules()) for name in "efg"
]


@pytest.fixture
def small_numbers():
    """Keep the real numbers."""


def prepare(engine):
    with engine.transaction():
        for exercise in EXERCISES:
            assert exercises.add_version(engine, exercise, b"first")
        course = courses.add(engine.execute, "ann", "CS 1")
        for exercise in "ef":
            courses.offer(engine.execute, course, exercise)
    return course


def enrol(engine, course, *ids):
    """Add students in each possible way, and return the numbers of all rows."""
    people = [(each, "") for each in ids]
    with engine.transaction():
        assert courses.enrol(engine, course, people, {})
        if not courses.find_offering(engine.execute, course, "g"):
            courses.offer(engine.execute, course, "g")
        assert exercises.enrol(engine, EXERCISES[0], people)
        assert exercises.enrol(engine, EXERCISES[0], people, "https://lms.test", "c1")
        return {
            (table, number): external
            for table in ("students", "members")
            for number, external in engine.execute(f"SELECT id, external FROM {table}").fetchall()
        }


def erase(engine, external):
    with engine.transaction():
        for table in ("students", "members"):
            engine.execute(f"DELETE FROM {table} WHERE external = ?", (external,))


@pytest.mark.parametrize("step_s", [0, -3600], ids=["steady clock", "clock set back"])
def test_the_numbers_of_an_erased_student_are_not_given_out_again(jobs, monkeypatch, step_s):
    engine = jobs.engine
    course = prepare(engine)
    enrol(engine, course, "ann")
    real = time.time_ns
    gaps = iter(range(100, 10**6, 100))
    monkeypatch.setattr(time, "time_ns", lambda: real() + step_s * 10**9)
    monkeypatch.setattr(exercises.secrets, "randbelow", lambda _limit: next(gaps))
    before = enrol(engine, course, "test")
    erase(engine, "test")
    after = enrol(engine, course, "zoe", "ann", "bo")
    assert {before[key] for key in before.keys() & after.keys()} == {"ann"}
    assert all(after[key] == "ann" for key, external in before.items() if external == "ann")
    assert all(parse_number(str(number)) == number for _table, number in after)
    with engine.transaction():
        assert [
            each.external for each in exercises.select_students(engine.execute, exercises.Selection("f"))
        ] == [
            "ann",
            "zoe",
            "bo",
        ]


def test_the_numbers_of_students_whom_a_restored_backup_lacks_are_not_given_out_again(tmp_path):
    store, backup = tmp_path / "jobs.db", tmp_path / "backup.db"
    engine = SqliteEngine(store, GatewaySettings())
    course = prepare(engine)
    enrol(engine, course, "ann")
    back_up(store, backup)
    before = enrol(engine, course, "lost")
    engine.close()
    restore(backup, store)
    engine = SqliteEngine(store, GatewaySettings())
    after = enrol(engine, course, "bo")
    engine.close()
    assert {before[key] for key in before.keys() & after.keys()} == {"ann"}
    assert set(after.values()) == {"ann", "bo"}
