"""Measures responses from the cache: how many per second, and what one costs the gateway's process."""

from __future__ import annotations

from collections.abc import Callable
from contextlib import closing
from itertools import islice
from urllib.parse import urlsplit

import msgspec

from cluster.tools.http_client import repeat_post
from cluster.tools.load_driver import drive
from cluster.tools.reports import Percentiles

REQUESTS = 10_000
WARM_UP_REQUESTS = 500
"""Responses before the measured ones: a process that has just started is slower."""


_CACHED = b"\r\nCached-Response: true\r\n"


class Hits(msgspec.Struct, frozen=True):
    """Measurements of one request that is sent again and again.

    Attributes:
        path: the path that the request was posted to.
        per_s: responses per second, over all connections.
        connections: how many requests were in flight at any time.
        waited: from sending a request to its response's last byte.
        cpu_ms: CPU time of the gateway for one response.
        wrong: responses that were not cached, or not correct.
    """

    path: str
    connections: int
    per_s: float
    waited: Percentiles
    cpu_ms: float
    wrong: int


def is_correct(response: bytes, expected: bytes) -> bool:
    """Return whether the response contains `expected`, and came from the cache."""
    head, _end, body = response.partition(b"\r\n\r\n")
    return head.startswith(b"HTTP/1.1 200 ") and _CACHED in head + b"\r\n" and expected in body


def measure(
    url: str, content_type: str, body: bytes, connections: int, expected: bytes, cpu_s: Callable[[], float]
) -> Hits:
    """Post a request whose response is in the cache, again and again.

    Args:
        connections: how many requests are in flight at any time.
        expected: text that the body of a correct response contains.
        cpu_s: returns the CPU seconds that the gateway has used until now.

    Raises:
        ClusterError: as `repeat_post`.
    """

    def send(times: int) -> list[tuple[bytes, float]]:
        with closing(repeat_post(url, {"Content-Type": content_type}, body, connections)) as responses:
            return list(islice(responses, times))

    send(WARM_UP_REQUESTS)
    done = drive(send, [REQUESTS], cpu_s=cpu_s)
    [responses] = done.results
    return Hits(
        urlsplit(url).path,
        connections,
        per_s=round(REQUESTS / done.seconds, 1),
        waited=Percentiles.of([seconds for _, seconds in responses]),
        cpu_ms=round(done.cpu_s / REQUESTS * 1000, 3),
        wrong=sum(not is_correct(response, expected) for response, _ in responses),
    )
