"""Quotas of a table: what one holder takes leaves room for the next."""

from __future__ import annotations

import pytest
from hypothesis import given
from hypothesis import strategies as st

from cluster.core.shared.quota import Quota


def fill(quota: Quota, holder: str) -> int:
    """Let a holder take one place after another as long as it may; return how many it has."""
    while quota.admits(holder):
        quota.take(holder)
    return quota.get_held(holder)


def test_each_holder_gets_half_of_the_remaining_capacity() -> None:
    quota = Quota(1000)
    assert [fill(quota, holder) for holder in "abc"] == [500, 250, 125]
    assert fill(quota, "a") == 500, "a holder gets no more later"
    quota.validate()


@pytest.mark.parametrize(("size", "fits"), [(1000, True), (1001, False)])
def test_empty_quota_admits_anything_that_fits(size: int, fits: bool) -> None:
    assert Quota(1000).admits("a", size) == fits


def test_released_capacity_is_free_again() -> None:
    quota = Quota(1000)
    fill(quota, "a")
    assert not quota.admits("b", 300)
    quota.release("a", 500)
    assert quota.holders == {}
    assert quota.admits("b", 300)


@given(st.lists(st.tuples(st.sampled_from("abcd"), st.integers(1, 400)), max_size=60))
def test_greedy_holders_do_not_shut_out_a_new_one(asked: list[tuple[str, int]]) -> None:
    """Four holders take what they can get: a fifth may still take 1/32 of the room (five halvings)."""
    quota = Quota(3200)
    for holder, size in asked:
        if (quota.held and quota.admits(holder, size)) or (not quota.held and size <= quota.capacity // 2):
            quota.take(holder, size)
    quota.validate()
    assert quota.held <= quota.capacity
    assert quota.admits("e", quota.capacity // 32)


def test_largest_holder_loses_its_oldest_items() -> None:
    """The holder that has most loses its first items, but only as long as it has most."""
    quota = Quota(100)
    things = [("a1", "a", 20), ("b1", "b", 30), ("a2", "a", 30), ("a3", "a", 10)]
    for _name, holder, size in things:
        quota.take(holder, size)
    assert quota.evict_for("c", 10, things) == set(), "there is room"
    assert quota.evict_for("c", 15, things) == {"a1"}
    assert quota.evict_for("c", 35, things) == {"a1", "a2"}
    assert quota.evict_for("c", 45, things) is None, "the new holder would have most"


def test_no_item_is_evicted_for_a_holder_that_would_have_more() -> None:
    """A holder that would have most makes room by losing its own items, or gets none."""
    quota = Quota(100)
    quota.take("small", 20)
    quota.take("large", 70)
    things = [("s", "small", 20), ("l1", "large", 10), ("l2", "large", 10)]
    assert quota.evict_for("large", 20, things) == {"l1"}
    assert quota.evict_for("large", 30, things) == {"l1", "l2"}
    assert quota.evict_for("large", 31, things) is None
    assert quota.evict_for("large", 20, things[:1]) is None


def test_eviction_reads_only_the_first_items_of_a_full_table() -> None:
    """`evict_for` is called for each new item, however many there are already."""
    quota = Quota(1000)
    for number in range(1000):
        quota.take(f"t{number % 5}")
    things = iter([(number, f"t{number % 5}", 1) for number in range(1000)])
    assert quota.evict_for("t0", 1, things) == {0}
    assert next(things)[0] < 5


class Counted(str):
    """A holder's name; `lookups` counts how often any of them is looked up."""

    __slots__ = ()
    lookups = 0

    def __hash__(self) -> int:
        Counted.lookups += 1
        return str.__hash__(self)

    __eq__ = str.__eq__


def test_eviction_is_linear_even_if_the_largest_holder_comes_last() -> None:
    """As in a full table of connections: each is from an address of its own, then many are from one."""
    holders = [Counted(f"t{number}") for number in range(1000)] + [Counted("most")] * 10
    quota = Quota(len(holders))
    for holder in holders:
        quota.take(holder)
    Counted.lookups = 0
    things = [(number, holder, 1) for number, holder in enumerate(holders)]
    assert quota.evict_for("new", 1, things) == {1000}
    assert Counted.lookups < 10 * len(holders)


@pytest.mark.parametrize("capacity", [2, 3, 4])
def test_small_table_has_a_place_for_a_second_holder(capacity: int) -> None:
    places = Quota(capacity)
    assert fill(places, "a") < capacity
    assert places.admits("b")
