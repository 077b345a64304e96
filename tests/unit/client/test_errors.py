"""Which response raises which exception."""

from __future__ import annotations

import pytest

from cluster.api.schemas import (
    ProgramResult,
)
from cluster.client import (
    Refused,
)
from cluster.client.encoding import decode_response
from cluster.client.errors import Rejected, Response, error_detail, parse_retry_after
from cluster.errors import RemoteProtocolError, Unavailable


@pytest.mark.parametrize(
    ("status", "error"),
    [
        (400, Rejected),
        (409, Rejected),
        (413, Rejected),
        (422, Rejected),
        (429, Refused),
        (500, RemoteProtocolError),
        (502, Unavailable),
        (503, Refused),
        (504, Unavailable),
    ],
)
def test_each_status_raises_its_exception(status: int, error: type[Exception]) -> None:
    body = b'{"title": "T", "detail": "what to do"}'
    with pytest.raises(error, match="what to do") as caught:
        decode_response(Response(status, {"retry-after": "7"}, body), ProgramResult)
    assert type(caught.value) is error
    if isinstance(caught.value, Unavailable):
        assert caught.value.retry_after_s == 7


def test_a_foreign_response_is_reported() -> None:
    with pytest.raises(RemoteProtocolError, match="not a gateway's response"):
        decode_response(Response(200, {}, b"<html>"), ProgramResult)
    assert error_detail(Response(400, {}, b"plain text\nmore")) == "plain text"
    assert [parse_retry_after(text) for text in ("3", "", "soon", "\u0663")] == [3, 1, 1, 1]
