"""The benchmark client that counts responses from the cache recognises complete and correct ones."""

from __future__ import annotations

import pytest

from cluster.errors import RemoteProtocolError
from cluster.tools.bench.survival import is_correct
from cluster.tools.http_client import build_post, is_complete

HEAD = b"HTTP/1.1 200 OK\r\nCached-Response: true\r\nContent-Length: 8"
RESPONSE = HEAD + b"\r\n\r\nhello n0"


def test_response_is_complete_with_its_last_body_byte() -> None:
    assert [length for length in range(len(RESPONSE) + 1) if is_complete(RESPONSE[:length])] == [
        len(RESPONSE)
    ]


@pytest.mark.parametrize("received", [b"HTTP/1.1 200 OK\r\n\r\nhello n0", RESPONSE + b"H"])
def test_malformed_response_is_an_error(received: bytes) -> None:
    with pytest.raises(RemoteProtocolError):
        is_complete(received)


@pytest.mark.parametrize(
    ("response", "expected"),
    [
        (RESPONSE, True),
        (RESPONSE.replace(b"true", b"false"), False),
        (RESPONSE.replace(b"n0", b"n1"), False),
        (RESPONSE.replace(b"200 OK", b"503 Service Unavailable"), False),
        (b"HTTP/1.1 200 OK\r\n\r\nCached-Response: true\r\nhello n0", False),
    ],
)
def test_only_a_cached_response_counts(response: bytes, expected: bool) -> None:
    assert is_correct(response, b"hello n0") is expected


def test_request_has_a_content_length() -> None:
    head, _end, body = build_post("/v1/run", {}, b"{}").partition(b"\r\n\r\n")
    assert head.startswith(b"POST /v1/run HTTP/1.1\r\n")
    assert b"Content-Length: 2" in head
    assert body == b"{}"
