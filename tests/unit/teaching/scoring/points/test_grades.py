"""Points, and when a grade stays empty."""

from __future__ import annotations

from pathlib import Path

import attrs
import pytest

from cluster.client import Client
from cluster.teaching.assignments.folder import read_assignment
from cluster.teaching.scoring.model.assignment import Environment
from cluster.teaching.scoring.model.settings import JavaSettings
from cluster.teaching.scoring.model.submission import Student, Submission
from cluster.teaching.scoring.model.verdict import Verdict
from cluster.teaching.scoring.plain_run import comparison
from cluster.teaching.scoring.plain_run.trials import Trials
from cluster.teaching.scoring.points.protection import Policy
from cluster.teaching.scoring.points.responses import CaseResult, ProgramOutcome, UnitResult
from cluster.teaching.scoring.points.rubric import Rubric, build_items
from cluster.teaching.scoring.points.scorer import grade_submission, score
from cluster.teaching.scoring.points.withholding import find_mock_limit
from cluster.teaching.scoring.tasks.result_cache import InMemory
from cluster.wire.hints import Hint
from tests.support.folders import made
from tests.support.teaching.grading_course import FULL, HALF, TESTS
from tests.support.teaching.grading_gateway import GradingGateway


def test_points_of_groups_and_of_the_whole(url: str, course: Path) -> None:
    made(course, **{"sum/assignment.yml": "groups: [{tests: ['1', '2'], points: 6}]\npoints: 2\nout_of: 16"})
    (ann, bo) = Client(url).grade(course / "sum", course / "class")
    assert [(each.points, each.points_max) for each in (ann, bo)] == [(12, 16), (4, 16)]


def test_a_compiler_timeout_leaves_the_grade_empty(url: str, gateway: GradingGateway, course: Path) -> None:
    made(course, **{"class/ann/Sum.java": "class Sum { compiles slowly }"})
    kept = InMemory()
    for tries in (3, 6):
        (ann,) = Client(url).grade(course / "sum", course / "class/ann", kept=kept)
        assert (ann.points, ann.trouble) == (None, "compiling took longer than 10 s")
        assert gateway.ran["compiler"] == tries, "it is tried anew"


def test_a_compiler_timeout_on_one_of_several_workers_leaves_the_job_unfinished() -> None:
    runs = (CaseResult(Verdict.OK), CaseResult(Verdict.TIME_LIMIT, "compile"))
    assert ProgramOutcome(Verdict.TIME_LIMIT, "too slow", runs=runs).unfinished == "too slow"


def test_a_lost_plain_run_leaves_the_grade_empty(url: str, course: Path, monkeypatch) -> None:
    prepare = Trials.prepare

    def prepare_slow_plain_run(self, program, trial):
        sources = {name: f"{text} // compiles slowly" for name, text in program.sources.items()}
        return prepare(self, attrs.evolve(program, sources=sources) if trial.is_plain else program, trial)

    monkeypatch.setattr(comparison, "ALWAYS", True)
    monkeypatch.setattr(Trials, "prepare", prepare_slow_plain_run)
    (ann,) = Client(url).grade(course / "sum", course / "class/ann")
    assert (ann.points, ann.doubts, ann.inconclusive) == (None, (), {Verdict.EXPIRED})


def test_a_discovery_timeout_leaves_the_grade_empty(url: str, gateway: GradingGateway, course: Path) -> None:
    made(course, **{"class/ann/Sum.java": "class Sum { is listed slowly }"})
    (ann,) = Client(url).grade(course / "sum", course / "class/ann")
    assert (ann.points, gateway.ran["JUnit"]) == (None, 3)
    assert ann.trouble == "JUnit did not list the tests of SumTest: ran longer than 10 s"


def test_a_wrong_package_is_reported_to_the_teacher_too(url: str, course: Path) -> None:
    made(course, **{"class/ann/Sum.java": "package ann; class Sum { } // prints 9"})
    (ann,) = Client(url).grade(course / "sum", course / "class/ann")
    assert (ann.points, ann.notes, ann.compiler) == (2, ("not in package ann",), "")


def test_a_test_that_does_not_run_fails_even_for_a_single_submission(grade):
    assert grade({"Checks.java": TESTS}, ann=f"{FULL} // hides owes") == {"ann": (1, 2)}


def test_graded_test_gives_weights(grade, gateway):
    tests = "import com.gradescope.jh61b.grader.GradedTest;\n" + TESTS
    tests = tests.replace("@Test void pays", '@GradedTest(name = "a, b", max_score = 9) @Test void pays')
    assert grade({"Checks.java": tests}, ann=HALF) == {"ann": (9, 9)}
    assert "com/gradescope/jh61b/grader/GradedTest.java" in gateway.last_program["unit_tests"]["files"]
    assert gateway.last_program["java"] == {"assertions": True}


def test_a_hint_about_a_library_leaves_the_submission_graded(grade):
    assert grade({"Checks.java": TESTS}, ann=f"{FULL} // needs Mockito 5") == {"ann": (0, 2)}


LIMIT = "org.mockito.exceptions.base.MockitoException: \nCannot mock/spy class Point\n"


@pytest.mark.parametrize(
    ("imports", "trace", "found"),
    [
        ("import org.mockito.Mock;", LIMIT, True),
        ("import org.mockito.Mock;", f"java.lang.Error: {LIMIT}", False),
        ("import org.mockito.Mock;", f"java.lang.Error: \nCaused by: {LIMIT}", False),
        ("import org.mockito.Mock;", f"{LIMIT[:46]}Unable to create mock\nCaused by: {LIMIT}", False),
        ("", LIMIT, False),
    ],
)
def test_only_mockitos_own_exception_shows_a_limit_of_the_mock_maker(imports, trace, found, tmp_path):
    assignment = read_assignment(made(tmp_path, **{"Checks.java": imports + TESTS}))
    result = ProgramOutcome(
        "tests_failed", unit_tests=(UnitResult("Checks", "pays()", "error", trace=trace),)
    )
    assert bool(find_mock_limit(assignment, result)) is found


@pytest.mark.parametrize(
    ("policy", "points"),
    [
        (Policy(True, is_complete=True), 0),
        (Policy(True, submitted=frozenset({"Point"})), 0),
        (Policy(True), None),
        (Policy(is_complete=True), None),
    ],
)
def test_a_final_class_of_a_protected_submission_does_not_withhold_the_grade(policy, points, tmp_path):
    assignment = read_assignment(made(tmp_path, **{"Checks.java": "import org.mockito.Mock;" + TESTS}))
    items = build_items(assignment, None, is_solution=False)
    rubric = Rubric(assignment, items, policy=policy, is_from_solution=policy.is_complete)
    result = ProgramOutcome(
        "tests_failed", unit_tests=(UnitResult("Checks", "pays()", "error", trace=LIMIT),)
    )
    assert score(rubric, Submission(Student(""), ()), [result], ()).points == points


@pytest.mark.parametrize(("verdict", "points"), [("failed", 0), ("compile_error", None)])
def test_newer_java_withholds_the_grade_only_if_a_test_reached_it(verdict, points, tmp_path):
    assignment = read_assignment(made(tmp_path, **{"Checks.java": TESTS}))
    rubric = Rubric(assignment, build_items(assignment, None, is_solution=False))
    tests = tuple(UnitResult("Checks", f"{name}()", verdict) for name in ("pays", "owes"))
    result = ProgramOutcome("tests_failed", unit_tests=tests, hint="This needs Java 21.")
    environment = Environment(JavaSettings(), None, 1)
    assert grade_submission(rubric, environment, Submission(Student(""), ()), (), [result]).points == points


@pytest.mark.parametrize(("has_solution", "points"), [(True, 0), (False, None)])
def test_protected_tests_that_a_solution_passed_need_no_newer_junit(has_solution, points, tmp_path):
    assignment = read_assignment(made(tmp_path, **{"Checks.java": TESTS}))
    items = build_items(assignment, None, is_solution=False)
    rubric = Rubric(assignment, items, policy=Policy(True), is_from_solution=has_solution)
    result = ProgramOutcome("compile_error", hints=(Hint("junit_lacks", "No `size`.", file="Checks.java"),))
    environment = Environment(JavaSettings(), None, 1)
    assert grade_submission(rubric, environment, Submission(Student(""), ()), (), [result]).points == points


@pytest.mark.parametrize(
    ("test_class", "is_from_solution", "points"),
    [("Checks", False, None), ("Checks", True, 0), ("junit.framework.TestSuite$1", False, 0)],
)
def test_an_unlisted_test_withholds_the_grade_only_if_the_rubric_may_lack_it(
    test_class, is_from_solution, points, tmp_path
):
    assignment = read_assignment(made(tmp_path, **{"Checks.java": TESTS}))
    items = build_items(assignment, None, is_solution=False)
    rubric = Rubric(assignment, items, is_from_solution=is_from_solution)
    result = ProgramOutcome("tests_failed", unit_tests=(UnitResult(test_class, "warning", "failed"),))
    assert score(rubric, Submission(Student(""), ()), [result], ()).points == points


def test_a_submission_that_needs_a_newer_junit_itself_is_graded(grade):
    assert grade({"Checks.java": TESTS}, ann=f"{FULL} // needs JUnit 5.11") == {"ann": (0, 2)}


def test_a_timeout_exception_before_all_tests_is_no_reason_for_a_retry():
    thrown = UnitResult("Checks", "", "time_limit", trace="java.util.concurrent.TimeoutException: timed out")
    assert not ProgramOutcome("tests_failed", unit_tests=(thrown,)).unfinished
    assert ProgramOutcome("tests_failed", unit_tests=(UnitResult("Checks", "", "time_limit"),)).unfinished


def test_a_students_note_has_no_remedy_for_the_operator():
    hint = Hint("junit_lacks", "JUnit has no `A`.", remedy="Ask the operator.")
    result = ProgramOutcome("compile_error", library_hint=f"{hint.message} {hint.remedy}", hints=(hint,))
    assert result.student_hint == "JUnit has no 'A'."
    assert ProgramOutcome("compile_error", hints=(Hint("missing_import", "Import it."),)).student_hint == ""
