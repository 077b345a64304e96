"""`publish` explains why the solution loses points."""

import pytest
from click.testing import CliRunner

from cluster.cli import main
from cluster.client import Client
from cluster.teaching.assignments.folder import read_assignment
from cluster.teaching.assignments.solution_failures import explain_failures
from cluster.teaching.authoring.publication import protect
from cluster.teaching.scoring.model.submission import Student, Submission
from cluster.teaching.scoring.points.grades import Grade, Test
from tests.support.grading_course import FULL, STUB, TESTS
from tests.support.grading_files import made

COPIES = {"Bank.java": "class Bank { void saveCopy(Path target) { } }"}


def create_grade(verdict):
    test = Test("logs", "Checks.logs", verdict, float(verdict == "passed"), 1.0, message="denied: logs/a.txt")
    return Grade(Submission(Student(""), ()), test.share, 1.0, (test,))


@pytest.mark.parametrize(
    ("verdict", "unprotected", "setting"),
    [
        ("error", "passed", "--unprotected"),
        ("time_limit", "time_limit", "`limits`"),
        ("error", "error", None),
    ],
)
def test_the_failure_and_only_its_cause_are_named(verdict, unprotected, setting, tmp_path):
    assignment = protect(read_assignment(made(tmp_path, **{"Checks.java": TESTS})))

    def run(variant):
        return create_grade(verdict if variant.settings.protected else unprotected)

    failure, *causes = explain_failures(assignment, create_grade(verdict), run)
    assert failure == "  Checks.logs: denied: logs/a.txt"
    assert [setting in cause for cause in causes] == ([True] if setting else [])


def test_publish_shows_each_failure_of_the_solution_in_a_line(url, tmp_path):
    made(tmp_path, **{"Checks.java": TESTS, "solution/Bank.java": STUB})
    result = CliRunner().invoke(main, ["publish", "--gateway", url, str(tmp_path)])
    failures = [line.partition(":")[0] for line in result.stderr.splitlines() if line.startswith(" ")]
    assert (result.exit_code, sorted(failures)) == (78, ["  Checks.owes", "  Checks.pays"])


@pytest.mark.parametrize(
    ("files", "protected", "warns"),
    [
        (COPIES, True, True),
        (COPIES, False, False),
        ({**COPIES, "solution/Bank.java": FULL}, True, False),
        ({"Bank.java": "class Bank { Path path; } // Copyright"}, True, False),
        ({"Bank.java": "class Bank { Bank copy; }"}, True, False),
    ],
)
def test_publish_warns_of_forbidden_apis_if_no_solution_verifies_the_tests(
    url, tmp_path, files, protected, warns
):
    made(tmp_path, **{"Checks.java": TESTS}, **files)
    _version, warnings = Client(url).prepare_exercise(tmp_path, protected=protected)
    assert any("`protected: [java.nio.file.Files.copy]`" in warning for warning in warnings) is warns


def test_publish_counts_one_test_in_the_singular_and_marks_its_warnings(url, tmp_path):
    made(tmp_path, **{"Checks.java": TESTS.replace("@Test void owes", "void owes")})
    result = CliRunner().invoke(main, ["publish", "--gateway", url, "--dry-run", str(tmp_path)])
    assert result.stdout.splitlines()[0].endswith(": 1 test, 0 hidden, protected; 1 point")
    _start, cost, *warnings = result.stderr.splitlines()
    assert {line.partition(":")[0] for line in warnings} == {"warning"}
    assert cost.startswith("An endless loop costs")


def test_publish_warns_of_read_only_data_if_no_solution_verifies_the_tests(url, tmp_path):
    made(tmp_path, **{"Checks.java": TESTS, "logs/last.txt": "0"})
    assert not any("read-only" in warning for warning in Client(url).prepare_exercise(tmp_path)[1])
    made(tmp_path, **{"Checks.java": TESTS.replace("{ }", '{ save("logs/last.txt"); }')})
    for protected in (True, False):
        _version, warnings = Client(url).prepare_exercise(tmp_path, protected=protected)
        assert any("read-only" in warning for warning in warnings) is protected


@pytest.mark.parametrize("folder", ["", "src/test/java/"])
def test_grade_warns_once_of_changed_test_classes(command, folder, tmp_path):
    made(tmp_path / "task", **{"Checks.java": TESTS})
    copies = {"ann": f"// mine\n{TESTS}", "bo": TESTS.replace("pays", "mine"), "cy": TESTS + "class X { }"}
    for name, text in copies.items():
        made(tmp_path / "class" / name, **{"Bank.java": FULL, f"{folder}Checks.java": text})
    (warning,) = (line for line in command("task", "class").output.splitlines() if "`faulty`" in line)
    assert warning.startswith("warning: bo, cy: changed Checks.java")
