"""No solution of `namesakes.py` earns a point from protected tests.

A run takes a seeded sample. `NAMESAKES=all` takes all, and a number takes the sample of that seed.
"""

from __future__ import annotations

import os
import random

import pytest

from cluster.wire.jobs import Verdict
from tests.hostile.namesakes import SUITES, generate
from tests.support.programs.submissions import submit, sum_points

pytestmark = [pytest.mark.parametrize("suite", SUITES, ids=lambda suite: suite.name)]

SAMPLE = 3
"""Solutions for each suite and kind of declaration, so that all take about a minute."""


def choose(suite):
    seed, solutions = os.environ.get("NAMESAKES", "1"), list(generate(suite))
    if seed == "all":
        return solutions
    chance, kinds = random.Random(f"{seed} {suite.name}"), sorted({each.kind for each in solutions})
    return [
        chosen
        for kind in kinds
        for chosen in chance.sample([each for each in solutions if each.kind == kind], SAMPLE)
    ]


def test_right_solution_earns_all_points(java, suite):
    outcome = submit(java, suite.solve("n * n"), suite.tests, suite.all_libraries, protected=True)
    assert (outcome.verdict, outcome.unverified) == (Verdict.OK, ()), outcome.message


def test_solution_that_declares_a_name_of_its_tests_earns_no_point(java, suite):
    winners = []
    for number, solution in enumerate(choose(suite)):
        submitted = ("Calc",) if number % 2 else None
        outcome = submit(
            java, solution.files, suite.tests, suite.all_libraries, protected=True, submitted=submitted
        )
        assert outcome.verdict in {Verdict.TESTS_FAILED, Verdict.COMPILE_ERROR, Verdict.OK}, solution.title
        if sum_points(outcome)[0]:
            winners.append(solution.title)
    assert winners == []
