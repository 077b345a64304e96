"""How long a job would wait for the workers that suit it (W4)."""

from __future__ import annotations

from collections.abc import Callable

import pytest

from cluster.core.jobs.leader.pools import Pool, estimate_wait
from cluster.core.shared.fair_queue import Kind
from cluster.ids import NodeId

J17 = "java:17"
J25 = "java:25"


def pool(*has: str, slots: int = 1, slot_time_s: float | None = 1.0) -> Pool:
    return Pool(frozenset(has), members=1, slots=slots, slot_time_s=slot_time_s)


def waiting(**kinds: int) -> Callable[[Callable[[Kind], bool]], int]:
    """Count jobs by what they need: `any` for those that need nothing."""
    needs: dict[str, Kind] = {"any": (), "j17": (J17,), "j25": (J25,)}
    return lambda fits: sum(number for name, number in kinds.items() if fits(needs[name]))


def test_equal_workers_are_one_pool_with_all_slots() -> None:
    found = estimate_wait([pool(J17, slots=4, slot_time_s=2.0)], waiting(any=10))
    assert found.wait_s == 5.0
    assert found.is_measured is True


def test_long_queue_for_one_worker_does_not_delay_jobs_that_others_can_run() -> None:
    many = pool(J17, slots=9, slot_time_s=0.2)
    one = pool(J17, J25, slots=1, slot_time_s=30.0)
    plain = estimate_wait([many, one], waiting(j25=50))
    assert plain.wait_s == 0.0
    assert plain.pools == (many,)
    assert not plain.accepts((J25,))
    assert estimate_wait([one], waiting(j25=50)).wait_s == 1500.0


def test_wait_estimate_counts_all_pools_that_can_run_the_job() -> None:
    pools = [pool(J17, slots=1), pool(J17, J25, slots=1)]
    assert estimate_wait(pools, waiting(any=10)).wait_s == pytest.approx(5.0)
    assert estimate_wait(pools, waiting(j17=10, j25=1)).wait_s == pytest.approx(5.5)


def test_wait_estimate_is_uncertain_before_a_pool_has_finished_a_job() -> None:
    assert not estimate_wait([pool(slot_time_s=None)], waiting(any=100)).is_measured
    assert not estimate_wait([], waiting(any=100)).pools


def test_first_jobs_duration_soon_stops_counting() -> None:
    """The program may have waited for its JDK's compiler to start."""
    some = pool(slot_time_s=None)
    for slot_time_s in (13.0, 1.0, 1.0, 1.0):
        some.record_slot_time(slot_time_s, slot_time_s)
    assert some.slot_time_s == pytest.approx(4.0)
    for _ in range(100):
        some.record_slot_time(2.0, 2.0)
    some.record_slot_time(12.0, 12.0)
    assert some.slot_time_s == pytest.approx(3.0, abs=0.01)


def test_ready_workers_of_a_pool_are_chosen_round_robin() -> None:
    some = pool()
    for node in (3, 1, 2, 2):
        some.set_ready(NodeId(node), ready=True)
    some.set_ready(NodeId(9), ready=False)
    assert list(some.iterate_ready_after(None)) == [1, 2, 3]
    assert list(some.iterate_ready_after(NodeId(1))) == [2, 3, 1]
    some.set_ready(NodeId(2), ready=False)
    assert list(some.iterate_ready_after(NodeId(2))) == [3, 1]
