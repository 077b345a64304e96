"""Adds the calls of `harness/trace/Hooks.java` to a class file.

Hooks are at the start of each method, wherever the line may change, where a changed variable ends, and before
each return. For each segment, a handler reports an exception that leaves the method, and throws it again. One
handler for the whole method would lose the line and the variables.
"""

from __future__ import annotations

import re
import struct
from collections import defaultdict
from collections.abc import Container, Iterator, Sequence

import attrs

from cluster.java.compile.bytecode import (
    DUP,
    HOOK_BYTES,
    NOP,
    AddedConstants,
    CannotInsert,
    Layout,
    Member,
)
from cluster.java.compile.classfile import (
    ByteCursor,
    MalformedClass,
    Pool,
    beginning,
    read_attributes,
    run_steps,
)
from cluster.java.trace.methods import (
    ATHROW,
    GOTOS,
    INVOKEDYNAMIC,
    RETURNS,
    SWITCHES,
    MethodCode,
    Segment,
    Variable,
    find_body_start,
    get_member_name,
    is_generated,
    read_method,
)
from cluster.java.trace.scopes import find_scope_ends
from cluster.java.trace.steps import Steps, find_steps, list_segments

_HOOKS = b"javacluster/trace/Hooks"
_THROWABLE = "Ljava/lang/Throwable;"
_OBJECT = "Ljava/lang/Object;"
_SELECTED = 1 << 16
_LOOP = 1 << 17
"""Flags of a site, beside its line."""
_COMPARISON_SHIFT = 18
_BRANCHES = {
    **{0x99 + comparison: ("I", comparison) for comparison in range(6)},
    **{0x9F + comparison: ("II", comparison) for comparison in range(6)},
    **{0xA5 + comparison: (2 * _OBJECT, comparison) for comparison in range(2)},
    **{0xC6 + comparison: (_OBJECT, comparison) for comparison in range(2)},
}
"""The operands of each conditional jump, and its comparison: `==`, `!=`, `<`, `>=`, `>` or `<=`."""
_TWO_SLOTS = frozenset({"J", "D", "II", 2 * _OBJECT})
_LDC_W = 0x13
_DUP2 = 0x5C
_HOOK_STACK = 3
"""Slots for a copy of a `long` and the site."""
_CODE_BYTES_MAX = 65535
_PROLOGUE = -1
"""The offset of the hook at a method's start: no jump to the first instruction repeats it."""
_RETURNED = {"V": "", "B": "I", "S": "I", "L": _OBJECT, "[": _OBJECT}
"""The hook's parameter for each return type that it does not take as it is."""

_GETFIELD = 0xB4
_PARAMETER = re.compile(r"\[*(?:L[^;]*;|[A-Z])")
_CAPTURED_FIELD = b"val$"


@attrs.frozen
class TracedMethod:
    """An instrumented method; its segments have the new offsets."""

    name: str
    descriptor: str
    variables: tuple[Variable, ...]
    segments: tuple[Segment, ...]


@attrs.frozen
class _Hooks:
    """The code before and after the instruction at each offset. A jump skips what follows its predecessor."""

    before: defaultdict[int, bytes] = attrs.field(factory=lambda: defaultdict(bytes))
    after: defaultdict[int, bytes] = attrs.field(factory=lambda: defaultdict(bytes))

    def list_offsets(self) -> list[int]:
        added = (*self.before.items(), *self.after.items())
        return sorted(at for at, code in added for _ in range(len(code) // HOOK_BYTES))


def instrument(data: bytes, selected: Container[int] | None) -> tuple[bytes, list[TracedMethod]]:
    """Return a class file with hooks, and its methods that have them.

    The names of local variables are dropped, so a `NullPointerException` has the message of an ordinary run.

    Args:
        data: a class file, compiled with `-g`.
        selected: the lines whose steps are recorded; None for all.

    Raises:
        CannotInsert: the class file is malformed, or would exceed a limit of the format.
    """
    try:
        return _Instrumenter(data, selected).edit()
    except (MalformedClass, LookupError, struct.error) as error:
        raise CannotInsert(str(error)) from None


class _Instrumenter:
    """Copies a class file, with new code for its methods."""

    def __init__(self, data: bytes, selected: Container[int] | None) -> None:
        self._data = data
        self._selected = selected
        self._cursor = ByteCursor(data)
        self._pool = Pool()
        run_steps(beginning(self._cursor, self._pool))
        self._constants = AddedConstants(data, self._cursor.position)
        self._traced: list[TracedMethod] = []

    def edit(self) -> tuple[bytes, list[TracedMethod]]:
        cursor = self._cursor
        pool_end = cursor.position
        class_flags = cursor.u2()
        cursor.take(4)
        cursor.take(2 * cursor.u2())
        for _field in range(cursor.u2()):
            cursor.take(6)
            run_steps(read_attributes(cursor, self._pool, ()))
        count = cursor.u2()
        parts = [self._data[pool_end : cursor.position]]
        parts += [self._copy_method(class_flags) for _ in range(count)]
        parts.append(self._data[cursor.position :])
        return self._constants.encode_head() + b"".join(parts), self._traced

    def _copy_method(self, class_flags: int) -> bytes:
        cursor = self._cursor
        pool = self._pool
        copy = cursor.take(8)
        flags, name, descriptor, count = struct.unpack(">4H", copy)
        for _ in range(count):
            kind = cursor.u2()
            body = cursor.take(cursor.u4())
            if pool.texts[kind] == b"Code":
                method = read_method(flags, pool.text(name), pool.text(descriptor), ByteCursor(body), pool)
                if not is_generated(method, class_flags, pool):
                    body = self._edit_code(method)
            copy += struct.pack(">HI", kind, len(body)) + body
        return copy

    def _edit_code(self, method: MethodCode) -> bytes:
        steps = find_steps(method)
        body_start = find_body_start(method, self._pool)
        original = list_segments(method, steps, body_start)
        hooks = self._choose_hooks(method, steps)
        if self._selected is None:  # the end of a scope is no further visit of a chosen line
            self._add_scope_ends(hooks, method, steps, original)
        layout = Layout(hooks.list_offsets())
        code = bytearray(hooks.before[_PROLOGUE])
        for at, instruction in method.instructions.items():
            code += hooks.before.get(at, b"")
            code += layout.move_branches(instruction, at, len(code))
            code += hooks.after.get(at, b"")
        handlers = [
            (layout.move(each.start), layout.move(each.end), layout.move(each.at), each.exception)
            for each in method.handlers
        ]
        segments = [attrs.evolve(original[0], start=0)]
        segments += (attrs.evolve(each, start=layout.move(each.start)) for each in original)
        exits = []
        for segment, end in zip(original, (*(each.start for each in original[1:]), method.size), strict=True):
            if segment.start >= body_start:
                handlers.append((layout.move(segment.start), layout.move(end), len(code), 0))
                exits.append(attrs.evolve(segment, start=len(code)))
                code += self._encode_hook("onException", segment.line, _THROWABLE) + bytes([ATHROW])
        if len(code) > _CODE_BYTES_MAX:
            raise CannotInsert("the method is too large")
        segments += exits
        self._traced.append(TracedMethod(method.name, method.descriptor, method.variables, tuple(segments)))
        tables = [self._encode_lines(method, layout, exits), self._encode_frames(method, layout, exits)]
        return b"".join(
            (
                struct.pack(">HHI", method.stack_max + _HOOK_STACK, method.locals_max, len(code)),
                code,
                _encode_table([struct.pack(">4H", *row) for row in handlers]),
                _encode_table(tables),
            )
        )

    def _choose_hooks(self, method: MethodCode, steps: Steps) -> _Hooks:
        hooks = _Hooks()
        hooks.before[_PROLOGUE] = self._encode_hook("onCall", steps.lines[0])
        catches = {handler.at for handler in method.handlers if handler.exception}
        for at in steps.sites:
            line = steps.lines[at]
            if at in catches:
                hooks.before[at] = self._encode_hook("onCatch", line, _THROWABLE)
            else:
                hooks.before[at] = self._encode_hook("onLine", line, flags=_LOOP if at in steps.loops else 0)
        for at, names in _find_captures(method, self._pool):
            text = self._constants.add_string(_encode_names(names))
            hooks.after[at] = self._encode_call("onLambda", _OBJECT, text, "Ljava/lang/String;")
        for at in steps.resumptions:
            hooks.after[at] += self._encode_hook("onLine", steps.lines[at])
        result = method.descriptor.rpartition(")")[2][:1]
        for at, instruction in method.instructions.items():
            if instruction[0] in RETURNS:
                hooks.before[at] += self._encode_hook(
                    "onReturn", steps.lines[at], _RETURNED.get(result, result)
                )
        return hooks

    def _add_scope_ends(
        self, hooks: _Hooks, method: MethodCode, steps: Steps, segments: Sequence[Segment]
    ) -> None:
        for at, successor in sorted(find_scope_ends(method, steps, segments, self._pool)):
            instruction = method.instructions[at]
            line = steps.lines[at]
            if instruction[0] in GOTOS or instruction[0] in SWITCHES:
                hooks.before[at] += self._encode_hook("onScopeEnd", line)
            elif successor == at + len(instruction):
                hooks.after[at] += self._encode_hook("onScopeEnd", line)
            else:
                operands, comparison = _BRANCHES[instruction[0]]
                hooks.before[at] += self._encode_hook(
                    "onBranch", line, operands, comparison << _COMPARISON_SHIFT
                )

    def _encode_hook(self, name: str, line: int, parameters: str = "", flags: int = 0) -> bytes:
        """Return a call with the site, after copies of the `parameters` on top of the stack."""
        is_selected = self._selected is None or line in self._selected
        site = self._constants.add_integer(line | flags | (_SELECTED if is_selected else 0))
        return self._encode_call(name, parameters, site, "I")

    def _encode_call(self, name: str, parameters: str, constant: int, constant_type: str) -> bytes:
        copy = _DUP2 if parameters in _TWO_SLOTS else DUP if parameters else NOP
        call = self._constants.encode_call(Member(_HOOKS, f"{name}:({parameters}{constant_type})V".encode()))
        return struct.pack(">BBH", copy, _LDC_W, constant) + call + bytes([NOP])

    def _encode_lines(self, method: MethodCode, layout: Layout, exits: Sequence[Segment]) -> bytes:
        """Return javac's lines, not those of the steps: stack traces are those of an ordinary run."""
        lines = [(0, method.find_line(0))]
        lines += ((layout.move(start), line) for start, line in method.lines)
        lines += ((each.start, each.line) for each in exits)
        rows = [struct.pack(">HH", start, line) for start, line in lines]
        return self._encode_attribute(b"LineNumberTable", _encode_table(rows))

    def _encode_frames(self, method: MethodCode, layout: Layout, exits: Sequence[Segment]) -> bytes:
        table = ByteCursor(method.frames)
        count = table.u2()
        throwable = self._constants.add_class(b"java/lang/Throwable")
        frames = layout.move_frames(table, count, [(each.start, throwable) for each in exits])
        body = struct.pack(">H", count + len(exits)) + b"".join(frames)
        return self._encode_attribute(b"StackMapTable", body)

    def _encode_attribute(self, name: bytes, body: bytes) -> bytes:
        return struct.pack(">HI", self._constants.add_text(name), len(body)) + body


def _encode_table(rows: Sequence[bytes]) -> bytes:
    return struct.pack(">H", len(rows)) + b"".join(rows)


def _encode_names(names: Sequence[str]) -> bytes:
    """Join names in the JVM's modified UTF-8, which encodes each half of a surrogate pair."""
    data = ";".join(names).encode("utf-16-be", "surrogatepass")
    return "".join(chr(unit) for (unit,) in struct.iter_unpack(">H", data)).encode(errors="surrogatepass")


# Finds the names of the variables that lambdas capture; the JVM calls their fields `arg$1` and so on.


def _find_captures(method: MethodCode, pool: Pool) -> Iterator[tuple[int, list[str]]]:
    """Yield the offset at which each capturing lambda is created, and the names of its fields in order."""
    offsets = list(method.instructions)
    for index, at in enumerate(offsets):
        code = method.instructions[at]
        if code[0] != INVOKEDYNAMIC:
            continue
        _name, descriptor = pool.signatures[pool.call_signatures[int.from_bytes(code[1:3])]]
        parameters, _, result = pool.text(descriptor)[1:].partition(")")
        count = len(_PARAMETER.findall(parameters))
        if count and result.startswith("L") and result != "Ljava/lang/String;":
            yield at, _name_arguments(method, offsets[max(index - 2 * count, 0) : index], count, pool)


def _name_arguments(method: MethodCode, preceding: list[int], count: int, pool: Pool) -> list[str]:
    """javac loads each from a variable or from a field of a local class, except the `x` of `x::method`."""
    names: list[str] = []
    while preceding and len(names) < count:
        at = preceding.pop()
        code = method.instructions[at]
        if code[0] == _GETFIELD and (field := get_member_name(code, pool)).startswith(_CAPTURED_FIELD):
            names.append(field.removeprefix(_CAPTURED_FIELD).decode(errors="replace"))
            del preceding[-1:]
            continue
        slot = method.find_loaded_slot(at)
        if slot is None:
            break
        found = (each.name for each in method.variables if each.slot == slot and each.start <= at < each.end)
        names.append(next(found, f"captured {count - len(names)}"))
    if count == 1 and not names:
        return ["receiver"]
    return [f"captured {number + 1}" for number in range(count - len(names))] + names[::-1]
