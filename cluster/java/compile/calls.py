"""Reads what each method of a class file calls, in the order of its code, and which handlers surround it."""

from __future__ import annotations

import struct
from collections.abc import Iterator, Mapping
from itertools import pairwise

import attrs

from cluster.java.compile.bytecode import Member, list_targets, split_code
from cluster.java.compile.classfile import (
    ByteCursor,
    MalformedClass,
    Pool,
    beginning,
    read_attributes,
    read_bootstraps,
    run_steps,
)
from cluster.java.compile.references import TEXT_MAX

HANDLERS_MAX = 32
"""Handlers that are read of one method; each costs a pass over its code."""

_USES_MEMBER = range(0xB2, 0xBA)
_INVOKEDYNAMIC = 0xBA
_ATHROW = 0xBF
_LEAVES = frozenset({0xA7, 0xC8, *range(0xAC, 0xB2), _ATHROW})
"""Instructions that don't continue with the next one: `goto`, the returns, and `athrow`."""
_STORE_TO_LOAD = 0x21
"""Difference between the opcodes of each `astore` and its `aload`."""
_PUSHES_FLAG = frozenset({0x01, 0x03, 0x04})
"""The instructions for `null`, `false` and `true`."""
_KEEPS_VALUE = frozenset({*range(0x36, 0x4F), 0xAC, 0xB0, 0xB3, 0xB5})
"""The stores to variables, `ireturn`, `areturn`, and the stores to fields."""


@attrs.frozen
class Call:
    """A use of a method or a field at an offset; it `is_deferred` for a lambda or a method reference."""

    offset: int
    member: Member
    is_deferred: bool = False


@attrs.frozen
class Handler:
    """A `catch` clause, with the offsets of its `try` block and of its own body."""

    exception: bytes
    guarded: range
    body: range
    reads_exception: bool
    throws: bool
    sets_flag: bool
    """Whether the body assigns or returns `true`, `false` or `null`."""


@attrs.frozen
class MethodCalls:
    """The calls of a method, and its handlers from the innermost to the outermost."""

    calls: tuple[Call, ...]
    handlers: tuple[Handler, ...]


def read_calls(data: bytes) -> dict[bytes, MethodCalls]:
    """Return the calls of each method with code, by `name:descriptor`; blocks.

    Raises:
        MalformedClass: the bytes are no class file.
    """
    try:
        return _read_class(ByteCursor(data), Pool())
    except (LookupError, struct.error) as error:
        raise MalformedClass(str(error)) from None


def _read_class(cursor: ByteCursor, pool: Pool) -> dict[bytes, MethodCalls]:
    run_steps(beginning(cursor, pool))
    cursor.take(6)
    cursor.take(2 * cursor.u2())
    bodies = {}
    for _table in ("fields", "methods"):
        for _ in range(cursor.u2()):
            signature = b":".join(
                pool.texts[part][:TEXT_MAX] for part in struct.unpack(">2xHH", cursor.take(6))
            )
            for _name, body in run_steps(read_attributes(cursor, pool, {"Code"})):
                bodies[signature] = body
    members = {index: Member.read(pool, index) for index in pool.members}
    bootstraps = enumerate(run_steps(read_bootstraps(cursor, pool)))
    targets = {at: pool.handles[each] for at, given in bootstraps for each in given if each in pool.handles}
    lambdas = {
        site: members[targets[number]] for site, number in pool.call_sites.items() if number in targets
    }
    return {signature: _read_code(body, pool, members, lambdas) for signature, body in bodies.items()}


def _read_code(
    body: ByteCursor, pool: Pool, members: Mapping[int, Member], lambdas: Mapping[int, Member]
) -> MethodCalls:
    body.take(4)
    instructions = dict(split_code(body.take(body.u4())))
    calls = []
    for offset, code in instructions.items():
        index = int.from_bytes(code[1:3])
        if code[0] in _USES_MEMBER:
            calls.append(Call(offset, members[index]))
        elif code[0] == _INVOKEDYNAMIC and index in lambdas:
            calls.append(Call(offset, lambdas[index], is_deferred=True))
    rows = [row for row in struct.iter_unpack(">4H", body.take(8 * body.u2())) if row[3]]
    jumps = [(at, to) for at, code in instructions.items() for to in list_targets(code, at)] if rows else []
    handlers = []
    for start, end, entry, exception in rows[:HANDLERS_MAX]:
        joins = {to for at, to in jumps if at < entry < to}
        codes = list(_read_clause(instructions, entry, joins))
        load = bytes([(codes[0][0] - _STORE_TO_LOAD) % 256]) + codes[0][1:]
        clause = range(entry, entry + sum(map(len, codes)))
        name = pool.texts[pool.classes[exception]][:TEXT_MAX]
        throws = codes[-1][0] == _ATHROW
        sets_flag = any(one[0] in _PUSHES_FLAG and then[0] in _KEEPS_VALUE for one, then in pairwise(codes))
        handlers.append(Handler(name, range(start, end), clause, load in codes, throws, sets_flag))
    return MethodCalls(tuple(calls), tuple(handlers))


def _read_clause(instructions: Mapping[int, bytes], offset: int, joins: set[int]) -> Iterator[bytes]:
    """Yield a handler's instructions, until it leaves or joins the code after its `try` statement."""
    farthest = offset
    while offset in instructions and offset not in joins:
        code = instructions[offset]
        yield code
        if code[0] in _LEAVES and farthest <= offset:
            return
        farthest = max([farthest, *list_targets(code, offset)])
        offset += len(code)
