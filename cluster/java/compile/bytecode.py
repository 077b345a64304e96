"""Inserts calls of static methods into the code of a class file (JVMS 4.7.3).

Each hook adds a multiple of four bytes, so the padding of switch instructions stays as it is. Line numbers
and the names of local variables stay too, and with them stack traces and the messages of a
`NullPointerException`.
"""

from __future__ import annotations

import struct
from bisect import bisect_left
from collections.abc import Callable, Generator, Iterable, Iterator

import attrs

from cluster.java.compile.classfile import ByteCursor, MalformedClass, Pool, beginning
from cluster.java.compile.references import TEXT_MAX

NOP = 0x00
POP = 0x57
DUP = 0x59

HOOK_BYTES = 4
_POOL_COUNT_AT = 8
_LDC_W = 0x13
_INVOKESTATIC = 0xB8
_TABLESWITCH = 0xAA
_LOOKUPSWITCH = 0xAB
_WIDE = 0xC4
_IINC = 0x84
_USES_MEMBER = range(0xB2, 0xBA)
_SHORT_BRANCHES = frozenset({*range(0x99, 0xA9), 0xC6, 0xC7})
_LONG_BRANCHES = frozenset({0xC8, 0xC9})
_LENGTHS = {
    **dict.fromkeys((0x10, 0x12, *range(0x15, 0x1A), *range(0x36, 0x3B), 0xA9, 0xBC), 2),
    **dict.fromkeys((0x11, 0x13, 0x14, _IINC, *range(0xB2, 0xB9), 0xBB, 0xBD, 0xC0, 0xC1), 3),
    **dict.fromkeys(_SHORT_BRANCHES, 3),
    0xC5: 4,
    **dict.fromkeys((0xB9, 0xBA, *_LONG_BRANCHES), 5),
}
"""Bytes of the instructions that have operands of a fixed size (JVMS 6.5)."""
_SAME_WITH_ITEM = 64
_SAME_WITH_ITEM_EXTENDED = 247
_SAME_EXTENDED = 251
_FULL = 255
"""Kinds of stack map frames (JVMS 4.7.4)."""
_OBJECT = 7
_UNINITIALIZED = 8


@attrs.frozen
class Member:
    """A field or a method. `owner` has slashes, and `signature` is `name:descriptor`."""

    owner: bytes
    signature: bytes

    @classmethod
    def read(cls, pool: Pool, index: int) -> Member:
        """Return the member with this number; raises KeyError if the pool lacks a part of it."""
        owner, signature = pool.members[index]
        parts = (pool.texts[part][:TEXT_MAX] for part in pool.signatures[signature])
        return cls(pool.texts[pool.classes[owner]][:TEXT_MAX], b":".join(parts))


def _pad(code: bytes) -> bytes:
    return code + bytes(-len(code) % HOOK_BYTES)


@attrs.frozen
class Hook:
    """A call that is added to an instruction.

    Attributes:
        method: the static method that is called.
        opcode: an instruction without operands that comes first; `DUP` passes a copy of the top of the stack.
            `POP` comes last instead, and drops the method's result.
        follows: whether the method is called after the instruction.
        text: a string that is passed to the method, unless it is empty.
        gets_result: whether both `opcode` and the call come after the instruction.
        setup: instructions before all others, each of which adds at most two values to the stack.
    """

    method: Member
    opcode: int = NOP
    follows: bool = False
    text: bytes = b""
    gets_result: bool = False
    setup: bytes = attrs.field(default=b"", converter=_pad)

    @property
    def units(self) -> int:
        """The hook's size as a multiple of `HOOK_BYTES`."""
        return 1 + bool(self.text) + len(self.setup) // HOOK_BYTES


@attrs.frozen
class Instruction:
    """An instruction of the method with this `name:descriptor`, and the member that it uses."""

    method: bytes
    offset: int
    opcode: int
    member: Member | None


class CannotInsert(ValueError):
    """The class file is malformed, would exceed a limit of the format, or has a handle of a hooked member."""


def insert_hooks(
    data: bytes,
    at_member: Callable[[Member], Hook | None],
    at_handler: Callable[[bytes], Hook | None] = lambda _exception: None,
    at_code: Callable[[Instruction], list[Hook]] | None = None,
) -> Generator[None, None, bytes]:
    """Return the class file with hooks; yields between steps.

    Args:
        data: the class file.
        at_member: chooses the hook for all instructions that use a field or a method.
        at_handler: chooses the hook for the start of an exception's handlers. `finally` catches `Throwable`.
        at_code: chooses further hooks for each instruction.

    Raises:
        CannotInsert: the hooks can't be added to this class file.
    """
    try:
        return (yield from _Editor(data, at_handler, at_code).edit(at_member))
    except (MalformedClass, LookupError) as error:
        raise CannotInsert(str(error)) from None
    except struct.error:
        raise CannotInsert("a method or the class has no room for more code") from None


def redirect_members(
    data: bytes, is_moved: Callable[[Member], bool], owner: bytes
) -> Generator[None, None, bytes]:
    """Return the class file with another owner for these static members and handles; yields between steps.

    Raises:
        CannotInsert: the class file is malformed, or has no room for the owner's name.
    """
    cursor = ByteCursor(data)
    pool = Pool()
    try:
        yield from beginning(cursor, pool)
        constants = AddedConstants(data, cursor.position)
        owner_index = constants.add_class(owner)
        head = bytearray(constants.encode_head())
        for index, offset in pool.member_offsets.items():
            if is_moved(Member.read(pool, index)):
                struct.pack_into(">H", head, offset, owner_index)
            if cursor.pauses():
                yield
    except (MalformedClass, LookupError, struct.error) as error:
        raise CannotInsert(str(error)) from None
    return bytes(head) + data[cursor.position :]


class _Editor:
    """Copies a class file, and appends the hooks' constants to its pool."""

    def __init__(
        self,
        data: bytes,
        at_handler: Callable[[bytes], Hook | None],
        at_code: Callable[[Instruction], list[Hook]] | None,
    ) -> None:
        self._at_code = at_code
        self._method = b""
        self._data = data
        self._at_handler = at_handler
        self._cursor = ByteCursor(data)
        self._pool = Pool()
        self._member_hooks: dict[int, Hook] = {}
        self._constants: AddedConstants

    def edit(self, at_member: Callable[[Member], Hook | None]) -> Generator[None, None, bytes]:
        data = self._data
        cursor = self._cursor
        pool = self._pool
        yield from beginning(cursor, pool)
        copied = cursor.position
        self._constants = AddedConstants(data, copied)
        for index in pool.members:
            if hook := at_member(Member.read(pool, index)):
                self._member_hooks[index] = hook
            if cursor.pauses():
                yield
        if not self._member_hooks.keys().isdisjoint(pool.handles.values()):
            raise CannotInsert("a method handle would bypass a hook")
        cursor.take(6)
        cursor.take(2 * cursor.u2())
        rest = bytearray()
        for attribute in self._read_member_attributes():
            if attribute is not None and (code := (yield from self._edit_code(attribute))):
                rest += (
                    data[copied : cursor.position - len(attribute) - 4] + struct.pack(">I", len(code)) + code
                )
                copied = cursor.position
            if cursor.pauses():
                yield
        return b"".join((self._constants.encode_head(), rest, data[copied:]))

    def _get_class_name(self, index: int) -> bytes:
        return self._pool.texts[self._pool.classes[index]][:TEXT_MAX]

    def _read_member_attributes(self) -> Iterator[bytes | None]:
        """Yield the body of each `Code` attribute, and None for each other part of the fields and methods."""
        cursor = self._cursor
        for _table in ("fields", "methods"):
            for _ in range(cursor.u2()):
                _flags, *signature = struct.unpack(">HHH", cursor.take(6))
                self._method = b":".join(self._pool.texts[part][:TEXT_MAX] for part in signature)
                yield None
                for _ in range(cursor.u2()):
                    name = self._pool.texts[cursor.u2()]
                    body = cursor.take(cursor.u4())
                    yield body if name == b"Code" else None

    def _edit_code(self, attribute: bytes) -> Generator[None, None, bytes | None]:
        """Return a `Code` attribute with its hooks; None if it needs none."""
        body = ByteCursor(attribute)
        stack = body.u2()
        variables = body.u2()
        code = body.take(body.u4())
        handlers = list(struct.iter_unpack(">4H", body.take(8 * body.u2())))
        hooks = {}
        for _start, _end, at, exception in handlers:
            if hook := self._at_handler(
                self._get_class_name(exception) if exception else b"java/lang/Throwable"
            ):
                hooks[at] = [hook]
            if self._cursor.pauses():
                yield
        if not hooks and not self._member_hooks and not self._at_code:
            return None
        instructions = []
        for at, instruction in split_code(code):
            instructions.append((at, instruction))
            if added := self._choose_hooks(at, instruction):
                hooks.setdefault(at, []).extend(added)
            if self._cursor.pauses():
                yield
        if not hooks:
            return None
        places = (at for at, added in hooks.items() for hook in added for _ in range(hook.units))
        layout = Layout(sorted(places))
        stack += 1 + 2 * max(len(hook.setup) for added in hooks.values() for hook in added)
        edited = bytearray()
        for at, instruction in instructions:
            before, after = self._encode(hooks[at]) if at in hooks else (b"", b"")
            edited += before
            edited += layout.move_branches(instruction, at, len(edited)) + after
            if self._cursor.pauses():
                yield
        parts = [
            struct.pack(">HHxxH", stack, variables, len(edited)),
            bytes(edited),
            struct.pack(">H", len(handlers)),
        ]
        parts += (struct.pack(">4H", *map(layout.move, row[:3]), row[3]) for row in handlers)
        return b"".join(parts) + (yield from self._move_tables(body, layout))

    def _choose_hooks(self, offset: int, instruction: bytes) -> list[Hook]:
        index = int.from_bytes(instruction[1:3]) if instruction[0] in _USES_MEMBER else 0
        hooks = [self._member_hooks[index]] if index in self._member_hooks else []
        if self._at_code:
            member = Member.read(self._pool, index) if index else None
            hooks += self._at_code(Instruction(self._method, offset, instruction[0], member))
        return hooks

    def _move_tables(self, body: ByteCursor, layout: Layout) -> Generator[None, None, bytes]:
        """Return the attributes of a method's code, without those that a JVM does not need."""
        movers = {
            b"StackMapTable": layout.move_frames,
            b"LineNumberTable": layout.move_lines,
            b"LocalVariableTable": layout.move_variables,
        }
        kept = []
        for _ in range(body.u2()):
            name = body.u2()
            table = ByteCursor(body.take(body.u4()))
            if mover := movers.get(self._pool.texts[name]):
                count = table.u2()
                rows = bytearray(struct.pack(">H", count))
                for row in mover(table, count):
                    rows += row
                    if self._cursor.pauses():
                        yield
                kept.append(struct.pack(">HI", name, len(rows)) + rows)
            if self._cursor.pauses():
                yield
        return struct.pack(">H", len(kept)) + b"".join(kept)

    def _encode(self, hooks: list[Hook]) -> tuple[bytes, bytes]:
        """Return the code before an instruction, and the code after it."""
        before = after = b""
        for hook in hooks:
            opcode, call = bytes([hook.opcode]), self._constants.encode_call(hook.method)
            before += hook.setup
            if hook.text:
                before += struct.pack(">BHB", _LDC_W, self._constants.add_string(hook.text), NOP)
            if hook.gets_result:
                after += opcode + call
            elif hook.follows:
                before += opcode
                after += call
            else:
                before += call + opcode if hook.opcode == POP else opcode + call
        return before, after


class AddedConstants:
    """The constants that are appended to the pool of a class file (JVMS 4.4), which ends at `pool_end`."""

    def __init__(self, data: bytes, pool_end: int) -> None:
        self._head = data[:pool_end]
        (self._count,) = struct.unpack_from(">H", data, _POOL_COUNT_AT)
        self._indices: dict[bytes, int] = {}

    def encode_head(self) -> bytes:
        """Return the class file up to the end of its new pool."""
        count = struct.pack(">H", self._count + len(self._indices))
        return b"".join(
            (self._head[:_POOL_COUNT_AT], count, self._head[_POOL_COUNT_AT + 2 :], *self._indices)
        )

    def add_text(self, text: bytes) -> int:
        """Return the index of a text."""
        return self._add(struct.pack(">BH", 1, len(text)) + text)

    def add_integer(self, value: int) -> int:
        """Return the index of an `int`."""
        return self._add(struct.pack(">Bi", 3, value))

    def add_string(self, text: bytes) -> int:
        """Return the index of a `String`."""
        return self._add(struct.pack(">BH", 8, self.add_text(text)))

    def add_class(self, name: bytes) -> int:
        """Return the index of a class, whose name has slashes."""
        return self._add(struct.pack(">BH", 7, self.add_text(name)))

    def encode_call(self, method: Member) -> bytes:
        """Return the instruction that calls a static method."""
        name, descriptor = map(self.add_text, method.signature.split(b":"))
        signature = self._add(struct.pack(">BHH", 12, name, descriptor))
        reference = self._add(struct.pack(">BHH", 10, self.add_class(method.owner), signature))
        return struct.pack(">BH", _INVOKESTATIC, reference)

    def _add(self, constant: bytes) -> int:
        return self._indices.setdefault(constant, self._count + len(self._indices))


def split_code(code: bytes) -> Iterator[tuple[int, bytes]]:
    """Yield the offset and the bytes of each instruction."""
    at = 0
    while at < len(code):
        length = _measure(code, at)
        if not 0 < length <= len(code) - at:
            raise MalformedClass("truncated instruction")
        yield at, code[at : at + length]
        at += length


def _measure(code: bytes, at: int) -> int:
    opcode = code[at]
    if opcode == _WIDE:
        return 6 if code[at + 1] == _IINC else 4
    if opcode == _TABLESWITCH:
        low, high = struct.unpack_from(">4xii", code, at + _find_operands(at))
        return _find_operands(at) + 12 + 4 * int(high - low + 1)
    if opcode == _LOOKUPSWITCH:
        (count,) = struct.unpack_from(">4xi", code, at + _find_operands(at))
        return _find_operands(at) + 8 + 8 * int(count)
    return _LENGTHS.get(opcode, 1)


def _find_operands(switch_at: int) -> int:
    """Return the distance from a switch instruction to its operands, which are aligned to four bytes."""
    return 4 - switch_at % 4


def list_targets(instruction: bytes, offset: int) -> list[int]:
    """Return the offsets to which the instruction at this offset may jump."""
    distances = _list_distances(instruction, offset)
    return [offset + struct.unpack_from(form, instruction, at)[0] for form, at in distances]


def _list_distances(instruction: bytes, offset: int) -> list[tuple[str, int]]:
    """Return the format and the position of each operand that is the distance of a jump."""
    opcode = instruction[0]
    if opcode in _SHORT_BRANCHES:
        return [(">h", 1)]
    if opcode in _LONG_BRANCHES:
        return [(">i", 1)]
    if opcode not in {_TABLESWITCH, _LOOKUPSWITCH}:
        return []
    default = _find_operands(offset)
    cases = range(default + 12, len(instruction), 4 if opcode == _TABLESWITCH else 8)
    return [(">i", at) for at in (default, *cases)]


def read_frames(table: ByteCursor, count: int) -> Iterator[tuple[int, int]]:
    """Yield the offset of each frame of a `StackMapTable`, and the number of values on its stack."""
    offset = -1
    for _ in range(count):
        kind, distance = _read_frame_head(table)
        offset += distance + 1
        if kind == _FULL:
            _skip_types(table, table.u2())
            stack_size = table.u2()
        else:
            _skip_types(table, kind - _SAME_EXTENDED)
            stack_size = int(kind == _SAME_WITH_ITEM_EXTENDED)
        _skip_types(table, stack_size)
        yield offset, stack_size


def _read_frame_head(table: ByteCursor) -> tuple[int, int]:
    """Return a frame's kind, in the form that has room for any distance, and its distance."""
    kind = table.u1()
    if kind < _SAME_WITH_ITEM:
        return _SAME_EXTENDED, kind
    if kind < 2 * _SAME_WITH_ITEM:
        return _SAME_WITH_ITEM_EXTENDED, kind - _SAME_WITH_ITEM
    return kind, table.u2()


def _skip_types(table: ByteCursor, count: int) -> None:
    for _ in range(count):
        table.take(2 if table.u1() in {_OBJECT, _UNINITIALIZED} else 0)


@attrs.frozen
class Layout:
    """Translates offsets in a method's code to those in the code with hooks.

    Attributes:
        hooked: for each four bytes of hooks, the offset of its instruction, in ascending order.
    """

    hooked: list[int]

    def move(self, offset: int) -> int:
        """Return the new offset of an instruction, or of its first hook."""
        return offset + HOOK_BYTES * bisect_left(self.hooked, offset)

    def move_branches(self, instruction: bytes, old: int, new: int) -> bytes:
        """Return an instruction with the distances that it needs at its new offset."""
        moved = bytearray(instruction)
        for form, at in _list_distances(instruction, old):
            (distance,) = struct.unpack_from(form, instruction, at)
            struct.pack_into(form, moved, at, self.move(old + distance) - new)
        return bytes(moved)

    def move_lines(self, table: ByteCursor, count: int) -> Iterator[bytes]:
        """Yield the rows of a `LineNumberTable`."""
        for _ in range(count):
            yield struct.pack(">HH", self.move(table.u2()), table.u2())

    def move_variables(self, table: ByteCursor, count: int) -> Iterator[bytes]:
        """Yield the rows of a `LocalVariableTable`."""
        for _ in range(count):
            start = table.u2()
            length = table.u2()
            moved = self.move(start)
            yield struct.pack(">HH", moved, self.move(start + length) - moved) + table.take(6)

    def move_frames(
        self, table: ByteCursor, count: int, handlers: Iterable[tuple[int, int]] = ()
    ) -> Iterator[bytes]:
        """Yield the parts of a `StackMapTable`'s frames, each in the form that has room for any distance.

        Frames without variables follow for `handlers`, which have a new offset and the index of a class.
        """
        offset = previous = -1
        for _ in range(count):
            kind, distance = _read_frame_head(table)
            offset += distance + 1
            yield struct.pack(">BH", kind, self.move(offset) - previous - 1)
            previous = self.move(offset)
            if kind == _FULL:
                for _list in ("variables", "stack"):
                    items = table.u2()
                    yield struct.pack(">H", items)
                    yield from self._move_types(table, items)
            else:
                yield from self._move_types(
                    table, 1 if kind == _SAME_WITH_ITEM_EXTENDED else kind - _SAME_EXTENDED
                )
        for offset, exception in handlers:
            yield struct.pack(">BHHHBH", _FULL, offset - previous - 1, 0, 1, _OBJECT, exception)
            previous = offset

    def _move_types(self, table: ByteCursor, count: int) -> Iterator[bytes]:
        for _ in range(count):
            tag = table.u1()
            if tag == _UNINITIALIZED:  # the offset of `new` itself, after its hooks
                yield struct.pack(">BH", tag, self.move(table.u2() + 1) - 1)
            else:
                yield bytes([tag]) + table.take(2 if tag == _OBJECT else 0)
