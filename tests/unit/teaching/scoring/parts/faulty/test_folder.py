"""The folder `faulty` of an assignment."""

import pytest

from cluster.errors import ConfigError
from cluster.teaching.assignments.folder import read_assignment
from cluster.teaching.scoring.model.assignment import Role
from tests.support.folders import made
from tests.support.teaching.faulty_versions import ASSIGNMENT, BOUNDARY, SOLUTION, write_suite

TESTS = {"PriceTest.java": write_suite(BOUNDARY)}


@pytest.fixture
def load(tmp_path):
    return lambda files, settings="": read_assignment(made(tmp_path, **files, **{"assignment.yml": settings}))


def test_each_folder_is_a_version_in_any_layout_with_its_weight(load):
    assignment = load(ASSIGNMENT, "faulty: {points: {boundary: 2.5}}")
    assert [(each.name, each.points, *each.sources) for each in assignment.faulty] == [
        ("boundary", 2.5, "shop/Price.java"),
        ("unchecked", 1, "shop/Price.java"),
    ]
    assert not assignment.sources
    assert not assignment.data


@pytest.mark.parametrize(
    ("files", "settings", "message"),
    [
        (ASSIGNMENT, "faulty: {points: {boundry: 2}}", "no folder `faulty/boundry`: did you mean boundary"),
        (TESTS | {"faulty/a/Price.java": SOLUTION}, "faulty: {}", "needs the folder `solution`"),
    ],
)
def test_settings_that_do_not_fit_the_folders_are_an_error(load, files, settings, message):
    with pytest.raises(ConfigError, match=message):
        load(files, settings)


@pytest.mark.parametrize(
    ("files", "settings"),
    [
        ({"faulty/a/Disk.java": "package faulty.a; class Disk { }"}, ""),
        ({"faulty/a/input.txt": "1"}, ""),
        ({"faulty/Price.java": SOLUTION + "class A { }"}, ""),
        (ASSIGNMENT, "leave_out: [faulty]"),
        (ASSIGNMENT, "student_files: [faulty/boundary/Price.java]"),
    ],
)
def test_another_folder_of_that_name_has_no_versions(load, files, settings):
    assert not load(TESTS | {"solution/Price.java": SOLUTION} | files, settings).faulty


def test_a_data_file_that_differs_is_ignored_with_a_warning(load):
    assignment = load(ASSIGNMENT | {"solution/rates.txt": "1", "faulty/boundary/rates.txt": "2"})
    assert assignment.warnings[0].startswith("faulty/boundary: rates.txt ignored")


@pytest.mark.parametrize(
    ("text", "settings", "role"),
    [
        (write_suite(), "", Role.STUDENT),
        (write_suite(BOUNDARY), "student_files: [PriceTest.java]", Role.STUDENT),
        (write_suite(BOUNDARY), "student_files: ['*.java']", Role.TEST),
        (write_suite(BOUNDARY), "", Role.TEST),
    ],
)
def test_a_test_class_is_starter_code_only_if_it_is_empty_or_named(load, text, settings, role):
    assert [each.role for each in load(ASSIGNMENT | {"PriceTest.java": text}, settings).sources] == [role]


@pytest.mark.parametrize(
    "files",
    [{"faulty/Price.java": SOLUTION, "solution/Price.java": SOLUTION}, {"faulty/a/Price.java": SOLUTION}],
)
def test_a_version_without_its_folder_or_without_a_solution_is_named_in_a_warning(load, files):
    (warning,) = load(TESTS | files).warnings
    assert (warning.code, warning.cause.split()[0]) == ("faulty_version", min(files))
