"""Exercises and attempts in both engines."""

from datetime import UTC, datetime

import pytest

from cluster.gateway.store.waits import GRACE_S, shorten_waits
from cluster.teaching.api.exercises import AttemptResult, AttemptSummary, Rules
from cluster.teaching.exercise_server.service.queue import ATTEMPT_WAITS
from cluster.teaching.exercise_server.store import attempts, exercises
from cluster.teaching.exercise_server.store.exercises import ExerciseRecord, Selection, VersionRecord
from cluster.teaching.exercise_server.store.purge import purge_exercises

EXERCISE = ExerciseRecord("e", "ann", "bank", VersionRecord(1, "Bank", 10.0, True), Rules(attempts=2))
RESULT = AttemptResult(7.0, 10.0)


@pytest.fixture
def engine(jobs):
    with jobs.transaction():
        engine = jobs.engine
        assert exercises.add_version(engine, EXERCISE, b"first")
        assert exercises.enrol(engine, EXERCISE, [("s1", "One"), ("s2", "Two")])
        first, second = exercises.select_students(engine.execute, exercises.Selection("e"))
        for student, number in ((first, 1), (first, 2), (second, 1)):
            summary = AttemptSummary(number, 1, datetime.fromtimestamp(100, UTC), "pending")
            attempts.add(engine.execute, [attempts.NewAttempt(student, summary, f"key {number}", b"files")])
        yield engine


def test_an_exercise_and_its_key_are_read_as_they_were_stored(engine):
    assert (
        exercises.find(engine.execute, "e") == exercises.find_named(engine.execute, "ann", "bank") == EXERCISE
    )
    assert exercises.read_key(engine.execute) == exercises.read_key(engine.execute)
    assert exercises.count_students(engine.execute, Selection("e")) == 2
    assert [attempts.count(engine.execute, Selection("e"), version) for version in (1, 2)] == [(3, 0), (3, 3)]
    assert attempts.measure_backlog(engine.execute, 130.0) == (3, 30.0)


def test_first_attempts_are_claimed_first_and_held_until_their_time(engine):
    claimed = attempts.claim(engine.execute, 2, 100.0, 112.0, ())
    assert [each.number for each in claimed] == [1, 1]
    assert attempts.claim(engine.execute, 5, 110.0, 122.0, [claimed[0].id]) == []
    assert attempts.claim(engine.execute, 5, 113.0, 125.0, ()) == [claimed[1]]


def test_a_students_next_attempt_waits_for_the_result_of_the_earlier_one(engine):
    first, _other = attempts.claim(engine.execute, 5, 100.0, 112.0, ())
    attempts.finish(engine.execute, [attempts.GradedAttempt(first, RESULT, b"one")])
    assert [each.number for each in attempts.claim(engine.execute, 5, 100.0, 112.0, ())] == [2]
    assert attempts.measure_own(engine.execute, [first.student]) == {first.student: len(b"filesfilesone")}


def test_a_timeout_keeps_its_first_location_until_the_attempt_has_a_result(engine):
    first, other = attempts.claim(engine.execute, 5, 100.0, 112.0, ())

    def record(location):
        attempts.record_timeout(engine.execute, first, location)
        return attempts.read(engine.execute, first.student, 1).timeout_location

    assert [record(each) for each in ("", "A.java:1", "", "A.java:2")] == ["", *["A.java:1"] * 3]
    assert attempts.read(engine.execute, other.student, 1).timeout_location is None
    attempts.finish(engine.execute, [attempts.GradedAttempt(first, RESULT, b"one")])
    assert record("A.java:3") is None


def test_a_tenant_without_a_held_attempt_comes_first(engine):
    other = ExerciseRecord("f", "bob", "bank", VersionRecord(1, "Bank", 10.0, True), Rules())
    exercises.add_version(engine, other, b"first")
    exercises.enrol(engine, other, [("s3", "Three")])
    summary = AttemptSummary(9, 1, datetime.fromtimestamp(100, UTC), "pending")
    attempts.add(
        engine.execute,
        [
            attempts.NewAttempt(
                *exercises.select_students(engine.execute, exercises.Selection("f")), summary, "", b"files"
            )
        ],
    )
    claimed = [attempts.claim(engine.execute, 1, 100.0, 112.0, ())[0].tenant for _each in range(3)]
    assert claimed == ["ann", "bob", "ann"]


def test_only_the_first_result_of_an_attempt_is_stored(engine):
    (claimed,) = attempts.claim(engine.execute, 1, 100.0, 112.0, ())
    assert attempts.finish(engine.execute, [attempts.GradedAttempt(claimed, RESULT, b"one")])
    assert not attempts.finish(
        engine.execute, [attempts.GradedAttempt(claimed, AttemptResult(1.0, 10.0), b"two")]
    )
    summary, files, result, _location = attempts.read(engine.execute, claimed.student, 1)
    assert (summary.status, summary.points, files, result) == ("graded", 7.0, b"files", b"one")
    assert attempts.find_by_keys(engine.execute, {claimed.student: "key 2"})[claimed.student] == (2, b"files")
    assert len(attempts.list_by_student(engine.execute, Selection("e"))[claimed.student]) == 2


def test_a_version_stays_while_a_pending_attempt_needs_it(engine):
    for version in (2, 3):
        exercises.add_version(
            engine,
            ExerciseRecord("e", "ann", "bank", VersionRecord(version, "Bank", 10.0, True), Rules()),
            b"new",
        )
    assert [exercises.read_version(engine.execute, "e", each) for each in (1, 2, 3)] == [
        b"first",
        None,
        b"new",
    ]


def test_a_purge_deletes_only_this_tenants_exercises(jobs, engine):
    assert not purge_exercises(jobs, "bob")
    assert purge_exercises(jobs, "ann") == {"exercises": 1}
    assert attempts.measure_backlog(engine.execute, 0.0) == (0, 0.0)


@pytest.mark.parametrize("table", ["attempts", "regrades"])
def test_only_waits_that_no_claim_or_backoff_explains_are_shortened(engine, table):
    now = engine.now(1e9)
    engine.execute("INSERT INTO regrades (attempt, version) SELECT id, 2 FROM attempts")
    key = "id" if table == "attempts" else "attempt"
    for attempt, tries, wait_s in ((1, 0, 12), (2, 5, 160), (3, 0, 160)):
        update = f"UPDATE {table} SET tries = ?, due = ? WHERE {key} = ?"
        engine.execute(update, (tries, now + wait_s, attempt))
    shorten_waits(engine, ATTEMPT_WAITS, now)
    rows = engine.execute(f"SELECT due FROM {table} ORDER BY {key}")
    assert [round(due - now) for (due,) in rows] == [12, 160, GRACE_S]
