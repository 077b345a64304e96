"""The doubt about a restriction, and the teacher's answers to it."""

import pytest

from cluster.teaching.scoring.model.restrictions import Difference, Kind, Restriction
from cluster.teaching.scoring.model.settings import Settings
from cluster.teaching.scoring.model.submission import Student, Submission
from cluster.teaching.scoring.plain_run.questions import (
    doubt_difference,
    join_files,
    list_allowed_files,
    read_decisions,
)

FILE = Restriction(Kind.READ, "data/a b.txt")


def decide(student, *confirmed, **settings):
    return read_decisions(Submission(Student(student), ()), Settings(confirmed=confirmed, **settings))


@pytest.mark.parametrize("kind", sorted(set(Kind) - {Kind.OTHER}))
def test_each_answer_can_be_given_for_one_student(kind):
    restriction = Restriction(kind, "shop.Cart")
    allow, keep = doubt_difference(Difference(restriction, (), 0, 1, 1)).answers
    answers = (f"ann: {allow.subject}", f"bo: {keep.subject}")
    ann, bo, cy = (decide(name, *answers) for name in ("ann", "bo", "cy"))
    assert [restriction in each.allowed for each in (ann, bo, cy)] == [True, False, False]
    assert [each.refuses(restriction) for each in (ann, bo, cy)] == [False, True, False]


def test_each_file_of_an_answer_is_allowed_for_an_exercise_to_store():
    answers = ("may read a.txt, b.txt", "ann: may write c.txt", "may not read d.txt", "may replace e.txt")
    allowed = list_allowed_files(Settings(confirmed=answers))
    assert [name for name in "abcde" if f"{name}.txt" in allowed] == ["a", "b", "c"]


def test_an_answer_for_one_student_precedes_that_for_all():
    assert decide("ann", "may not read data/a b.txt", "ann: may read data/a b.txt").allowed == {FILE}
    assert decide("ann", "may read data/a b.txt", "ann: may not read data/a b.txt").revoked == {FILE}
    assert decide("bo", "may read data/a b.txt", "ann: may not read data/a b.txt").allowed == {FILE}


def test_contradicting_answers_allow_nothing():
    assert not decide("ann", "may read data/a b.txt", "may not read data/a b.txt").allowed


def test_on_forbidden_decides_about_violations_and_not_about_files():
    decisions = decide("ann", on_forbidden="stub")
    assert decisions.refuses(Restriction(Kind.API, "reflection"))
    assert not decisions.refuses(FILE)


def test_files_that_are_needed_together_have_one_doubt_and_one_answer():
    needed = {FILE, Restriction(Kind.READ, "c.txt")}
    (difference,) = join_files([Difference(each, (), 0, 1, 1) for each in needed])
    allow, _keep = doubt_difference(difference).answers
    assert decide("ann", allow.subject).allowed >= needed
