"""The source lines of a class file: finds those with uses, and renumbers all (JVMS 4.7.12 and chapter 6)."""

from __future__ import annotations

import struct
from bisect import bisect_right
from collections.abc import Callable, Generator, Iterator

import attrs

from cluster.java.compile.bytecode import list_targets, split_code
from cluster.java.compile.classfile import (
    ByteCursor,
    MalformedClass,
    Pool,
    beginning,
    read_attributes,
    read_bootstraps,
    run_steps,
)

_LDC = 0x12
_LDC_W = 0x13
_GETSTATIC = 0xB2
_WITH_CONSTANT = frozenset({_LDC_W, 0x14, *range(0xB2, 0xBC), 0xBD, 0xC0, 0xC1, 0xC5})
"""Instructions whose first two operand bytes are an index of the constant pool."""
_Constant = tuple[int, str, int, int, int, int]
"""Line, method and index of a use, `Place.literals`, and the indices for `Place.text` and `Place.field`."""


@attrs.frozen
class Place:
    """A line of a method with an instruction that uses a class, or this member of it.

    `literals` counts the instruction's last arguments that are constants on every path, and `text` is the
    last of them, if that is a string. `field` is the static field that is the last argument on every path,
    such as `java.lang.System.err`.
    """

    line: int
    method: str
    member: str = ""
    descriptor: str = ""
    literals: int = 0
    text: str = ""
    field: str = ""


@attrs.frozen
class Lines:
    """The lines of a class.

    Attributes:
        first: the class's first line with code, for uses outside of code; 0 if it has none.
        uses: by the name of the class that is used, in the order of the lines.
        methods: the first line with code of each method, by name.
    """

    first: int
    uses: dict[str, list[Place]]
    methods: dict[str, int]


def read_lines(data: bytes) -> Generator[None, None, Lines]:
    """Read a class file in steps of about a millisecond; class names have dots.

    Raises:
        MalformedClass: the bytes are no class file.
    """
    try:
        return (yield from _read(ByteCursor(data), Pool()))
    except (KeyError, IndexError, struct.error):
        raise MalformedClass("no such constant or instruction") from None


def renumber_lines(data: bytes, translate: Callable[[int], int]) -> bytes:
    """Return a small class file with other numbers in its stack traces.

    Raises:
        MalformedClass: the bytes are no class file.
    """
    cursor = ByteCursor(data)
    pool = Pool()
    run_steps(beginning(cursor, pool))
    cursor.take(6)
    cursor.take(2 * cursor.u2())
    changed = bytearray(data)
    for _table in ("fields", "methods"):
        for _ in range(cursor.u2()):
            cursor.take(6)
            for _code in _enter_attributes(cursor, pool, "Code"):
                cursor.take(4)
                cursor.take(cursor.u4())
                cursor.take(8 * cursor.u2())
                for _lines in _enter_attributes(cursor, pool, "LineNumberTable"):
                    for _ in range(cursor.u2()):
                        cursor.take(2)
                        struct.pack_into(">H", changed, cursor.position, translate(cursor.u2()))
    return bytes(changed)


def _enter_attributes(cursor: ByteCursor, pool: Pool, wanted: str) -> Iterator[None]:
    """Yield at the body of each attribute with this name, which the caller must read; skip the others."""
    for _ in range(cursor.u2()):
        name = pool.text(cursor.u2())
        size = cursor.u4()
        if name == wanted:
            yield
        else:
            cursor.take(size)


def _read(cursor: ByteCursor, pool: Pool) -> Generator[None, None, Lines]:
    yield from beginning(cursor, pool)
    cursor.take(6)
    cursor.take(2 * cursor.u2())
    constants: set[_Constant] = set()
    methods: dict[str, int] = {}
    for _table in ("fields", "methods"):
        for _ in range(cursor.u2()):
            _, name, _ = struct.unpack(">HHH", cursor.take(6))
            for _, body in (yield from read_attributes(cursor, pool, ("Code",))):
                method = pool.text(name)
                methods.setdefault(method, (yield from _read_code(body, pool, method, constants)))
    bootstraps = yield from read_bootstraps(cursor, pool)
    uses: dict[str, list[Place]] = {}
    for line, method, index, preceding, last, field_index in sorted(constants):
        arguments = bootstraps[pool.call_sites[index]] if index in pool.call_sites else [index]
        literals = preceding if index in pool.members else 0
        text = pool.text(pool.strings[last]) if literals and last in pool.strings else ""
        field = _name_field(pool, field_index) if field_index and index in pool.members else ""
        for constant in arguments:
            owner = pool.handles.get(constant, constant)
            member = ("", "")
            if owner in pool.members:
                owner, signature = pool.members[owner]
                member = (pool.text(pool.signatures[signature][0]), pool.text(pool.signatures[signature][1]))
            if owner in pool.classes:
                uses.setdefault(pool.class_name(owner), []).append(
                    Place(line, method, *member, literals, text, field)
                )
            if cursor.pauses():
                yield
    return Lines(min(methods.values(), default=0), uses, methods)


def _name_field(pool: Pool, index: int) -> str:
    owner, signature = pool.members[index]
    return f"{pool.class_name(owner)}.{pool.text(pool.signatures[signature][0])}"


def _read_code(
    body: ByteCursor, pool: Pool, method: str, constants: set[_Constant]
) -> Generator[None, None, int]:
    """Add each use of a constant; return the first line."""
    body.take(4)
    code = body.take(body.u4())
    body.take(8 * body.u2())
    table = [(0, 0)]
    for _, entries in (yield from read_attributes(body, pool, ("LineNumberTable",))):
        table += struct.iter_unpack(">HH", entries.take(4 * entries.u2()))
    table.sort()
    literals = last = field = 0
    targets = set()  # javac jumps backwards only between statements
    for offset, instruction in split_code(code):
        opcode = instruction[0]
        if offset in targets:
            literals = field = 0
        targets.update(list_targets(instruction, offset))
        if opcode == _LDC or opcode in _WITH_CONSTANT:
            index = int.from_bytes(instruction[1:3])
            line = table[bisect_right(table, offset, key=lambda entry: entry[0]) - 1][1]
            constants.add((line, method, index, literals, last if literals else 0, field))
            last = index
        literals = literals + 1 if opcode in {_LDC, _LDC_W} else 0
        field = last if opcode == _GETSTATIC else 0
        if body.pauses():
            yield
    return min((line for _, line in table[1:]), default=0)
