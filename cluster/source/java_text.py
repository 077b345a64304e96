"""Queries on Java source text: its expected path, its words, literals and imports.

Students submit `Bank (1).java` or misplaced folders, but javac needs each public type in a file of its name.
"""

from __future__ import annotations

import re
from collections.abc import Iterable

from cluster.source.declarations import Declarations, is_identifier, read_declarations
from cluster.source.lexer import scan_tokens, strip_code, strip_comments

ENDING = ".java"

_ENDINGS = (ENDING, f"{ENDING}.txt")
"""Windows hides the second ending, which Notepad adds."""

DESCRIPTORS = frozenset({"module-info.java", "package-info.java"})
"""Sources that declare no class. A module would hide the class path from its classes."""

_WORD = re.compile(r"[\w$]+")
_IMPORT = re.compile(r"(?<![\w$])import\s++(?>static\s++)?+([\w$.*\s]++);")
_MAIN = re.compile(r"\bvoid\s+main\s*\(")
_SCOPE = re.compile(r"[{}]|\b(?:class|interface|enum|record)\s+(?P<type>[\w$]+)|\bvoid\s+main\s*\(")
_CONSTANT = re.compile(r"\b(?:String|int|long|Integer|Long|Duration)\s++([\w$]++)\s*+=([^;]{1,200});")
_HEADER = re.compile(r"(?<![\w$])(?:import|package)\s[\w$.*\s]++;")


def is_source(name: str) -> bool:
    return name.lower().endswith(_ENDINGS)


def stem_of(name: str) -> str:
    """Return the name of a source without its ending."""
    return name[: name.lower().rindex(ENDING)] if is_source(name) else name


def expected_path(declarations: Declarations, file: str) -> str:
    """Return the name that the compiler expects for a source, such as `shop/Cart.java`.

    The name of its file is kept if there is no public type and the name is valid.
    """
    stem = stem_of(file.rpartition("/")[2])
    if declarations.public:
        stem = declarations.public
    elif not is_identifier(stem):
        stem = declarations.types[0] if declarations.types else "Main"
    return f"{declarations.folder}{stem}{ENDING}"


def find_words(source: str) -> set[str]:
    """Return the words in the code and the literals of a source: reflection names classes in strings."""
    return set(_WORD.findall(strip_comments(source)))


def find_literals(source: str) -> set[str]:
    return {token.text.strip('"') for token in scan_tokens(source) if token.text.startswith('"')}


def find_imports(source: str) -> set[str]:
    """Return the qualified names that a source imports, such as `java.util.List` and `java.io.*`."""
    return {"".join(name.split()) for name in _IMPORT.findall(strip_code(source))}


def find_constants(sources: Iterable[str]) -> dict[str, set[str]]:
    """Return the initialisers of the strings, integers and durations in some sources, by simple name."""
    constants: dict[str, set[str]] = {}
    for source in sources:
        for name, value in _CONSTANT.findall(strip_comments(source)):
            constants.setdefault(name, set()).add(value.strip())
    return constants


def fingerprint(source: str) -> str:
    """Return a text that is equal for sources that differ only in comments, layout, package and imports."""
    code = strip_comments(source)
    parts = _HEADER.sub("", code).split()
    # Spaces in a literal are no layout, except for the indentation of a text block.
    for literal in scan_tokens(code):
        parts += [line.strip() for line in literal.text.splitlines()]
    return "".join(parts)


def is_pure_interface(source: str) -> bool:
    """Whether a source declares only interfaces and annotations, without method bodies."""
    code = strip_code(source)
    header, _brace, _body = code.partition("{")
    keywords = set(_WORD.findall(header))
    if "interface" not in keywords:
        return False
    if code.count("{") == 1:
        return True
    # In an annotation type, further braces belong to arrays.
    has_class = bool(keywords & {"enum", "record"}) or "public class" in code
    return "@interface" in code and not has_class


def find_main_classes(source: str) -> list[str]:
    """Return the binary names of the classes that declare `main` in a Java source."""
    code = strip_code(source)
    if not _MAIN.search(code):
        return []
    declarations = read_declarations(source)
    main_classes = []
    next_scope = ""
    scopes: list[str] = []  # for each open brace, the name of its type; empty for a block
    for match in _SCOPE.finditer(code):
        if match.group() == "{":
            scopes.append(next_scope)
            next_scope = ""
        elif match.group() == "}":
            if scopes:
                scopes.pop()
        elif match["type"]:
            next_scope = match["type"]
        elif scopes and all(scopes):  # a `main`, but not of a local or anonymous class
            main_classes.append(declarations.qualify("$".join(scopes)))
    return list(dict.fromkeys(main_classes))
