"""A worker has no more slots by default than its memory allows, and warns if it has too many."""

import pytest

from twisted.internet.task import Clock
from twisted.logger import capturedLogs

from cluster.config import JavaSettings, SandboxSettings, config_of
from cluster.java import runner
from cluster.java.host.memory_plan import MemoryPlan, plan_memory
from cluster.limits import Limits
from cluster.local.cluster import Layout


def describe(gib, slots):
    return MemoryPlan(int(gib * 2**30), slots, Limits(), JavaSettings()).describe_shortage()


@pytest.mark.parametrize(("slots", "host_gib"), [(1, 1.6), (4, 3.3), (16, 10.2)])
def test_hosts_of_the_sizing_page_are_just_large_enough(slots, host_gib):
    assert describe(0.9 * host_gib, slots) == ""
    assert "add memory" in describe(0.9 * (host_gib - 0.1), slots)


def test_warning_names_the_slots_that_fit_if_any_do():
    assert "set `work.slots` to 4," in describe(3, slots=16)
    assert "work.slots" not in describe(1, slots=16)


@pytest.mark.parametrize(("slots", "warnings"), [(4, 0), (5, 1)])
def test_worker_logs_a_shortage_at_its_start(tmp_path, monkeypatch, slots, warnings):
    monkeypatch.setattr(runner, "measure_usable_memory", lambda: 3 * 2**30)
    with capturedLogs() as events:
        runner.JavaRunner(Clock(), JavaSettings(), SandboxSettings(), tmp_path, slots, Limits(), print)
    assert sum("shortage" in event for event in events) == warnings


@pytest.mark.parametrize(
    ("gib", "configured", "slots", "warns"),
    [(3, 0, 4, False), (64, 0, 16, False), (1, 0, 1, True), (3, 16, 16, True)],
)
def test_default_slots_fit_the_memory_and_configured_ones_stay(gib, configured, slots, warns):
    config = config_of(Layout(settings={"work.slots": configured}).document(1))
    plan = plan_memory(config, 16, gib * 2**30)
    assert (plan.slots, bool(plan.describe_shortage())) == (slots, warns)
