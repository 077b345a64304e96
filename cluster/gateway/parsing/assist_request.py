"""Turns a request for diagnostics or completions into a program with a query."""

from __future__ import annotations

import re
import unicodedata
from collections.abc import Sequence

import msgspec

from cluster.api.assist import CompletionsRequest, DiagnosticsRequest
from cluster.api.schema_errors import quoted
from cluster.api.schemas import RunRequest
from cluster.gateway.parsing.run_request import program_of
from cluster.gateway.problems import invalid
from cluster.limits import Limits
from cluster.wire.jobs import Program, Source
from cluster.wire.queries import Cursor, Query

_AFTER_LINE_END = re.compile(r"(?<=\n)|(?<=\r)(?!\n)")


def parse_query(request: DiagnosticsRequest, limits: Limits, maximum: Limits, source_bytes: int) -> Program:
    """Build the program that a run of these files would compile, and add the query.

    Raises:
        HttpProblem: as `program_of` does; 422 for a cursor outside the sources.
    """
    run = RunRequest(files=request.files, java=request.java, libraries=request.libraries)
    program = program_of(run, limits, maximum, source_bytes)
    cursor = _find_cursor(request, program.sources) if isinstance(request, CompletionsRequest) else None
    return msgspec.structs.replace(program, files=(), uploads=(), query=Query(cursor))


def match_name(name: str, names: Sequence[str]) -> str | None:
    """Return the one of the names that is this one, if only in another Unicode normal form."""
    if name in names:
        return name
    wanted = unicodedata.normalize("NFC", name)
    return next((each for each in names if unicodedata.normalize("NFC", each) == wanted), None)


def _find_cursor(request: CompletionsRequest, sources: Sequence[Source]) -> Cursor:
    names = [source.name for source in sources]
    if (name := match_name(request.file, names)) is None:
        raise invalid("$.file", f"{quoted(request.file)} is not among the sources in `files`")
    number = names.index(name)
    line = int(request.line)
    column = int(request.column)
    lines = _AFTER_LINE_END.split(sources[number].text.removeprefix("\ufeff"))
    if line > len(lines):
        raise invalid("$.line", f"the last line of {quoted(name)} is {len(lines)}")
    if column > (last := _count_units(lines[line - 1].rstrip("\r\n")) + 1):
        raise invalid("$.column", f"the last column of line {line} is {last}")
    return Cursor(number, _count_units("".join(lines[: line - 1])) + column - 1)


def _count_units(text: str) -> int:
    return len(text.encode("utf-16-le", "replace")) // 2
