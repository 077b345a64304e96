"""Fuzz target for the limits on JSON, with Python's decoder as the reference."""

from __future__ import annotations

import json
from collections.abc import Iterator
from contextlib import suppress
from unittest import mock

import msgspec

from cluster.gateway.parsing import json_body
from tests.fuzz.target import Target, require

DEPTH_MAX = 4
VALUES_MAX = 24
CHUNK_SIZES = (1, 2, 7, json_body.CHUNK_BYTES)
"""With these and the small limits above, short inputs reach every boundary."""


def _measure(value: object) -> tuple[int, int]:
    """Return the depth and the number of values; an empty container counts as one."""
    if not isinstance(value, list):
        return 0, 0
    parts = [_measure(item) for item in value] or [(0, 0)]
    return 1 + max(depth for depth, _ in parts), len(parts) + sum(values for _, values in parts)


def _is_refused(data: bytes, chunk_bytes: int) -> bool:
    with mock.patch.multiple(json_body, CHUNK_BYTES=chunk_bytes, DEPTH_MAX=DEPTH_MAX):
        try:
            json_body.check_json_limits(data, VALUES_MAX)
        except json_body.JsonLimitError:
            return True
    return False


def limits(data: bytes) -> None:
    """Valid JSON is refused exactly if it exceeds a limit; no input overflows the decoder's stack."""
    refusals = {_is_refused(data, size) for size in CHUNK_SIZES}
    with suppress(json_body.JsonLimitError, msgspec.DecodeError, UnicodeDecodeError):
        json_body.parse_json(data)
    try:  # objects become lists, so that duplicate keys count
        depth, values = _measure(
            json.loads(data.decode(), object_pairs_hook=lambda pairs: [value for _, value in pairs])
        )
    except (ValueError, RecursionError):
        return
    require(refusals == {depth > DEPTH_MAX or values > VALUES_MAX}, "the limits are exact")


def _seeds() -> Iterator[bytes]:
    for value in (
        {"source": 'a\\"[{,\\', "\\\\": ["\\", '"', {}, []], "ä": None},
        *([1] * count for count in (VALUES_MAX, VALUES_MAX + 1)),
        *({str(key): "" for key in range(count)} for count in (VALUES_MAX, VALUES_MAX + 1)),
    ):
        yield json.dumps(value, ensure_ascii=False).encode()
    for depth in (DEPTH_MAX, DEPTH_MAX + 1, 2000):
        yield b"[" * depth + b"]" * depth
    for syntax_error in (b"]", b'"" ""', b"\\"):
        yield syntax_error + b"[" * 2000


TARGETS = (Target("json_limits", "JSON is refused exactly above the limits", limits, _seeds),)
