"""The failure detector, with plain numbers as times (G3, G4)."""

from __future__ import annotations

import pytest

from cluster.config import GossipSettings
from cluster.core.membership.failure_detector import FailureDetector
from cluster.ids import Status

SETTINGS = GossipSettings(interval_s=1.0)


def build_detector(now: float = 0.0) -> FailureDetector:
    return FailureDetector(SETTINGS, now)


@pytest.mark.parametrize(
    ("status", "silent", "expected"),
    [
        (Status.ALIVE, 5.9, Status.ALIVE),
        (Status.ALIVE, 6.0, Status.SUSPECT),
        (Status.SUSPECT, 9.9, Status.SUSPECT),
        (Status.ALIVE, 10.0, Status.FAILED),
        (Status.UNKNOWN, 9.9, Status.UNKNOWN),
        (Status.UNKNOWN, 10.0, Status.FAILED),
        (Status.FAILED, 0.0, Status.FAILED),
    ],
)
def test_silence_turns_into_suspicion_and_then_failure_g3(
    status: Status, silent: float, expected: Status
) -> None:
    assert build_detector().compute_status(status, 0.0, silent) is expected


@pytest.mark.parametrize("since", [0.1, 22.424508864209844, 1e6 / 3, 123456.789])
@pytest.mark.parametrize("status", [Status.ALIVE, Status.SUSPECT, Status.UNKNOWN])
def test_status_changes_exactly_at_the_computed_time(status: Status, since: float) -> None:
    """A rounding error here makes a timer that fires and finds nothing to do, again and again."""
    detector = build_detector()
    assert detector.compute_status(status, since, detector.compute_next_change(status, since)) is not status


def test_member_is_removed_after_twenty_rounds_and_not_probed_once_failed_g3() -> None:
    detector = build_detector()
    assert not detector.should_remove(19.9)
    assert detector.should_remove(20.0)
    assert not detector.should_probe(Status.FAILED, 30.0)


def test_lag_raises_the_multiplier_and_suspends_suspicion_g4() -> None:
    detector = build_detector()
    detector.on_loop_lag(0.6, 5.0)
    assert detector.timeout_multiplier == 2.0
    assert not detector.is_locally_healthy()


def test_a_loop_late_by_half_a_round_is_on_time_g4() -> None:
    detector = build_detector()
    assert detector.on_loop_lag(0.5, 5.0) == 5.0
    assert detector.timeout_multiplier == 1.0
    assert detector.is_locally_healthy()


def test_multiplier_is_bounded_and_falls_with_healthy_rounds_g4() -> None:
    detector = build_detector()
    for now in range(1, 20):
        detector.on_loop_lag(1.0, float(now))
        detector.on_direct_contact(float(now))
        detector.end_round(float(now))
    assert detector.timeout_multiplier == 8.0
    for now in range(20, 23):
        detector.on_direct_contact(float(now))
        detector.end_round(float(now))
    assert detector.timeout_multiplier == 1.0


def test_same_pause_is_discounted_once_g4() -> None:
    detector = build_detector()
    assert detector.on_loop_lag(30.0, 40.0) == 10.0
    assert detector.on_loop_lag(30.0, 41.0) == 40.0


def test_isolation_is_a_local_outage_that_the_next_contact_ends_g4() -> None:
    detector = build_detector()
    detector.on_direct_contact(10.0)
    assert detector.on_direct_contact(12.9) == 12.9
    assert detector.on_direct_contact(20.0) == 12.9


def test_isolated_node_suspects_nobody_until_the_multiplier_is_largest_g4() -> None:
    detector = build_detector()
    is_healthy = []
    for now in range(1, 9):
        detector.end_round(float(now))
        is_healthy.append(detector.is_locally_healthy())
    assert is_healthy == [True, True, True, False, False, True, True, True]
    assert detector.timeout_multiplier == 8.0
    assert detector.compute_status(Status.ALIVE, 0.0, 79.0) is Status.SUSPECT
    assert detector.compute_status(Status.ALIVE, 0.0, 80.0) is Status.FAILED


def test_multiplier_also_delays_removal_g3_g4() -> None:
    detector = build_detector()
    assert detector.should_remove(20.0)
    detector.timeout_multiplier = 2.0
    assert not detector.should_remove(39.9)
    assert detector.should_remove(40.0)


def test_sign_of_life_is_recent_for_ten_rounds_g2() -> None:
    assert build_detector().is_recent(9.9)
    assert not build_detector().is_recent(10.0)
