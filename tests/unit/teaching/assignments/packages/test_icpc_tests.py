"""The test cases of ICPC packages."""

from __future__ import annotations

from tests.support.teaching.problem_packages import (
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
