"""The account of a run's wall time, driven with times and samples of the CPU wait."""

import math

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st
from pytest import approx

from cluster.core.shared.time_ledger import Loss
from cluster.java.vm.starvation import WaitBudget, bound_extension
from cluster.java.vm.wall_time import CHECK_MIN_S, DEADLINE_MARGIN_S, Check, Overrun, WallTime

LIMIT_S = 2.0


def start(remaining_s=60.0, spare_s=15.0):
    """Return the account of a program that has begun at the time 0."""
    time = WallTime(WaitBudget(spare_s), 0.0, remaining_s)
    time.start(0.0, LIMIT_S, began_at=0.0)
    return time


@pytest.mark.parametrize(
    ("now", "check"), [(1, Check(2)), (8, Check(2)), (9, Check(1, rest_s=1)), (11, Check(0, rest_s=2))]
)
def test_the_first_check_is_of_the_limit_unless_the_deadline_comes_before(now, check):
    assert WallTime(WaitBudget(), 0.0, 10.0).start(now, LIMIT_S, began_at=now) == check


def test_sending_the_program_counts_as_wall_time_but_does_not_shorten_the_limit():
    time = WallTime(WaitBudget(), 0.0, 60.0)
    assert time.start(1.5, LIMIT_S, began_at=1.0) == Check(LIMIT_S)
    assert time.measure(1.5) == 0.5


def test_the_deadline_moves_only_with_delays_after_the_run_was_requested():
    budget = WaitBudget()
    budget.book(Loss.CROWDING, 5.0)
    time = WallTime(budget, 0.0, 1.0)
    assert time.start(0.0, LIMIT_S, began_at=0.0) == Check(1.0, rest_s=1.0)
    assert time.review_deadline(1.0, 1.0) is None
    budget.book(Loss.CROWDING, 0.25)
    assert time.review_deadline(1.0, 1.0) == Check(0.25, rest_s=0.75)
    budget.book(Loss.CROWDING, 3.0)
    assert time.review_deadline(1.25, 0.75) == Check(0.75)


def test_a_pause_is_not_counted_and_leaves_only_the_deadline():
    time = start()
    assert time.pause(0.5) == Check(59.5, rest_s=math.inf)
    assert time.measure(30.0) == 0.5
    assert time.resume(30.0) == Check(1.5)
    assert time.measure(31.0) == 1.5


def test_freezing_keeps_the_time_of_an_earlier_pause():
    time = start()
    time.pause(0.5)
    time.freeze(3.0)
    assert time.measure(4.0) == 0.5


def test_a_lifted_limit_stays_lifted_after_a_pause():
    time = start()
    assert time.lift_limit(1.0) == Check(59.0, rest_s=math.inf)
    time.pause(2.0)
    assert time.resume(3.0) == Check(57.0, rest_s=math.inf)


@pytest.mark.parametrize(("exempt_s", "check"), [(0, None), (0.5, Check(0.5)), (0.001, Check(CHECK_MIN_S))])
def test_exempt_time_moves_the_limit(exempt_s, check):
    time = start()
    time.exempt(exempt_s)
    assert time.review_limit(LIMIT_S) == check


@pytest.mark.parametrize(
    ("waited_s", "sampled_s", "spare_s", "outcome"),
    [
        (0.0, 0, 15, Overrun()),
        (0.01, 0, 15, Overrun()),
        (0.5, 0, 15, Check(0.5)),
        (1.5, 0, 0.25, Check(0.25)),
        (0.5, 0, 0, Overrun()),
        (0.5, 1.5, 15, Check(1.5)),
        (0.5, 1.5, 0, Overrun()),
    ],
)
def test_an_expired_limit_is_extended_by_the_wait_as_far_as_the_budget_allows(
    waited_s, sampled_s, spare_s, outcome
):
    assert start(spare_s=spare_s).review_expiry(LIMIT_S, waited_s, sampled_s) == outcome


def test_a_program_that_mostly_waited_is_starved_once_the_budget_is_used_up():
    outcome = start(spare_s=0).review_expiry(LIMIT_S, 1.5, sampled_s=1.9)
    assert "the program waited for a CPU for 1.5 s of 2.0 s" in outcome.starvation


@pytest.mark.parametrize(("sampled_s", "is_starved"), [(0.6, True), (0.05, False)])
def test_t6_beside_express_runs_a_program_without_its_full_time_is_starved(sampled_s, is_starved):
    time = start(spare_s=0)
    time.budget.is_crowded = True
    assert bool(time.review_expiry(LIMIT_S, 0.0, sampled_s).starvation) is is_starved


def test_an_extension_ends_before_the_deadline():
    check = start(remaining_s=3.0).review_expiry(LIMIT_S, 1.5)
    assert (check.delay_s, check.rest_s) == (approx(1.0 - DEADLINE_MARGIN_S), None)


def test_each_second_of_an_extension_is_taken_from_the_budget_once():
    time = start()
    assert time.restart(1.0, LIMIT_S) == Check(LIMIT_S)
    assert time.budget.spare_s == 15
    assert time.measure_spare(4.0) == 14
    time.restart(4.0, LIMIT_S)
    assert time.measure_spare(4.0) == time.budget.spare_s == 14
    assert time.end_tests(8.0) == Check(52.0, rest_s=math.inf)
    assert time.budget.spare_s == 12
    time.charge_overtime(8.5)
    assert time.budget.spare_s == 11.5


@settings(max_examples=100, derandomize=True, deadline=None)
@given(
    wait_shares=st.lists(st.floats(0, 1), min_size=1, max_size=8),
    remaining_s=st.floats(LIMIT_S, 60),
    spare_s=st.floats(0, 30),
)
def test_any_waits_end_a_run_within_its_budget_and_deadline(wait_shares, remaining_s, spare_s):
    time = start(remaining_s, spare_s)
    outcome = Check(LIMIT_S)
    now = waited_s = 0.0
    while isinstance(outcome, Check):
        assert outcome.rest_s is None
        share = wait_shares.pop() if len(wait_shares) > 1 else wait_shares[0]
        now += outcome.delay_s
        waited_s += share * outcome.delay_s
        outcome = time.review_expiry(now, waited_s)
    assert now <= min(LIMIT_S + spare_s, LIMIT_S + bound_extension(LIMIT_S), remaining_s) + 1e-9
    assert now - waited_s <= LIMIT_S + 1e-9
    assert not outcome.starvation or waited_s > now / 2
