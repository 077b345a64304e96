"""Exponential backoff."""

import math

import pytest

from cluster.backoff import compute_backoff, increase_backoff


def test_the_backoff_doubles_up_to_its_maximum():
    delays = [compute_backoff(retries, first_s=0.25, max_s=3.0) for retries in range(6)]
    assert delays == [0.25, 0.5, 1.0, 2.0, 3.0, 3.0]


@pytest.mark.parametrize("first_s", [0.02, 0.1, 1.0, 10.0])
@pytest.mark.parametrize("factor", [2, 4])
def test_the_backoff_has_no_rounding_error(first_s, factor):
    for retries in range(500):
        assert compute_backoff(retries, first_s=first_s, factor=factor) == first_s * factor**retries


@pytest.mark.parametrize("retries", [1023, 1024, 10**9, 10**400])
def test_a_large_number_of_retries_does_not_overflow(retries):
    assert compute_backoff(retries, first_s=5.0, max_s=60.0) == 60.0
    assert compute_backoff(retries, first_s=0.0, max_s=60.0) == 0.0
    assert compute_backoff(retries, first_s=5.0) == math.inf


@pytest.mark.parametrize(("previous_s", "expected_s"), [(0, 4), (4, 16), (256, 600), (600, 600)])
def test_an_increased_backoff_stays_between_its_minimum_and_maximum(previous_s, expected_s):
    assert increase_backoff(previous_s, min_s=4.0, max_s=600.0, factor=4.0) == expected_s
