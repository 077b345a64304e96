"""The delay before a failed callback is retried."""

from __future__ import annotations

import pytest

from cluster.gateway.callbacks.backoff import RETRY_AFTER_MAX_S, choose_delay
from cluster.gateway.callbacks.http_client import CallbackResponse


@pytest.mark.parametrize(
    ("retry_after", "delay_s"),
    [
        ("30", 30),
        ("Thu, 01 Jan 1970 00:02:10 GMT", 30),
        ("Thursday, 01-Jan-70 00:02:10 GMT", 30),
        ("Thu Jan  1 00:02:10 1970", 30),
        pytest.param("9" * 5000, RETRY_AFTER_MAX_S, id="huge"),
        ("Fri, 31 Dec 9999 23:59:59 GMT", RETRY_AFTER_MAX_S),
        *((text, 4) for text in ("", "0", "-30", "nan", "\xb2", "soon", "Thu, 01 Jan 1970 00:00:00 GMT")),
        (f"Thu, 01 Jan {'9' * 30} 00:00:00 GMT", 4),
    ],
)
def test_retry_after_is_bounded_and_never_shortens_the_backoff(retry_after: str, delay_s: float) -> None:
    assert choose_delay(2, CallbackResponse(429, retry_after), 100.0) == delay_s
