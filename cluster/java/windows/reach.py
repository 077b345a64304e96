"""Finds the classes that a program can reach from its main class.

A folder of a textbook has many programs, and a jar has many classes: only the reached ones say what a program
needs.
"""

from __future__ import annotations

from collections.abc import Callable, Mapping

import attrs

from cluster.java.compile.bytecode import Member
from cluster.java.compile.classfile import MalformedClass, run_steps
from cluster.java.compile.references import JDK_PACKAGES, References, read_references
from cluster.limits import MIB

JAR_BYTES_MAX = MIB
"""Class files that are read from jars, the nearest first."""

_LOADERS = (b"forName:", b"loadClass:", b"load:(Ljava/lang/Class;")
"""Methods that load a class which no class file names."""

ReadClass = Callable[[str], bytes | None]
"""Returns the class file with an internal name from a job's jars, if they have it."""


@attrs.frozen
class ReachedClass:
    data: bytes
    references: References
    is_in_jar: bool

    def uses(self, is_wanted: Callable[[Member], bool]) -> bool:
        return any(is_wanted(Member(*member)) for member in self.references.members)


def find_reached(
    main: bytes, classes: Mapping[str, bytes], read_from_jars: ReadClass
) -> dict[bytes, ReachedClass]:
    """Return the reached classes by internal name; blocks. The JVM reports missing and malformed ones."""
    own = {name.encode(errors="replace"): data for name, data in classes.items()}
    loadable = set(own)
    reached = {}
    pending = [main]
    seen = {main}
    jar_bytes = 0
    for name in pending:
        data = own.get(name)
        if data is None and jar_bytes < JAR_BYTES_MAX and not name.startswith((b"[", *JDK_PACKAGES)):
            data = read_from_jars(name.decode(errors="replace"))
            jar_bytes += len(data or b"")
        try:
            references = run_steps(read_references(data or b""))
        except MalformedClass:
            named = set()
        else:
            reached[name] = ReachedClass(data or b"", references, name not in own)
            named = set(references.classes)
        if _may_load_any(name, main, reached.get(name)):
            named |= loadable
            loadable = set()
        pending += sorted(named - seen)
        seen |= named
    return reached


def _may_load_any(name: bytes, main: bytes, found: ReachedClass | None) -> bool:
    if found is None or found.is_in_jar:
        return name == main  # a library's launcher gets the program's class as an argument
    return found.uses(
        lambda member: member.owner.startswith(b"java/") and member.signature.startswith(_LOADERS)
    )
