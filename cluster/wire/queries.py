"""Queries: an editor's requests for diagnostics or completions, which travel as jobs but run nothing (Q1)."""

from __future__ import annotations

from typing import Annotated, Literal

import msgspec

from cluster.wire.hints import Hint

Position = Annotated[int, msgspec.Meta(ge=0, lt=2**31)]
Severity = Literal["error", "warning"]
CompletionKind = Literal[
    "method", "field", "variable", "class", "interface", "enum", "constant", "package", "keyword"
]


class Cursor(msgspec.Struct, frozen=True):
    """A position in a program.

    Attributes:
        source: index in `Program.sources`.
        offset: UTF-16 code units before the position, without a byte order mark.
    """

    source: Position
    offset: Position


class Query(msgspec.Struct, frozen=True):
    """A request for the completions at a cursor; without a cursor, for diagnostics."""

    cursor: Cursor | None = None


class RangeDiagnostic(msgspec.Struct, frozen=True):
    """An error or a warning, with the fields of `cluster.api.assist.SourceDiagnostic`."""

    severity: Severity
    message: str
    code: str = ""
    file: str = ""
    line: int = 0
    column: int = 0
    end_line: int = 0
    end_column: int = 0
    imports: tuple[str, ...] = ()


class CompletionCandidate(msgspec.Struct, frozen=True):
    """A completion; `imported` is the class that must be imported for it, or empty."""

    name: str
    kind: CompletionKind
    detail: str = ""
    imported: str = ""


class QueryResult(msgspec.Struct, frozen=True, omit_defaults=True):
    """The result of a query; also the JSON that `harness/assist/Analyzer.java` responds with.

    Attributes:
        prefix: the part of the identifier before the cursor.
        truncated: there may be more diagnostics or completions.
        crashed: the compiler failed on these sources.
        hints: why a run would not start the program's `main`.
    """

    diagnostics: tuple[RangeDiagnostic, ...] = ()
    prefix: str = ""
    completions: tuple[CompletionCandidate, ...] = ()
    truncated: bool = False
    crashed: bool = False
    hints: tuple[Hint, ...] = ()
