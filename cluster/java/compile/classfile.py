"""Parser for class files, which reads just enough to find a program's entry point, and parts for others.

The class files come from a compiler that has read hostile sources, so every count and length is checked
against the bytes that are there, and the only exception raised is `MalformedClass`. Layout: The Java Virtual
Machine Specification, chapter 4.
"""

from __future__ import annotations

import struct
from collections.abc import Generator, Iterable
from typing import TypeVar

import attrs

CLASS_BYTES_MAX = 8 * 1024 * 1024
"""Maximum size of a class file; javac's limits (64 KiB a method, 65,535 constants) keep real ones smaller."""

_MAGIC = 0xCAFEBABE
_BEFORE_JAVA_1 = 44
"""Difference between a class file's major version and its JDK's release: JDK 17 writes version 61."""
_PREVIEWS = 0xFFFF
"""Minor version of a class file that uses preview features (JEP 12)."""
_UTF8 = 1
_CLASS = 7
_STRING = 8
_MEMBERS = frozenset({9, 10, 11})
"""Tags of references to fields, methods and interface methods."""
_NAME_AND_TYPE = 12
_METHOD_HANDLE = 15
_INVOKE_DYNAMIC = 18
_WIDE = frozenset({5, 6})
"""Tags of Long and Double constants, each of which takes two indices of the constant pool."""
_CONSTANT_BYTES = {3: 4, 4: 4, 5: 8, 6: 8, 7: 2, 8: 2, 9: 4, 10: 4, 11: 4, 12: 4, 15: 3, 16: 2, 17: 4, 18: 4}
_CONSTANT_BYTES |= {19: 2, 20: 2}

_unpack_pair = struct.Struct(">HH").unpack_from

_NAMED = frozenset({b"run", b"main", b"Run", b"Main", b"<init>"})
"""Names of the methods that decide whether a class is an entry point, and of those meant to be one."""
_STEP = 1024
"""Fields, methods or attributes read between two yields, about a millisecond; of constants, eight times as
many. Compilers write a few attributes for each method, but a class file that came beside a program may have
65,535."""

PUBLIC = 0x0001
PRIVATE = 0x0002
STATIC = 0x0008
INTERFACE = 0x0200
ABSTRACT = 0x0400

T = TypeVar("T")


class MalformedClass(ValueError):
    """The bytes are not a class file that a Java virtual machine would take."""


@attrs.frozen
class Method:
    """A method as declared: its access flags, name and descriptor."""

    flags: int
    name: str
    descriptor: str


@attrs.frozen
class ClassFile:
    """The parts of a class file that the entry point rules use.

    Attributes:
        name: binary name with dots, such as `demo.Main` or `Main$Inner`.
        superclass: binary name of its superclass; empty for `java.lang.Object`.
        flags: access flags.
        nested: whether it is declared inside another class.
        methods: those called `run`, `main` (or `Run`, `Main`) or `<init>`, in the order of the file.
        release: the JDK release that the file's version stands for: 17, 25, ...
        source: name of the source file, without folders; empty where the class file does not say.
        previews: whether it uses preview features of that release.
        interfaces: binary names of the interfaces that it implements or extends directly.
    """

    name: str
    superclass: str
    flags: int
    nested: bool
    methods: tuple[Method, ...]
    release: int = 0
    source: str = ""
    previews: bool = False
    interfaces: tuple[str, ...] = ()


class ByteCursor:
    """A cursor over bytes that refuses to run past their end."""

    def __init__(self, data: bytes) -> None:
        self.data = data
        self._at = 0
        self._parts = 0

    @property
    def size(self) -> int:
        return len(self.data)

    @property
    def position(self) -> int:
        """Number of the bytes that were read."""
        return self._at

    def pauses(self) -> bool:
        """Count one more part of the file; return whether the node should do other work before the next."""
        self._parts += 1
        return self._parts % _STEP == 0

    def take(self, count: int) -> bytes:
        end = self._at + count
        if end > len(self.data):
            raise MalformedClass("truncated")
        piece = self.data[self._at : end]
        self._at = end
        return piece

    def u1(self) -> int:
        """Read one byte."""
        return self.take(1)[0]

    def u2(self) -> int:
        """Read two bytes."""
        at = self._at
        if at + 2 > len(self.data):
            raise MalformedClass("truncated")
        self._at = at + 2
        return self.data[at] << 8 | self.data[at + 1]

    def u4(self) -> int:
        """Read four bytes."""
        return int.from_bytes(self.take(4), "big")


class Pool:
    """The constant pool: texts, class names and references to members are kept.

    Each text is decoded only once, however often the class file refers to it: one text of 64 KiB can be the
    name of each of 65,535 methods.
    """

    def __init__(self) -> None:
        self.texts: dict[int, bytes] = {}
        self.classes: dict[int, int] = {}
        self.strings: dict[int, int] = {}
        self.members: dict[int, tuple[int, int]] = {}
        self.member_offsets: dict[int, int] = {}
        self.handles: dict[int, int] = {}
        self.call_sites: dict[int, int] = {}
        self.call_signatures: dict[int, int] = {}
        self.signatures: dict[int, tuple[int, int]] = {}
        self._decoded: dict[int, str] = {}
        self._names: dict[int, str] = {}

    def reading(self, cursor: ByteCursor) -> Generator[None, None, None]:
        """Read the pool from `cursor`, in steps."""
        count = cursor.u2()
        index = 1
        while index < count:
            try:
                index = self._read_constants(cursor, index, min(count, index + 8 * _STEP))
            except (IndexError, struct.error):
                raise MalformedClass("truncated") from None
            if index < count:
                yield

    def _read_constants(self, cursor: ByteCursor, index: int, stop: int) -> int:
        """Read up to the index `stop`; return the next one. Calls of the cursor would triple the time."""
        data = cursor.data
        at = cursor.position
        while index < stop:
            tag = data[at]
            body = at + 1
            if tag == _UTF8:
                at = body + 2 + (data[body] << 8 | data[body + 1])
                self.texts[index] = data[body + 2 : at]
                index += 1
                continue
            if tag in _MEMBERS:
                self.members[index] = _unpack_pair(data, body)
                self.member_offsets[index] = body
            elif tag == _NAME_AND_TYPE:
                self.signatures[index] = _unpack_pair(data, body)
            elif tag == _CLASS:
                self.classes[index] = data[body] << 8 | data[body + 1]
            elif tag == _STRING:
                self.strings[index] = data[body] << 8 | data[body + 1]
            elif tag == _METHOD_HANDLE:
                self.handles[index] = data[body + 1] << 8 | data[body + 2]
            elif tag == _INVOKE_DYNAMIC:
                self.call_sites[index], self.call_signatures[index] = _unpack_pair(data, body)
            elif tag not in _CONSTANT_BYTES:
                raise MalformedClass("unknown constant")
            at = body + _CONSTANT_BYTES[tag]
            index += 2 if tag in _WIDE else 1
        cursor.take(at - cursor.position)
        return index

    def text(self, index: int) -> str:
        if (known := self._decoded.get(index)) is not None:
            return known
        if index not in self.texts:
            raise MalformedClass("no such text")
        return self._decoded.setdefault(index, decode_text(self.texts[index]))

    def class_name(self, index: int) -> str:
        """Return the name, with dots, of the class with this number."""
        if index not in self.classes:
            raise MalformedClass("no such class")
        of = self.classes[index]  # cached by text: any number of class constants may share one
        if (known := self._names.get(of)) is not None:
            return known
        return self._names.setdefault(of, self.text(of).replace("/", "."))


def decode_text(data: bytes) -> str:
    """Decode Java's own UTF-8: NUL has two bytes, a supplementary character two surrogates of three bytes."""
    if data.isascii():
        return data.decode()
    try:
        text = data.replace(b"\xc0\x80", b"\x00").decode("utf-8", "surrogatepass")
        return text.encode("utf-16-be", "surrogatepass").decode("utf-16-be", "surrogatepass")
    except UnicodeDecodeError:
        raise MalformedClass("bad text") from None


def parse(data: bytes) -> ClassFile:
    """Read one class file.

    Raises:
        MalformedClass: the bytes are anything else.
    """
    return run_steps(parsing(data))


def run_steps(steps: Generator[None, None, T]) -> T:
    """Return the result of work that yields between steps, without pauses."""
    while True:
        try:
            next(steps)
        except StopIteration as end:
            result: T = end.value
            return result


def parsing(data: bytes) -> Generator[None, None, ClassFile]:
    """Do the work of `parse` in steps of about a millisecond: a class file can take a tenth of a second."""
    cursor = ByteCursor(data)
    pool = Pool()
    minor, major = yield from beginning(cursor, pool)
    flags = cursor.u2()
    this = pool.class_name(cursor.u2())
    superclass_index = cursor.u2()
    superclass = pool.class_name(superclass_index) if superclass_index else ""
    interfaces = []
    for _ in range(cursor.u2()):
        interfaces.append(pool.class_name(cursor.u2()))
        if cursor.pauses():
            yield
    for _ in range(cursor.u2()):
        cursor.take(6)
        yield from read_attributes(cursor, pool, ())
    methods: list[Method] = []
    for _ in range(cursor.u2()):
        method = yield from _method(cursor, pool)
        if method is not None:
            methods.append(method)
    release = max(major - _BEFORE_JAVA_1, 0)
    nested, source = yield from _class_attributes(cursor, pool, this)
    previews = minor == _PREVIEWS
    return ClassFile(this, superclass, flags, nested, (*methods,), release, source, previews, (*interfaces,))


def beginning(cursor: ByteCursor, pool: Pool) -> Generator[None, None, tuple[int, int]]:
    """Read up to the end of the constant pool; the result is the minor and the major version."""
    if cursor.size > CLASS_BYTES_MAX:
        raise MalformedClass("too large")
    if cursor.u4() != _MAGIC:
        raise MalformedClass("no class file")
    versions = cursor.u2(), cursor.u2()
    yield from pool.reading(cursor)
    return versions


def read_attributes(
    cursor: ByteCursor, pool: Pool, wanted: Iterable[str]
) -> Generator[None, None, list[tuple[str, ByteCursor]]]:
    """Read all attributes of a class, or of a field or a method; the result has those with these names."""
    found = []
    if cursor.pauses():
        yield
    for _ in range(cursor.u2()):
        index = cursor.u2()
        body = cursor.take(cursor.u4())
        if wanted and (name := pool.text(index)) in wanted:
            found.append((name, ByteCursor(body)))
        if cursor.pauses():
            yield
    return found


def read_bootstraps(cursor: ByteCursor, pool: Pool) -> Generator[None, None, list[list[int]]]:
    """Read the attributes of a class; the result has the constants that each bootstrap method gets."""
    bootstraps = []
    for _, body in (yield from read_attributes(cursor, pool, ("BootstrapMethods",))):
        for _ in range(body.u2()):
            body.u2()
            bootstraps.append([body.u2() for _ in range(body.u2())])
            if body.pauses():
                yield
    return bootstraps


def _method(cursor: ByteCursor, pool: Pool) -> Generator[None, None, Method | None]:
    """Read the next method; the result is None if its name is irrelevant for entry points."""
    flags, name, descriptor = struct.unpack(">HHH", cursor.take(6))
    yield from read_attributes(cursor, pool, ())
    if name not in pool.texts or descriptor not in pool.texts:
        raise MalformedClass("no such text")
    return Method(flags, pool.text(name), pool.text(descriptor)) if pool.texts[name] in _NAMED else None


def _class_attributes(cursor: ByteCursor, pool: Pool, this: str) -> Generator[None, None, tuple[bool, str]]:
    """Whether InnerClasses lists the class itself, and the name in SourceFile (JVMS 4.7.6 and 4.7.10).

    A class file has at most one of each.
    """
    nested = False
    source = ""
    seen: set[str] = set()
    for name, body in (yield from read_attributes(cursor, pool, ("InnerClasses", "SourceFile"))):
        if name in seen:
            raise MalformedClass(f"two attributes {name}")
        seen.add(name)
        if name == "SourceFile":
            source = pool.text(body.u2())
            continue
        for _ in range(body.u2()):
            nested = pool.class_name(body.u2()) == this or nested
            body.take(6)
            if body.pauses():
                yield
    return nested, source
