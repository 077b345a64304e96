"""Hidden unit tests stay out of the visible tests' job and out of feedback."""

from __future__ import annotations

import json

import pytest

from cluster.teaching.assignments.folder import read_assignment
from cluster.teaching.scoring.feedback import feedback, gradescope_json, junit_xml
from cluster.teaching.scoring.model.assignment import Environment
from cluster.teaching.scoring.model.settings import JavaSettings
from cluster.teaching.scoring.model.submission import Student, Submission
from cluster.teaching.scoring.parts.faulty.verification import verify
from cluster.teaching.scoring.points.protection import Policy
from cluster.teaching.scoring.points.responses import Compilation, ProgramOutcome, Reason, UnitResult
from cluster.teaching.scoring.points.rubric import Rubric, build_items
from cluster.teaching.scoring.points.scorer import grade_submission
from tests.support.folders import made
from tests.support.teaching.data_roles import settle_by_names
from tests.support.teaching.grading_course import FULL, TESTS


def test_the_visible_job_lacks_hidden_tests_with_their_helpers_and_data(grade, gateway):
    tests = """import org.junit.jupiter.api.Test; class Checks {
        @GradedTest @Test void pays() { read("open/a.txt"); }
        @GradedTest(visibility = "hidden")
        @Test void owes() { Walnut.check(new Coin(), "walnuts", "open/walnut.txt"); } }"""
    task = {
        "Checks.java": tests,
        "Walnut.java": "import org.junit.Assert; class Walnut { }",
        "Coin.java": "interface Coin { }",
        "solution/Bank.java": FULL,
        **dict.fromkeys(["walnuts/1.txt", "open/walnut.txt", "open/a.txt", "open/b.txt", "other.txt"], "x"),
    }
    assert grade(task, ann=f"{FULL} class A implements Coin {{ Walnut guess; }}") == {"ann": (2, 2)}
    files = gateway.last_program["unit_tests"]["files"]
    assert sorted(files) == ["Checks.java", "Coin.java", "open/a.txt"]
    assert "walnut" not in json.dumps(files).lower()


TABLE = {
    "Checks.java": """import org.junit.jupiter.api.Test; class Checks { @Test void pays() { read("a.txt"); }
        @Test void owes() { check(Cases.WANT, "case" + 1); } }""",
    "Cases.java": "class Cases { int[] WANT = {8649}; }",
    "solution/Bank.java": FULL,
    "assignment.yml": "hidden: [owes]",
    **dict.fromkeys(["a.txt", "case1.txt", "2.txt"], "x"),
}


def test_a_submission_that_names_a_helper_of_hidden_tests_does_not_get_it(grade, gateway):
    assert grade(TABLE, ann=f"{FULL} class Spy {{ Cases cases; }}") == {"ann": (2, 2)}
    assert sorted(gateway.last_program["unit_tests"]["files"]) == ["Checks.java", "a.txt"]


@pytest.mark.parametrize(
    ("files", "is_given"),
    [
        ({"solution/Bank.java": f"{FULL} class Own {{ Cases cases; }}"}, True),
        ({"assignment.yml": "hidden: [owes]\nprovided_files: [Cases.java]"}, True),
        ({"solution/Checks.java": TABLE["Checks.java"]}, False),
    ],
)
def test_feedback_runs_with_a_class_that_the_solution_or_a_setting_gives_to_students(
    grade, gateway, files, is_given
):
    grade(TABLE | files, ann=f"{FULL} class User {{ Cases cases; }}")
    assert ("Cases.java" in gateway.last_program["unit_tests"]["files"]) is is_given


def test_students_tests_do_not_get_the_data_of_hidden_tests(tmp_path):
    assignment = read_assignment(made(tmp_path, **TABLE, **{"faulty/one/Bank.java": "class Bank { }"}))
    rubric = settle_by_names(Rubric(assignment, build_items(assignment, None, is_solution=False)))
    tasks = next(verify(rubric, Environment(JavaSettings(), "", 100)))
    assert tasks[0].request.unit_tests.files.keys() & TABLE.keys() == {"a.txt"}


@pytest.fixture
def score(tmp_path):
    assignment = read_assignment(made(tmp_path, **{"Checks.java": TESTS, "assignment.yml": "hidden: [owes]"}))
    items = build_items(assignment, None, is_solution=False)

    def run(*results, protected=False):
        rubric = Rubric(assignment, items, policy=Policy(protected))
        environment = Environment(JavaSettings(), "", 100)
        return grade_submission(rubric, environment, Submission(Student("ann"), ()), (), [*results])

    return run


def result_with(text, verdict, *names):
    tests = tuple(
        UnitResult("Checks", f"{name}()", verdict, message=text, trace=text, stdout=text) for name in names
    )
    reason = Reason("test_class", "Bank.java", 3, text, text)
    compilation = Compilation(f"Bank.java:1: error: {text}")
    return ProgramOutcome("tests_failed", text, compilation, (), tests, (text,), "", text, (reason,))


@pytest.mark.parametrize("protected", [False, True])
@pytest.mark.parametrize("alone", ["passed", "failed", "worker_lost"])
@pytest.mark.parametrize("together", ["passed", "failed"])
def test_a_failure_beside_hidden_tests_gives_way_to_the_result_of_the_visible_job(
    score, together, alone, protected
):
    grade = score(
        result_with("walnut", together, "pays", "owes"),
        result_with("open", alone, "pays"),
        protected=protected,
    )
    points = 2 if together == "passed" else {"passed": 1, "failed": 0, "worker_lost": None}[alone]
    assert grade.points == (0 if protected else points)
    assert grade.unverified[0].api == "walnut"
    assert b"walnut" not in feedback(grade, "").encode() + junit_xml(grade) + gradescope_json(grade)
    assert ("Bank.java:3" in feedback(grade, "")) is protected
    assert (grade.tests[0].stdout == "open") is (together in {alone, "failed"} and not protected)


def test_the_reason_for_a_missing_grade_is_only_for_the_teacher(score):
    grade = score(result_with("walnut", "internal_error", "owes"), result_with("open", "passed", "pays"))
    assert (grade.points, "walnut" in grade.remarks) == (None, True)
    assert b"walnut" not in feedback(grade, "").encode() + junit_xml(grade) + gradescope_json(grade)
    assert "Not graded: ask your teacher" in feedback(grade, "")
