"""Explains compile errors that are about libraries."""

from __future__ import annotations

import re
from collections.abc import Iterable

import msgspec

from cluster.api.jars import JAR_ENDING
from cluster.java_source import strip_code
from cluster.wire.jobs import Compilation, Diagnostic, Outcome, Program, Source, Verdict

_LOMBOK = re.compile(r"(?:import(?<!\wimport)\s++(?:static\s++)?|@)lombok\s*+\.")
_LOMBOK_MESSAGE = (
    "Lombok is not supported, because annotation processors do not run: "
    "write the generated methods, or send the output of `delombok`"
)
_UNRESOLVED = ("compiler.err.doesnt.exist", "compiler.err.cant.resolve")


def refuse_lombok(sources: Iterable[Source]) -> Outcome | None:
    """Return a compile error if a source uses Lombok.

    With Lombok's jar on the class path it might compile, and silently lack `equals` or a null check.
    """
    for source in sources:
        if "lombok" in source.text and _LOMBOK.search(strip_code(source.text)):
            found = _LOMBOK.search(source.text)
            line = source.text.count("\n", 0, found.start() if found else 0) + 1
            where = f"{source.name}:{line}: " if source.name else ""
            error = Diagnostic(source.name, line, 1, "error", "javacluster.lombok", _LOMBOK_MESSAGE)
            compilation = Compilation((error,), f"{where}error: {_LOMBOK_MESSAGE}\n1 error\n")
            return Outcome(Verdict.COMPILE_ERROR, where + _LOMBOK_MESSAGE, compilation)
    return None


def add_jar_hint(program: Program, compilation: Compilation, message: str) -> tuple[Compilation, str]:
    """Point to `jars` if a name is unresolved and a jar was sent as a data file."""
    if program.options.expected_class:  # a drop-in interface, which has no such field
        return compilation, message
    files = (*program.files, *(program.unit_tests.files if program.unit_tests else ()))
    name = next((file.name for file in files if file.name.endswith(JAR_ENDING)), "")
    if not name or not any(each.code.startswith(_UNRESOLVED) for each in compilation.diagnostics):
        return compilation, message
    hint = f"{name} is a data file: to import from it, send it in `jars`, not in `files`"
    text = f"{compilation.text}note: {hint}\n"
    return msgspec.structs.replace(compilation, text=text), f"{message} ({hint})"
