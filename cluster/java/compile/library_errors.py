"""Explains compile errors that are about libraries."""

from __future__ import annotations

import posixpath
import re
from collections.abc import Iterable, Sequence

import msgspec

from cluster.api.jars import JAR_ENDING
from cluster.java.vm.protocol import jar_files
from cluster.source.declarations import read_declarations
from cluster.source.lexer import strip_code
from cluster.wire.jobs import Compilation, Diagnostic, JobResult, Program, Source, Support, Verdict

_LOMBOK = re.compile(r"(?:import(?<!\wimport)\s++(?:static\s++)?|@)(lombok(?:\s*+\.\s*+(?:[\w$]++|\*)){1,8})")
_LOMBOK_MESSAGE = (
    "Lombok is not supported, because annotation processors do not run: "
    "write the generated methods, or send the output of delombok"
)
_UNRESOLVED = ("compiler.err.doesnt.exist", "compiler.err.cant.resolve")


def refuse_lombok(sources: Sequence[Source], support: Support | None = None) -> JobResult | None:
    """Return a compile error if a source uses Lombok, and not the program's own classes of that name.

    With Lombok's jar on the class path it might compile, and silently lack `equals` or a null check.
    """
    errors = list(find_lombok_errors(sources, support).values())
    if not errors:
        return None
    compilation = add_errors(Compilation((), "1 error\n"), errors[:1])
    return JobResult(Verdict.COMPILE_ERROR, describe_lombok(errors[0]), compilation)


def find_lombok_errors(sources: Sequence[Source], support: Support | None) -> dict[Source, Diagnostic]:
    """Return an error for each source that uses Lombok."""
    users = [source for source in sources if "lombok" in source.text]
    own = _find_own_names((*users, *(support.sources if support else ()))) if users else set()
    errors = {}
    for source in users:
        if not all(_is_own(name, own) for name in _LOMBOK.findall(strip_code(source.text))):
            found = _LOMBOK.search(source.text)
            line = source.text.count("\n", 0, found.start() if found else 0) + 1
            errors[source] = Diagnostic(source.name, line, 1, "error", "javacluster.lombok", _LOMBOK_MESSAGE)
    return errors


def describe_lombok(error: Diagnostic, severity: str = "") -> str:
    """Return such an error as one line."""
    return (f"{error.file}:{error.line}: " if error.file else "") + severity + error.message


def add_errors(compilation: Compilation, errors: Sequence[Diagnostic]) -> Compilation:
    """Put such errors before the compiler's messages."""
    text = "".join(f"{describe_lombok(error, 'error: ')}\n" for error in errors) + compilation.text
    return msgspec.structs.replace(compilation, diagnostics=(*errors, *compilation.diagnostics), text=text)


def _find_own_names(sources: Iterable[Source]) -> set[str]:
    """Return the names by which the classes of these sources can be imported or used."""
    names: set[str] = set()
    for source in sources:
        declared = read_declarations(source.text)
        names.update(declared.names(), declared.types, [declared.qualify("*")])
    return names


def _is_own(name: str, own: set[str]) -> bool:
    parts = "".join(name.split()).split(".")
    return any(".".join(parts[:end]) in own for end in range(1, len(parts) + 1))


def add_jar_hint(program: Program, compilation: Compilation, message: str) -> tuple[Compilation, str]:
    """Point to `jars` if a name is unresolved and a jar was sent as a data file."""
    if program.options.expected_class:  # a drop-in interface, which has no such field
        return compilation, message
    files = (*program.files, *(program.unit_tests.files if program.unit_tests else ()))
    linked = {posixpath.basename(jar.name) for jar in jar_files(program.support)}
    jars = (file.name for file in files if file.name.endswith(JAR_ENDING))
    name = next((jar for jar in jars if posixpath.basename(jar) not in linked), "")
    if not name or not any(each.code.startswith(_UNRESOLVED) for each in compilation.diagnostics):
        return compilation, message
    hint = f"{name} is a data file: to import from it, send it in `jars`, not in `files`"
    text = f"{compilation.text}note: {hint}\n"
    return msgspec.structs.replace(compilation, text=text), f"{message} ({hint})"
