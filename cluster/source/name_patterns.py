"""Selects tests by the names of a command line or of an assistant's call."""

from __future__ import annotations

from collections.abc import Collection, Sequence
from difflib import get_close_matches
from fnmatch import fnmatchcase

from cluster.source.java_text import ENDING


def is_named(patterns: Sequence[str], test_class: str, name: str = "") -> bool:
    """Whether a command line asks for a test, or for a whole class.

    Patterns are such as `CalcTest`, `CalcTest#adds`, `adds` or `app.*`; without any, all tests count.
    """
    return not patterns or any(matches(pattern, test_class, name) for pattern in patterns)


def matches(pattern: str, test_class: str, name: str) -> bool:
    """Whether a pattern matches consecutive parts of a test's name: packages, classes and method."""
    wanted = _delimit_parts(pattern.removesuffix(ENDING))
    escaped = wanted.replace("[", "[[]")  # only `*` and `?` are wildcards
    full_name = _delimit_parts(f"{test_class}.{name}")
    return fnmatchcase(full_name, f"*{escaped}*")


def describe_mismatch(patterns: Sequence[str], names: Collection[str]) -> str:
    """Return the error for patterns that match no test, with similar `names` of classes and methods."""
    similar = _find_similar_names(patterns, names)
    remedy = f"did you mean {', '.join(similar)}?" if similar else "name a class or a method"
    return f"no test matches {', '.join(patterns)}: {remedy}"


def _find_similar_names(patterns: Sequence[str], names: Collection[str]) -> list[str]:
    """Return the closest name, in any case, to each unknown part of the patterns."""
    by_lower_case = {name.lower(): name for name in sorted(names)}
    similar = []
    for pattern in patterns:
        for part in _delimit_parts(pattern).split("."):
            if part and part not in names:
                similar += get_close_matches(part.lower(), by_lower_case, n=1)
    return [by_lower_case[name] for name in dict.fromkeys(similar)]


def _delimit_parts(name: str) -> str:
    """Return `.app.CalcTest.adds.` for `app/CalcTest#adds(int)`, so that only whole parts can match."""
    without_parameters = name.partition("(")[0]
    dotted = without_parameters.replace("#", ".").replace("$", ".").replace("/", ".")
    return f".{dotted.strip('.')}."


def outermost(test_class: str) -> str:
    """Return the top-level class of a class."""
    return test_class.partition("$")[0]
