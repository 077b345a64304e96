"""Reads what a class file refers to: classes, fields, methods, and the exceptions that it catches."""

from __future__ import annotations

import re
import struct
from collections.abc import Generator

import attrs

from cluster.java.compile.classfile import (
    INTERFACE,
    PRIVATE,
    STATIC,
    ByteCursor,
    MalformedClass,
    Pool,
    beginning,
    decode_text,
    run_steps,
)

TEXT_MAX = 512
"""Bytes that are kept of a text. Without a limit, many references to one long text take quadratic time."""
JDK_PACKAGES = tuple(
    b"%b/" % name
    for name in b"""java javax jdk sun com/sun com/oracle netscape org/graalvm org/ietf org/jcp org/w3c
        org/xml javacluster/internal javacluster/loops javacluster/stubs""".split()
)
"""Packages in which the JDK's class, or ours, is loaded even if the program has one of the same name."""
LOOP_WATCH = b"javacluster/loops/LoopWatch"
"""The class that the compiler's checks of loops use. These uses are not the program's, and are left out.

A source can name this class only by declaring it, and then gets no access to the real one (`loop_checks.py`).
"""
CLASS_DESCRIPTOR = re.compile(rb"\[*L([\w$]+/[\w$/]+);")
"""Also the only trace of an annotation, such as JUnit's `@Timeout`."""

_SURROGATE = 0xED
"""The first byte of each half of a supplementary character in a class file."""
_ANNOTATIONS = re.compile(rb"Runtime(Visible|Invisible)(Parameter|Type|)Annotations")
_OF_VARIABLES = (0x40, 0x41)
_TARGET_BYTES = {
    **dict.fromkeys((0x13, 0x14, 0x15), 0),
    **dict.fromkeys((0x00, 0x01, 0x16), 1),
    **dict.fromkeys((0x10, 0x11, 0x12, 0x17, *range(0x42, 0x47)), 2),
    **dict.fromkeys(range(0x47, 0x4C), 3),
}
"""The size of a type annotation's target, by its kind (JVMS 4.7.20.1)."""

_STORE = rb"(?:[\x4b-\x4e]|\x3a.)"
_LOAD = rb"(?:[\x2a-\x2d]|\x19.)"
_SUPPRESS = _STORE + _LOAD + _LOAD + rb"\xb6.." + _LOAD + rb"\xbf"
_CLOSE = _STORE + rb"(?:" + _LOAD + rb"\xc6..)?" + _LOAD + rb"(?:\xb6..|\xb9....)\xa7.." + _SUPPRESS
_WRAP = _STORE + rb"\xbb..\x59" + _LOAD + rb"\xb6.." + _LOAD + rb"\xb7..\xbf"
_SWITCH_OFF = re.compile(_STORE + rb"\x04\xb3(..)", re.DOTALL)
"""Bytecode of the handler in a loop's check, which sets a field of `LOOP_WATCH` to true."""
_RETHROWS = re.compile(b"|".join((_SUPPRESS, _CLOSE, _WRAP)), re.DOTALL)
"""Bytecode of the `Throwable` handlers that javac generates, all of which end in `athrow`: two for
try-with-resources (JLS 14.20.3.1), and one that wraps a record pattern's failure in `MatchException`."""


@attrs.frozen
class References:
    """The references of one class. Class names have slashes, and are in standard UTF-8.

    Attributes:
        supertypes: its superclass and its interfaces.
        classes: all class constants, including array types.
        members: the class and `name:descriptor` of each field and method that it uses, also by method handle.
        caught: the exceptions that it catches, except in handlers that javac generated.
        texts: all names, descriptors and string literals.
        invisible: the descriptors of its annotations that do not exist at run time.
        visible: those of its other annotations, and of the types in their values and in its defaults.
        superclass: empty for an interface.
        declared: `name:descriptor` of its own fields and methods.
        virtual: those of them that are neither private nor static.
        static: those of them that are static.
    """

    name: bytes
    supertypes: set[bytes]
    classes: set[bytes]
    members: set[tuple[bytes, bytes]]
    caught: set[bytes]
    texts: set[bytes]
    invisible: set[bytes] = attrs.Factory(set)
    visible: set[bytes] = attrs.Factory(set)
    superclass: bytes = b""
    declared: set[bytes] = attrs.Factory(set)
    virtual: set[bytes] = attrs.Factory(set)
    static: set[bytes] = attrs.Factory(set)


def read_references(data: bytes) -> Generator[None, None, References]:
    """Read a class file in steps of about a millisecond.

    Raises:
        MalformedClass: the bytes are no class file, or a class name has more than `TEXT_MAX` bytes.
    """
    try:
        return (yield from _read(ByteCursor(data), Pool()))
    except KeyError:
        raise MalformedClass("no such constant") from None


def read_superclass(data: bytes) -> str:
    """Return the internal name of a class's superclass, without pauses.

    Raises:
        MalformedClass: the bytes are no class file, or one without a superclass.
    """
    cursor = ByteCursor(data)
    pool = Pool()
    run_steps(beginning(cursor, pool))
    cursor.take(4)
    return pool.class_name(cursor.u2()).replace(".", "/")


def _read(cursor: ByteCursor, pool: Pool) -> Generator[None, None, References]:
    yield from beginning(cursor, pool)
    texts: dict[int, bytes] = {}
    for index, text in pool.texts.items():
        standard = decode_text(text).encode(errors="surrogatepass") if _SURROGATE in text else text
        texts[index] = standard[:TEXT_MAX]
        if cursor.pauses():
            yield
    classes: dict[int, bytes] = {}
    for index, name in pool.classes.items():
        if len(pool.texts[name]) > TEXT_MAX:
            raise MalformedClass("class name too long")
        classes[index] = texts[name]
        if cursor.pauses():
            yield
    flags, this, superclass = struct.unpack(">HHH", cursor.take(6))
    found = References(classes[this], set(), set(classes.values()), set(), set(), set(texts.values()))
    if superclass and not flags & INTERFACE:
        found = attrs.evolve(found, superclass=classes[superclass])
    of_watch = set()
    for index, (owner, signature) in pool.members.items():
        name, descriptor = pool.signatures[signature]
        if classes[owner] == LOOP_WATCH:
            of_watch.add(index.to_bytes(2))
        else:
            found.members.add((classes[owner], b"%b:%b" % (texts[name], texts[descriptor])))
        if cursor.pauses():
            yield
    if superclass:
        found.supertypes.add(classes[superclass])
    for _ in range(cursor.u2()):
        found.supertypes.add(classes[cursor.u2()])
        if cursor.pauses():
            yield
    for _table in ("fields", "methods"):
        for _ in range(cursor.u2()):
            yield from _read_handlers(cursor, texts, classes, of_watch, found)
    for _ in range(cursor.u2()):
        attribute = texts[cursor.u2()]
        body = ByteCursor(cursor.take(cursor.u4()))
        yield from _read_annotations(attribute, body, texts, found)
    return found


def _read_annotations(
    name: bytes, body: ByteCursor, texts: dict[int, bytes], found: References
) -> Generator[None, None, None]:
    """Add the annotations of an attribute (JVMS 4.7.16 to 4.7.22)."""
    if name == b"AnnotationDefault":
        yield from _read_values(body, [False], texts, found.visible)
    if not (kind := _ANNOTATIONS.fullmatch(name)):
        return
    annotations = found.visible if kind[1] == b"Visible" else found.invisible
    values = found.visible if kind[1] == b"Visible" else set()
    for _ in range(body.u1() if kind[2] == b"Parameter" else 1):
        for _ in range(body.u2()):
            if kind[2] == b"Type":
                target = body.u1()
                body.take(6 * body.u2() if target in _OF_VARIABLES else _TARGET_BYTES[target])
                body.take(2 * body.u1())
            annotations.add(texts[body.u2()])
            yield from _read_values(body, [True] * body.u2(), texts, values)


def _read_values(
    body: ByteCursor, pending: list[bool], texts: dict[int, bytes], types: set[bytes]
) -> Generator[None, None, None]:
    """Add the descriptors in an annotation's values to `types`, without recursion (JVMS 4.7.16.1).

    Args:
        pending: for each value, whether its name precedes it.
    """
    while pending:
        body.take(2 if pending.pop() else 0)
        tag = body.take(1)
        number = body.u2()
        if tag in b"ce@" and (descriptor := texts[number].lstrip(b"[")).startswith(b"L"):
            types.add(descriptor)
        if tag in b"e@":
            number = body.u2()
        if tag in b"@[":
            pending += [tag == b"@"] * number
        if len(pending) > body.size:
            raise MalformedClass("truncated")
        if body.pauses():
            yield


def _read_handlers(
    cursor: ByteCursor,
    texts: dict[int, bytes],
    classes: dict[int, bytes],
    of_watch: set[bytes],
    found: References,
) -> Generator[None, None, None]:
    """Read one field or method, and add its exception handlers to `found` (JVMS 4.7.3).

    `of_watch` has the operands that refer to a member of `LOOP_WATCH`.
    """
    flags, member, descriptor = struct.unpack(">HHH", cursor.take(6))
    signature = b"%b:%b" % (texts[member], texts[descriptor])
    found.declared.add(signature)
    if not flags & (PRIVATE | STATIC):
        found.virtual.add(signature)
    elif flags & STATIC:
        found.static.add(signature)
    if cursor.pauses():
        yield
    for _ in range(cursor.u2()):
        name = texts[cursor.u2()]
        body = ByteCursor(cursor.take(cursor.u4()))
        if cursor.pauses():
            yield
        yield from _read_annotations(name, body, texts, found)
        if name != b"Code":
            continue
        body.take(4)
        code = body.take(body.u4())
        for handler, exception in struct.iter_unpack(">4xHH", body.take(8 * body.u2())):
            switch_off = _SWITCH_OFF.match(code, handler)
            is_of_check = switch_off is not None and switch_off[1] in of_watch
            if exception and not is_of_check and not _RETHROWS.match(code, handler):
                found.caught.add(classes[exception])
            if cursor.pauses():
                yield
        for _ in range(body.u2()):
            yield from _read_annotations(texts[body.u2()], ByteCursor(body.take(body.u4())), texts, found)
