"""A pool of compilers grows with waiting work, within its budget, and shrinks when idle."""

import pytest

from cluster.java.compile.headroom import SPARE_IDLE_S
from cluster.java.compile.pool_width import SHRINK_AFTER_S, GrowthBudget
from cluster.java.vm.protocol import SUCCEEDED
from tests.support.engine.compiler_scene import Scene

STEP_S = 0.25


def load(scene, clients, seconds):
    """Keep so many compilations outstanding, of which each takes a step; return the most at once."""
    most = 0
    for _ in range(round(seconds / STEP_S)):
        for _ in range(clients - scene.compiler.snapshot().queued - len(list_busy(scene))):
            scene.compile()
        busy = list_busy(scene)
        most = max(most, len(busy))
        scene.clock.advance(STEP_S)
        for fake in busy:
            fake.answer()
        for fake, process in scene.list_alive():
            if fake.fake.kills:
                fake.fake.end(signal=9)
            elif not process.ready:
                fake.warm()
    return most


def list_busy(scene):
    return [fake for fake, process in scene.list_alive() if process.ticket is not None]


@pytest.mark.parametrize(
    ("slots", "room", "clients", "width"),
    [(8, 99, 8, 4), (16, 2, 8, 3), (16, -1, 8, 1), (2, 99, 8, 1), (16, 99, 1, 1), (16, 99, 3, 3)],
)
def test_compilations_at_once_are_bounded_by_slots_memory_and_demand(slots, room, clients, width):
    scene = Scene(budget=GrowthBudget(slots, room))
    assert load(scene, clients, 12) == width
    assert len(scene.processes) == width + 1


def test_short_waits_that_are_far_apart_start_no_compiler():
    scene = Scene(budget=GrowthBudget(16, 99))
    for _ in range(10):
        assert load(scene, 2, STEP_S) <= 1
        load(scene, 0, 10)
    assert len(scene.processes) == 2


def test_pool_shrinks_to_its_demand_and_returns_its_memory():
    budget = GrowthBudget(8, 3)
    scene = Scene(recycle_after=10_000, budget=budget)
    load(scene, 8, 5)
    assert budget.free_bytes == 0
    load(scene, 2, 2 * SHRINK_AFTER_S)
    assert len(scene.list_alive()) == 3
    load(scene, 0, SHRINK_AFTER_S + SPARE_IDLE_S)
    assert [fake for fake, _process in scene.list_alive()] == scene.processes[:1]
    assert budget.free_bytes == 3
    assert scene.capacity == [True]


def test_pools_share_one_budget_and_a_stopped_pool_returns_its_part():
    budget = GrowthBudget(8, 3)
    first = Scene(budget=budget)
    second = Scene(budget=budget)
    assert load(first, 8, 5) == 4
    assert load(second, 8, 5) == 1
    first.compiler.stop()
    assert load(second, 8, 5) == 4


def test_compilers_that_wear_together_are_replaced_without_a_gap():
    scene = Scene(recycle_after=10, budget=GrowthBudget(8, 3))
    load(scene, 8, 5)
    assert min(load(scene, 8, STEP_S) for _ in range(40)) >= 4
    assert scene.compiler.snapshot().recycles >= 8
    assert {result.status for result in scene.results} == {SUCCEEDED}
