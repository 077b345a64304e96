"""Tenants take turns by weight."""

from __future__ import annotations

import random

import pytest

from cluster.core.shared.fair_queue import FairQueue


def take_all(queue: FairQueue) -> list[str]:
    order = []
    while (head := queue.peek()) is not None:
        queue.take(head)
        queue.validate()
        order.append(head)
    return order


def make_queue(*jobs: tuple[str, str, int]) -> FairQueue:
    queue = FairQueue()
    for job, tenant, share in jobs:
        queue.push(job, tenant, share)
    return queue


def test_one_tenant_alone_has_a_plain_queue() -> None:
    queue = make_queue(*((str(n), "", 1) for n in range(5)))
    queue.push("urgent", "", 1, head=True)
    assert take_all(queue) == ["urgent", "0", "1", "2", "3", "4"]


def test_tenants_take_turns_regardless_of_arrival_order() -> None:
    queue = make_queue(*((f"a{n}", "a", 1) for n in range(4)), ("b0", "b", 1), ("c0", "c", 1), ("b1", "b", 1))
    assert take_all(queue) == ["a0", "b0", "c0", "a1", "b1", "a2", "a3"]


def test_turn_is_as_long_as_the_share() -> None:
    queue = make_queue(*((f"a{n}", "a", 1) for n in range(3)), *((f"b{n}", "b", 3) for n in range(6)))
    assert take_all(queue) == ["a0", "b0", "b1", "b2", "a1", "b3", "b4", "b5", "a2"]


def test_count_ahead_predicts_the_order() -> None:
    queue = make_queue(*((f"a{n}", "a", 1) for n in range(10)), *((f"b{n}", "b", 3) for n in range(2)))
    assert queue.count_ahead("a", 1) == 10 + 2
    assert queue.count_ahead("b", 3) == 2 + 1
    assert queue.count_ahead("c", 1) == 1 + 2
    assert FairQueue().count_ahead("c", 1) == 0


def test_discarded_job_leaves_no_trace() -> None:
    queue = make_queue(("a0", "a", 1), ("b0", "b", 1))
    queue.discard("a0")
    queue.discard("unknown")
    assert "a0" not in queue
    assert list(queue) == ["b0"]
    assert list(queue._queues) == ["b"]
    queue.validate()


@pytest.mark.parametrize("seed", range(20))
def test_every_job_is_taken_once_for_any_order_of_operations(seed: int) -> None:
    rng = random.Random(seed)
    queue = FairQueue()
    waiting = dict[str, tuple[str, ...]]()
    for number in range(300):
        match rng.randrange(4):
            case 0 | 1:
                kind = rng.choice([(), ("new",), ("new", "newer")])
                queue.push(str(number), rng.choice("abc"), rng.randrange(1, 4), kind, head=rng.random() < 0.2)
                waiting[str(number)] = kind
            case 2 if waiting:
                gone = rng.choice(sorted(waiting))
                queue.discard(gone)
                del waiting[gone]
            case _:
                known = rng.choice([{"new", "newer"}, {"new"}, set()])
                head = queue.peek(known.issuperset)
                assert (head is None) == (not any(known.issuperset(kind) for kind in waiting.values()))
                if head is not None:
                    assert known.issuperset(waiting.pop(head))
                    queue.take(head)
        queue.validate()
        assert set(queue) == set(waiting)
    assert set(take_all(queue)) == set(waiting)


def test_job_that_does_not_fit_blocks_no_other_and_keeps_its_place() -> None:
    queue = FairQueue()
    for job, kind in (("a0", ("new",)), ("a1", ()), ("a2", ("new",)), ("a3", ())):
        queue.push(job, "a", 1, kind)
    assert queue.peek(frozenset[str]().issuperset) == "a1"
    queue.take("a1")
    assert take_all(queue) == ["a0", "a2", "a3"]


def test_skipped_jobs_keep_their_place() -> None:
    queue = make_queue(("a0", "a", 1), ("a1", "a", 1), ("b0", "b", 1))
    assert queue.peek(skipped={"a0"}) == "a1"
    assert queue.peek(skipped={"a0", "a1"}) == "b0"
    assert queue.peek(skipped={"a0", "a1", "b0"}) is None
    assert take_all(queue) == ["a0", "b0", "a1"]
