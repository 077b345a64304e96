"""A program of bare statements as the compiler gets it, and the translation of results back to its source."""

from __future__ import annotations

import re
from collections.abc import Sequence
from itertools import chain, count
from typing import TypeVar

import attrs
from msgspec import UNSET
from msgspec.structs import replace

from cluster.api.compile_only import COMPILE_ONLY_FILE
from cluster.java.compile.line_numbers import renumber_lines
from cluster.java.vm.protocol import CompilerResponse
from cluster.source.bare_statements import find_first_statement, wrap_statements
from cluster.source.declarations import find_identifiers, has_entry_point, is_class_name, read_declarations
from cluster.source.wrapped_source import LINE_END, Origin, WrappedSource, count_units
from cluster.wire.hints import LOCAL_VAR, Hint
from cluster.wire.jobs import Compilation, Diagnostic, Program, Source
from cluster.wire.queries import Cursor, QueryResult, RangeDiagnostic
from cluster.wire.uses import ApiUse

SOURCES_MAX = 32 * 1024
"""Characters of all sources of a program with bare statements. They are scanned in one reactor turn."""

_MESSAGE_START = re.compile(r"^(?=.+\.java:\d+: (?:error|warning): |\d+ (?:error|warning)s?$)", re.MULTILINE)
_UNKNOWN_VARIABLE = re.compile(r"symbol: +variable ([\w$]+)")
_ERROR_COUNT = re.compile(r"(\d+) errors\n")

Located = TypeVar("Located", Hint, ApiUse)


def find_statements(sources: Sequence[Source]) -> tuple[int, int] | None:
    """Return the index of the only source with bare statements, and their first line.

    A program with an entry point has none: there, such code is the result of a misplaced brace.
    """
    own = {index: source.text for index, source in enumerate(sources) if source.name != COMPILE_ONLY_FILE}
    if sum(map(len, own.values())) > SOURCES_MAX or any(map(has_entry_point, own.values())):
        return None
    found = [(index, line) for index, text in own.items() if (line := find_first_statement(text))]
    return found[0] if len(found) == 1 else None


def wrap_program(program: Program) -> WrappedProgram | None:
    """Return the program with a class around its bare statements, if it has some and allows them."""
    found = find_statements(program.sources) if program.options.statements else None
    if found is None:
        return None
    index = found[0]
    source = program.sources[index]
    text = source.text.removeprefix("\ufeff")
    name = _choose_class_name(source, program.sources)
    # A name that is being typed in a method may be that of any variable.
    completes = program.query is not None and program.query.cursor is not None
    wrapped = wrap_statements(text, name, shares_all=completes)
    if wrapped is None:
        return None
    file = source.name or f"{name}.java"
    sources = (*program.sources[:index], Source(file, wrapped.text), *program.sources[index + 1 :])
    return WrappedProgram(sources, index, read_declarations(text).qualify(name), text, wrapped)


def _choose_class_name(source: Source, sources: Sequence[Source]) -> str:
    """Return the file's name, as for a compact source file, unless it would hide something."""
    taken = set().union(*(find_identifiers(each.text) for each in sources))
    taken.update(_read_stem(each) for each in sources if each is not source)
    names = chain([_read_stem(source), "Main"], (f"Main{number}" for number in count(2)))
    return next(name for name in names if is_class_name(name) and name not in taken)


def _read_stem(source: Source) -> str:
    return source.name.rpartition("/")[2].removesuffix(".java")


class WrappedProgram:
    """The sources of a program, of which the one at `index` is wrapped.

    Args:
        class_name: binary name of the class around the statements.
        text: the author's source.
    """

    def __init__(
        self, sources: tuple[Source, ...], index: int, class_name: str, text: str, wrapped: WrappedSource
    ) -> None:
        self.sources = sources
        self._index = index
        self._file = sources[index].name
        self._class_name = class_name.replace(".", "/")
        self._text = text
        self._lines = LINE_END.split(text)
        self._wrapped = wrapped

    def move_cursor(self, cursor: Cursor) -> Cursor:
        """Return the position in `sources` for one in the author's sources."""
        if cursor.source != self._index:
            return cursor
        units = self._text.encode("utf-16-le", "surrogatepass")[: 2 * cursor.offset]
        offset = len(units.decode("utf-16-le", "surrogatepass"))
        # Of a field's two copies, the one with the initializer starts later.
        copy = max(
            (each for each in self._wrapped.copies if each.start < max(offset, 1) <= each.end),
            key=lambda each: (each.start, each.offset),
        )
        return Cursor(cursor.source, copy.offset + count_units(self._text[copy.start : offset]))

    def restore(
        self, compilation: Compilation, answer: CompilerResponse
    ) -> tuple[Compilation, CompilerResponse]:
        """Return the compiler's results with the author's lines. The cached `answer` does not change."""
        diagnostics = tuple(dict.fromkeys(map(self._restore_diagnostic, answer.diagnostics)))
        text = self._restore_text(answer.text)
        classes = {name: self._restore_class(name, data) for name, data in answer.classes.items()}
        uses = compilation.uses
        if uses is not UNSET:
            uses = replace(uses, found=tuple(map(self._restore_line, uses.found)))
        hints = tuple(map(self._restore_line, compilation.hints)) or self._explain_var(diagnostics)
        return (
            replace(compilation, diagnostics=diagnostics, text=text or answer.crash, hints=hints, uses=uses),
            attrs.evolve(answer, diagnostics=diagnostics, text=text, classes=classes),
        )

    def restore_query(self, result: QueryResult) -> QueryResult:
        """Return the result of an editor's query with the author's lines."""
        return replace(result, diagnostics=tuple(dict.fromkeys(map(self._restore_range, result.diagnostics))))

    def _explain_var(self, diagnostics: Sequence[Diagnostic]) -> tuple[Hint, ...]:
        """Return a hint if the first error is a method's use of a variable that was declared with `var`."""
        error = next((each for each in diagnostics if each.severity == "error"), None)
        unknown = _UNKNOWN_VARIABLE.search(error.message) if error and error.file == self._file else None
        if not (error and unknown and unknown[1] in self._wrapped.unshared):
            return ()
        message = f"Methods and classes can't use `{unknown[1]}`. Declare it with its type instead of `var`."
        return (Hint(LOCAL_VAR, message, {"name": unknown[1]}, error.file, error.line),)

    def _find_origin(self, line: int) -> Origin:
        origins = self._wrapped.origins
        return origins[min(max(line, 1), len(origins)) - 1]

    def _read_before(self, origin: Origin) -> str:
        """Return the part of the author's line before the place of a generated line."""
        return self._lines[origin.line - 1][: origin.index]

    def _restore_class(self, name: str, data: bytes) -> bytes:
        if name != self._class_name and not name.startswith(f"{self._class_name}$"):
            return data
        return renumber_lines(data, lambda line: self._find_origin(line).line)

    def _restore_line(self, located: Located) -> Located:
        if located.file != self._file or not located.line:
            return located
        return replace(located, line=self._find_origin(located.line).line)

    def _restore_diagnostic(self, found: Diagnostic) -> Diagnostic:
        if found.file != self._file or not found.line:
            return found
        origin = self._find_origin(found.line)
        if origin.index is None:
            return replace(found, line=origin.line)
        return replace(
            found, line=origin.line, column=count_units(self._read_before(origin).expandtabs()) + 1
        )

    def _restore_range(self, found: RangeDiagnostic) -> RangeDiagnostic:
        if found.file != self._file or not found.line:
            return found
        origin = self._find_origin(found.line)
        found = replace(found, line=origin.line, end_line=origin.line)  # a range has one line
        if origin.index is None:
            return found
        column = count_units(self._read_before(origin)) + 1
        return replace(found, column=column, end_column=column + 1)

    def _restore_text(self, text: str) -> str:
        """Translate javac's text. An error in the type of a field occurs twice, and is reported once."""
        messages = [self._restore_message(each) for each in _MESSAGE_START.split(text)]
        errors = [each for each in messages if ": error: " in each.partition("\n")[0]]
        repeated = len(errors) - len(set(errors))
        return "".join(_reduce_error_count(each, repeated) for each in dict.fromkeys(messages))

    def _restore_message(self, message: str) -> str:
        found = re.match(rf"{re.escape(self._file)}:(\d+)(: .*\n)(?:.*\n([ \t]*)\^\n)?", message)
        if found is None:
            return message
        origin = self._find_origin(int(found[1]))
        quoted = ""
        if found[3] is not None:
            indent = found[3] if origin.index is None else " " * count_units(self._read_before(origin))
            quoted = f"{self._lines[origin.line - 1]}\n{indent}^\n"
        return f"{self._file}:{origin.line}{found[2]}{quoted}{message[found.end() :]}"


def _reduce_error_count(message: str, repeated: int) -> str:
    found = _ERROR_COUNT.fullmatch(message)
    if found is None:
        return message
    errors = int(found[1]) - repeated
    return "1 error\n" if errors == 1 else f"{errors} errors\n"
