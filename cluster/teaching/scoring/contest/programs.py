"""Finds the language and the entry point of the programs in a package."""

from __future__ import annotations

import posixpath
import re
from collections.abc import Mapping
from typing import Any

from cluster.errors import ConfigError
from cluster.formatting import abbreviate
from cluster.teaching.scoring.model.files import File
from cluster.teaching.scoring.model.problem import Convention, Validator

LANGUAGES: dict[str, Any] = {
    ".java": "Java",
    ".c": "C",
    **dict.fromkeys((".cc", ".cpp", ".cxx", ".c++", ".C"), "C++"),
    **dict.fromkeys((".py", ".py3"), "Python 3"),
    ".py2": "Python 2",
}
_PYTHON_2 = re.compile(rb"#!.*python2")


def language_of(name: str) -> str:
    """Return the language of a source by its extension; empty for other files."""
    return str(LANGUAGES.get(posixpath.splitext(name)[1], ""))


def read_validator(path: str, files: Mapping[str, File], convention: Convention) -> Validator:
    """Return a validator with its language, or raise `ConfigError` if that is unsupported or ambiguous."""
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
