"""The rubric's tests agree with those that a worker lists."""

from __future__ import annotations

from contextlib import nullcontext

import pytest

from cluster.errors import ConfigError
from cluster.teaching.assignments.folder import read_assignment
from cluster.teaching.scoring.model.submission import Student, Submission
from cluster.teaching.scoring.points.responses import Compilation, Diagnostic, ProgramOutcome, UnitResult
from cluster.teaching.scoring.points.rubric import Rubric, build_items
from cluster.teaching.scoring.points.scorer import score
from cluster.wire.jobs import IGNORED_TEST_CODE
from tests.support.folders import made


@pytest.fixture
def grade_with(tmp_path):
    def run(source, result, settings=""):
        assignment = read_assignment(made(tmp_path, **{"T.java": source, "assignment.yml": settings}))
        rubric = Rubric(assignment, build_items(assignment, result, is_solution=False))
        return score(rubric, Submission(Student(""), ()), [result], ())

    return run


def test_a_test_that_is_listed_without_its_parameters_counts_once(grade_with):
    result = ProgramOutcome(
        "tests_failed", unit_tests=(UnitResult("T", "t()", "compile_error", message="why"),)
    )
    grade = grade_with("class T { @ParameterizedTest void t(int n) { } }", result)
    assert (grade.points, grade.points_max, grade.tests[0].message) == (0, 1, "why")


def test_a_test_that_junit_ignores_is_not_in_the_maximum(grade_with):
    warning = "the test T.u does not run: TestNG is not supported"
    compilation = Compilation(f"T.java:1: warning: {warning}\n", (Diagnostic(IGNORED_TEST_CODE, warning),))
    result = ProgramOutcome("ok", compilation=compilation, unit_tests=(UnitResult("T", "t()", "passed"),))
    grade = grade_with("class T { @Test void t() { } @org.testng.annotations.Test void u() { } }", result)
    assert (grade.points, grade.points_max, grade.compiler) == (1, 1, "")


@pytest.mark.parametrize(
    ("header", "is_refused"),
    [("@ParameterizedClass", True), ("@RunWith(Choosy.class)", False), ("@Disabled", False)],
)
def test_a_test_without_a_result_of_the_solution_is_an_error_unless_it_need_not_run(
    tmp_path, header, is_refused
):
    source = f"class T {{ @Test void t() {{ }} }} {header} class U {{ @Test void u() {{ }} }}"
    assignment = read_assignment(made(tmp_path, **{"T.java": source}))
    result = ProgramOutcome("ok", unit_tests=(UnitResult("T", "t()", "passed"),))
    with pytest.raises(ConfigError, match=r"no result for U\.u") if is_refused else nullcontext():
        assert [item.key for item in build_items(assignment, result, is_solution=True)] == ["T.t"]


def test_settings_may_name_an_inherited_nested_class_by_its_declaration(grade_with):
    source = "abstract class Base { @Nested class N { @Test void t() { } } } class T extends Base { }"
    result = ProgramOutcome("ok", unit_tests=(UnitResult("T$N", "t()", "passed"),))
    assert grade_with(source, result, "points: {Base.N: 3}").points == 3
