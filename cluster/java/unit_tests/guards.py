"""Fails the tests of a program that uses a guarded member of the tests' classes (`Guard.java`).

`Name.class` among the allowed APIs guards a class, apart from those of its members that are allowed too. A
program must not call the methods of a guarded helper, whose objects it may get from a test, nor return such
an object (`Name.this`). It must not change the static fields of a guarded class that is trusted.
`Name.field.indirectly` allows only the changes by the teacher's code: the tests fill or assign the field, or
a trusted method updates it, as it does with a counter. `Name.field.unchecked` allows a program whose
changes can't be told from the tests'.

With secret files, the guard also gets each object that a test takes from the program, since it may name one.
"""

from __future__ import annotations

import re
from collections import defaultdict
from collections.abc import Iterable, Mapping
from importlib import resources
from itertools import chain

from cluster.api.protection import EQUALS, GUARDED, NOT_ALLOWED, UNCHECKED, is_covered
from cluster.java.compile.bytecode import DUP, Hook, Instruction, Member, insert_hooks
from cluster.java.compile.classfile import run_steps
from cluster.java.compile.line_numbers import read_lines
from cluster.java.compile.references import read_references
from cluster.source.usage import find_closure
from cluster.wire.jobs import Source, UnitTest, UnitTests, Unverified, UnverifiedKind

GUARDS = tuple(
    Source(name, resources.files("cluster.java").joinpath("harness/guard", name).read_text("utf-8"))
    for name in ("Guard.java", "GuardedEquals.java", "GuardedFiles.java")
)

_GUARD_CLASS = b"javacluster/stubs/Guard"
_GIVE = Hook(Member(_GUARD_CLASS, b"give:(Ljava/lang/Object;)V"), DUP)
_RECEIVE = Hook(Member(_GUARD_CLASS, b"receive:(Ljava/lang/Object;)V"), DUP, gets_result=True)
_HAS_OBJECT = re.compile(rb"[^:]+:(?:\(.*\))?[L\[].*")
"""Matches a field with an object, and a method that returns one."""
_ARRAY_ACCESSES = frozenset({*range(0x2E, 0x36), *range(0x4F, 0x57)})
_IRETURN = 0xAC
_ARETURN = 0xB0
_RETURN = 0xB1
_GETSTATIC = 0xB2
_PUTSTATIC = 0xB3
_PUTFIELD = 0xB5
_MAY_HAVE_PARTS = re.compile(rb"[^$]+:(?!Ljava/lang/String;)[L\[].*")
"""Matches a field whose value can change without an assignment, unless javac has added the field."""
_STARTS_THREAD = re.compile(
    rb"java/util/concurrent/(?:\w*(?:Executor|ForkJoin|Recursive|Complet|Publisher)\w*)\..*"
    rb"|java/util/Timer\..*|java/lang/ref/Cleaner\..*|java/.*\.(?:parallel|\w+Async:|startVirtualThread:).*"
    rb"|java/lang/Thread(?:\$Builder.*|\.(?:<init>|start):.*)"
)
"""Matches the `class.member` with which a program's code may go on after its method has returned."""
_COMPARISONS = (b"equals:(Ljava/lang/Object;)Z", b"hashCode:()I")
_INDIRECTLY = ".indirectly"
_USE = re.compile(r"([\w.$]{1,255}) \(([^:\n]{1,255}):(\d{1,6})\)")


def list_guarded(tests: UnitTests) -> list[str]:
    """Return the qualified names of the guarded classes."""
    return [name.removesuffix(GUARDED) for name in tests.allowed if name.endswith(GUARDED)]


def insert_guards(
    classes: Mapping[str, bytes], of_tests: Iterable[str], tests: UnitTests, *, has_secrets: bool
) -> dict[str, bytes]:
    """Return the classes with the calls of `Guard`; blocks.

    Raises:
        ValueError: a class can't be read, or has no room for the calls.
    """
    planner = _Planner(
        {name.encode(): data for name, data in classes.items()}, of_tests, tests, has_secrets=has_secrets
    )
    return {name: planner.edit(name.encode(), data) for name, data in classes.items()}


def list_guarded_uses(results: Iterable[UnitTest], tests: UnitTests) -> tuple[Unverified, ...]:
    """Return the reasons in the messages of failed tests. A program that forges one only accuses itself."""
    guarded = [*list_guarded(tests), *[EQUALS] * tests.protected]
    messages = (result.message.partition(NOT_ALLOWED)[2] for result in results)
    uses = {found[1]: found for message in messages for found in _USE.finditer(message)}
    return tuple(
        Unverified(UnverifiedKind.TEST_CLASS, found[2], int(found[3]), member, stubbed=True)
        for member, found in sorted(uses.items())
        if is_covered(member, guarded)
    )


def _qualify(owner: bytes, signature: bytes = b"") -> str:
    name = owner.replace(b"/", b".") + (signature and b"." + signature.partition(b":")[0])
    return name.decode(errors="replace")


def _call(method: bytes, member: str = "") -> Hook:
    signature = method + (b":(Ljava/lang/String;)V" if member else b":()V")
    return Hook(Member(_GUARD_CLASS, signature), text=member.encode())


class _Planner:
    """Chooses the hooks for the classes of one job."""

    def __init__(
        self, classes: Mapping[bytes, bytes], of_tests: Iterable[str], tests: UnitTests, *, has_secrets: bool
    ) -> None:
        self._allowed = tests.allowed
        self._read = {name: run_steps(read_references(data)) for name, data in classes.items()}
        self._of_tests = {name.encode() for name in of_tests}
        names = list_guarded(tests)
        guarded = {name for name in self._of_tests if is_covered(_qualify(name), names)}
        self._trusted = {name for name in self._of_tests if is_covered(_qualify(name), tests.trusted)}
        self._shared = guarded & self._trusted
        self._helpers = {name for name in guarded - self._shared if _qualify(name).replace("$", ".") in names}
        program = self._read.keys() - self._of_tests
        self._calls = {each for name in program for each in self._read[name].members}
        self._trusted_calls = {each for name in self._trusted for each in self._read[name].members}
        # Methods by their names alone, since a call may reach each method that overrides its target.
        callees: dict[str, set[str]] = defaultdict(set)
        for name in self._of_tests if self._shared else ():
            for owner, places in run_steps(read_lines(classes[name])).uses.items():
                for place in places if owner.replace(".", "/").encode() in self._of_tests else ():
                    callees[place.method].add(place.member)
        called = {each for owner, each in self._calls if owner in self._read}
        called.update(*(self._read[name].virtual for name in self._shared))  # the JDK may call these
        roots = (_qualify(each.partition(b":")[0]) for each in called)
        self._reached = set(find_closure(roots, callees.__getitem__))
        has_finalizer = any(b"finalize:()V" in self._read[name].virtual for name in program)
        self._has_threads = has_finalizer or any(
            _STARTS_THREAD.fullmatch(b".".join(each)) for each in self._calls | self._trusted_calls
        )
        self._watches = {name: self._list_watches(name) for name in self._shared}
        self._has_turns = any(self._watches.values())
        # The top-level classes of the tests that take an object from a guarded class, and may keep it.
        self._keepers = {
            name.partition(b"$")[0]
            for name in (self._of_tests - self._trusted if self._has_turns else ())
            for owner, signature in self._read[name].members
            if self._is_shared(owner) and _HAS_OBJECT.fullmatch(signature)
        }
        types = (
            each for name in self._helpers for each in (*self._list_ancestors(name), b"java/lang/Object")
        )
        self._results = tuple(b")L%b;" % each for each in types)
        ancestors = (each for name in program for each in self._list_ancestors(name))
        self._givers = self._read.keys() & ancestors if has_secrets else set()
        self._updated: set[tuple[bytes, bytes, str]] = set()

    def edit(self, name: bytes, data: bytes) -> bytes:
        """Return a class with its hooks."""
        is_watched = name not in self._of_tests and (self._has_turns or self._helpers)
        is_keeper = name.partition(b"$")[0] in self._keepers
        is_concerned = is_watched or is_keeper or name in self._helpers | self._shared
        owners = {owner for owner, _ in self._read[name].members}
        may_receive = name in self._of_tests and not self._givers.isdisjoint(owners)
        if not (is_concerned or may_receive or any(map(self._is_shared, owners))):
            return data
        return run_steps(insert_hooks(data, lambda _: None, at_code=lambda at: self._choose(name, at)))

    def _choose(self, name: bytes, at: Instruction) -> list[Hook]:
        method = at.method.partition(b":")[0].decode(errors="replace")
        is_of_program = name not in self._of_tests
        hooks = []
        if self._has_turns and is_of_program and at.offset == 0:
            hooks.append(_call(b"startComparison" if at.method in _COMPARISONS else b"startProgram"))
        if self._has_turns and is_of_program and at.opcode == _IRETURN and at.method in _COMPARISONS:
            hooks.append(_call(b"endComparison"))
        is_of_test = not is_of_program and name not in self._trusted
        if self._has_turns and is_of_test and self._may_use_content(name, at):
            hooks.append(_call(b"startTests"))
        if at.opcode == _ARETURN and is_of_program and at.method.endswith(self._results):
            hooks.append(_GIVE)
        if not is_of_program and self._is_from_program(at):
            hooks.append(_RECEIVE)
        if at.opcode == _RETURN and method == "<clinit>":
            hooks += chain(*self._watches.get(name, {}).values())
        if at.offset == 0 and name in self._helpers:
            if method == "<init>":
                hooks += self._guard(b"create", _qualify(name, b"this"))
                if trusted := " ".join(_qualify(each) for each in sorted(self._trusted) if b"$" not in each):
                    hooks.append(_call(b"trust", trusted))
            elif at.method in self._read[name].virtual and self._is_called(name, at):
                hooks += self._guard(b"enter", _qualify(name, at.method))
        if at.member and (field := self._find_field(at.member)):
            if at.opcode == _GETSTATIC and not is_of_program:
                self._updated.add((name, at.method, field))
            if at.opcode == _PUTSTATIC:
                hooks += self._guard_assignment(name, at, field)
        return hooks

    def _guard_assignment(self, name: bytes, at: Instruction, field: str) -> list[Hook]:
        method = at.method.partition(b":")[0].decode(errors="replace")
        hooks = [
            hook
            for owner, watches in self._watches.items()
            if field in watches and b"<clinit>:()V" not in self._read[owner].static
            for hook in watches[field]
        ]
        # A constructor of the tests only counts or numbers its objects.
        if name not in self._of_tests or (method in self._reached and not method.startswith("<")):
            hooks += self._guard(b"assign", field + _INDIRECTLY * ((name, at.method, field) in self._updated))
        return hooks

    def _guard(self, method: bytes, member: str) -> list[Hook]:
        return [] if is_covered(member, self._allowed) else [_call(method, member)]

    def _list_watches(self, name: bytes) -> dict[str, list[Hook]]:
        """Return the hooks for each field of a class whose content the program must not change."""
        fields = (_qualify(name, each) for each in self._read[name].static if _MAY_HAVE_PARTS.fullmatch(each))
        return {field: self._watch(field) for field in sorted(fields) if not is_covered(field, self._allowed)}

    def _watch(self, field: str) -> list[Hook]:
        hooks = [_call(b"expectThreads")] if self._has_threads else []
        if is_covered(field + UNCHECKED, self._allowed):
            hooks.append(_call(b"allowUnchecked", field))
        is_filled = is_covered(field + _INDIRECTLY, self._allowed)
        return [*hooks, _call(b"watchFilled" if is_filled else b"watch", field)]

    def _may_use_content(self, name: bytes, at: Instruction) -> bool:
        """Whether an instruction of the tests may read or change the content of a guarded field."""
        if name.partition(b"$")[0] not in self._keepers:
            return bool(at.member and self._is_shared(at.member.owner))
        if at.member:
            return at.member.owner in self._of_tests or at.member.owner not in self._read
        return at.opcode in _ARRAY_ACCESSES

    def _is_from_program(self, at: Instruction) -> bool:
        """Whether an instruction gets an object from a member that the program has or may override."""
        if not at.member or at.member.owner not in self._givers or at.opcode in {_PUTSTATIC, _PUTFIELD}:
            return False
        owner, signature = at.member.owner, at.member.signature
        is_fixed = owner in self._of_tests and signature in self._read[owner].static
        return not is_fixed and bool(_HAS_OBJECT.fullmatch(signature))

    def _is_shared(self, name: bytes) -> bool:
        return not self._shared.isdisjoint(self._list_ancestors(name))

    def _is_called(self, name: bytes, at: Instruction) -> bool:
        """Whether the program may call a method of a helper. The JDK calls `toString` for it."""
        method = at.method.partition(b":")[0] + b":"
        calls = self._calls | self._trusted_calls
        owners = {owner for owner, signature in calls if signature.startswith(method)}
        ancestors = {*self._list_ancestors(name), b"java/lang/Object"}
        # The types above a class of the JDK or a jar are not known here.
        is_foreign = len(ancestors - self._read.keys()) > 1 and not owners <= self._read.keys()
        return method == b"toString:" or (method != b"<init>:" and (is_foreign or bool(owners & ancestors)))

    def _find_field(self, member: Member) -> str:
        """Return the qualified name of a static field of a guarded class; empty for any other member."""
        for owner in self._list_ancestors(member.owner) if b"(" not in member.signature else ():
            if owner in self._shared and member.signature in self._read[owner].static:
                return _qualify(owner, member.signature)
        return ""

    def _list_ancestors(self, name: bytes) -> list[bytes]:
        return list(
            find_closure([name], lambda each: self._read[each].supertypes if each in self._read else ())
        )
