"""Finds the language and the entry point of the programs in a package."""

from __future__ import annotations

import posixpath
import re
from collections.abc import Mapping
from typing import Any

from cluster.errors import ConfigError
from cluster.grading.formatting import abbreviate
from cluster.grading.model.files import File
from cluster.grading.model.problem import Convention, Validator
from cluster.java_source import read_declarations, strip_code

LANGUAGES: dict[str, Any] = {
    ".java": "Java",
    ".c": "C",
    **dict.fromkeys((".cc", ".cpp", ".cxx", ".c++", ".C"), "C++"),
    **dict.fromkeys((".py", ".py3"), "Python 3"),
    ".py2": "Python 2",
}
_PYTHON_2 = re.compile(rb"#!.*python2")
_MAIN = re.compile(r"\bvoid\s+main\s*\(")
_TOKEN = re.compile(r"[{}]|\b(?:class|interface|enum|record)\s+([\w$]+)|\bvoid\s+main\s*\(")


def language_of(name: str) -> str:
    """Return the language of a source by its extension; empty for other files."""
    return str(LANGUAGES.get(posixpath.splitext(name)[1], ""))


def read_validator(path: str, files: Mapping[str, File], convention: Convention) -> Validator:
    """Return a validator with its language.

    Raises:
        ConfigError: its language is not supported, or is ambiguous.
    """
    if "build" in files or "run" in files:
        return Validator(path, files, "script", convention)
    sources = [name for name in files if language_of(name)]
    languages: set[Any] = set(map(language_of, sources))
    if languages == {"C", "C++"}:
        languages = {"C++"}
    if len(languages) != 1:
        raise ConfigError(
            f"{path}: an output validator must be in one of Java, C, C++ and Python, or have a script `run`; "
            f"this one has {abbreviate([*files])}"
        )
    (language,) = languages
    if not language.startswith("Python"):
        return Validator(path, files, language, convention)
    entries = sources if len(sources) == 1 else [each for each in ("__main__.py", "main.py") if each in files]
    if not entries:
        raise ConfigError(f"{path}: an output validator with several Python files needs __main__.py")
    if _PYTHON_2.match(next(files[entries[0]].stream(256), b"")):
        language = "Python 2"
    return Validator(path, files, language, convention, entries[0])


def find_main_classes(source: str) -> list[str]:
    """Return the binary names of the classes that declare `main` in a Java source."""
    code = strip_code(source)
    if not _MAIN.search(code):
        return []
    declarations = read_declarations(source)
    found, declared = [], ""
    scopes: list[str] = []
    for token in _TOKEN.finditer(code):
        if token[0] == "{":
            scopes.append(declared)
            declared = ""
        elif token[0] == "}":
            del scopes[-1:]
        elif token[1]:
            declared = token[1]
        elif scopes and all(scopes):
            found.append(declarations.qualify("$".join(scopes)))
    return list(dict.fromkeys(found))
