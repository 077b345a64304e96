"""Describes what changed between two steps of a trace."""

from __future__ import annotations

from collections import Counter, deque
from collections.abc import Collection, Iterator, Mapping, Sequence
from itertools import takewhile

from cluster.api.trace_values import (
    CHARACTERS_SHOWN,
    format_key,
    format_value,
    has_identity,
    is_shown_whole,
    list_statics,
    name_frame,
    quote,
    shorten_type,
)
from cluster.api.traces import TraceState
from cluster.wire.traces import ObjectKind, TraceChange, TraceEvent, TraceObject, Value

ELEMENT_CHANGES_MAX = 3
"""With more changed elements, the whole array or collection is shown if it is small enough."""
CHANGES_SHOWN = 10
"""Changes of one array or collection that is too large for that."""
CONTEXT_SHOWN = 20
"""Unchanged characters before the change of a long text."""

NAMES_MAX = 3
"""Expressions for one object in the innermost frame."""


def list_changes(before: TraceState, after: TraceState) -> list[str]:
    """Return what differs in the next state, as assignments such as `sum = 3` or `list.head.next = null`.

    A changed object has each of its nearest names, as in `a[1] = b[1] = 7`. The parameters of a method that
    starts are no change.
    """
    return _Comparison(before, after).list_changes()


class _Comparison:
    """Compares two successive states."""

    def __init__(self, before: TraceState, after: TraceState) -> None:
        self._before = before
        self._after = after

    def list_changes(self) -> list[str]:
        before = self._before
        after = self._after
        earlier = {frame.level: frame.variables for frame in before.frames}
        if after.step.event is TraceEvent.CALL:
            earlier.pop(after.step.depth - 1, None)
        compared = [(earlier[each.level], each.variables) for each in after.frames if each.level in earlier]
        compared.append((list_statics(before), list_statics(after)))
        texts = [
            self._format_assignment([name], value, old.get(name))
            for old, new in compared
            for name, value in new.items()
            if name not in old or old[name] != value
        ]
        changed = {
            number
            for number in (*after.step.objects, *after.step.changes)
            if number in before.objects and number in after.objects
            if number in after.step.changes or before.objects[number] != after.objects[number]
        }
        for number, names in _find_names(after, changed).items():
            texts += self._compare_object(names, number)
        return texts

    def _format_assignment(self, names: Sequence[str], value: Value, previous: Value = None) -> str:
        return f"{' = '.join(names)} = {self._format_new(value, previous)}{self._name_alias(value, names)}"

    def _format_new(self, value: Value, previous: Value) -> str:
        """Format a value; of a long text, the part in which it differs from the previous value."""
        new = self._after.objects.get(value) if isinstance(value, int) else None
        old = self._before.objects.get(previous) if isinstance(previous, int) else None
        if not isinstance(value, int) or new is None or old is None or new.kind is not ObjectKind.STRING:
            return format_value(value, self._after)
        text = new.text or ""
        length = len(text) + new.omitted
        same = _count_equal(old.text or "", text)
        change = self._after.step.changes.get(value)
        if same == len(text) and change is not None and change.text is not None and change.indices:
            return _quote_part(change.text, change.indices[0], length)
        if length <= CHARACTERS_SHOWN or same <= CHARACTERS_SHOWN - CONTEXT_SHOWN:
            return format_value(value, self._after)
        return _quote_part(text[same - CONTEXT_SHOWN :], same - CONTEXT_SHOWN, length)

    def _name_alias(self, value: Value, names: Sequence[str]) -> str:
        """An array or a collection is shown without its number, and would look like a copy."""
        found = self._after.objects.get(value) if isinstance(value, int) else None
        if not isinstance(value, int) or found is None or not has_identity(found):
            return ""
        if found.kind in {ObjectKind.OBJECT, ObjectKind.OPAQUE}:
            return ""
        others = _find_names(self._after, {value}, ignored=names).get(value, [])
        return f" (same as {others[0]})" if others and "#" not in others[0] else ""

    def _compare_object(self, names: list[str], number: int) -> list[str]:
        """Return the changed parts of an object, or the object itself if that is easier to read."""
        old = self._before.objects[number]
        new = self._after.objects[number]
        whole = [f"{' = '.join(names)} = {self._format_new(number, number)}"]
        if new.kind in {ObjectKind.STRING, ObjectKind.VALUE} and old.fields == new.fields:
            return whole
        if change := self._after.step.changes.get(number):
            return self._format_change(names, old, new, change) or whole
        old_parts = _list_parts(old, self._before)
        new_parts = _list_parts(new, self._after)
        parts = [
            self._format_assignment([name + suffix for name in names], part, old_parts.get(suffix))
            for suffix, part in new_parts.items()
            if suffix not in old_parts or old_parts[suffix] != part
        ]
        if new.kind is ObjectKind.OBJECT or (old.elements, old.entries) == (new.elements, new.entries):
            return parts or ([_format_size(names, new)] if old.omitted != new.omitted else whole)
        is_small = is_shown_whole(number, self._after)
        # The indices of a set mean nothing, and a short list is easier to read whole.
        has_indices = new.kind is not ObjectKind.SET and not (new.kind is ObjectKind.LIST and is_small)
        if has_indices and old_parts.keys() <= new_parts.keys() and 0 < len(parts) <= ELEMENT_CHANGES_MAX:
            return parts
        if is_small:
            return whole
        return self._format_change(names, old, new, _find_change(old, new)) or whole

    def _format_change(
        self, names: list[str], old: TraceObject, new: TraceObject, change: TraceChange
    ) -> list[str]:
        after = self._after
        subject = " = ".join(names)
        texts = []
        if change.removed:
            removed = (
                format_value(each, self._before if each in self._before.objects else after)
                for each in change.removed
            )
            texts.append(f"{subject} loses {', '.join(removed)}")
        added = ", ".join(format_value(each, after) for each in change.values)
        if added and new.kind is ObjectKind.SET:
            texts.append(f"{subject} gains {added}")
        elif change.indices and _measure(old) != _measure(new):
            texts.append(f"{subject} gains {added} at {change.indices[0]}")
        else:
            keys = [format_value(key, after) for key in change.keys] or list(map(str, change.indices))
            for key, value in zip(keys, change.values, strict=False):
                texts.append(self._format_assignment([f"{name}[{key}]" for name in names], value))
        return [*texts, "..."] if change.is_partial else texts


def _find_change(old: TraceObject, new: TraceObject) -> TraceChange:
    """Compare the recorded parts of an array or a collection, as the tracer does for larger ones."""
    indices: Sequence[int] = ()
    keys: Sequence[Value] = ()
    removed: Sequence[Value] = ()
    values: Sequence[Value]
    if new.kind is ObjectKind.MAP:
        known = set(old.entries)
        keys = [key for key, value in new.entries if (key, value) not in known]
        values = [value for key, value in new.entries if (key, value) not in known]
        removed = list(Counter(dict(old.entries).keys()) - Counter(dict(new.entries).keys()))
    elif new.kind is ObjectKind.SET:
        values = list(Counter(new.elements) - Counter(old.elements))
        removed = list(Counter(old.elements) - Counter(new.elements))
    elif _measure(old) == _measure(new):
        indices = [
            at for at, pair in enumerate(zip(old.elements, new.elements, strict=False)) if len(set(pair)) > 1
        ]
        values = [new.elements[at] for at in indices]
    else:
        start = _count_equal(old.elements, new.elements)
        suffix = _count_equal(old.elements[start:][::-1], new.elements[start:][::-1])
        indices = range(start, len(new.elements) - suffix)
        values = [new.elements[at] for at in indices]
        removed = old.elements[start : len(old.elements) - suffix]
    if (old.omitted or new.omitted) and _measure(old) != _measure(new):
        return TraceChange()  # elements that only crossed the limit would look added or removed
    shown = slice(CHANGES_SHOWN)
    return TraceChange(
        indices=tuple(indices[shown]),
        values=tuple(values[shown]),
        keys=tuple(keys[shown]),
        removed=tuple(removed[shown]),
        is_partial=max(len(values), len(removed)) > CHANGES_SHOWN,
    )


def _count_equal(one: Sequence[object], other: Sequence[object]) -> int:
    """Return the length of the common beginning."""
    return sum(1 for _ in takewhile(lambda pair: pair[0] == pair[1], zip(one, other, strict=False)))


def _measure(found: TraceObject) -> int:
    return len(found.elements) + len(found.entries) + found.omitted


def _format_size(names: Sequence[str], found: TraceObject) -> str:
    return f"{' = '.join(names)} has {_measure(found)} elements"


def _quote_part(text: str, start: int, length: int) -> str:
    return ("..." if start else "") + quote(text, is_cut=start + len(text) < length)


def _list_parts(found: TraceObject, state: TraceState) -> dict[str, Value]:
    """Return an object's values by the suffixes that select them, such as `.next` or `[2]`."""
    parts = {f".{name}": value for name, value in found.fields.items()}
    parts |= {f"[{index}]": value for index, value in enumerate(found.elements)}
    for index, (key, value) in enumerate(found.entries):
        suffix = f"[{format_key(key, state)}]"
        parts[f"[entry {index}]" if suffix in parts else suffix] = value  # long keys may look alike
    return parts


def _find_names(state: TraceState, wanted: set[int], ignored: Collection[str] = ()) -> dict[int, list[str]]:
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
        others = [path for name, path, value in outer if value == number and name not in {*known, *ignored}]
        known += others[:1]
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
        parts = _list_parts(state.objects[value], state)
        inner = (*holders, value)
        waiting.extend(
            (path + suffix, part, inner) for suffix, part in parts.items() if isinstance(part, int)
        )
