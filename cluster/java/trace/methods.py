"""Reads the methods of a class file with their debug information."""

from __future__ import annotations

import struct
from bisect import bisect_right
from collections.abc import Container, Iterator

import attrs

from cluster.java.compile.bytecode import read_frames, split_code
from cluster.java.compile.classfile import ByteCursor, Pool, read_attributes, run_steps

SYNTHETIC = 0x1000
_ENUM = 0x4000

RETURNS = range(0xAC, 0xB2)
INVOKES = range(0xB6, 0xBB)
INVOKEDYNAMIC = 0xBA
GOTOS = (0xA7, 0xC8)
SWITCHES = (0xAA, 0xAB)
ATHROW = 0xBF
NO_FALL_THROUGH = frozenset({*GOTOS, *SWITCHES, *RETURNS, ATHROW})
_LOAD = 0x15
_SHORT_LOAD = 0x1A
_STORE = 0x36
_SHORT_STORE = 0x3B
"""The first of five instructions with a slot as operand, and of twenty for the slots 0 to 3."""
_IINC = 0x84
_WIDE = 0xC4
_PUTSTATIC = 0xB3
_INVOKESPECIAL = 0xB7
_NEW = 0xBB
_GENERATED_STATICS = (b"$VALUES", b"$assertionsDisabled")
_GENERATED_VARIABLES = ("this$", "val$")
_DEFAULT_ENUM_CONSTRUCTOR_BYTES = 7


@attrs.frozen
class Variable:
    """A local variable, which has a value from the offset `start` to before `end`."""

    name: str
    descriptor: str
    slot: int
    start: int
    end: int


@attrs.frozen
class Handler:
    """A row of an exception table; `exception` is 0 for a `finally` block."""

    start: int
    end: int
    at: int
    exception: int


@attrs.frozen
class Segment:
    """Instructions with the same line and variables, from the offset `start` to the next segment.

    Attributes:
        variables: indices in `MethodCode.variables`.
    """

    start: int
    line: int
    variables: tuple[int, ...]


@attrs.frozen
class MethodCode:
    """A method with its `Code` attribute (JVMS 4.7.3).

    Attributes:
        instructions: by offset, in order.
        lines: the offset at which a line starts, and its number, in order.
        frames: the body of the `StackMapTable`.
    """

    flags: int
    name: str
    descriptor: str
    stack_max: int
    locals_max: int
    size: int
    instructions: dict[int, bytes]
    handlers: tuple[Handler, ...]
    lines: tuple[tuple[int, int], ...]
    variables: tuple[Variable, ...]
    frames: bytes

    def find_line(self, offset: int) -> int:
        return self.lines[max(bisect_right(self.lines, offset, key=lambda row: row[0]) - 1, 0)][1]

    def find_loaded_slot(self, offset: int) -> int | None:
        """Return the slot that the instruction at an offset reads, if it is a load."""
        return _find_slot(self.instructions[offset], range(_LOAD, _SHORT_LOAD), _SHORT_LOAD)

    def find_stored_slot(self, offset: int) -> int | None:
        """Return the slot that the instruction at an offset changes, if any."""
        return _find_slot(self.instructions[offset], (*range(_STORE, _SHORT_STORE), _IINC), _SHORT_STORE)


def _find_slot(instruction: bytes, opcodes: Container[int], first_short: int) -> int | None:
    if instruction[0] == _WIDE:
        return int.from_bytes(instruction[2:4]) if instruction[1] in opcodes else None
    if instruction[0] in opcodes:
        return instruction[1]
    short = instruction[0] - first_short
    return short % 4 if short in range(20) else None


def read_method(flags: int, name: str, descriptor: str, body: ByteCursor, pool: Pool) -> MethodCode:
    """Parse a `Code` attribute."""
    stack_max = body.u2()
    locals_max = body.u2()
    code = body.take(body.u4())
    handlers = tuple(Handler(*row) for row in struct.iter_unpack(">4H", body.take(8 * body.u2())))
    lines: dict[int, int] = {}
    variables: list[Variable] = []
    frames = bytes(2)
    wanted = ("LineNumberTable", "LocalVariableTable", "StackMapTable")
    for kind, table in run_steps(read_attributes(body, pool, wanted)):
        if kind == "LineNumberTable":
            lines.update(struct.iter_unpack(">2H", table.take(4 * table.u2())))
        elif kind == "LocalVariableTable":
            variables += _read_variables(table, pool)
        else:
            frames = table.take(table.size)
    variables.sort(key=lambda variable: variable.slot)
    return MethodCode(
        flags,
        name,
        descriptor,
        stack_max,
        locals_max,
        len(code),
        dict(split_code(code)),
        handlers,
        tuple(sorted(lines.items())),
        tuple(variables),
        frames,
    )


def _read_variables(table: ByteCursor, pool: Pool) -> Iterator[Variable]:
    for start, length, name, descriptor, slot in struct.iter_unpack(">5H", table.take(10 * table.u2())):
        if not pool.text(name).startswith(_GENERATED_VARIABLES):
            yield Variable(pool.text(name), pool.text(descriptor), slot, start, start + length)


def is_generated(method: MethodCode, class_flags: int, pool: Pool) -> bool:
    """Return whether javac added the method for its own purposes, so that its steps would only confuse."""
    if not method.lines or class_flags & SYNTHETIC:
        return True
    if method.flags & SYNTHETIC:
        return not method.name.startswith("lambda$")
    if method.name == "<clinit>":
        last = list(method.instructions.values())[-2:][0]
        return last[0] == _PUTSTATIC and get_member_name(last, pool) in _GENERATED_STATICS
    if not class_flags & _ENUM:
        return False
    if method.name == "<init>":
        return method.size == _DEFAULT_ENUM_CONSTRUCTOR_BYTES
    return (method.name, method.descriptor.partition(")")[0]) in {
        ("values", "("),
        ("valueOf", "(Ljava/lang/String;"),
    }


def get_member_name(instruction: bytes, pool: Pool) -> bytes:
    _owner, signature = pool.members[int.from_bytes(instruction[1:3])]
    return pool.texts[pool.signatures[signature][0]]


def find_body_start(method: MethodCode, pool: Pool) -> int:
    """Return the offset after a constructor's call of `super` or `this`; 0 for other methods.

    The verifier accepts no ordinary exception handler for the code before it.
    """
    if method.name != "<init>":
        return 0
    uninitialized = 1
    for at, instruction in method.instructions.items():
        if instruction[0] == _NEW:
            uninitialized += 1
        elif instruction[0] == _INVOKESPECIAL and get_member_name(instruction, pool) == b"<init>":
            uninitialized -= 1
            if not uninitialized:
                return at + len(instruction)
    return method.size


def list_value_offsets(method: MethodCode) -> set[int]:
    """Return the targets of jumps at which the operand stack has a value."""
    table = ByteCursor(method.frames)
    return {offset for offset, stack_size in read_frames(table, table.u2()) if stack_size}
