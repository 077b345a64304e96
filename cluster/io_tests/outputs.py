"""The text of a program's output, and of the file with the expected output.

Programs write UTF-8 with line feeds. An editor may have saved the expected output as *legacy text*: in
Windows-1252, or with CR alone between its lines. A worker compares bytes, so the client converts such a file
before it sends it. If the worker then rejects an output, the client converts that output too, and compares
again. So a program passes with either form.
"""

from __future__ import annotations

import base64
import re
from typing import Protocol

from msgspec import UnsetType

from cluster.text_files import decode_source

REVIEWED_BYTES_MAX = 32 * 1024
"""Bytes of an expected output that a client can compare again.

A gateway returns twice as much of a judged output, which leaves room for a longer form of the same text.
"""

_BINARY = re.compile(rb"[\x00-\x08\x0e-\x19\x1c-\x1f]")
"""The control characters that no text has. Escape sequences for colours are text."""


class Run(Protocol):
    """The result of one test, as a gateway returns it or as grading stores it."""

    @property
    def verdict(self) -> str: ...
    @property
    def message(self) -> str: ...
    @property
    def value(self) -> str | None: ...
    @property
    def stdout(self) -> str: ...
    @property
    def stdout_base64(self) -> str | UnsetType: ...
    @property
    def stderr(self) -> str: ...
    @property
    def stack(self) -> str | UnsetType | None: ...
    @property
    def wall_s(self) -> float: ...


def read_output(run: Run) -> bytes:
    """Return the bytes that are compared with the expected output: the value of `run()`, or else stdout."""
    if run.value is not None:
        return run.value.encode()
    return base64.b64decode(run.stdout_base64) if run.stdout_base64 else run.stdout.encode()


def decode_output(data: bytes) -> str:
    """Return an output as text, without a byte order mark."""
    return data.decode("utf-8-sig", "replace")


def is_legacy(content: bytes) -> bool:
    """Whether a file is text in a form that programs do not write by default."""
    # Beside line feeds, CR is a part of the output, as in a progress bar.
    has_only_cr = b"\n" not in content and b"\r" in content.strip()
    return not _BINARY.search(content) and (has_only_cr or decode_source(content).is_legacy)


def convert_text(content: bytes) -> bytes:
    """Return a text in UTF-8 with line feeds, and a binary file as it is."""
    return content if _BINARY.search(content) else decode_source(content).text.encode()
