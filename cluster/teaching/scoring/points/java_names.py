"""Takes the names of Java classes apart, and collects names from several sources."""

from __future__ import annotations

from collections.abc import Iterable

from cluster.source.declarations import read_declarations
from cluster.source.java_text import find_literals, find_main_classes, find_words


def strip_package(name: str) -> str:
    """Return `Bank$Loan` for `shop.Bank$Loan`."""
    return name.rpartition(".")[2]


def strip_nested(name: str) -> str:
    """Return `shop.Bank` for `shop.Bank$Loan`."""
    return name.partition("$")[0]


def get_top_level_name(name: str) -> str:
    """Return `Bank` for `shop.Bank$Loan`."""
    return strip_nested(strip_package(name))


def get_package(name: str) -> str:
    """Return `shop` for `shop.Bank$Loan`; empty for the unnamed package."""
    return name.rpartition(".")[0]


def list_test_names(name: str) -> list[str]:
    """Return the usual names of the class that tests a class."""
    return [f"{name}Test", f"{name}Tests", f"Test{name}"]


def collect_words(texts: Iterable[str]) -> set[str]:
    return {word for text in texts for word in find_words(text)}


def collect_literals(texts: Iterable[str]) -> set[str]:
    """Return the string literals of all these sources."""
    return {literal for text in texts for literal in find_literals(text)}


def collect_main_classes(texts: Iterable[str]) -> list[str]:
    """Return the binary names of the classes with `main` in all these sources."""
    return [name for text in texts for name in find_main_classes(text)]


def collect_types(texts: Iterable[str]) -> set[str]:
    """Return the simple names of the top-level classes of all these sources."""
    return {name for text in texts for name in read_declarations(text).types}
