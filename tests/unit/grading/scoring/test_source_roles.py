"""The teacher's code earns no points, and students cannot replace provided code."""

from __future__ import annotations

import pytest

from cluster.errors import ConfigError
from tests.support.grading_course import FULL, HALF, STUB, TESTS
from tests.support.grading_files import made


@pytest.mark.parametrize("folder", ["", "src/", "src/main/java/"])
def test_the_teachers_version_of_a_class_earns_nothing(grade, folder):
    tests = "src/test/java/" if "main" in folder else ""
    assignment = {f"{tests}Checks.java": TESTS, f"{folder}Bank.java": FULL}
    assert grade(assignment, ann=STUB, bo=HALF) == {"ann": (0, 2), "bo": (1, 2)}


def test_a_provided_class_that_passes_tests_by_itself_needs_a_setting(grade):
    assignment = {"Checks.java": TESTS, "Audit.java": "class Audit { void owes() { } }"}
    with pytest.raises(
        ConfigError, match=r"empty submission passes Checks.owes(.|\n)*student_files: \[Audit"
    ):
        grade(assignment, ann=HALF)
    assert grade({"assignment.yml": "student_files: [Audit.java]"}, ann=HALF) == {"ann": (1, 2)}


def test_a_student_cannot_replace_a_provided_class(grade, tmp_path):
    made(tmp_path, **{"class/bo/Audit.java": "class Audit { void owes() { } }"})
    assignment = {"Checks.java": TESTS, "Audit.java": "class Audit { }"}
    assert grade(assignment, ann=HALF, bo=HALF) == {"ann": (1, 2), "bo": (1, 2)}
    made(tmp_path, **{"class/ann/Audit.java": "class Audit { int other; }"})
    with pytest.raises(ConfigError, match="Of 2 submissions, 2 change it"):
        grade({})
