"""Quotas of a table: what one holder takes leaves room for the next."""

from __future__ import annotations

import pytest
from hypothesis import given
from hypothesis import strategies as st

from cluster.core.shared.quota import Quota


def filled(room: Quota, holder: str) -> int:
    """Let a holder take one place after another as long as it may; return how many it has."""
    while room.admits(holder):
        room.take(holder)
    return room.of(holder)


def test_each_gets_half_of_what_the_others_left() -> None:
    room = Quota(1000)
    assert [filled(room, holder) for holder in "abc"] == [500, 250, 125]
    assert filled(room, "a") == 500, "and no more later"
    room.validate()


@pytest.mark.parametrize(("size", "fits"), [(1000, True), (1001, False)])
def test_an_empty_table_takes_whatever_fits(size: int, fits: bool) -> None:
    assert Quota(1000).admits("a", size) == fits


def test_what_is_given_back_is_free_again() -> None:
    room = Quota(1000)
    filled(room, "a")
    assert not room.admits("b", 300)
    room.give_back("a", 500)
    assert room.holders == {}
    assert room.admits("b", 300)


@given(st.lists(st.tuples(st.sampled_from("abcd"), st.integers(1, 400)), max_size=60))
def test_no_greed_of_some_shuts_out_another(asked: list[tuple[str, int]]) -> None:
    """Four holders take what they can get: a fifth may still take 1/32 of the room (five halvings)."""
    room = Quota(3200)
    for holder, size in asked:
        if (room.held and room.admits(holder, size)) or (not room.held and size <= room.room // 2):
            room.take(holder, size)
    room.validate()
    assert room.held <= room.room
    assert room.admits("e", room.room // 32)


def test_whoever_has_most_gives_way_with_what_came_first() -> None:
    """The holder that has most loses its first things, but only as long as it has most."""
    room = Quota(100)
    things = [("a1", "a", 20), ("b1", "b", 30), ("a2", "a", 30), ("a3", "a", 10)]
    for _name, holder, size in things:
        room.take(holder, size)
    assert room.evict_for("c", 10, things) == set(), "there is room"
    assert room.evict_for("c", 15, things) == {"a1"}
    assert room.evict_for("c", 35, things) == {"a1", "a2"}
    assert room.evict_for("c", 45, things) is None, "it would have most"


def test_nobody_gives_way_to_who_would_have_more() -> None:
    """A holder that would have most makes room by losing its own things, or gets none."""
    room = Quota(100)
    room.take("small", 20)
    room.take("large", 70)
    things = [("s", "small", 20), ("l1", "large", 10), ("l2", "large", 10)]
    assert room.evict_for("large", 20, things) == {"l1"}
    assert room.evict_for("large", 30, things) == {"l1", "l2"}
    assert room.evict_for("large", 31, things) is None
    assert room.evict_for("large", 20, things[:1]) is None


def test_of_a_full_table_only_the_first_things_are_looked_at() -> None:
    """`evict_for` is called for each new thing, however many there are already."""
    room = Quota(1000)
    for number in range(1000):
        room.take(f"t{number % 5}")
    things = iter([(number, f"t{number % 5}", 1) for number in range(1000)])
    assert room.evict_for("t0", 1, things) == {0}
    assert next(things)[0] < 5


class Counted(str):
    """A holder's name; `lookups` counts how often any of them is looked up."""

    __slots__ = ()
    lookups = 0

    def __hash__(self) -> int:
        Counted.lookups += 1
        return str.__hash__(self)

    __eq__ = str.__eq__


def test_each_holder_is_looked_at_a_few_times_though_the_one_who_gives_way_comes_last() -> None:
    """As in a full table of connections: each is from an address of its own, then many are from one."""
    holders = [Counted(f"t{number}") for number in range(1000)] + [Counted("most")] * 10
    room = Quota(len(holders))
    for holder in holders:
        room.take(holder)
    Counted.lookups = 0
    things = [(number, holder, 1) for number, holder in enumerate(holders)]
    assert room.evict_for("new", 1, things) == {1000}
    assert Counted.lookups < 10 * len(holders)


@pytest.mark.parametrize("room", [2, 3, 4])
def test_a_small_table_has_a_place_for_a_second_holder(room: int) -> None:
    places = Quota(room)
    assert filled(places, "a") < room
    assert places.admits("b")
