"""Describes what an input/output test gives to a program, and for its teacher what it expects."""

from __future__ import annotations

import re
import shlex

from cluster.io_tests.outputs import decode_output
from cluster.teaching.scoring.model.assignment import Case, OutputFile
from cluster.teaching.scoring.points.call_outcomes import Outcome
from cluster.teaching.scoring.points.outputs import shorten

LINES_MAX = 20
CHARACTERS_MAX = 1000
"""The start of a longer text is shown."""

TITLE_MAX = 80

_NUMBERED = re.compile(r"(?:call )?\d+")
"""The name of a test that has none, or whose file has only a number."""

_BYTES_MAX = 4 * CHARACTERS_MAX
"""A character has up to four bytes in UTF-8."""


def describe_input(case: Case) -> str:
    """Return the call, or the class, arguments and input with which a program starts."""
    lines = []
    if case.call:
        lines += label_text("call", case.call.text.encode())
    if case.main_class and not case.is_main_optional:
        lines.append(f"program: {case.main_class}")
    if case.args:
        lines += label_text("arguments", shlex.join(case.args).encode(errors="replace"))
    if case.stdin:
        lines += label_text(case.input_path or "input", case.stdin)
    return "\n".join(lines)


def choose_title(case: Case) -> str:
    """Return the call, or the arguments and the input, in one line; empty if the test has a name."""
    if not _NUMBERED.fullmatch(case.name):
        return ""
    parts = []
    if case.call:
        parts.append(" ".join(map(str.strip, case.call.text.splitlines())))
    if case.args:
        parts.append(f"arguments: {shlex.join(case.args)}")
    if lines := case.stdin[:_BYTES_MAX].decode(errors="replace").rstrip().splitlines():
        parts.append(f"{case.input_path or 'input'}: {' ↵ '.join(lines)}")
    title = ", ".join(parts).encode(errors="replace").decode()
    return title if len(title) <= TITLE_MAX else f"{title[: TITLE_MAX - 1]}…"


def label_text(label: str, content: bytes) -> list[str]:
    """Return a label with the start of a text: beside it if that has one line, or else below."""
    start = content[:_BYTES_MAX].decode(errors="replace")
    start = start.replace("\r\n", "\n").removesuffix("\n")
    lines = start[:CHARACTERS_MAX].split("\n")[:LINES_MAX]
    if "\n".join(lines) != start or len(content) > _BYTES_MAX:
        lines.append(f"... ({len(content)} bytes in all)")
    if len(lines) == 1:
        return [f"{label}: {lines[0] or '(an empty line)'}"]
    return [f"{label}:", *(f"  {line}".rstrip() for line in lines)]


def describe_expected(case: Case) -> list[str]:
    """Return lines with the start of the output, of a call's value, and of each file."""
    lines = []
    if case.call:
        outcome = Outcome.read(decode_output(case.expected or b""))
        lines += label_text("output", outcome.printed.encode()) if outcome.printed else []
        lines += [shorten(outcome.line)] if outcome.line != "returns" else []
    elif not case.ignores_stdout and case.expected is not None:
        lines += label_text("output", case.expected) if case.expected else ["no output"]
    for file in case.output_files:
        lines += _describe_file(file)
    return lines


def _describe_file(file: OutputFile) -> list[str]:
    if not file.expected:
        return [f"no {file.path}" if file.may_be_missing else f"{file.path} is empty"]
    if b"\0" in file.expected:
        return [f"{file.path}: {len(file.expected)} bytes"]
    return label_text(file.path, file.expected)
