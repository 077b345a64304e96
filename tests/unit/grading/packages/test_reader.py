"""Problem packages are read as their formats prescribe, or refused by name."""

from __future__ import annotations

import pytest

from cluster.errors import ConfigError
from cluster.grading.assignment import read_assignment
from tests.support.problem_packages import (
    MODERN,
    cases,
    cms,
    icpc,
    polygon,
    result,
)


def test_only_sample_and_secret_have_tests(read):
    problem = read(icpc() | cases("sample/1", "secret/big_answer", "invalid_input/x") | {"manual/a.in": ""})
    assert [(test.name, test.secret) for test in problem.tests] == [
        ("sample/1", False),
        ("secret/1", True),
        ("secret/big_answer", True),
    ]
    assert [result(problem, each) for each in ("AAA", "AT-", "AJ-")] == [("AC", 1), ("TLE", 0), ("JE", None)]


@pytest.mark.parametrize(
    "files",
    [
        {".timelimit": "\ufeff2.5\r\n"},
        {".timelimit": "2.5\n'"},
        {"domjudge-problem.ini": "; note\r\ntimelimit='2.5'\r\nname = \"two\nlines\"\r\n"},
        {"problem.yaml": MODERN + "limits: {time_limit: 2.5}"},
    ],
)
def test_the_time_limit_is_read(read, files):
    assert read(icpc() | files).limits.cpu_s == 2.5


@pytest.mark.parametrize("marker", [".timelimit", "submissions/accepted/A.java"])
def test_a_domjudge_package_needs_no_problem_yaml(read, tmp_path, marker):
    assert read(cases("secret/1")) is None
    assert read({marker: "2"}).format == "ICPC legacy"
    assert "no problem.yaml" in read_assignment(tmp_path).warnings[0]


def test_answers_of_public_cms_tests_stay_secret(read):
    assert all(test.secret for test in read(cms("public_testcases: all")).tests)


def test_cms_gives_submissions_only_the_grader(read):
    problem = read(cms("infile:\n") | dict.fromkeys(("sol/grader.java", "sol/solution.java"), ""))
    assert list(problem.included) == ["grader.java"]
    assert [solution.name for solution in problem.solutions] == ["sol/solution.java"]
    assert (problem.input_file, problem.output_file) == ("", "output.txt")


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
        (icpc("validation: custom interactive") | {"output_validators/a.py": ""}, "native interactors"),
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
