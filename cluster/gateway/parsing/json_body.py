"""The parser for all JSON that clients send: it limits nesting and the number of values before decoding.

A decoded value takes up to a hundred times the memory of its text, so the limit on a body's bytes is not
enough.
"""

from __future__ import annotations

from http import HTTPStatus
from typing import Any, TypeVar, overload

import msgspec

from cluster.api.schemas import BATCH_MAX
from cluster.gateway.problems import HttpProblem

DEPTH_MAX = 64
VALUES_MAX = 200_000
"""Values of one program: twice as many as 100 tests with the most arguments have."""
MEMBERS_MAX = 50_000
"""Members of objects in a native request, whose schema allows fewer than 30,000."""
CONTAINERS_MAX = 750_000
"""Lists and objects of a batch: over twice as many as 1,000 programs with 100 tests each have.

Only the body's size limits its other values, because the programs are decoded one at a time.
"""

CHUNK_BYTES = 64 * 1024
STEP_MEMBERS = 20_000
"""A document without a schema that has more members is decoded in steps."""

_NOT_STRUCTURE = bytes(set(range(256)) - set(b'"[]{},:'))
_OPENING = b"[{"

T = TypeVar("T")

_Batch = msgspec.defstruct(
    "_Batch",
    [(f"program{number}", msgspec.Raw, None) for number in range(BATCH_MAX)],
    array_like=True,
    forbid_unknown_fields=True,
)
"""A list at whose first surplus element the decoder stops. It checks a `list`'s length only at its end."""


class JsonLimitError(HttpProblem):
    """The JSON is nested too deeply, or has too many values."""

    def __init__(self, detail: str) -> None:
        super().__init__(HTTPStatus.UNPROCESSABLE_ENTITY, detail, path="$")


@overload
def parse_json(data: bytes, type: type[T], *, members_max: int = ...) -> T: ...
@overload
def parse_json(data: bytes) -> Any: ...
def parse_json(data: bytes, type: Any = Any, *, members_max: int = VALUES_MAX) -> Any:
    """Decode UTF-8 as `msgspec.json.decode` does.

    Raises:
        JsonLimitError: see `check_json_limits`; or the objects have more than `members_max` members.
        msgspec.DecodeError, UnicodeDecodeError: the data is not JSON, or not of that type.
    """
    members = check_json_limits(data)
    if members > members_max:
        raise JsonLimitError(f"the JSON has more than {members_max} named values: send fewer in one request")
    if type is Any and members > STEP_MEMBERS:
        return _decode_in_steps(msgspec.json.decode(data, type=msgspec.Raw))
    return msgspec.json.decode(data, type=type)


class _Name(str):
    """A member's name. The decoder calls Python code to make one, and so lets other threads have the GIL."""

    __slots__ = ()


def _decode_in_steps(value: msgspec.Raw) -> Any:
    first = memoryview(value)[0]
    if len(value) <= CHUNK_BYTES or first not in _OPENING:
        return msgspec.json.decode(value)
    if first == ord("["):
        return [_decode_in_steps(element) for element in msgspec.json.decode(value, type=list[msgspec.Raw])]
    members = msgspec.json.decode(
        value, type=dict[_Name, msgspec.Raw], dec_hook=lambda kind, name: kind(name)
    )
    return {str(name): _decode_in_steps(member) for name, member in members.items()}


def split_batch(data: bytes) -> list[msgspec.Raw]:
    """Return the elements of a JSON list, undecoded.

    Raises:
        JsonLimitError: too deep, too many lists and objects, or not 1 to `BATCH_MAX` elements.
        msgspec.DecodeError, UnicodeDecodeError: the data is not JSON.
    """
    check_json_limits(data, values_max=len(data))
    sizes = f"1 to {BATCH_MAX} may be sent together"
    try:
        batch = msgspec.json.decode(data, type=_Batch)
    except msgspec.ValidationError as error:
        raise JsonLimitError(f"$: more than {BATCH_MAX} programs: {sizes}") from error
    programs = [element for element in msgspec.structs.astuple(batch) if element is not None]
    if not programs:
        raise JsonLimitError(f"$: 0 programs: {sizes}")
    return programs


def check_json_limits(data: bytes, values_max: int = VALUES_MAX) -> int:
    """Check the limits in constant memory, for JSON that another library decodes. Syntax is left to it.

    Returns:
        The number of members of all objects.

    Raises:
        JsonLimitError: more than `DEPTH_MAX` levels, `values_max` elements and members, or
            `CONTAINERS_MAX` lists and objects.
    """
    depth = values = containers = members = quotes = 0
    escape = b""
    for start in range(0, len(data), CHUNK_BYTES):
        chunk = (escape + data[start : start + CHUNK_BYTES]).replace(b"\\\\", b"")
        escape = b"\\" if chunk.endswith(b"\\") else b""
        parts = chunk.replace(b'\\"', b"").translate(None, _NOT_STRUCTURE).split(b'"')
        structure = b"".join(parts[quotes % 2 :: 2])
        quotes += len(parts) - 1
        brackets = structure.translate(None, b",:")
        values += structure.count(b",")
        members += structure.count(b":")
        for bracket in brackets:
            if bracket in _OPENING:
                depth += 1
                values += 1
                containers += 1
                if depth > DEPTH_MAX:
                    raise JsonLimitError(f"the JSON is nested more than {DEPTH_MAX} levels deep")
            elif (depth := depth - 1) < 0:
                return min(members, values)  # a syntax error, at which the decoder stops
        if values > values_max:
            raise JsonLimitError(f"the JSON has more than {values_max} values: send fewer in one request")
        if containers > CONTAINERS_MAX:
            text = f"the JSON has more than {CONTAINERS_MAX} lists and objects as values"
            raise JsonLimitError(f"{text}: send fewer in one request")
        if quotes > 4 * values + 2:  # a member has two strings at most
            break  # a syntax error, too
    return min(members, values)
