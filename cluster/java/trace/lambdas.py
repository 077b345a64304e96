"""Finds the names of the variables that lambdas capture; the JVM calls their fields `arg$1` and so on."""

from __future__ import annotations

import re
from collections.abc import Iterator

from cluster.java.compile.classfile import Pool
from cluster.java.trace.methods import INVOKEDYNAMIC, MethodCode, get_member_name

_GETFIELD = 0xB4
_PARAMETER = re.compile(r"\[*(?:L[^;]*;|[A-Z])")
_CAPTURED_FIELD = b"val$"


def find_captures(method: MethodCode, pool: Pool) -> Iterator[tuple[int, list[str]]]:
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
