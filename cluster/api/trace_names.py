"""Finds the expressions that lead to an object of a trace, such as `list.head.next`."""

from __future__ import annotations

from collections import Counter, deque
from collections.abc import Collection, Iterator, Mapping

from cluster.api.trace_values import format_key, list_statics, name_frame, shorten_type
from cluster.api.traces import TraceState
from cluster.wire.traces import TraceObject, Value

NAMES_MAX = 3
"""Expressions for one object in the innermost frame."""


def list_parts(found: TraceObject, state: TraceState) -> dict[str, Value]:
    """Return an object's values by the suffixes that select them, such as `.next` or `[2]`."""
    parts = {f".{name}": value for name, value in found.fields.items()}
    parts |= {f"[{index}]": value for index, value in enumerate(found.elements)}
    for index, (key, value) in enumerate(found.entries):
        suffix = f"[{format_key(key, state)}]"
        parts[f"[entry {index}]" if suffix in parts else suffix] = value  # long keys may look alike
    return parts


def find_names(state: TraceState, wanted: set[int], ignored: Collection[str] = ()) -> dict[int, list[str]]:
    """Return the shortest expressions for each wanted object, preferably in the innermost frame.

    A caller's variable follows if it has another name for the object.
    """
    if not wanted:
        return {}
    innermost = {**state.frames[-1].variables} if state.frames else {}
    names: dict[int, list[str]] = {}
    for number, path in _walk(state, innermost | list_statics(state), wanted, ignored):
        names.setdefault(number, []).append(path)
    outer = [
        (name, f"({name_frame(frame)}) {name}", value)
        for frame in reversed(state.frames[:-1])
        for name, value in frame.variables.items()
    ]
    for number, known in names.items():
        known += [path for name, path, value in outer if value == number and name not in {*known, *ignored}][
            :1
        ]
    roots = {path: value for _name, path, value in reversed(outer)}
    for number, path in _walk(state, dict(reversed(roots.items())), wanted - names.keys(), ignored):
        names.setdefault(number, [path])
    for number in sorted(wanted - names.keys()):  # such as the key of a map
        names[number] = [f"{shorten_type(state.objects[number].type)}#{number}"]
    return names


def _walk(
    state: TraceState, roots: Mapping[str, Value], wanted: set[int], ignored: Collection[str]
) -> Iterator[tuple[int, str]]:
    """Yield paths without cycles to the wanted objects, at most one reference longer than the shortest."""
    waiting: deque[tuple[str, Value, tuple[int, ...]]] = deque(
        (name, value, ()) for name, value in roots.items()
    )
    visits: Counter[int] = Counter()
    depths: dict[int, int] = {}
    missing = set(wanted)
    deepest = -2
    while waiting:
        path, value, holders = waiting.popleft()
        depth = len(holders)
        if not missing and depth > deepest + 1:
            return
        if not isinstance(value, int) or value not in state.objects or value in holders or path in ignored:
            continue
        if visits[value] == NAMES_MAX or depth > depths.setdefault(value, depth) + 1:
            continue
        visits[value] += 1
        if value in missing:
            missing.remove(value)
            deepest = depth
        if value in wanted:
            yield value, path
        parts = list_parts(state.objects[value], state)
        inner = (*holders, value)
        waiting.extend(
            (path + suffix, part, inner) for suffix, part in parts.items() if isinstance(part, int)
        )
