"""Timers: many deadlines behind one timer."""

from __future__ import annotations

import pytest
from hypothesis import given
from hypothesis import strategies as st

from cluster.core.shared.timers import COMPACT_ABOVE, Timers, next_multiple

ACTIONS = st.lists(
    st.tuples(st.sampled_from(["set", "clear"]), st.integers(0, 4), st.floats(0, 10)), max_size=200
)


@pytest.mark.exhaustive
@given(ACTIONS)
def test_latest_deadline_of_each_key_fires_once_and_in_order(actions: list[tuple[str, int, float]]) -> None:
    timers: Timers[int] = Timers()
    model: dict[int, float] = {}
    for action, key, when in actions:
        if action == "set":
            timers.set(key, when)
            model[key] = when
        else:
            timers.clear(key)
            model.pop(key, None)
        assert timers.next_deadline() == min(model.values(), default=None)
        assert (key in timers) == (key in model)
    expired = []
    while (key_due := timers.pop_due(5.0)) is not None:
        expired.append(key_due)
    assert sorted(expired) == sorted(key for key, when in model.items() if when <= 5.0)
    assert [model[key] for key in expired] == sorted(model[key] for key in expired)
    assert timers.pop_due(5.0) is None


def test_moving_a_deadline_repeatedly_takes_bounded_memory() -> None:
    timers: Timers[str] = Timers()
    for number in range(10_000):
        timers.set("same", float(number))
    assert len(timers._heap) <= COMPACT_ABOVE + 3
    assert timers.next_deadline() == 9999.0


@given(st.floats(0, 1e8), st.sampled_from([0.05, 0.1, 0.25, 0.3, 1.0]))
def test_next_multiple_is_later_by_at_most_one_period_also_from_a_multiple(now, period_s):
    first = next_multiple(now, period_s)
    assert 0 < first - now <= period_s + 1e-6
    assert abs(next_multiple(first, period_s) - first - period_s) < 1e-6
