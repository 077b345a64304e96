"""The invariants of the rate limiter."""

import random

import pytest

from cluster.gateway.auth.rate_limiter import RateLimiter


def take(limiter, key="ann", now=0.0, *, rate=1.0, burst=1.0, cost=1):
    return limiter.take(key, now, rate=rate, burst=burst, cost=cost)


def test_a_new_key_gets_its_burst_whatever_other_keys_took():
    limiter = RateLimiter()
    for key in ("ann", "bob"):
        assert [take(limiter, key, rate=0.25, burst=3) for _ in range(4)] == [0, 0, 0, 4]


def test_a_pause_saves_up_only_the_burst():
    limiter = RateLimiter()
    take(limiter, burst=2)
    assert [take(limiter, now=1000, burst=2) for _ in range(3)] == [0, 0, 1]


@pytest.mark.parametrize(("rate", "burst"), [(0.125, 1), (2, 5), (64, 1.5)])
def test_no_interval_admits_more_than_the_burst_and_the_rate(rate, burst):
    rng = random.Random(1)
    limiter = RateLimiter()
    times = sorted(rng.uniform(0, 50 / rate) for _ in range(500))
    admitted = [now for now in times if not take(limiter, now=now, rate=rate, burst=burst)]
    assert len(admitted) >= 40
    for first, began in enumerate(admitted):
        for count, now in enumerate(admitted[first:], 1):
            assert count <= burst + rate * (now - began) + 1e-9


def test_refused_requests_do_not_prolong_the_wait():
    limiter = RateLimiter()
    assert [take(limiter, now=now, rate=0.25) for now in (0, 0, 0, 1, 3.5, 4)] == [0, 4, 4, 3, 1, 0]


def test_a_check_takes_nothing_but_is_refused_like_a_request():
    limiter = RateLimiter()
    assert [take(limiter, cost=cost) for cost in (0, 0, 1, 0)] == [0, 0, 0, 1]


def test_later_requests_wait_for_a_charge():
    limiter = RateLimiter()
    take(limiter)
    limiter.charge("ann", 9)
    assert [take(limiter, now=now) for now in (0, 9, 10)] == [10, 1, 0]


def test_a_charge_of_an_unknown_key_has_no_effect():
    limiter = RateLimiter()
    limiter.charge("ann", 9)
    assert take(limiter) == 0


def test_a_lower_burst_applies_at_once():
    limiter = RateLimiter()
    take(limiter, burst=100)
    assert [take(limiter, burst=1) for _ in range(2)] == [0, 1]


def test_a_full_limiter_forgets_the_key_that_was_silent_for_longest():
    limiter = RateLimiter(keys_max=2)
    assert [take(limiter, key) for key in ("ann", "bob", "ann", "cy", "ann", "bob")] == [0, 0, 1, 0, 1, 0]


def test_only_retained_keys_keep_their_level():
    limiter = RateLimiter()
    take(limiter, "ann")
    take(limiter, "bob")
    limiter.retain({"ann", "cy"})
    assert [take(limiter, key) for key in ("ann", "bob")] == [1, 0]
