"""Tests, limits and scores of Polygon packages."""

from __future__ import annotations

from tests.support.teaching.problem_packages import (
    polygon,
    result,
)


def test_polygon_groups_depend_on_each_other(read):
    problem = read(polygon())
    assert (problem.standard, problem.input_file, problem.limits.cpu_s) == ("testlib/ncmp", "in.txt", 1)
    assert [result(problem, each)[1] for each in ("AA", "AW", "WA")] == [100, 30, 0]
