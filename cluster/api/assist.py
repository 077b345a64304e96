"""Types for the JSON of `/v1/diagnostics` and `/v1/completions`."""

from __future__ import annotations

from typing import Annotated

import msgspec
from msgspec import UNSET, Meta, UnsetType

from cluster.api.schemas import FILE_NAME, FILE_NAME_CHARACTERS_MAX, Asked, Files, JavaAsked, LibraryName
from cluster.limits import LIBRARIES_MAX
from cluster.wire.hints import Hint
from cluster.wire.queries import CompletionKind, Severity

DIAGNOSTICS = "/v1/diagnostics"
COMPLETIONS = "/v1/completions"
BUSY_HEADER = "X-Busy"
"""In an answer while other editors are refused or the gateway lags, so that each slows down early."""
BODY_BYTES_MAX = 512 * 1024

Ordinal = Annotated[float, Meta(ge=1, le=BODY_BYTES_MAX, multiple_of=1)]
SourceName = Annotated[
    str, Meta(max_length=FILE_NAME_CHARACTERS_MAX, extra_json_schema={"pattern": FILE_NAME})
]


class DiagnosticsRequest(Asked, frozen=True, kw_only=True):
    """A project to analyze.

    Attributes:
        files: the project's files, as in a run. Only the sources count.
        java: the JDK, and options of its compiler.
        libraries: libraries on the class path. Those that the sources import need not be named.
    """

    files: Files
    java: JavaAsked = JavaAsked()
    libraries: Annotated[tuple[LibraryName, ...], Meta(max_length=LIBRARIES_MAX)] = ()


class CompletionsRequest(DiagnosticsRequest, frozen=True, kw_only=True):
    """A project, and the cursor in it.

    Attributes:
        file: the name of the source with the cursor.
        line: the cursor's line, from 1.
        column: the cursor's column, from 1, in UTF-16 code units. A tab is one.
    """

    file: SourceName
    line: Ordinal
    column: Ordinal


class SourceDiagnostic(msgspec.Struct, frozen=True):
    """An error or a warning of the compiler.

    Attributes:
        file: the source's name; empty if the message is about none.
        line: the line where the range begins, from 1; 0 if there is no range.
        column: the column where it begins, from 1, in UTF-16 code units. A tab is one.
        end_line: the line where it ends.
        end_column: the column after its last character.
        code: javac's key of the message, such as `compiler.err.cant.resolve.location`.
        imports: classes whose import may resolve an unknown name, the most likely first.
    """

    file: str
    line: int
    column: int
    end_line: int
    end_column: int
    severity: Severity
    code: str
    message: str
    imports: tuple[str, ...]


class DiagnosticsResponse(msgspec.Struct, frozen=True):
    """The errors and warnings of a project.

    Attributes:
        truncated: the compiler stopped reporting at 100 errors or 100 warnings.
        hints: why a run would not start the `main` of a project that compiles; present if there is a reason.
    """

    diagnostics: tuple[SourceDiagnostic, ...]
    truncated: bool
    hints: tuple[Hint, ...] | UnsetType = UNSET


class Completion(msgspec.Struct, frozen=True):
    """A name that may stand at the cursor. `import` is the class to import along with it, or null.

    Attributes:
        detail: a method's signature, a variable's type, or a class's package.
    """

    name: str
    kind: CompletionKind
    detail: str
    imported: str | None = msgspec.field(name="import")


class CompletionsResponse(msgspec.Struct, frozen=True):
    """The completions at a cursor.

    Attributes:
        prefix: the part of the identifier before the cursor, which a completion replaces.
        completions: the names that begin with the prefix in any case; near and common ones come first.
        truncated: a longer prefix may give completions that are not in this list.
    """

    prefix: str
    completions: tuple[Completion, ...]
    truncated: bool
