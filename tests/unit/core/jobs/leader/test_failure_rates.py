"""A worker is an outlier only if its failure rate is both far and significantly above another's."""

from __future__ import annotations

import pytest

from cluster.core.jobs.leader.failure_rates import FailureRate, is_outlier


@pytest.mark.parametrize(
    ("suspect", "control", "expected"),
    [
        (FailureRate(7, 7), FailureRate(0, 7), True),
        (FailureRate(12, 25), FailureRate(0, 30), True),
        (FailureRate(2, 2), FailureRate(0, 2), False),
        (FailureRate(5, 50), FailureRate(0, 50), False),
        (FailureRate(50, 50), FailureRate(20, 50), False),
        (FailureRate(1, 1), FailureRate(0, 0), False),
    ],
)
def test_outlier_differs_from_its_control_by_more_than_chance(suspect, control, expected):
    assert is_outlier(suspect, control) is expected
