"""Decides from a program's class files whether it may be nondeterministic.

The gateway neither caches nor coalesces such programs (C2, C4). A program is deterministic only if all that
it refers to is its own or on the allowlist; whether it reaches a reference is not known before it runs.
"""

from __future__ import annotations

import re
from collections.abc import Callable, Generator, Iterable, Iterator
from itertools import count

import attrs

from cluster.java.compile.allowlist import ALL, Rule, find_rule
from cluster.java.compile.classfile import MalformedClass
from cluster.java.compile.references import CLASS_DESCRIPTOR, JDK_PACKAGES, References, read_references

_STEP = 1024
"""Checks between two yields, about a millisecond."""
_RESOURCE_ERRORS = frozenset(
    b"java/lang/" + name
    for name in (b"StackOverflowError", b"OutOfMemoryError", b"VirtualMachineError", b"Error", b"Throwable")
)
"""A handler for these sees how far the program got, which depends on the JIT compiler and the collector."""
_NONDETERMINISTIC_TEXT = re.compile(rb"finalize|/dev/?|(.*/)?urandom|.*dev/random", re.DOTALL)
"""The name of a finalizer, and paths of the random devices."""


def detect_nondeterminism(classes: Iterable[bytes]) -> Generator[None, None, bool]:
    """Return whether the program may be nondeterministic, working in steps of about a millisecond."""
    return (yield from find_unlisted(classes)) is not None


def find_unlisted(
    classes: Iterable[bytes],
    rules: Callable[[bytes], Rule | None] = find_rule,
    check: Callable[[References], bytes | None] = lambda _references: None,
    packages: tuple[bytes, ...] = JDK_PACKAGES,
    *,
    is_guarded: bool = False,
) -> Generator[None, None, bytes | None]:
    """Return a reference that is not on the allowlist, or None; yields between steps.

    Args:
        classes: the program's class files.
        rules: the allowlist; by default that of deterministic programs.
        check: a further check of each class, which returns the offending reference.
        packages: those whose classes `rules` decides on. The program must define all other classes.
        is_guarded: the JDK's members and the handlers for errors are checked at run time instead.
    """
    scan = _Scan(rules, packages)
    checks = count(1)
    for data in classes:
        try:
            references = yield from read_references(data)
        except MalformedClass:
            return b"malformed class file"
        if is_guarded:
            own = {member for member in references.members if not member[0].startswith(packages)}
            references = attrs.evolve(references, members=own, caught=set())
        if unlisted := check(references) or (yield from _first(scan.check_class(references), checks)):
            return unlisted
        yield
    return (yield from _first(scan.check_program(), checks))


def _first(results: Iterator[bytes | None], checks: Iterator[int]) -> Generator[None, None, bytes | None]:
    for result in results:
        if result:
            return result
        if next(checks) % _STEP == 0:
            yield
    return None


class _Scan:
    """Checks the classes of one program. Each check yields the offending reference, or None."""

    def __init__(self, rules: Callable[[bytes], Rule | None], packages: tuple[bytes, ...]) -> None:
        self._find_rule = rules
        self._packages = packages
        self._defined: set[bytes] = set()
        self._needed: set[bytes] = set()
        self._own_members: set[bytes] = set()
        self._inherited_rules: set[Rule] = set()

    def check_class(self, references: References) -> Iterator[bytes | None]:
        """Check the references to the JDK, and keep the others for `check_program`."""
        self._defined.add(references.name)
        yield min(references.caught & _RESOURCE_ERRORS, default=None)
        for text in references.texts:
            if descriptor := CLASS_DESCRIPTOR.fullmatch(text):
                self._need(descriptor[1])
            yield text if _NONDETERMINISTIC_TEXT.fullmatch(text) else None
        for name in references.classes:
            self._need(name)
            yield None
        for name in references.supertypes - {b"java/lang/Object"}:  # javac names it as its members' class
            if rule := self._find_rule(name):
                self._inherited_rules.add(rule)
            yield name if rule is None and name.startswith(self._packages) else None
        for owner, member in references.members:
            yield None if self._check_member(owner, member) else b"%b.%b" % (owner, member)

    def _need(self, name: bytes) -> None:
        if not name.startswith((b"[", *self._packages)):
            self._needed.add(name)

    def _check_member(self, owner: bytes, member: bytes) -> bool:
        if owner.startswith(self._packages):
            rule = self._find_rule(owner)
            return rule is not None and rule.match(member) is not None
        if not member.startswith(b"<init>:"):  # constructors are not inherited
            self._own_members.add(member)
        return True

    def check_program(self) -> Iterator[bytes | None]:
        """Check that no class comes from a library, and that no unlisted member is inherited from the JDK.

        A member of the program's own class or interface may resolve to the JDK's. Checking it against every
        JDK supertype in the program is conservative, and linear because the number of rules is fixed.
        """
        for name in self._needed:
            yield None if name in self._defined else b"class " + name
        for rule in self._inherited_rules - {ALL}:
            for member in self._own_members:
                yield None if rule.match(member) else member
