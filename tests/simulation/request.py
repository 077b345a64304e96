"""The request of a simulated client, and its result."""

from __future__ import annotations

import zlib

import attrs

from cluster.core.jobs.gateway.output_assembler import OutputAssembler
from cluster.ids import Boot

STREAM_MAX = 1000
"""Bytes that a simulated program writes at most."""

STARVING = "starve"
"""The first word of a program that is starved on every host."""


@attrs.define
class Request:
    """A client's request, and its result; its moments are in true time."""

    node: int
    boot: Boot
    text: str
    job: str
    submitted_at: int
    abandoned: bool = False
    lost: bool = False
    result: object | None = None
    output: OutputAssembler = attrs.Factory(lambda: OutputAssembler(1, STREAM_MAX))
    attempt: tuple[int, int] = (0, 0)
    needs_new_release: bool = False
    java: int = 0
    library: bool = False
    seen_job: str = ""
    answered_at: int = 0


def is_nondeterministic(text: str) -> bool:
    """Whether a simulated program asks for chance, so that each request needs a run of its own (C2, C4)."""
    return zlib.crc32(text.encode()) % 4 == 0
