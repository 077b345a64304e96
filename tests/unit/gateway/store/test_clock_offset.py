"""The offset of the database's clock ignores stalls, and follows corrections."""

import pytest

from cluster.gateway.store.clock_offset import ClockOffset


@pytest.mark.parametrize(
    ("reading", "received_at", "expected"),
    [(1030, 30, 1000), (1010, 30, 1000), (1510, 10, 1500), (510, 10, 500)],
    ids=["stalled request", "stalled response", "set forward", "set back"],
)
def test_offset_changes_only_if_a_reading_contradicts_it(reading, received_at, expected):
    offset = ClockOffset()
    offset.observe(1000, 0, 0)
    offset.observe(reading, 10, received_at)
    assert offset.seconds == expected
