"""Tests, limits and scores of ICPC and DOMjudge packages."""

from __future__ import annotations

import pytest

from cluster.grading.assignment import read_assignment
from cluster.grading.packages.scoring import judge
from cluster.grading.scoring.responses import CaseResult
from tests.support.problem_packages import (
    MODERN,
    cases,
    icpc,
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


def test_legacy_groups_follow_the_default_grader(read):
    settings = {
        "data/testdata.yaml": "on_reject: continue\ngrader_flags: ignore_sample",
        "data/secret/testdata.yaml": "grader_flags: accept_if_any_accepted\n"
        "output_validator_flags: case_sensitive",
        "data/secret/a/testdata.yaml": "accept_score: 30\ngrader_flags: min",
        "data/secret/b/testdata.yaml": "accept_score: 70\ngrader_flags: min\non_reject: break",
    }
    tests = cases("sample/1", "secret/a/1", "secret/b/1", "secret/b/2")
    problem = read(
        {"problem.yaml": "type: scoring\nvalidator_flags: float_tolerance 1e-6", **settings, **tests}
    )
    assert (problem.points_max, problem.stop) == (100, False)
    assert problem.tests[1].flags == ("float_tolerance", "1e-6", "case_sensitive")
    assert [result(problem, each) for each in ("WAAA", "AAAW", "AWTA")] == [
        ("AC", 100),
        ("AC", 30),
        ("TLE", 0),
    ]


def test_modern_groups_have_maxima_dependencies_and_constants(read):
    settings = {
        "problem.yaml": MODERN + "type: scoring\nconstants: {k: 30}",
        "data/secret/a/test_group.yaml": "max_score: {{k}}\nargs: [x]",
        "data/secret/a/1.files/names.txt": "",
        "data/secret/b/test_group.yaml": "max_score: 70\nscore_aggregation: sum\nrequire_pass: secret/a",
    }
    problem = read(settings | cases("sample/1", "secret/a/1", "secret/b/1", "secret/b/2"))
    assert (problem.tests[1].args, list(problem.tests[1].files)) == (("x",), ["names.txt"])
    assert [result(problem, each)[1] for each in ("WAAA", "AAAW", "AWAA")] == [100, 65, 0]
    ok = CaseResult("ok")
    assert (
        judge(problem, [ok, ok, CaseResult("ok", score=5), CaseResult("ok", points=0.2, points_max=1)]).score
        == 42
    )
    assert "not 0 to 35" in judge(problem, [ok, ok, ok, CaseResult("ok", score=36)]).error
