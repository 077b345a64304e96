"""The warning of files through which a protected submission could change its tests."""

import pytest

from cluster.errors import ConfigError
from cluster.teaching.assignments.folder import read_assignment
from cluster.teaching.assignments.steps.strict_settings import propose_settings
from cluster.teaching.scoring.points.replaceable_files import describe_replaceable_files
from cluster.teaching.scoring.points.source_roles import Survey, resolve_roles
from tests.support.grading_files import made

STARTER = {
    "Inputs.java": "class Inputs { Seed seed; }",
    "Seed.java": "class Seed { }",
    "Sorter.java": "class Sorter { }",
    "Window.java": "class Window { }",
}
SOLUTION = {**STARTER, "Sorter.java": "class Sorter { int solved; }"}
PROJECT = {
    "pom.xml": "<project/>",
    "src/main/resources/sizes.txt": "3",
    "src/test/java/SorterTest.java": "class SorterTest { Inputs i; Sorter s; @Test void sorts() { } }",
    **{f"src/main/java/{name}": text for name, text in STARTER.items()},
}


def list_warnings(folder, settings, solution):
    files = {f"solution/{name}": text for name, text in solution.items()}
    assignment = read_assignment(made(folder, **PROJECT, **files, **{"assignment.yml": settings}))
    assignment = resolve_roles(assignment, Survey())
    propose_settings(assignment).require()
    return [*describe_replaceable_files(assignment)]


@pytest.mark.parametrize("solution", [SOLUTION, {}])
def test_warning_names_the_resources_and_the_given_classes_that_tests_reach(tmp_path, solution):
    (warning,) = list_warnings(tmp_path, "protected: true", solution)
    files = "src/main/java/Inputs.java, src/main/java/Seed.java, src/main/resources/sizes.txt"
    assert warning.startswith(f"A submission can replace {files}, and so")


@pytest.mark.parametrize("key", ["provided_files", "student_files"])
def test_either_setting_removes_the_warning(tmp_path, key):
    assert not list_warnings(
        tmp_path, f"protected: true\n{key}: [Inputs.java, Seed.java, sizes.txt]", SOLUTION
    )


def test_unprotected_assignment_has_no_warning(tmp_path):
    assert not list_warnings(tmp_path, "", SOLUTION)


@pytest.mark.parametrize(
    ("settings", "message"),
    [("protected: true", r"provided_files: .*Inputs\.java"), ("", "add `protected: true`")],
)
def test_strict_assignment_is_refused_with_replaceable_files_or_without_protection(
    tmp_path, settings, message
):
    with pytest.raises(ConfigError, match=message):
        list_warnings(tmp_path, f"strict: true\n{settings}", SOLUTION)


def test_strict_assignment_needs_the_role_of_a_class_that_the_solution_changes_too(tmp_path):
    settings = "protected: true\nstrict: true\nprovided_files: [Inputs.java, Seed.java, sizes.txt]\n"
    with pytest.raises(ConfigError, match=r"Sorter\.java"):
        list_warnings(tmp_path, settings, SOLUTION)
    assert list_warnings(tmp_path, settings + "student_files: [Sorter.java]", SOLUTION) == []
