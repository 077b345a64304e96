"""Backoff between retries."""

from __future__ import annotations

from cluster.client import (
    Refused,
    Retry,
)


def test_backoff_is_capped_and_honours_retry_after() -> None:
    retry = Retry(tries=6, first_s=0.5, longest_s=3.0)
    assert list(retry.pauses()) == [0.5, 1.0, 2.0, 3.0, 3.0]
    assert retry.pause(0.5, Refused("x", 2.0)) == 2.0
    assert retry.pause(0.5, Refused("x", 60.0)) == 3.0
