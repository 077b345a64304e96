"""Recognizes a source with statements outside any method, and wraps them into a class with `main`.

Each line of the wrapped source is generated, or is a part of one of the author's lines in its own columns. So
only line numbers need to be translated back.
"""

from __future__ import annotations

import re
from collections.abc import Sequence

import attrs

from cluster.source.lexer import WORD, mask_code
from cluster.source.top_level_parts import (
    ACCESS_MODIFIERS,
    LITERAL_MARK,
    MEMBER_MODIFIERS,
    Kind,
    Part,
    split_parts,
)
from cluster.source.wrapped_source import LINE_END, Section, WrappedSource, join_sections

_PACKAGES = """io math net nio.charset nio.file text time time.format time.temporal util util.concurrent
    util.concurrent.atomic util.concurrent.locks util.function util.regex util.stream"""
_IMPORTS = " ".join(f"import java.{package}.*;" for package in _PACKAGES.split())
_WRAPPED_MAX = 1024 * 1024
"""Characters of a wrapped source. Each declaration in a long line repeats the indentation before it."""
_WORD = re.compile(WORD)


def find_first_statement(source: str) -> int:
    """Return the line of the first bare statement; 0 if there is none, or a misplaced brace is the cause."""
    parts = split_parts(mask_code(source, literal_mark=LITERAL_MARK))
    statement = _find_statement(parts)
    if statement is None:
        return 0
    line_ends_before = LINE_END.findall(source, 0, statement.match.start())
    return len(line_ends_before) + 1


def wrap_statements(source: str, class_name: str, *, shares_all: bool = False) -> WrappedSource | None:
    """Return a class whose `main` has the statements of a source; None if the result would be too large.

    Methods and classes become static members, and the variables that they mention become static fields.
    With `shares_all`, so do the other variables.
    """
    code = mask_code(source, literal_mark=LITERAL_MARK)
    parts = split_parts(code)
    shared_names: set[str] = set()
    for part in parts:
        if shares_all or part.is_class_or_method:
            shared_names.update(_WORD.findall(code, part.start, part.end))

    header = Section(source)
    members = Section(source)
    body = Section(source)
    constants = {"true", "false"}
    for part in parts:
        if part.kind is Kind.HEADER:
            header.copy(part.start, part.end)
        elif part.is_class_or_method:
            _write_member(members, part)
        elif part.kind is Kind.VARIABLE and _is_constant(part, code, constants):
            constants.update(part.list_names())
            _write_member(members, part)
        elif part.kind is Kind.VARIABLE and _needs_field(part, shared_names):
            _write_field(members, body, part, class_name)
        else:
            body.copy(part.start, part.end)
        if header.size + members.size + body.size > _WRAPPED_MAX:
            return None

    last_offset = max(len(code.rstrip()) - 1, 0)
    header.add(f"{_IMPORTS} final class {class_name} {{", offset=0)
    main_header = Section(source)
    main_header.add(_declare_main(parts), offset=0)
    body.add("}", last_offset)
    class_end = Section(source)
    class_end.add("}", last_offset)
    # An unclosed brace reaches to the end of the source, so the last part must not be followed by others.
    if parts and parts[-1].is_class_or_method:
        wrapped = join_sections([header, main_header, body, members, class_end])
    else:
        wrapped = join_sections([header, members, main_header, body, class_end])
    inferred = {name for part in parts if part.has_inferred_type for name in part.list_names()}
    return attrs.evolve(wrapped, unshared=frozenset(inferred & shared_names))


def _declare_main(parts: Sequence[Part]) -> str:
    has_own_args = any("args" in part.list_names() for part in parts if part.kind is Kind.VARIABLE)
    parameter = "args$" if has_own_args else "args"
    return f"public static void main(java.lang.String[] {parameter}) throws java.lang.Throwable {{"


def _find_statement(parts: Sequence[Part]) -> Part | None:
    """Return the first part that belongs in `main`; none if there are only variables that may be fields."""
    candidates = [part for part in parts if part.begins_statement or _may_be_local_variable(part)]
    if not candidates:
        return None
    needs_method = any(part.begins_statement or part.has_inferred_type for part in candidates)
    if not needs_method and any(map(_suggests_fields, parts)):
        return None
    return candidates[0]


def _may_be_local_variable(part: Part) -> bool:
    return part.kind is Kind.VARIABLE and MEMBER_MODIFIERS.isdisjoint(part.list_modifiers())


def _suggests_fields(part: Part) -> bool:
    """Whether a part is a class, or a method that is written as a member of one."""
    if part.kind is Kind.METHOD:
        return bool(part.list_modifiers() & ACCESS_MODIFIERS)
    return part.kind is Kind.CLASS


def _is_constant(part: Part, code: str, constants: set[str]) -> bool:
    """Whether a variable is final and depends only on constants, so that it may be initialized first."""
    if "final" not in part.list_modifiers() or part.has_inferred_type:
        return False
    operands = []
    for declarator in part.list_declarators():
        if not declarator["value"]:
            return False
        operands += _WORD.findall(code, declarator.start("value"), declarator.end("value"))
    used_names = {operand for operand in operands if not operand[0].isdigit()}
    other_names = used_names - part.list_names()
    return other_names <= constants


def _needs_field(part: Part, shared_names: set[str]) -> bool:
    """Whether a variable is declared as a field, or a member may use it. A field can't have `var`."""
    if part.has_inferred_type or not part.match["semicolon"]:
        return False
    is_shared = bool(part.list_names() & shared_names)
    return is_shared or not _may_be_local_variable(part)


def _write_member(members: Section, part: Part) -> None:
    if "static" not in part.list_modifiers():
        members.add("static", part.match.start())
    members.copy(part.start, part.end)


def _write_field(members: Section, body: Section, part: Part, class_name: str) -> None:
    """Declare a field, and assign it where the variable is declared: initializers run in their order.

    `int n = f();` becomes `static int n;`, and `{ int n = f(); Main.n = n; }` in `main`.
    """
    declaration = part.match
    initialized = [declarator for declarator in part.list_declarators() if declarator["value"]]
    values = [declarator.span("value") for declarator in initialized]
    members.add("static", declaration.start())
    members.copy(declaration.start(), declaration.end(), omitted=[declaration.span("modifiers"), *values])
    body.copy(part.start, declaration.start())
    # Each field is assigned before the next initializer, which may call a method that reads it.
    for declarator in initialized:
        if body.size > _WRAPPED_MAX:
            return
        name = declarator["name"]
        body.add("{", declaration.start())
        body.copy(declaration.start("type"), declaration.start("declarators"))
        body.copy(declarator.start(), declarator.end("value"))
        body.add(f"; {class_name}.{name} = {name}; }}", declarator.end("value"))
    body.copy(declaration.start("semicolon"), part.end)
