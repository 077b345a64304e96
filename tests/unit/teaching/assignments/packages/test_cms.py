"""Tests, limits and scores of CMS packages."""

from __future__ import annotations

import pytest

from cluster.errors import ConfigError
from tests.support.teaching.problem_packages import (
    cms,
    result,
)


def test_answers_of_public_cms_tests_stay_secret(read):
    assert all(test.secret for test in read(cms("public_testcases: all")).tests)


def test_cms_gives_submissions_only_the_grader(read):
    problem = read(cms("infile:\n") | dict.fromkeys(("sol/grader.java", "sol/solution.java"), ""))
    assert list(problem.included) == ["grader.java"]
    assert [solution.name for solution in problem.solutions] == ["sol/solution.java"]
    assert (problem.input_file, problem.output_file) == ("", "output.txt")


@pytest.mark.parametrize(
    ("files", "score"),
    [
        (cms("total_value: 200"), 100),
        (cms() | {"gen/GEN": "# ST: 30\n1 # small\n\n#ST: 70\n#COPY: x\n"}, 30),
        (cms("score_type: GroupMin\nscore_type_parameters: [[40, '.*0$'], [60, '.*']]"), 40),
    ],
)
def test_cms_scores(read, files, score):
    assert result(read(files), "AW")[1] == score


def read_subtask(read, pattern):
    return read(cms(f"score_type: GroupMin\nscore_type_parameters: [[100, '{pattern}']]"))


@pytest.mark.parametrize(
    "pattern",
    ["(|)" * 40 + "x", "()?" * 40 + "x", "(|){40}x", "(?x)(|) {40}x", f"({'|' * 99})" * 4 + "x", ".*" * 9],
)
def test_pattern_that_could_take_exponential_time_is_refused_with_its_subtask(read, pattern):
    with pytest.raises(ConfigError, match="subtask 1: the pattern is too complex"):
        read_subtask(read, pattern)


@pytest.mark.parametrize("pattern", ["|".join(f"{at:03}" for at in range(200)), r"^(?:0(0|1)|9)\d{1,2}?.*$"])
def test_ordinary_patterns_choose_their_tests(read, pattern):
    assert result(read_subtask(read, pattern), "AA")[1] == 100
