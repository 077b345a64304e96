"""A protected submission that needs its own version of a starter class."""

import attrs
import pytest

from cluster.client import Client
from cluster.teaching.assignments.folder import read_assignment
from tests.support.grading_course import FULL, STUB, TESTS
from tests.support.grading_files import made

PROJECT = {
    "pom.xml": "<project/>",
    "src/test/java/Checks.java": TESTS,
    "src/main/java/Bank.java": STUB,
    "src/main/java/Audit.java": "class Audit { }",
    "solution/Bank.java": FULL,
}
EXTENDED = "class Audit { void log() { } }"


@pytest.fixture
def grade(url, gateway, tmp_path, monkeypatch):
    """Grade a `Bank` with an extended `Audit`. A call of `log` compiles only with that version."""
    run = gateway._result

    def compile_and_run(program):
        files = program["files"]
        if "audit.log()" in files.get("Bank.java", "") and files.get("Audit.java") != EXTENDED:
            compilation = {"text": "Bank.java:1: error: cannot find symbol"}
            return {"job": "x", "verdict": "compile_error", "compilation": compilation}
        return run(program)

    monkeypatch.setattr(gateway, "_result", compile_and_run)

    def grade(call, settings="", shown=None):
        made(tmp_path / "task", **PROJECT, **{"assignment.yml": f"protected: true\n{settings}"})
        made(tmp_path / "ann", **{"Bank.java": f"{FULL} // {call}", "Audit.java": EXTENDED})
        assignment = attrs.evolve(read_assignment(tmp_path / "task"), shown=shown)
        (result,) = Client(url).grade(assignment, tmp_path / "ann")
        return result

    return grade


def test_submission_that_compiles_only_with_its_own_version_is_graded_as_unverified(grade):
    result = grade("audit.log()")
    assert result.points == 2
    assert result.remarks == (
        "unverified: Audit (Audit.java:1); graded with its own Audit.java, which it needs to compile"
    )


@pytest.mark.parametrize(("call", "points"), [("", 2), ("does not compile", 0)])
def test_own_version_that_does_not_help_to_compile_is_ignored(grade, call, points):
    result = grade(call)
    assert result.points == points
    assert result.remarks == "Audit.java ignored: the assignment provides its own version"


@pytest.mark.parametrize(
    ("settings", "shown"),
    [("provided_files: [Audit.java]", None), ("strict: true\nstudent_files: [Bank.java]", None), ("", ())],
)
def test_setting_strict_tests_and_exercises_keep_the_class_locked(grade, settings, shown):
    assert grade("audit.log()", settings, shown).points == 0
