"""Problem packages with unsupported features are refused by name."""

from __future__ import annotations

import pytest

from cluster.errors import ConfigError
from cluster.teaching.assignments.folder import read_assignment
from tests.support.teaching.problem_packages import (
    MODERN,
    cases,
    cms,
    icpc,
    polygon,
    write,
)


@pytest.mark.parametrize(
    ("files", "words"),
    [
        (icpc(MODERN + "type: multi-pass"), "multi-pass"),
        (icpc(MODERN + "type: submit-answer"), "submit-answer"),
        (icpc(MODERN + "languages: [cpp]"), "does not allow Java"),
        (icpc(MODERN) | {"static_validator/a.py": ""}, "static validators"),
        (
            icpc(MODERN + "type: scoring") | {"data/secret/test_group.yaml": "max_score: unbounded"},
            "unbounded",
        ),
        (icpc("problem_format_version: 2099-01"), "problem_format_version"),
        (icpc("validator_flag: x"), "validator_flag: this key is unknown"),
        (icpc("validator_flags: float_tolerance"), "float_tolerance"),
        (icpc("grading: {objective: min}"), "minimised"),
        (icpc("validation: custom"), "needs an output validator"),
        (icpc("validation: custom") | {"output_validators/a.cc": ""}, "--run-validators"),
        (icpc("validation: custom") | {"output_validators/a.rs": ""}, "a.rs"),
        (icpc("validation: custom interactive") | {"output_validators/a.py": ""}, "--run-validators"),
        (icpc() | {"data/testdata.yaml": "grading: custom"}, "custom graders"),
        (icpc() | {"data/secret/2.in": ""}, "2.ans: missing"),
        (icpc() | {"domjudge-problem.ini": "special_compare = x"}, "special_compare"),
        (icpc() | {"assignment.yml": "student_files: [a]"}, "student_files"),
        ({"problem.yaml": "", "generators/g.py": "", **cases("sample/1")}, "without generated tests"),
        ({f"a/{name}": text for name, text in icpc().items()}, "one problem package at a time"),
        ({"init.yml": "test_cases: []", "1.in": "", "1.out": ""}, "DMOJ"),
        (polygon("<assets>", "<assets><interactor/>"), "interactors"),
        (polygon("%02d.a", "%02d.b"), "without generated tests"),
        (cms("output_only: true"), "output-only"),
        (cms() | {"check/manager.cpp": ""}, "communication"),
        (cms() | {"sol/grader.cpp": ""}, "none for Java"),
        (cms() | {"check/checker": ""}, "--run-validators"),
    ],
)
def test_unsupported_features_are_refused_by_name(read, files, words):
    with pytest.raises(ConfigError, match=words):
        read(files)


def test_secret_data_suffices_for_a_package_and_its_solutions_are_found(read):
    problem = read({**cases("secret/1"), "solutions/A.java": "", "solutions/wrong_answer/B.java": ""})
    assert [test.secret for test in problem.tests] == [True]
    assert [each.name for each in problem.solutions] == ["accepted/A.java", "wrong_answer/B.java"]


def test_secret_data_beside_provided_classes_is_hidden_in_a_plain_folder(tmp_path):
    files = {**cases("sample/1", "secret/1"), "Input.java": "class Input { }"}
    assignment = read_assignment(write(tmp_path, files))
    assert (assignment.problem, [case.is_secret for case in assignment.cases]) == (None, [False, True])


def test_repeated_key_gets_a_warning(tmp_path):
    write(tmp_path, icpc("name: A\nname: B\n"))
    assignment = read_assignment(tmp_path)
    assert assignment.title == "B"
    assert any(each.startswith("problem.yaml: name: the key is in line 1") for each in assignment.warnings)


@pytest.mark.parametrize(("settings", "count"), [("", 1), ("leave_out: [faulty]", 0)])
def test_faulty_versions_in_a_package_get_a_warning(tmp_path, settings, count):
    files = icpc() | {"faulty/one/A.java": "class A { }", "assignment.yml": settings}
    warnings = read_assignment(write(tmp_path, files)).warnings
    assert sum("cannot grade students' tests" in each for each in warnings) == count
