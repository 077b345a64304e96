"""The warnings and doubts of `publish` about a solution, or the lack of one."""

from click.testing import CliRunner

from cluster.cli import main
from tests.support.folders import made
from tests.support.teaching.grading_course import STUB, TESTS


def test_publish_names_the_tests_that_the_solution_fails(url, tmp_path):
    made(tmp_path, **{"Checks.java": TESTS, "solution/Bank.java": STUB})
    result = CliRunner().invoke(main, ["publish", "--gateway", url, str(tmp_path)])
    assert (result.exit_code, "fails Checks.pays, Checks.owes" in result.stderr) == (78, True)


def test_publish_counts_one_test_in_the_singular_and_marks_its_warnings(url, tmp_path):
    made(tmp_path, **{"Checks.java": TESTS.replace("@Test void owes", "void owes")})
    result = CliRunner().invoke(main, ["publish", "--gateway", url, "--dry-run", str(tmp_path)])
    assert result.stdout.splitlines()[0].endswith(": 1 test, 0 hidden, protected; 1 point")
    _start, cost, *warnings = result.stderr.splitlines()
    assert {line.partition(":")[0] for line in warnings} == {"warning"}
    assert cost.startswith("An endless loop")
