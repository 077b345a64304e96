"""Each kind of transaction of exercises, courses and LTI, in an order in which each has work to do.

A transaction takes the store and a name, which is that of its exercise, its course and their tenant.
"""

from __future__ import annotations

from datetime import UTC, datetime

import attrs

from cluster.teaching.api.exercises import (
    Adjustments,
    AttemptResult,
    AttemptSummary,
    GradeChange,
    Rules,
    SubmittedFiles,
)
from cluster.teaching.api.gradebook import RegradeConfirmation
from cluster.teaching.exercise_server.store import (
    attempts,
    courses,
    drafts,
    exercises,
    lti,
    merges,
    regrades,
    rosters,
    standings,
)
from cluster.teaching.exercise_server.store.exercises import (
    Admission,
    ExerciseRecord,
    Selection,
    VersionRecord,
)
from cluster.teaching.exercise_server.store.purge import purge_exercises

PLATFORM = "https://lms.test"
NOW = 100.0
UNTIL = 200.0
TIME = datetime.fromtimestamp(NOW, UTC)
RESULT = AttemptResult(7.0, 10.0)


def make_exercise(name, version=1):
    return ExerciseRecord(name, name, name, VersionRecord(version, "Bank", 10.0, True), Rules())


def find_student(store, name):
    return exercises.select_students(store.engine.execute, exercises.Selection(name))[0]


def find_course(store, name):
    return courses.find_named(store.engine.execute, name, name)


def publish(store, name):
    exercises.read_key(store.engine.execute)
    assert exercises.add_version(store.engine, make_exercise(name), b"first")


def launch(store, name):
    engine = store.engine
    exercise = make_exercise(name)
    lti.read_key(engine.execute, lambda: b"key")
    assert lti.use_nonce(engine.execute, name, UNTIL, NOW)
    courses.register(engine.execute, exercise, PLATFORM, name, "On the platform")
    assert exercises.enrol(engine, exercise, [("user", "One")], PLATFORM, name)
    assert lti.add_line_item(engine, exercise, find_student(store, name).id, name, "tool")


def enrol_class(store, name):
    course = courses.add(store.engine.execute, name, name)
    assert courses.enrol(store.engine, course, [("s1", "One"), ("s2", "Two")], {})
    courses.offer(store.engine.execute, course, name)


def change_rules(store, name):
    execute = store.engine.execute
    course = find_course(store, name)
    offering = courses.find_offering(execute, course, name)
    exercises.set_rules(store.engine, name, Rules(attempts=2))
    exercises.pin(execute, name, None)
    exercises.set_id_column(execute, name, "id")
    courses.update(execute, course)
    courses.set_own_rules(execute, offering, offering.own_rules)
    courses.pin(execute, offering, None)
    standings.set_stale(execute, Selection(name), is_stale=True)


def save_draft(store, name):
    student = find_student(store, name)
    drafts.write(store.engine.execute, [drafts.NewDraft(student, drafts.DraftRecord("r1", NOW, b"draft"))])
    drafts.mark(store.engine.execute, student.id, "r1")


def submit(store, name):
    attempt = AttemptSummary(1, 1, TIME, "pending")
    files = attempts.encode_files(SubmittedFiles(files={"Bank.java": name}))
    attempts.add(store.engine.execute, [attempts.NewAttempt(find_student(store, name), attempt, name, files)])


def grade(store, _name):
    execute = store.engine.execute
    (attempt,) = attempts.claim(execute, 1, NOW, UNTIL, ())
    attempts.postpone(execute, attempt, UNTIL, 1)
    assert attempts.finish(execute, [attempts.GradedAttempt(attempt, RESULT, b"result")])


def record_grade(store, name):
    execute = store.engine.execute
    student = find_student(store, name)
    standings.record(execute, {student.id: standings.RecordedGrade(7.0, 10.0, "source", 1)})
    change = GradeChange(TIME, 7.0, 10.0, "attempt", "attempt 1")
    standings.add_changes(execute, [standings.NewChange(student, 1, change)])
    outcomes = [standings.Outcome("tests", "first", False, True)]
    standings.set_outcomes(execute, name, {student.id: outcomes})
    lti.set_score(execute, student.id, 7.0, 10.0, NOW)


def send_grade(store, _name):
    (claimed,) = lti.claim(store.engine.execute, 1, NOW, UNTIL)
    assert claimed.points == 7.0
    lti.release(store.engine.execute, claimed, None, NOW, 1.0)


def start_regrade(store, name):
    exercise = make_exercise(name, 2)
    assert exercises.add_version(store.engine, exercise, b"second")
    assert regrades.start(store.engine, name, exercise.newest.number, Selection(name))


def regrade(store, _name):
    execute = store.engine.execute
    (attempt,) = regrades.claim(execute, 1, NOW, UNTIL, ())
    regrades.postpone(execute, attempt, UNTIL, 1)
    assert regrades.finish(execute, [attempts.GradedAttempt(attempt, RESULT, b"new result")])


def confirm_regrade(store, name):
    execute = store.engine.execute
    student = find_student(store, name)
    attempt = AttemptSummary(1, 2, TIME, "graded", 7.0, 10.0)
    regrades.confirm(execute, Selection(name), RegradeConfirmation(2))
    regrades.apply(execute, name, [regrades.Replacement(student.id, attempt, None)])
    regrades.set_kept(execute, student.id, attempt)
    attempts.carry_over(execute, Selection(name), 1, 2)


def adjust(store, name):
    student = attrs.evolve(find_student(store, name), adjustments=Adjustments(points=9.0))
    assert exercises.set_adjustments(store.engine, name, student)


def revoke(store, name):
    execute = store.engine.execute
    course = find_course(store, name)
    exercises.revoke(execute, find_student(store, name).id)
    courses.revoke(execute, course.id, "s1")
    rosters.set_admission(execute, course, "s2", Admission.DROPPED)


def merge_students(store, name):
    on_platform, in_class, _other = exercises.select_students(store.engine.execute, exercises.Selection(name))
    merges.merge(store.engine.execute, name, [(in_class, on_platform)])
    assert len(attempts.list_own(store.engine.execute, [in_class.id])[in_class.id]) == 1


def end_term(store, name):
    course = find_course(store, name)
    courses.set_archived(store.engine.execute, course, is_archived=True)
    rosters.erase_members(store.engine, course, ["s2"])
    rosters.remove_offering(store.engine, courses.find_offering(store.engine.execute, course, name))


def purge(store, name):
    assert purge_exercises(store, name) == {"exercises": 1}
    for _course in range(2):
        assert purge_exercises(store, name) == {"courses": 1}
    assert not purge_exercises(store, name)


LIFE_OF_AN_EXERCISE = (
    publish,
    launch,
    enrol_class,
    change_rules,
    save_draft,
    submit,
    grade,
    record_grade,
    send_grade,
    start_regrade,
    regrade,
    confirm_regrade,
    adjust,
    revoke,
    merge_students,
    end_term,
    purge,
)
