"""Formats the values of a trace as short texts."""

from __future__ import annotations

import re
from collections import Counter
from collections.abc import Collection, Iterator, Mapping

from cluster.api.traces import TraceState
from cluster.wire.traces import ObjectKind, TraceFrame, TraceObject, Value

VALUES_SHOWN = 30
"""Fields and elements in the text of one value, including those of nested objects."""
DEPTH_SHOWN = 3
CHARACTERS_SHOWN = 80

_PACKAGES = re.compile(r"^(?:[a-z][^.]*\.)+")


def shorten_type(name: str) -> str:
    """Remove the packages from the name of a type."""
    return _PACKAGES.sub("", name)


def name_frame(frame: TraceFrame) -> str:
    """Return the name of a frame's method for people."""
    owner = shorten_type(frame.class_name)
    if frame.method == "<init>":
        return f"new {owner}"
    if frame.method == "<clinit>":
        return f"initializer of {owner}"
    return f"lambda in {owner}" if frame.method.startswith("lambda$") else f"{owner}.{frame.method}"


def quote(text: str, *, is_cut: bool = False) -> str:
    """Return the beginning of a text as a string literal; `...` after it says that there is more."""
    import json  # slow to import, and every client loads this module

    literal = json.dumps(text[:CHARACTERS_SHOWN], ensure_ascii=False)
    return f"{literal}..." if is_cut or len(text) > CHARACTERS_SHOWN else literal


def format_value(value: Value, state: TraceState) -> str:
    """Return a value as `42`, `"text"`, `[1, 2]`, `{"key": 1}` or `Node#3{next=null}`; `...` marks a cut."""
    return _format_together([value], state, VALUES_SHOWN)[0]


def format_key(key: Value, state: TraceState) -> str:
    """Return a value without its contents."""
    return _ValueFormatter(state.objects, VALUES_SHOWN).format(key, 0)


def is_shown_whole(value: Value, state: TraceState) -> bool:
    """Return whether `format_value` has room for all fields and elements."""
    formatter = _ValueFormatter(state.objects, VALUES_SHOWN)
    formatter.format(value, DEPTH_SHOWN)
    return not formatter.has_cut


def _format_together(values: Collection[Value], state: TraceState, values_max: int) -> list[str]:
    """Format values; an array or a collection has its number if it occurs more than once among them."""
    counts: Counter[int] = Counter()
    texts = []
    for value in values:
        formatter = _ValueFormatter(state.objects, values_max)
        texts.append(formatter.format(value, DEPTH_SHOWN))
        counts += formatter.counts
    if shared := {number for number, count in counts.items() if count > 1}:
        return [
            _ValueFormatter(state.objects, values_max, shared).format(each, DEPTH_SHOWN) for each in values
        ]
    return texts


class _ValueFormatter:
    """Formats one value within a number of values. An object that occurs again has only its number."""

    def __init__(
        self, objects: Mapping[int, TraceObject], values_max: int, shared: Collection[int] = ()
    ) -> None:
        self._objects = objects
        self._remaining = values_max
        self._shared = shared
        self._seen: set[int] = set()
        self.counts: Counter[int] = Counter()
        self.has_cut = False

    def format(self, value: Value, depth: int) -> str:
        if not isinstance(value, int):
            return "null" if value is None else value
        found = self._objects.get(value)
        if found is None:
            return f"#{value}"
        if found.kind is ObjectKind.STRING:
            return quote(found.text or "", is_cut=found.omitted > 0)
        if found.kind is ObjectKind.VALUE:
            text = found.text or ""
            return f"{text[:CHARACTERS_SHOWN]}..." if len(text) > CHARACTERS_SHOWN else text
        name = f"{shorten_type(found.type)}#{value}"
        self.counts[value] += 1
        if depth == 0 or value in self._seen or found.kind is ObjectKind.OPAQUE:
            return name
        self._seen.add(value)
        contents = self._format_contents(found, name, depth - 1)
        return name + contents if value in self._shared and found.kind is not ObjectKind.OBJECT else contents

    def _format_contents(self, found: TraceObject, name: str, depth: int) -> str:
        if found.kind is ObjectKind.OBJECT:
            message = "" if found.text is None else f"({quote(found.text, is_cut=found.omitted > 0)})"
            fields = (f"{field}={self.format(value, depth)}" for field, value in found.fields.items())
            return name + message + (f"{{{self._join(fields, len(found.fields))}}}" if found.fields else "")
        if found.kind is ObjectKind.MAP:
            entries = (
                f"{self.format(key, depth)}: {self.format(each, depth)}" for key, each in found.entries
            )
            return f"{{{self._join(entries, len(found.entries) + found.omitted)}}}"
        elements = (self.format(each, depth) for each in found.elements)
        return f"[{self._join(elements, len(found.elements) + found.omitted)}]"

    def _join(self, parts: Iterator[str], total: int) -> str:
        shown: list[str] = []
        while self._remaining > 0 and (part := next(parts, None)) is not None:
            self._remaining -= 1
            shown.append(part)
        if len(shown) < total:
            self.has_cut = True
            shown.append(f"... {total - len(shown)} more")
        return ", ".join(shown)


def has_identity(found: TraceObject) -> bool:
    """Return whether it matters that two references share the object, as it does not for a `String`."""
    return found.kind is not ObjectKind.VALUE and found.type != "java.lang.String"


def list_variables(
    variables: Mapping[str, Value], state: TraceState, values_max: int = VALUES_SHOWN
) -> list[str]:
    """Return `name = value` for each variable. A second reference to an object names the first one."""
    owners: dict[Value, str] = {}
    aliases = {}
    for name, value in variables.items():
        found = state.objects.get(value) if isinstance(value, int) else None
        if found is not None and has_identity(found) and owners.setdefault(value, name) != name:
            aliases[name] = f"(same as {owners[value]})"
    own = {name: value for name, value in variables.items() if name not in aliases}
    texts = aliases | dict(zip(own, _format_together(own.values(), state, values_max), strict=True))
    return [f"{name} = {texts[name]}" for name in variables]


def list_statics(state: TraceState) -> dict[str, Value]:
    """Return the static fields by names such as `Main.count`."""
    return {
        f"{shorten_type(owner)}.{name}": value
        for owner, fields in state.statics.items()
        for name, value in fields.items()
    }
