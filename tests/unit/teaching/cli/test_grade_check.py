"""`javacluster grade --check` prints one screen."""

import pytest

from tests.support.folders import made
from tests.support.teaching.grading_course import FULL, TESTS
from tests.support.teaching.grading_gateway import GradingGateway

FIGURES = {f"figures/{number}.png": "" for number in range(40)}


@pytest.fixture
def gateway():
    return GradingGateway()


def test_a_sound_assignment_lists_its_files_only_on_request(command, tmp_path):
    files = {"Checks.java": TESTS, "Bank.java": "class Bank { }", "solution/Bank.java": FULL, **FIGURES}
    made(tmp_path / "task", **files)
    ran = command("--check", "task")
    lines = ran.output.splitlines()
    beside_tests = [line for line in lines if not line.startswith("Checks.")]
    assert (ran.exit_code, len(lines) - len(beside_tests), ran.stderr) == (0, 2, "")
    assert len(beside_tests) <= 8
    assert "Bank.java" in ran.output
    verbose = command("--check", "--verbose", "task").output
    assert all(path in verbose for path in files)


def test_without_a_solution_no_test_shows_the_errors_of_an_empty_submission(command, tmp_path):
    made(tmp_path / "task", **{"Checks.java": TESTS})
    ran = command("--check", "task")
    rows = [line.split() for line in ran.output.splitlines() if line.startswith("Checks.")]
    assert (ran.exit_code, rows) == (0, [["Checks.pays", "1"], ["Checks.owes", "1"]])
