"""A link's meter tells a slow or lossy link from a busy, paused or restarted peer."""

import math

import pytest

from cluster.core.latency.link_meter import LinkMeter

DOUBTFUL_S = 0.2


def measure(round_trips):
    """Send a request every 0.1 s; None stands for a lost one."""
    meter = LinkMeter(window_s=2.4)
    replies = [
        (number / 10 + seconds, number, seconds) for number, seconds in enumerate(round_trips) if seconds
    ]
    for now, number, seconds in sorted(replies):
        meter.on_reply(1, number, seconds, now)
    return meter


@pytest.mark.parametrize(
    ("round_trips", "expected_s"),
    [
        pytest.param([0.001] * 5 + [0.5] * 30, 0.5, id="lasting delay"),
        pytest.param([0.5] * 5, math.inf, id="too few replies"),
        pytest.param([0.5, 0.4, 0.3, 0.01] * 10, 0.01, id="busy peer"),
        pytest.param([0.001, 3.0, 2.9, 2.8], 0.001, id="paused peer"),
        pytest.param([0.5] * 30 + [0.001], 0.001, id="healed"),
    ],
)
def test_the_round_trip_is_long_only_if_all_replies_of_a_window_are_late(round_trips, expected_s):
    assert measure(round_trips).measure_round_trip_s(DOUBTFUL_S) == expected_s


@pytest.mark.parametrize(
    ("round_trips", "expected"),
    [
        pytest.param([0.01, None, 0.01, None, 0.01] * 10, 0.4, id="scattered"),
        pytest.param([0.01] + [None] * 15 + [0.01], 0, id="one gap"),
        pytest.param([0.25, 0.01] * 25, 0, id="reordered"),
        pytest.param([0.01, None] * 25 + [0.01] * 20, 0, id="healed"),
    ],
)
def test_only_scattered_gaps_that_go_on_count_as_loss(round_trips, expected):
    assert measure(round_trips).measure_loss() == expected


def test_late_replies_of_an_ended_series_are_no_loss():
    """A new leader still gets replies to the probes that it sent as a follower."""
    meter = LinkMeter(window_s=2.4)
    meter.on_reply(series=4, number=1, round_trip_s=0.001, now=10.0)
    meter.on_reply(series=0, number=24, round_trip_s=1.0, now=10.1)
    meter.on_reply(series=0, number=29, round_trip_s=0.5, now=10.1)
    meter.on_reply(series=4, number=2, round_trip_s=0.001, now=10.1)
    assert meter.missed == 0
    meter.on_reply(series=0, number=30, round_trip_s=0.001, now=11.0)
    meter.on_reply(series=0, number=32, round_trip_s=0.001, now=11.2)
    assert meter.missed == 1
