"""The parser for all JSON that clients send: it limits nesting and the number of values before decoding.

A decoded value takes up to a hundred times the memory of its text, so the limit on a body's bytes is not
enough.
"""

from __future__ import annotations

from http import HTTPStatus
from typing import Any, TypeVar, overload

import msgspec

from cluster.gateway.problems import HttpProblem

DEPTH_MAX = 64
VALUES_MAX = 200_000
"""Values of one program: twice as many as 100 tests with the most arguments have."""
BATCH_VALUES_MAX = 750_000
"""Values of a list of programs, which are decoded one at a time."""

CHUNK_BYTES = 64 * 1024

_NOT_STRUCTURE = bytes(set(range(256)) - set(b'"[]{},'))
_OPENING = b"[{"

T = TypeVar("T")


class JsonLimitError(HttpProblem):
    """The JSON is nested too deeply, or has too many values."""

    def __init__(self, detail: str) -> None:
        super().__init__(HTTPStatus.UNPROCESSABLE_ENTITY, detail, path="$")


@overload
def parse_json(data: bytes, type: type[T], *, strict: bool = ..., values_max: int = ...) -> T: ...
@overload
def parse_json(data: bytes) -> Any: ...
def parse_json(data: bytes, type: Any = Any, *, strict: bool = True, values_max: int = VALUES_MAX) -> Any:
    """Decode UTF-8 as `msgspec.json.decode` does.

    Raises:
        JsonLimitError: see `check_json_limits`.
        msgspec.DecodeError, UnicodeDecodeError: the data is not JSON, or not of that type.
    """
    check_json_limits(data, values_max)
    return msgspec.json.decode(data, type=type, strict=strict)


def check_json_limits(data: bytes, values_max: int = VALUES_MAX) -> None:
    """Check the limits in constant memory, for JSON that another library decodes. Syntax is left to it.

    Raises:
        JsonLimitError: more than `DEPTH_MAX` levels, or more than `values_max` elements and members.
    """
    depth = values = quotes = 0
    escape = b""
    for start in range(0, len(data), CHUNK_BYTES):
        chunk = (escape + data[start : start + CHUNK_BYTES]).replace(b"\\\\", b"")
        escape = b"\\" if chunk.endswith(b"\\") else b""
        parts = chunk.replace(b'\\"', b"").translate(None, _NOT_STRUCTURE).split(b'"')
        structure = b"".join(parts[quotes % 2 :: 2])
        quotes += len(parts) - 1
        brackets = structure.replace(b",", b"")
        values += len(structure) - len(brackets)
        for bracket in brackets:
            if bracket in _OPENING:
                depth += 1
                values += 1
                if depth > DEPTH_MAX:
                    raise JsonLimitError(f"the JSON is nested more than {DEPTH_MAX} levels deep")
            elif (depth := depth - 1) < 0:
                return  # a syntax error, at which the decoder stops
        if values > values_max:
            raise JsonLimitError(f"the JSON has more than {values_max} values: send fewer in one request")
        if quotes > 4 * values + 2:  # a member has two strings at most
            return  # a syntax error, too
