"""The arithmetic and the page of the growth benchmark, and the settings of its workers."""

import pytest

from cluster.config import config_of
from cluster.ids import Role
from cluster.local.cluster import Layout
from cluster.tools.bench import HTTP_ABOVE_BASE
from tests.manual.benchmarks.growth import (
    SETTINGS,
    WORKERS_MAX,
    Report,
    Step,
    compute_rate,
    describe_worker,
    format_page,
    list_sizes,
)


@pytest.mark.parametrize(("workers", "sizes"), [(2, [1, 2]), (5, [1, 2, 4, 5]), (8, [1, 2, 4, 8])])
def test_sizes_double_up_to_the_number_of_workers(workers, sizes):
    assert list_sizes(workers) == sizes


@pytest.mark.parametrize("offsets", [(0, 0, 0, 0), (0, 0.5, 1, 1.5), (0, 0.1, 0.2, 1.9)])
def test_rate_does_not_depend_on_when_the_slots_began(offsets):
    times = [100 + offset + 2 * number for offset in offsets for number in range(5)]
    assert compute_rate(times, 4) == pytest.approx(2)


def test_rate_shows_slots_that_stay_idle():
    times = [2 * number for _slot in range(2) for number in range(10)]
    assert compute_rate(times, 4) == pytest.approx(1)


def test_page_compares_each_layout_with_one_worker():
    workers = (Step(1, 1, 0.5, 0.1), Step(2, 2, 0.9, 0.2))
    page = format_page(Report("a host", (0, 1), workers, Step(3, 3, 1.2, 0.3)))
    assert "| 2 workers | 2 | 0.90 | 90 % | 0.20 |" in page
    assert "| 2 workers and `work.leader_slots: 1` | 3 | 1.20 | 80 % | 0.30 |" in page
    assert "1.33 times as many" in page


def test_last_worker_has_valid_settings_and_ports_below_the_gateway():
    layout = Layout(3, 18000, 18000 + HTTP_ABOVE_BASE, dict(SETTINGS))
    document = describe_worker(layout, 1 + WORKERS_MAX)
    assert config_of(document).me.role is Role.WORKER
    assert document["members"][-1]["http"] < layout.http_port
