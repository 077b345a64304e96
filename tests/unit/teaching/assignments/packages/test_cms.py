"""Tests, limits and scores of CMS packages."""

from __future__ import annotations

import pytest

from tests.support.problem_packages import (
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
