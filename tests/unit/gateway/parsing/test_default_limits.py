"""Default limits that depend on the limits which a request sets."""

from __future__ import annotations

import pytest

from tests.support.gateway.run_requests import SOURCE, read


@pytest.mark.parametrize(
    ("limits", "wall_s"),
    [({"cpu_s": 1}, 10), ({"cpu_s": 20}, 40), ({"cpu_s": 100}, 120), ({"cpu_s": 20, "wall_s": 3}, 3)],
)
def test_the_default_wall_time_follows_a_larger_cpu_time(limits, wall_s) -> None:
    assert read({"source": SOURCE, "limits": limits}).limits.wall_s == wall_s
