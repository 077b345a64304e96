"""Answers which sources some code needs, directly or through other sources.

`find_used` searches sources that are in memory, and may return too many. `find_closure` is its traversal, for
callers that read a source only when the code names it.
"""

from __future__ import annotations

from collections.abc import Callable, Collection, Hashable, Iterable, Mapping, Set
from typing import Generic, TypeVar

from cluster.source.declarations import (
    find_declared_types,
    find_identifiers,
    find_qualified_names,
    read_declarations,
    unqualify,
)
from cluster.source.java_text import find_imports, find_words

K = TypeVar("K", bound=Hashable)


def find_closure(roots: Iterable[K], list_used: Callable[[K], Iterable[K]]) -> list[K]:
    """Return the roots and all that they use, the nearest first. `list_used` is called once for each."""
    found = list(dict.fromkeys(roots))
    seen = set(found)
    for user in found:  # which grows meanwhile
        for used in list_used(user):
            if used not in seen:
                seen.add(used)
                found.append(used)
    return found


class SourceIndex(Generic[K]):
    """Sources by the names of their top-level types, for several searches.

    Code uses a source if its words (`find_words`) have one of the source's types and each part of its
    package. Words of literals count, because reflection names classes in strings.

    Args:
        sources: the texts, by any key.
        any_package: a type's simple name is enough, as for a submission that the worker may move.
    """

    def __init__(self, sources: Mapping[K, str], *, any_package: bool = False) -> None:
        self._sources = sources
        self._positions = {key: position for position, key in enumerate(sources)}
        self._used: dict[K, list[K]] = {}
        self._keys_by_type: dict[str, list[K]] = {}
        self._package_words: dict[K, set[str]] = {}
        for key, text in sources.items():
            declarations = read_declarations(text)
            if declarations.package and not any_package:
                self._package_words[key] = set(declarations.package.split("."))
            for name in declarations.types:
                self._keys_by_type.setdefault(name, []).append(key)

    def find_used(self, words: Set[str] = frozenset(), roots: Iterable[K] = ()) -> list[K]:
        """Return the keys of `roots`, of the sources that code with these words uses, and of all they use."""
        return find_closure([*roots, *self._list_named(words)], self._list_used)

    def _list_used(self, key: K) -> list[K]:
        if key not in self._used:
            self._used[key] = self._list_named(find_words(self._sources[key]))
        return self._used[key]

    def _list_named(self, words: Set[str]) -> list[K]:
        """Return the sources that code with these words uses directly, in their given order."""
        candidates: set[K] = set()
        for word in words:
            candidates.update(self._keys_by_type.get(word, ()))
        named = [key for key in candidates if self._is_package_named(key, words)]
        return sorted(named, key=lambda key: self._positions[key])

    def _is_package_named(self, key: K, words: Set[str]) -> bool:
        return all(word in words for word in self._package_words.get(key, ()))


def find_used(sources: Mapping[K, str], words: Set[str], *, any_package: bool = False) -> list[K]:
    """Return the keys of the sources that code with these words needs; see `SourceIndex`."""
    return SourceIndex(sources, any_package=any_package).find_used(words)


def find_named_classes(source: str, classes: Collection[str]) -> set[str]:
    """Return those of some qualified names that a source's code means, by the order of scopes (JLS 6.4.1)."""
    declarations = read_declarations(source)
    imports = find_imports(source)
    shadowed = find_declared_types(source) | {unqualify(name) for name in imports}
    packages = [name.removesuffix("*") for name in imports if name.endswith(".*")]
    named = {name for name in find_qualified_names(source) if name in classes}
    for word in find_identifiers(source) - shadowed:
        # A class of the source's own package shadows those that are imported with `*`.
        imported = [package + word for package in packages]
        for candidate in (declarations.qualify(word), *imported):
            if candidate in classes:
                named.add(candidate)
                break
    return named
