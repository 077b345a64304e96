"""Recognises and converts outputs in Windows-1252, or with CR alone between their lines."""

from __future__ import annotations

import re

import attrs

from cluster.teaching.scoring.model.assignment import Case
from cluster.text_files import decode_source

_BINARY = re.compile(rb"[\x00-\x08\x0e-\x19\x1c-\x1f]")
"""The control characters that no text has. Escape sequences for colours are text."""


def is_legacy(content: bytes) -> bool:
    """Whether a file is text in a form that programs do not write by default."""
    # Beside line feeds, CR is a part of the output, as in a progress bar.
    has_only_cr = b"\n" not in content and b"\r" in content.strip()
    return not _BINARY.search(content) and (has_only_cr or decode_source(content).is_legacy)


def expects_legacy_text(case: Case) -> bool:
    """Whether one of a test's expected outputs `is_legacy`."""
    return any(output and is_legacy(output) for output in case.expected_outputs)


def convert_text(content: bytes) -> bytes:
    """Return a text in UTF-8 with line feeds, and a binary file as it is."""
    return content if _BINARY.search(content) else decode_source(content).text.encode()


def convert_expected(case: Case) -> Case:
    """Return a test with `convert_text` applied to its expected outputs."""
    files = (
        attrs.evolve(each, expected=each.expected and convert_text(each.expected))
        for each in case.output_files
    )
    expected = None if case.expected is None else convert_text(case.expected)
    return attrs.evolve(case, expected=expected, output_files=tuple(files))
