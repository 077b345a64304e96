"""Keys, nonces and the queue of grades in both engines."""

import pytest

from cluster.gateway.store.waits import GRACE_S, shorten_waits
from cluster.teaching.api.exercises import Rules
from cluster.teaching.exercise_server.lti.sender import GRADE_WAITS
from cluster.teaching.exercise_server.store import exercises, lti, standings
from cluster.teaching.exercise_server.store.exercises import ExerciseRecord, Selection, VersionRecord

EXERCISE = ExerciseRecord("e", "ann", "bank", VersionRecord(1, "Bank", 10.0, True), Rules())


@pytest.fixture
def engine(jobs):
    with jobs.transaction():
        engine = jobs.engine
        assert exercises.add_version(engine, EXERCISE, b"first")
        assert exercises.enrol(engine, EXERCISE, [("u1", "One")], "https://lms.test", "c1")
        assert lti.add_line_item(engine, EXERCISE, 1, "item", "tool")
        lti.set_score(engine.execute, 1, 3.0, 10.0, 100.0)
        yield engine


def test_the_first_key_stays(engine):
    assert lti.read_key(engine.execute, lambda: b"a") == lti.read_key(engine.execute, lambda: b"b") == b"a"


def test_a_nonce_is_used_once_and_deleted_when_it_expires(engine):
    assert [lti.use_nonce(engine.execute, "n", 10.0, now) for now in (1.0, 10.0, 11.0)] == [
        True,
        False,
        False,
    ]
    assert engine.execute("SELECT count(*) FROM lti_nonces").fetchone()[0] == 0


def test_a_newer_score_waits_for_the_sender_and_has_a_later_timestamp(engine):
    (first,) = lti.claim(engine.execute, 8, 100.0, 130.0)
    lti.set_score(engine.execute, 1, 7.0, 10.0, 99.0)
    assert lti.claim(engine.execute, 8, 101.0, 131.0) == []
    lti.release(engine.execute, first, None, 102.0, 1.0)
    assert lti.measure_backlog(engine.execute, 102.0) == (1, 2.0, 0)
    (second,) = lti.claim(engine.execute, 8, 102.0, 132.0)
    assert (second.points, second.stamp) == (7.0, first.next_stamp + 1)
    lti.release(engine.execute, second, None, 103.0, 1.0)
    assert lti.list_deliveries(engine.execute, Selection("e")) == {1: lti.Delivery(False, "")}


def test_a_sender_whose_claim_has_expired_changes_nothing(engine):
    (first,) = lti.claim(engine.execute, 8, 100.0, 130.0)
    (second,) = lti.claim(engine.execute, 8, 130.0, 160.0)
    lti.release(engine.execute, first, lti.Undelivered("late"), 131.0, 1.0)
    assert lti.claim(engine.execute, 8, 140.0, 170.0) == []
    lti.release(engine.execute, second, lti.Undelivered("conflict", is_stale=True), 141.0, 1.0)
    assert [(each.stamp, each.tries) for each in lti.claim(engine.execute, 8, 142.0, 172.0)] == [(141.0, 1)]


def test_line_items_are_bounded_and_deleted_with_their_exercise(engine):
    added = [lti.add_line_item(engine, EXERCISE, 1, str(each), "tool") for each in range(lti.LINE_ITEMS_MAX)]
    assert added[-2:] == [True, False]
    exercises.delete(engine, "e")
    assert engine.execute("SELECT count(*) FROM grades").fetchone()[0] == 0


def test_an_activity_that_gets_another_exercise_no_longer_gets_the_grade_of_the_first(engine):
    other = ExerciseRecord("f", "ann", "shop", VersionRecord(1, "Shop", 10.0, True), Rules())
    exercises.add_version(engine, other, b"first")
    exercises.enrol(engine, other, [("u2", "Two"), ("u1", "One")], "https://lms.test", "c1")
    lti.add_line_item(engine, other, 2, "item", "tool")
    assert lti.measure_backlog(engine.execute, 100.0)[0] == 1, "the grade of another user stays"
    lti.add_line_item(engine, other, 3, "item", "tool")
    assert lti.claim(engine.execute, 8, 100.0, 130.0) == []


def test_a_submission_is_new_until_the_platform_has_accepted_it(engine):
    submitted = 1_800_000_000.125

    def deliver(points, submitted, failure=None):
        lti.set_score(engine.execute, 1, points, 10.0, 100.0, submitted)
        claimed = lti.claim(engine.execute, 8, 100.0, 130.0)
        for grade in claimed:
            lti.release(engine.execute, grade, failure, 100.0, 0.0)
        return [(grade.submitted, grade.is_new_submission) for grade in claimed]

    assert deliver(4.0, submitted, lti.Undelivered("down")) == deliver(4.0, submitted) == [(submitted, True)]
    assert deliver(5.0, submitted) == [(submitted, False)]
    assert deliver(5.0, submitted + 1) == []
    assert deliver(5.0, submitted - 1) == [(submitted - 1, True)]
    assert deliver(6.0, None) == deliver(None, None) == [(None, False)]
    assert deliver(None, None) == []


def test_a_claim_after_an_expired_one_has_later_timestamps(engine):
    (first,) = lti.claim(engine.execute, 8, 100.0, 130.0)
    (second,) = lti.claim(engine.execute, 8, 130.0, 160.0)
    milliseconds = [int(each * 1000) for each in first.stamps + second.stamps]
    assert milliseconds == sorted(set(milliseconds))


@pytest.mark.parametrize("has_failed", [False, True])
@pytest.mark.parametrize(("ahead_s", "claimed"), [(0, 0), (7200, 1)])
def test_a_grades_claim_or_backoff_ends_early_only_if_the_clock_was_ahead(
    engine, has_failed, ahead_s, claimed
):
    now = engine.now(1e9)
    (grade,) = lti.claim(engine.execute, 8, now + ahead_s, now + ahead_s + 30)
    if has_failed:
        lti.release(engine.execute, grade, lti.Undelivered("down"), now + ahead_s, 3600.0)
    shorten_waits(engine, GRADE_WAITS, now)
    assert len(lti.claim(engine.execute, 8, now + GRACE_S, now + 60)) == claimed


def test_of_two_courses_with_one_column_that_with_the_users_cell_owns_it(engine):
    exercises.enrol(engine, EXERCISE, [("u2", "Two")], "https://lms.test", "c2")
    for student in (1, 2):
        lti.add_line_item(engine, EXERCISE, student, f"column?type_id={student}", "tool")
    owners = [lti.find_owner(engine.execute, "column?type_id=3", user, "c2") for user in ("u1", "u2", "u3")]
    assert owners == [("ann", "https://lms.test", context) for context in ("c1", "c2", "c2")]
    assert lti.find_owner(engine.execute, "item1", "u1", "c1") is None


def test_a_confirmation_holds_for_one_delivery(engine):
    def fail():
        (grade,) = lti.claim(engine.execute, 8, 100.0, 130.0)
        lti.release(engine.execute, grade, lti.Undelivered("down"), 100.0, 0.0)
        return grade.is_confirmed, grade.tries

    assert fail() == (False, 0)
    lti.confirm(engine.execute, 1, 100.0)
    assert [fail(), fail()] == [(True, 0), (False, 1)]


def test_a_confirmation_does_not_outlast_a_gateway_that_has_died(engine):
    lti.confirm(engine.execute, 1, 100.0)
    claims = [lti.claim(engine.execute, 8, now, now + 30) for now in (100.0, 130.0)]
    assert [grade.is_confirmed for (grade,) in claims] == [True, False]


def test_a_confirmation_clears_no_cell(engine):
    lti.set_score(engine.execute, 1, None, None, 100.0)
    lti.confirm(engine.execute, 1, 100.0)
    assert [grade.is_confirmed for grade in lti.claim(engine.execute, 8, 100.0, 130.0)] == [False]


def test_the_grade_of_an_activitys_earlier_exercise_is_the_tools_own(engine):
    other = ExerciseRecord("f", "ann", "shop", VersionRecord(1, "Shop", 10.0, True), Rules())
    exercises.add_version(engine, other, b"first")
    exercises.enrol(engine, other, [("u1", "One")], "https://lms.test", "c1")
    standings.record(engine.execute, {1: standings.RecordedGrade(3.0, 10.0, "", 1)})
    lti.add_line_item(engine, other, 2, "item", "tool")
    lti.set_score(engine.execute, 2, 1.0, 10.0, 100.0)
    (grade,) = lti.claim(engine.execute, 8, 100.0, 130.0)
    assert [each[:2] for each in grade.expected] == [(3.0, 10.0)]
