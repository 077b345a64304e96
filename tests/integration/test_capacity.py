"""The benchmark of one leader's capacity, from start to end."""

import pytest

from tests.integration.live import free_base_port
from tests.manual.benchmarks import capacity


@pytest.mark.lengthy
def test_the_capacity_of_a_leader_is_measured_with_cheap_workers():
    figures = capacity.measure(3, 1, free_base_port(), print)
    assert figures.workers == 3
    assert figures.jobs > 0
    assert min(figures.leader_us, figures.gateway_us, figures.workers_us) > 0
