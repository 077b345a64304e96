"""Reading an assignment's folder: the role of each file."""

from __future__ import annotations

from pathlib import Path

import pytest

from cluster.errors import ConfigError
from cluster.teaching.assignments.folder import read_assignment
from cluster.teaching.scoring.model.assignment import Role
from tests.support.folders import made
from tests.support.teaching.grading_files import TEST


def test_each_file_gets_a_role(tmp_path: Path) -> None:
    made(
        tmp_path / "Bank",
        **{
            "BankTest.java": TEST,
            "Account.java": "public interface Account { }",
            "accounts.csv": "ann,3",
            "tests/1.in": "3\n".encode("utf-16"),
            "tests/1.out": "9\n".encode("utf-8-sig"),
            "solution/Bank.java": 'class Bank { String file = "accounts.csv"; }',
            "sheet.pdf": "%PDF",
            "submissions/ann/Bank.java": "class Bank { }",
            "export.zip": "PK",
            "names of the class.csv": "secret",
            "assignment.yml": "leave_out: [names*]",
        },
    )
    found = read_assignment(tmp_path / "Bank")
    assert (found.title, [file.name for file in found.solution]) == ("Bank", ["Bank.java"])
    assert {file.path: file.role for file in found.files if file.role is not Role.IGNORED} == {
        "BankTest.java": "test",
        "Account.java": "provided",
        "accounts.csv": "data",
        "tests/1.in": "input/output",
        "tests/1.out": "input/output",
        "solution/Bank.java": "solution",
    }
    assert [(case.name, case.stdin, case.expected) for case in found.cases] == [("1", b"3\n", b"9\n")]


def test_of_a_project_only_the_tests_are_taken(tmp_path: Path) -> None:
    files = {"src/main/java/Bank.java": "class Bank { }", "src/test/java/BankTest.java": TEST, "pom.xml": ""}
    found = read_assignment(made(tmp_path, **files, **{"src/test/resources/a.csv": "1"}))
    assert (list(found.tests), found.select(Role.PROVIDED)) == (["BankTest.java"], [])
    assert [file.paths for file in found.data] == [("a.csv", "src/test/resources/a.csv")]


def test_excluded_paths_are_not_part_of_the_assignment(tmp_path: Path) -> None:
    made(
        tmp_path,
        **{"BankTest.java": TEST, "class.csv": "ann,ann@example.org", "work/Bank.java": "class Bank { }"},
    )
    found = read_assignment(tmp_path, [tmp_path / "class.csv", tmp_path / "work"])
    assert [file.path for file in found.files] == ["BankTest.java"]


def test_a_checker_is_a_file_or_a_folder(tmp_path: Path) -> None:
    made(
        tmp_path,
        **{"check/Check.java": "class Check { }", "1.in": "1", "assignment.yml": "title: A\nchecker: check"},
    )
    found = read_assignment(tmp_path)
    assert found.checker is not None
    assert (list(found.checker.sources), found.sources) == (["Check.java"], ())
    made(tmp_path, **{"assignment.yml": "title: A\nchecker: Check.java"})
    with pytest.raises(
        ConfigError,
        match=r"checker: `Check.java` is no Java source: did you mean check/Check.java\? \(line 2\)",
    ):
        read_assignment(tmp_path)


def test_an_assignment_needs_tests(tmp_path: Path) -> None:
    with pytest.raises(ConfigError, match=r"no tests: .*1\.in and 1\.out"):
        read_assignment(made(tmp_path, **{"Bank.java": "class Bank { }"}))
    with pytest.raises(ConfigError, match="an assignment is a folder"):
        read_assignment(tmp_path / "Bank.java")


@pytest.mark.parametrize("name", ["Assignment.yml", "assignment.YAML", "assignment.yml.txt"])
def test_the_settings_file_is_read_as_windows_may_name_it(tmp_path, name):
    made(tmp_path, **{"BankTest.java": TEST, name: "out_of: 100"})
    assert read_assignment(tmp_path).settings.out_of == 100


@pytest.mark.parametrize("text", ["out_of: 10\nout_of: 20", "limits: {cpu_s: 1,\n  cpu_s: 2}"])
def test_two_values_for_one_key_are_an_error_that_names_both_lines(tmp_path, text):
    made(tmp_path, **{"BankTest.java": TEST, "assignment.yml": text})
    with pytest.raises(ConfigError, match=r"assignment.yml: (out_of|limits.cpu_s): .* line 1 .* line 2"):
        read_assignment(tmp_path)


@pytest.mark.parametrize("folder", ["starter/", "Template/src/test/java/"])
def test_starter_folder_is_read_only_if_it_has_the_only_tests(tmp_path, folder):
    made(tmp_path, **{f"{folder}BankTest.java": TEST})
    assert [*read_assignment(tmp_path).tests] == ["BankTest.java"]
    made(tmp_path, **{"OwnTest.java": TEST.replace("Bank", "Own")})
    assert [*read_assignment(tmp_path).tests] == ["OwnTest.java"]


def test_refusal_names_the_tests_in_an_ignored_folder(tmp_path):
    with pytest.raises(ConfigError, match=r"students/BankTest.java \(in a folder `students`\) is ignored"):
        read_assignment(made(tmp_path, **{"students/BankTest.java": TEST}))


@pytest.mark.parametrize(
    ("literal", "others", "paths"),
    [
        ("./goal.txt", {}, ("goal.txt", "java/goal.txt")),
        ("./java/goal.txt", {}, ("java/goal.txt",)),
        ("java", {}, ("java/goal.txt",)),
        ("goal.txt", {"goal.txt": "top"}, ("java/goal.txt",)),
    ],
)
def test_data_beside_nested_sources_is_at_the_path_that_they_name(tmp_path, literal, others, paths):
    test = TEST.replace("{ }", f'{{ read("{literal}"); }}')
    found = read_assignment(made(tmp_path, **{"java/BankTest.java": test, "java/goal.txt": "30"}, **others))
    assert [file.paths for file in found.data if file.content == b"30"] == [paths]


def test_linked_folder_gets_a_warning_unless_it_is_left_out(tmp_path):
    made(tmp_path, **{"task/BankTest.java": TEST, "common/MoreTest.java": TEST})
    (tmp_path / "task/more").symlink_to(tmp_path / "common")
    (warning,) = read_assignment(tmp_path / "task").warnings
    assert "more is not read: links to folders are not followed" in warning.cause
    assert not read_assignment(made(tmp_path / "task", **{"assignment.yml": "leave_out: [more]"})).warnings
