"""The teacher's code earns no points, and students cannot replace provided code."""

from __future__ import annotations

import pytest

from cluster.teaching.scoring.model.assignment import Assignment, Role, SourceFile
from cluster.teaching.scoring.model.settings import Settings
from cluster.teaching.scoring.points.source_roles import Survey, resolve_roles
from tests.support.folders import made
from tests.support.teaching.grading_course import FULL, HALF, NOBODY_OWES, STUB, TESTS


@pytest.mark.parametrize("folder", ["", "src/", "src/main/java/"])
def test_the_teachers_version_of_a_class_earns_nothing(grade, folder):
    tests = "src/test/java/" if "main" in folder else ""
    assignment = {f"{tests}Checks.java": TESTS, f"{folder}Bank.java": FULL, **NOBODY_OWES}
    assert grade(assignment, ann=STUB, bo=HALF) == {"ann": (0, 2), "bo": (1, 2)}


def test_a_student_cannot_replace_a_provided_class(grade, tmp_path):
    made(tmp_path, **{"class/bo/Audit.java": "class Audit { void owes() { } }"})
    assignment = {"Checks.java": TESTS, "Audit.java": "class Audit { }", **NOBODY_OWES}
    assert grade(assignment, ann=HALF, bo=HALF) == {"ann": (1, 2), "bo": (1, 2)}
    made(tmp_path, **{"class/ann/Audit.java": "class Audit { int other; }"})
    assert grade({}) == {"ann": (None, 2), "bo": (None, 2)}


ECLIPSE = {".classpath": '<classpath><classpathentry kind="src" path="src"/></classpath>'}


def test_a_students_version_of_an_interface_counts_in_a_project(grade, tmp_path):
    made(tmp_path, **{"class/bo/Audit.java": "interface Audit { default void owes() { } }"})
    assignment = {**ECLIPSE, "src/Checks.java": TESTS, "src/Audit.java": "interface Audit { }"}
    assignment["assignment.yml"] = "confirmed: [own Audit.java, nobody passes Checks.owes]"
    assert grade(assignment, ann=HALF, bo=HALF) == {"ann": (1, 2), "bo": (2, 2)}


def test_points_from_a_rare_change_of_a_helper_are_a_doubt_about_that_student(command, tmp_path):
    project = {
        **ECLIPSE,
        "src/Checks.java": TESTS,
        "src/Bank.java": STUB,
        "src/Audit.java": "class Audit { }",
    }
    made(tmp_path / "task", **project)
    for name in ("ann", "bo", "cy"):
        made(tmp_path / "class" / name, **{**project, "src/Bank.java": HALF})
    made(tmp_path, **{"class/cy/src/Audit.java": "class Audit { void owes() { } }"})
    result = command("task", "class")
    assert [line.split()[1] for line in result.stdout.splitlines() if "/2 " in line] == ["1/2", "1/2"]
    assert "depend on a change of Audit.java, on which the tests rely\n   affects: cy" in result.output


def test_a_replaced_class_is_reported_beside_a_failure(command, tmp_path):
    made(tmp_path / "task", **{"Checks.java": TESTS, "Audit.java": "interface Audit { }"})
    made(tmp_path / "class/ann", **{"Bank.java": HALF, "Audit.java": "interface Audit { void owes(); }"})
    made(tmp_path / "class/bo", **{"Bank.java": FULL})
    assert "ann: Audit.java ignored: the assignment provides" in command("task", "class").stdout


@pytest.mark.parametrize(
    ("changed", "missing", "key"),
    [(0, 2, "provided_files"), (1, 2, "provided_files"), (2, 0, "student_files")],
)
def test_the_offered_setting_follows_the_submissions(changed, missing, key):
    role = {0: Role.STUDENT, 1: Role.UNDECIDED, 2: Role.PROVIDED}[changed]
    source = SourceFile("Audit.java", "Audit.java", "", frozenset({"Audit"}), role, inferred=True)
    survey = Survey(total=3)
    survey.changed[source.path] = changed
    survey.missing[source.path] = missing
    (doubt,) = resolve_roles(Assignment("", Settings(), "plain", sources=(source,)), survey).warnings
    assert doubt.answers[0].settings == {key: ["Audit.java"]}
