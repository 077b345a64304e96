"""The limits of a package's runs."""

from __future__ import annotations

import pytest

from cluster.api.schemas import LimitsInfo, RequestLimits, Runtimes
from cluster.errors import ConfigError
from cluster.limits import MIB
from cluster.teaching.assignments.folder import read_assignment
from cluster.teaching.scoring.contest.judging import choose_limits, derive_time_limit
from cluster.teaching.scoring.model.problem import Limits
from tests.support.teaching.problem_packages import (
    icpc,
    write,
)

RUNTIMES = Runtimes(
    (),
    LimitsInfo(10, 5, 256 * MIB, 2 * MIB, 64, 64 * MIB, 10),
    RequestLimits(16 * MIB, MIB, input_bytes=64 * MIB),
    LimitsInfo(120, 120, 512 * MIB, 8 * MIB, 64, 256 * MIB, 60),
)


def test_an_output_limit_that_no_cluster_allows_is_lowered_if_the_answers_fit(tmp_path):
    assignment = read_assignment(write(tmp_path, icpc("limits: {output: 24576}")))
    limits = choose_limits(assignment.problem, assignment.settings, RUNTIMES)
    assert limits["output_bytes"] == 8 * MIB
    assignment = read_assignment(write(tmp_path, {"data/secret/1.ans": "1" * 5 * MIB}))
    with pytest.raises(ConfigError, match=r"limits_max\.output_bytes"):
        choose_limits(assignment.problem, assignment.settings, RUNTIMES)


def test_a_derived_time_limit_is_rounded_up():
    assert [derive_time_limit(Limits(), seconds) for seconds in (0, 0.2, 0.21)] == [1, 1, 2]


def test_a_cluster_that_allows_less_is_named_with_its_setting(tmp_path):
    assignment = read_assignment(write(tmp_path, icpc("limits: {memory: 1024}")))
    with pytest.raises(ConfigError, match=r"limits_max\.memory_bytes"):
        choose_limits(assignment.problem, assignment.settings, RUNTIMES)
    assignment = read_assignment(write(tmp_path, {"assignment.yml": "limits: {memory_bytes: 100000000}"}))
    assert choose_limits(assignment.problem, assignment.settings, RUNTIMES) == {
        "memory_bytes": 100_000_000,
        "output_bytes": 8 * MIB,
        "stack_bytes": 64 * MIB,
        "thread_stack_bytes": 64 * MIB,
    }
