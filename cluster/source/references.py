"""Lists the classes that a source may refer to, for callers that look for their files by name."""

from __future__ import annotations

import re
from collections.abc import Iterator

from cluster.source.declarations import Declarations, list_prefixes, unqualify
from cluster.source.lexer import strip_code

_NAME = r"(?<![\w$])(?!\d)[\w$]++"
_DOTS = re.compile(r"(?<!\s)\s*+\.\s*+")
_IMPORT = re.compile(rf"\bimport\s++(static\s++)?({_NAME}(?>\.{_NAME})*+)(\.\*)?\s*+;")
_REFERENCE = re.compile(rf"(\bnew\s++|@)?(?<![\w$.])({_NAME}(?>\.{_NAME})*+)(?=\s*+(.?))", re.DOTALL)
_TYPE = re.compile(rf"(?<![\w$.])(?:class|interface|enum|record)\s++({_NAME})")
_VARIABLE = re.compile(rf"({_NAME}|[\]>])\s*+({_NAME})(?=\s*+(?:[=;,)]|:(?!:)))")
_BEFORE_TYPES = frozenset({"extends", "implements", "throws", "instanceof", "permits", "super", "new"})
_DOTS_MAX = 32
"""Dots at which a name is split. All prefixes of a longer name would take quadratic space."""


def list_referenced_classes(text: str, declarations: Declarations) -> Iterator[str]:
    """Yield the qualified names that the code may refer to, by Java's rules for shadowing."""
    code = _DOTS.sub(".", strip_code(text))
    shadowed = set(_TYPE.findall(code))
    imported_packages = []
    for static, name, star in _IMPORT.findall(code):
        yield from _list_qualified_classes(name)
        if not star:
            shadowed.add(unqualify(name))
        elif not static:
            imported_packages.append(name)

    body = _IMPORT.sub(";", code)
    variables = {name for before, name in _VARIABLE.findall(body) if before not in _BEFORE_TYPES}
    for new_or_at_sign, name, next_character in set(_REFERENCE.findall(body)):
        yield from _list_qualified_classes(name)
        simple_name, dot, _rest = name.partition(".")
        if simple_name in shadowed:
            continue
        is_method = next_character == "(" and not dot
        is_variable = simple_name in variables and not next_character.isidentifier()
        may_be_class = bool(new_or_at_sign) or not (is_method or is_variable)
        if may_be_class:
            yield declarations.qualify(simple_name)
            for package in imported_packages:
                yield f"{package}.{simple_name}"


def _list_qualified_classes(name: str) -> list[str]:
    return list_prefixes(name.split(".", _DOTS_MAX))
