"""Assignments: the usual names of tests, and mistakes in `assignment.yml`."""

from __future__ import annotations

from pathlib import Path

import pytest

from cluster.errors import ConfigError
from cluster.grading.assignment import read_assignment
from cluster.grading.model.assignment import Role
from cluster.grading.model.settings import CompareSettings, Settings, read_settings
from cluster.grading.projects.case_files import pairs_of

TEST = "import org.junit.jupiter.api.Test; public class BankTest { @Test void pays() { } }"


def made(top: Path, **files: str | bytes) -> Path:
    for name, data in files.items():
        path = top / name
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_bytes(data.encode() if isinstance(data, str) else data)
    return top


@pytest.mark.parametrize(
    ("names", "found"),
    [
        ("10.in 10.out 2.in 2.ans 1.in 1.out accounts.csv", "1 2 10"),
        ("input1.txt output1.txt input2.txt output2.txt", "1 2"),
        ("in/1.txt out/1.txt", "1"),
        ("tests/01 tests/01.a tests/02 tests/02.a", "01 02"),
        ("input/input0.txt output/output0.txt", "0"),
        ("data/secret/1.in data/secret/1.ans data/sample/1.in data/sample/1.ans", "sample/1 secret/1"),
        ("test1.input test1.expected", "test1"),
        ("sum.in.1 sum.out.1", "sum.1"),
        ("tests/a/input.txt tests/a/output.txt tests/b/input.txt tests/b/output.txt", "a b"),
        ("1.txt expected/1.txt", "1"),
        (
            "big_answer.in big_answer.ans all_in_one.in all_in_one.ans big.in big.ans",
            "all_in_one big big_answer",
        ),
        ("no_solution.in no_solution.out", "no_solution"),
        ("input1.in output1.out in/2.in out/2.out", "1 2"),
        ("in.txt names.txt check-in.csv", ""),
    ],
)
def test_inputs_find_their_outputs(names: str, found: str) -> None:
    assert [pair.name for pair in pairs_of(names.split(), judged=False)] == found.split()


def test_an_input_without_its_output_is_a_mistake_unless_a_checker_judges() -> None:
    with pytest.raises(ConfigError, match=r"2\.in: .* such as 2\.out"):
        pairs_of(["1.in", "1.out", "2.in"], judged=False)
    assert len(pairs_of(["1.in", "2.in"], judged=True)) == 2
    with pytest.raises(ConfigError, match="can't match inputs and outputs"):
        pairs_of(["1.in", "1.out", "1.ans"], judged=False)


@pytest.mark.parametrize(
    ("text", "problem"),
    [
        ("java: 21\nlimits:\n  wall: 2", r"assignment.yml: limits.wall: .* `wall_s`\? \(line 3\)"),
        ("jaava: 21", r"jaava: unknown key; did you mean `java`\? \(line 1\)"),
        ("points: {a: b}", r"points: .*\(line 1\)"),
        ("checker: a\ninteractor: b", r"checker: an interactor judges by itself.*\(line 1\)"),
        ("compare: {mode: lines, relative: 1}", "tolerances need `mode: tokens`"),
        ("compare: token", "compare: expected lines, exact or tokens"),
        ("- a", "expected settings such as `java: 21`"),
        ("a: [", "not YAML"),
        ("title: Grüße".encode("cp1252"), "not UTF-8: line 1"),
    ],
)
def test_an_error_names_its_line(text: str | bytes, problem: str) -> None:
    with pytest.raises(ConfigError, match=problem):
        read_settings(text if isinstance(text, bytes) else text.encode())


def test_texts_need_no_quotation_marks() -> None:
    settings = read_settings(b"tests:\n- {name: 1, stdin: 3, expected: 1.10}\npoints: {1: 2}\njava: '21'")
    assert (settings.tests[0].stdin, settings.tests[0].expected) == ("3", "1.10")
    assert (settings.points, settings.java) == ({"1": 2.0}, 21)
    settings = read_settings(b"compare: {absolute: 1e-6}\nstop: yes\njava: {version: '21', preview: on}")
    assert isinstance(settings.compare, CompareSettings)
    assert (settings.compare.absolute, settings.stop) == (1e-6, True), "to YAML 1e-6 is a text"
    assert read_settings(b"") == read_settings(b"# nothing") == Settings()


def test_each_file_gets_a_role(tmp_path: Path) -> None:
    made(
        tmp_path / "Bank",
        **{
            "BankTest.java": TEST,
            "Account.java": "public interface Account { }",
            "accounts.csv": "ann,3",
            "tests/1.in": "3\n".encode("utf-16"),
            "tests/1.out": "9\n".encode("utf-8-sig"),
            "solution/Bank.java": "class Bank { }",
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
