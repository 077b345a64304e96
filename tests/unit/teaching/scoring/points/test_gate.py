"""The gate for doubts, and the settings that it prints."""

import attrs
import pytest
from msgspec.structs import replace

from cluster.teaching.scoring.feedback import feedback, gradescope_json, junit_xml
from cluster.teaching.scoring.model.assignment import Assignment
from cluster.teaching.scoring.model.doubts import (
    Answer,
    Doubt,
    Evidence,
    apply_answers,
    confirm,
    confirm_for_student,
)
from cluster.teaching.scoring.model.files import File
from cluster.teaching.scoring.model.offers import format_setting
from cluster.teaching.scoring.model.settings import read_settings
from cluster.teaching.scoring.model.submission import Student, Submission
from cluster.teaching.scoring.points.gate import (
    Doubtful,
    collect_doubts,
    is_answered_for,
    require_certainty,
    withhold,
)
from cluster.teaching.scoring.points.grades import Grade, Test
from cluster.teaching.scoring.points.rubric import Rubric

DOUBT = Doubt(
    "secret is odd", (Answer("No points", {"points": {"secret": 0}}), confirm("odd secret", "Keep it"))
)


def read(text):
    return read_settings(text.encode(), "assignment.yml")


def create_grade(name="ann", *, warnings=(), own=(), submitted=(), settings=""):
    rubric = Rubric(Assignment("Bank", read(settings), ""), (), warnings=warnings)
    submission = Submission(Student(name), (), doubts=submitted)
    return Grade(submission, 1, 2, (Test("pays", "pays", "passed", 1, 1),), rubric=rubric, doubts=own)


@pytest.mark.parametrize("place", ["warnings", "own", "submitted"])
def test_a_doubt_leaves_no_result_until_it_is_confirmed(place):
    grade = withhold(create_grade(**{place: (DOUBT,)}))
    assert (grade.points, grade.tests, len(grade.doubts)) == (None, (), 1)
    assert b"secret" not in feedback(grade, "Bank").encode() + gradescope_json(grade) + junit_xml(grade)
    grade = withhold(create_grade(**{place: (DOUBT,)}, settings="confirmed: [odd secret]"))
    assert (grade.points, grade.doubts) == (1, ())


def test_a_note_withholds_nothing():
    assert withhold(create_grade(warnings=("there is no statement",))).points == 1


def test_the_solution_keeps_its_result_beside_the_doubt():
    grade = create_grade(warnings=(DOUBT,))
    grade = withhold(attrs.evolve(grade, submission=attrs.evolve(grade.submission, is_reference=True)))
    assert (grade.points, grade.doubts) == (1, (DOUBT,))


def test_equal_doubts_are_listed_once_with_their_students():
    grades = [create_grade("ann", own=(DOUBT,)), create_grade("bo"), create_grade("cy", own=(DOUBT,))]
    (doubt,) = collect_doubts(map(withhold, grades))
    assert doubt.students == ("ann", "cy")


PERSONAL = Doubt("versions differ", (confirm_for_student("version a", "Grade a"),))


def test_a_personal_confirmation_ends_the_doubt_only_for_the_named_students():
    (doubt,) = collect_doubts(withhold(create_grade(name, own=(PERSONAL,))) for name in ("ann", "bo"))
    assert doubt.answers[0].settings == {"confirmed": ["ann: version a", "bo: version a"]}
    settings = format_setting("confirmed", doubt.answers[0].settings["confirmed"])
    grades = (create_grade(name, own=(PERSONAL,), settings=settings) for name in ("ann", "bo", "cy"))
    assert [withhold(grade).points for grade in grades] == [1, 1, None]


def test_any_answer_with_a_subject_can_be_given_for_one_student():
    doubt = Doubt(
        "it is used", (Answer("Allow it", {"protected": ["reflection"]}, "may use it"), *DOUBT.answers)
    )
    settings = "confirmed: ['ann: may use it', 'bo: odd secret']"
    grades = [create_grade(name, own=(doubt,), settings=settings) for name in ("ann", "bo", "cy")]
    assert [withhold(grade).points for grade in grades] == [1, 1, None]
    allowed = [is_answered_for(grade.submission, "may use it", read(settings)) for grade in grades]
    assert allowed == [True, False, False]


def test_one_cause_is_one_doubt_with_the_evidence_of_each_student():
    def grade(name, points):
        return withhold(create_grade(name, own=(replace(DOUBT, evidence=(Evidence(points=points),)),)))

    (doubt,) = collect_doubts([grade("ann", 0), grade("bo", 1)])
    assert (doubt.evidence, doubt.answers) == ((Evidence("ann", 0), Evidence("bo", 1)), DOUBT.answers)


@pytest.mark.parametrize("name", ["", "ann"])
def test_a_personal_confirmation_in_an_exercise_holds_for_one_attempt(name):
    def grade(content, settings=""):
        attempt = Submission(Student(name), (File.of("A.java", content).as_entry("A.java"),))
        rubric = Rubric(Assignment("Bank", read(settings), "").as_exercise(()), ())
        return withhold(attrs.evolve(create_grade(own=(PERSONAL,)), submission=attempt, rubric=rubric))

    settings = format_setting("confirmed", grade(b"one").doubts[0].answers[0].settings["confirmed"])
    assert (grade(b"one", settings).points, grade(b"two", settings).points) == (1, None)


def test_all_open_doubts_are_raised_together():
    other = Doubt("slow is odd", (Answer("Less", {"points": {"slow": 1}}),))
    with pytest.raises(Doubtful) as raised:
        require_certainty(["a note", DOUBT, other, DOUBT], read(""))
    assert raised.value.doubts == (DOUBT, other)


@pytest.mark.parametrize(
    ("present", "change", "expected"),
    [
        ("leave_out: [a]", {"leave_out": ["b", "a"]}, "leave_out: [a, b]"),
        ("", {"files": ["a b.txt"]}, "files: [a b.txt]"),
        ("points: {a: 1, larg: 9}", {"points": {"large": 9, "larg": None}}, "points: {large: 9, a: 1}"),
        ("", {"points": {}}, "points: {}"),
        ("java: 21", {"java": {"locale": "de_DE"}}, "java: {version: 21, locale: de_DE}"),
        ("compare: tokens", {"compare": {"absolute": 0.1}}, "compare: {mode: tokens, absolute: 0.1}"),
        ("limits: {cpu_s: 1}", {"limits": {"wall_s": 9}}, "limits: {cpu_s: 1, wall_s: 9}"),
        ("out_of: 5", {"out_of": 100.0}, "out_of: 100"),
    ],
)
def test_an_answer_keeps_the_present_entries_of_its_key(present, change, expected):
    (setting,) = apply_answers(read(present), [Answer("", change)]).items()
    assert read(format_setting(*setting)) == read(expected)
