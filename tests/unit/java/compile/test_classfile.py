"""Class files that no compiler writes, but which may lie beside a program: reading them holds up no node."""

from __future__ import annotations

import struct
import time
from collections.abc import Generator, Sequence
from itertools import pairwise
from typing import Any

import pytest

from cluster.java.compile.classfile import parsing
from cluster.java.compile.tests_finder import finding

MANY = 30_000
STEP_S = 1.0
"""Processor time that no step takes on the slowest machine; a step that does all takes ten times as much."""


def u2(*numbers: int) -> bytes:
    return struct.pack(f">{len(numbers)}H", *numbers)


def text(data: bytes) -> bytes:
    return b"\1" + u2(len(data)) + data


def class_file(pool: Sequence[bytes], rest: bytes) -> bytes:
    """Return the class `A`; its own constants are the first, and `pool` begins with number 5."""
    own = (text(b"A"), b"\7" + u2(1), text(b"RuntimeVisibleAnnotations"), text(b"junit"))
    return b"\xca\xfe\xba\xbe" + u2(0, 61, len(own) + len(pool) + 1) + b"".join((*own, *pool)) + rest


def with_attributes(fields: int) -> bytes:
    """Return a class whose fields have as many attributes as they can."""
    field = u2(0, 4, 4, 0xFFFF) + struct.pack(">HI", 4, 0) * 0xFFFF
    return class_file((), u2(0, 2, 0, 0, fields) + field * fields + u2(0, 0))


def with_annotations() -> bytes:
    """Return a class with a method that has many annotations, each in an attribute of its own."""
    lists = b"".join(struct.pack(">HI3H", 3, 6, 1, 5 + number, 0) for number in range(MANY))
    names = [text(b"%x" % number) for number in range(MANY)]
    return class_file(names, u2(0, 2, 0, 0, 0, 1, 0, 4, 4, MANY) + lists + u2(0))


def with_values(arrays: int) -> bytes:
    """Return a class with an annotation that has long arrays in an array."""
    array = b"[" + u2(0xFFFF) + b"I\0\4" * 0xFFFF
    body = u2(1, 4, 1, 4) + b"[" + u2(arrays) + array * arrays
    return class_file((), u2(0, 2, 0, 0, 0, 0, 1) + struct.pack(">HI", 3, len(body)) + body)


def with_interfaces() -> bytes:
    """Return a class that implements many interfaces which are not there."""
    pool = [part for number in range(MANY) for part in (text(b"%x" % number), b"\7" + u2(5 + 2 * number))]
    return class_file(pool, u2(0, 2, 0, MANY, *range(6, 6 + 2 * MANY, 2)) + u2(0, 0, 0))


def heir() -> bytes:
    """Return the class `B`, which extends `A`."""
    return class_file((text(b"B"), b"\7" + u2(5)), u2(0, 6, 2, 0, 0, 0, 0))


@pytest.mark.exhaustive
@pytest.mark.parametrize(
    "steps",
    [
        pytest.param(lambda: parsing(with_attributes(10)), id="attributes"),
        pytest.param(lambda: finding([with_attributes(10)]), id="attributes, for tests"),
        pytest.param(lambda: finding([with_values(20)]), id="values"),
        pytest.param(lambda: finding([with_annotations()]), id="annotations"),
        pytest.param(lambda: finding([heir()], (), [with_interfaces()]), id="interfaces"),
    ],
)
def test_no_step_takes_long(steps: Any) -> None:
    work: Generator[None, None, object] = steps()
    ends = [time.process_time(), *(time.process_time() for _ in work), time.process_time()]
    assert max(end - began for began, end in pairwise(ends)) < STEP_S
    assert len(ends) > 4
