"""Scores of the test groups of ICPC packages."""

from __future__ import annotations

from cluster.teaching.scoring.contest.scoring import judge
from cluster.teaching.scoring.points.responses import CaseResult
from tests.support.teaching.problem_packages import (
    MODERN,
    cases,
    result,
)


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
