"""Decides whether a class can start: by the rules of the `java` launcher, or with `public String run()`.

Before Java 25, `java` needs a `public static void main(String[])`, which the class may inherit. Since then
(JLS 12.1.4), `main` may lack `public`, `static` or its parameter, and may be an interface's default method.
`Link.java` repeats the search in the program's JVM. `tests/engine/test_launcher_rules.py` compares both with
the real launcher.
"""

from __future__ import annotations

from collections import deque
from collections.abc import Iterator
from itertools import islice
from typing import NamedTuple

from cluster.java.compile.classfile import ABSTRACT, INTERFACE, PRIVATE, PUBLIC, STATIC, ClassFile, Method

RUN = "run"
MAIN = "main"

SHORT_FORMS = 25
"""First JDK release with `void main()`, static or not (JEP 512); before it, these forms were a preview."""
_SHORT_PREVIEW = 21
"""First JDK release with that preview (JEP 445)."""

WITH_ARGUMENTS = "([Ljava/lang/String;)"
WITHOUT_ARGUMENTS = "()"

_JDK_PACKAGES = ("java.", "javax.")
"""Packages whose classes pass on no `main`."""

_SUPERTYPES_MAX = 100
"""Maximum number of superclasses, and of interfaces, in which a method is looked for."""


class MainMethod(NamedTuple):
    """A `main`, and the class or interface that declares it."""

    owner: ClassFile
    method: Method


class _Declared(NamedTuple):
    """The methods of one class that matter here. They are picked out once, since a class may have 65,535.

    Attributes:
        mains: the methods called `main`, by the parameters in their descriptors.
    """

    mains: dict[str, Method]
    has_run: bool


class Hierarchy:
    """The classes of a program, with what each inherits.

    Args:
        jdk: the release of the JDK that starts the program; 0 for the release of its class files.
    """

    def __init__(self, jdk: int = 0) -> None:
        self.classes: dict[str, ClassFile] = {}
        self._declared: dict[str, _Declared] = {}
        self._jdk = jdk

    def add(self, found: ClassFile) -> None:
        """Add a class, unless there is one of that name."""
        if self.classes.setdefault(found.name, found) is found:
            mains = {_get_parameters(each): each for each in found.methods if each.name == MAIN}
            self._declared[found.name] = _Declared(mains, any(map(is_run, found.methods)))

    def get_jdk(self, found: ClassFile) -> int:
        return self._jdk or found.release

    def allows_short_forms(self, found: ClassFile) -> bool:
        return self.get_jdk(found) >= (_SHORT_PREVIEW if found.previews else SHORT_FORMS)

    def find_main(self, found: ClassFile) -> MainMethod | None:
        """Return the `main` that `java` would start for this class; None if `java` would refuse."""
        main = self.select_main(found)
        return main if main and (main.method.flags & STATIC or is_instantiable(found)) else None

    def select_main(self, found: ClassFile) -> MainMethod | None:
        """Return the `main` that `java` selects. If that needs an object, `java` tries no other one."""
        public = self._look_up(found, WITH_ARGUMENTS, PUBLIC)
        if not self.allows_short_forms(found):
            return public if public and _is_valid(public) and public.method.flags & STATIC else None
        candidates = (public or self._look_up(found, WITH_ARGUMENTS), self._look_up(found, WITHOUT_ARGUMENTS))
        return next((each for each in candidates if each and _is_valid(each)), None)

    def mentions_main(self, found: ClassFile) -> bool:
        """Whether a class declares or inherits any method called `main`, even one that can't start."""
        return any(self._declared[each.name].mains for each in self._list_superclasses(found))

    def may_inherit_from_jar(self, found: ClassFile) -> bool:
        """Whether a superclass is neither the program's nor the JDK's. Only the JVM reads such a class."""
        *_, last = self._list_superclasses(found)
        return bool(last.superclass) and not last.superclass.startswith(_JDK_PACKAGES)

    def can_run(self, found: ClassFile) -> bool:
        """Whether a class has `public String run()`, and a public constructor without parameters."""
        has_run = any(self._declared[each.name].has_run for each in self._list_superclasses(found))
        return has_run and is_instantiable(found, PUBLIC)

    def _look_up(self, found: ClassFile, parameters: str, flags: int = 0) -> MainMethod | None:
        """Find the nearest `main` with these parameters and flags. Superclasses come before interfaces."""
        superclasses = [*self._list_superclasses(found)]
        for owner in (*superclasses, *islice(self._list_interfaces(superclasses), _SUPERTYPES_MAX)):
            method = self._declared[owner.name].mains.get(parameters)
            if method is None or method.flags & flags != flags:
                continue
            # The static methods of an interface are not inherited.
            if owner is found or not (owner.flags & INTERFACE and method.flags & STATIC):
                return MainMethod(owner, method)
        return None

    def _list_superclasses(self, found: ClassFile) -> Iterator[ClassFile]:
        """Yield the class itself, and those of its superclasses that belong to the program."""
        for _ in range(_SUPERTYPES_MAX):
            yield found
            if found.superclass not in self.classes:
                return
            found = self.classes[found.superclass]

    def _list_interfaces(self, classes: list[ClassFile]) -> Iterator[ClassFile]:
        waiting = deque(classes)
        seen = set()
        while waiting:
            for name in waiting.popleft().interfaces[:_SUPERTYPES_MAX]:
                if name in self.classes and name not in seen:
                    seen.add(name)
                    waiting.append(self.classes[name])
                    yield self.classes[name]


def is_run(method: Method) -> bool:
    """Whether a method is `public String run()`."""
    fits = (method.name, method.descriptor) == (RUN, "()Ljava/lang/String;")
    return fits and method.flags & (PUBLIC | STATIC) == PUBLIC


def is_instantiable(found: ClassFile, flags: int = 0) -> bool:
    """Whether a class is concrete, and has a non-private constructor with these flags and no parameters."""
    return not found.flags & (ABSTRACT | INTERFACE) and any(
        (each.name, each.descriptor) == ("<init>", "()V") and each.flags & (flags | PRIVATE) == flags
        for each in found.methods
    )


def _get_parameters(method: Method) -> str:
    return method.descriptor[: method.descriptor.find(")") + 1]


def _is_valid(main: MainMethod) -> bool:
    return main.method.descriptor.endswith(")V") and not main.method.flags & PRIVATE
