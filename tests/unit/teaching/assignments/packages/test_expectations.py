"""Jury solutions are compared with their expected results."""

from __future__ import annotations

import pytest

from cluster.teaching.assignments.packages.expectations import find_differences
from cluster.teaching.scoring.contest.scoring import judge
from cluster.teaching.scoring.points.grades import Test
from cluster.teaching.scoring.points.responses import CaseResult
from tests.support.teaching.problem_packages import (
    MODERN,
    VERDICTS,
    cases,
    icpc,
)


@pytest.mark.parametrize(
    ("settings", "name", "agreeing", "differing"),
    [
        ("", "wrong_answer/A.java", "WT", "TW"),
        ("", "mixed/A.java", "T-", "W-"),
        (MODERN, "wrong_answer/A.java", "AW", "WT"),
        (MODERN, "other/B.java", "AT", "TT"),
    ],
)
def test_jury_solutions_are_compared_with_their_expectations(read, settings, name, agreeing, differing):
    jury = {
        f"submissions/{name}": "// @EXPECTED_RESULTS@: CORRECT, TIMELIMIT" * name.startswith("mixed"),
        "submissions/submissions.yaml": "other/{B,C}.*: {required: [TLE], secret/1: {permitted: [AC]}}",
    }
    problem = read(icpc(settings) | cases("secret/2") | jury)

    def differences(letters):
        runs = [CaseResult(VERDICTS[letter]) for letter in letters]
        tests = [Test(t.name, t.name, run.verdict, 0, 1) for t, run in zip(problem.tests, runs, strict=True)]
        return find_differences(problem.solutions[0], judge(problem, runs), tests, 1)

    assert not differences(agreeing)
    assert differences(differing)
