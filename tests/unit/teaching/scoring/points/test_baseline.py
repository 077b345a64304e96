"""An assignment is verified before any submission is graded."""

from __future__ import annotations

import pytest

from cluster.errors import Unavailable
from tests.support.folders import made
from tests.support.teaching.grading_course import FULL, HALF, STUB, TESTS


def test_an_empty_submission_may_time_out_only_if_no_provided_code_is_in_doubt(grade, gateway):
    gateway.slow_marker = "EmptySubmission"
    assert grade({"Checks.java": TESTS, "solution/Bank.java": FULL}, ann=HALF) == {"ann": (1, 2)}
    with pytest.raises(Unavailable, match="the empty submission has no result"):
        grade({"Audit.java": "class Audit { }"})


@pytest.mark.parametrize("tests", [{"Checks.java": TESTS}, {"1.in": "1", "1.out": "9"}])
def test_a_compiler_timeout_of_the_solution_is_no_doubt(grade, tests):
    with pytest.raises(Unavailable, match="has no result: compiling took longer"):
        grade({**tests, "solution/Bank.java": f"{FULL} // compiles slowly"}, ann=HALF)


@pytest.mark.exhaustive
@pytest.mark.parametrize(
    ("change", "message"),
    [
        ({"task/Checks.java": f"import org.absent.Audit; {TESTS}"}, "needs the package org.absent"),
        ({"task/solution/Bank.java": "class Bank { does not compile }"}, "the solution does not compile"),
        ({"task/Checks.java": f"import lombok.SneakyThrows; {TESTS}"}, "Lombok is not supported"),
        ({"task/Checks.java": TESTS.replace("@Test", "@Disabled @Test")}, "2 of 2 tests are disabled"),
        ({"task/assignment.yml": "hidden: [owez]"}, "no test is called `owez`"),
    ],
)
def test_a_broken_assignment_leaves_no_import_file(command, tmp_path, change, message):
    made(tmp_path, **{"task/Checks.java": TESTS, "class/Ann Lee_1_assignsubmission_file/Bank.java": HALF})
    assert command("task", "class").exit_code == 0
    made(tmp_path, **change)
    result = command("task", "class")
    assert (result.exit_code, message in result.stderr) == (78, True), result.output
    assert not (tmp_path / "task-results/moodle.csv").exists()


def test_check_lists_roles_and_runs_the_solution(command, tmp_path):
    made(tmp_path / "task", **{"Checks.java": TESTS, "Bank.java": STUB, "solution/Bank.java": FULL})
    result = command("--check", "task")
    rows = [line.split()[:3] for line in result.stdout.splitlines()]
    assert result.exit_code == 0, result.output
    assert ["students", "write:", "Bank.java"] in rows
    assert ["Checks.owes", "1", "passed"] in rows
    made(tmp_path, **{"task/solution/Bank.java": HALF})
    assert command("--check", "task").exit_code == 78


def test_a_disabled_test_is_worth_nothing(command, tmp_path):
    tests = TESTS.replace("@Test void owes", "@Disabled @Test void owes")
    made(tmp_path, **{"task/Checks.java": tests, "class/ann/Bank.java": HALF})
    assert "ann: 1 of 1 points" in command("task", "class").stderr


@pytest.mark.parametrize("solution", [{}, {"task/solution/Bank.java": FULL.replace("class", "final class")}])
@pytest.mark.parametrize(("starter", "warns"), [(FULL, True), (HALF, False)])
def test_the_teacher_is_told_if_the_starter_code_earns_every_point(
    command, tmp_path, solution, starter, warns
):
    files = {"task/BankTest.java": TESTS.replace("Checks", "BankTest"), "task/Bank.java": starter, **solution}
    made(tmp_path, **files, **{"class/ann/Bank.java": HALF})
    assert ("unchanged starter code (Bank.java)" in command("task", "class").stderr) is warns
