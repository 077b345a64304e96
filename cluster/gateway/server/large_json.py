"""Encodes JSON with long strings in slices: `msgspec` would hold the GIL for the whole document."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from http import HTTPStatus

import msgspec

from cluster.gateway.problems import JSON, Reply

SLICE_CHARACTERS = 256 * 1024


def encode_large_reply(
    value: object, status: int = HTTPStatus.OK, headers: Mapping[str, str] | None = None
) -> Reply:
    """Return the same reply as `problems.encode_reply`."""
    return Reply(status, encode_large_json(value), JSON, headers or {})


def encode_large_json(value: object) -> bytes:
    """Return the same bytes as `msgspec.json.encode`."""
    return b"".join(_encode(msgspec.to_builtins(value, str_keys=True)))


def _encode(value: object) -> Iterator[bytes]:
    if isinstance(value, dict):
        yield b"{"
        for number, (name, member) in enumerate(value.items()):
            yield b"%b%b:" % (b"," if number else b"", msgspec.json.encode(name))
            yield from _encode(member)
        yield b"}"
    elif isinstance(value, list | tuple):
        yield b"["
        for number, element in enumerate(value):
            yield b"," if number else b""
            yield from _encode(element)
        yield b"]"
    elif isinstance(value, str) and len(value) > SLICE_CHARACTERS:
        yield b'"'
        for start in range(0, len(value), SLICE_CHARACTERS):
            yield msgspec.json.encode(value[start : start + SLICE_CHARACTERS])[1:-1]
        yield b'"'
    else:
        yield msgspec.json.encode(value)
