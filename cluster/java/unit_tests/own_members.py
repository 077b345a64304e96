"""Tells a use of a member that a program or its tests declare from one that they inherit from the JDK."""

from __future__ import annotations

from collections.abc import Callable, Collection, Generator, Mapping
from functools import cache

from cluster.java.compile.classfile import MalformedClass
from cluster.java.compile.references import JDK_PACKAGES, TEXT_MAX, References, read_references

_ANCESTORS_MAX = 20
_SUBTYPES_MAX = 100


class OwnMembers:
    """Looks up members outside the JDK. In doubt, and beyond the limits, a member counts as the JDK's.

    Args:
        classes: class files by internal name.
        list_subtypes: takes and returns binary names.
    """

    def __init__(self, classes: Mapping[str, bytes], list_subtypes: Callable[[str], Collection[str]]) -> None:
        self._classes = classes
        self._list_subtypes = cache(list_subtypes)
        self._references: dict[str, References] = {}

    def has(self, owner: str, member: str) -> Generator[None, None, bool]:
        """Return whether a use of `name:descriptor` through this type can only reach code outside the JDK."""
        references = yield from self._read(owner)
        wanted = member.encode()
        if references is None or len(wanted) >= TEXT_MAX:
            return False
        if references.superclass:
            return not (yield from self._find_jdk_supplier(owner, wanted, is_virtual=False))
        # A class may implement an interface's method by one that it inherits.
        if wanted not in references.declared or len(self._list_subtypes(owner)) > _SUBTYPES_MAX:
            return False
        for name in self._list_subtypes(owner):
            supplier = yield from self._find_jdk_supplier(name, wanted, is_virtual=True)
            if supplier not in {"", "java/lang/Object"}:
                return False
            yield
        return True

    def _find_jdk_supplier(self, name: str, member: bytes, *, is_virtual: bool) -> Generator[None, None, str]:
        """Return the first superclass that can't be read; empty if one before it declares the member.

        A virtual call skips private and static methods (JVMS 5.4.6).
        """
        for _ in range(_ANCESTORS_MAX):
            references = yield from self._read(name)
            if references is None:
                break
            members = references.virtual if is_virtual else references.declared
            if member in members or not references.superclass:
                return ""
            name = references.superclass.decode("utf-8", "replace")
        return name

    def _read(self, name: str) -> Generator[None, None, References | None]:
        name = name.replace(".", "/")
        if name not in self._classes or name.encode().startswith(JDK_PACKAGES):
            return None
        if name not in self._references:
            try:
                self._references[name] = yield from read_references(self._classes[name])
            except MalformedClass:
                return None
        return self._references[name]
