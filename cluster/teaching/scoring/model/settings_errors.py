"""Describes the faults of `assignment.yml` in a teacher's words, each with its remedy."""

from __future__ import annotations

import difflib
import re

from msgspec import inspect

from cluster.config.schema_errors import Fault, Mismatch, brief, written
from cluster.errors import ConfigError
from cluster.teaching.api.exercises import RulesAsked

_PUBLISH_OPTIONS = {name: name for name in RulesAsked.__struct_fields__ if name != "closed"} | {
    "due": "deadline",
    "due_date": "deadline",
}
"""The option of `publish` for each key that teachers try in the file."""

_DECIMAL_COMMA = re.compile(r"\d+,\d{1,2}")


class SettingError(ConfigError):
    """A key's value is valid, but does not fit the assignment. The commands add the key's line."""

    def __init__(self, key: str, *problems: str) -> None:
        super().__init__(*(f"assignment.yml: {key}: {problem}" for problem in problems))
        self.key = key


def describe_fault(fault: Fault) -> str:
    """Return a problem that starts with its place."""
    if fault.mismatch:
        return f"{written(fault.place)}: {_describe_mismatch(fault.mismatch)}"
    if len(fault.place) == 1 and (
        near := difflib.get_close_matches(str(fault.place[0]).lower(), _PUBLISH_OPTIONS, 1, 0.75)
    ):
        return (
            f"{written(fault.place)}: this is a rule of an exercise: remove it, and set it under Rules on "
            f"the teacher's page, or pass --{_PUBLISH_OPTIONS[near[0]]} to `javacluster publish`"
        )
    return str(fault).replace("`$.", "`")


def _describe_mismatch(mismatch: Mismatch) -> str:
    value = mismatch.value
    kinds = _list_members(inspect.type_info(mismatch.kind))
    expected = ", or ".join(map(_describe_type, kinds))

    def accepts(*wanted: type) -> bool:
        return any(isinstance(each, wanted) for each in kinds)

    if isinstance(value, list | dict):
        found = "this list is" if isinstance(value, list) else "these keys are"
        quotes = ". Put a text that has brackets or `: ` in quotes" if accepts(inspect.StrType) else ""
        return f"{found} not allowed: write {expected}{quotes}"
    if isinstance(value, bool) and accepts(inspect.StrType):
        return f"YAML reads this word as {str(value).lower()}: put it in quotes"
    if not (text := brief(value)):
        return f"the value is empty: write {expected}, or leave it out"
    if accepts(inspect.FloatType) and _DECIMAL_COMMA.fullmatch(text):
        return f"`{text}` has a decimal comma: write `{text.replace(',', '.')}`"
    if isinstance(kinds[0], inspect.VarTupleType) and not _has_sections(kinds[0]):
        return f"must be a list: `[{text}]`"
    return f"`{text}` is not allowed: write {expected}"


def _list_members(kind: inspect.Type) -> list[inspect.Type]:
    if isinstance(kind, inspect.Metadata):
        return _list_members(kind.type)
    if isinstance(kind, inspect.UnionType):
        return [member for each in kind.types for member in _list_members(each)]
    return [kind]


def _has_sections(kind: inspect.VarTupleType) -> bool:
    return isinstance(kind.item_type, inspect.StructType)


def _describe_type(kind: inspect.Type) -> str:
    match kind:
        case inspect.BoolType():
            return "true or false"
        case inspect.IntType() | inspect.FloatType():
            bounds = {"from": kind.ge, "above": kind.gt, "up to": kind.le}
            words = (f" {word} {bound:.0f}" for word, bound in bounds.items() if bound is not None)
            return ("a whole number" if isinstance(kind, inspect.IntType) else "a number") + "".join(words)
        case inspect.StrType():
            length = f" of at most {kind.max_length} characters" if kind.max_length else ""
            return ("a single name without spaces" if kind.pattern else "a text") + length
        case inspect.LiteralType():
            return " or ".join(f"`{each}`" for each in kind.values)
        case inspect.VarTupleType():
            items = "items that start with `- `" if _has_sections(kind) else "items, as in `[a, b]`"
            count = f"{kind.min_length or 0} to {kind.max_length} " if kind.max_length else ""
            return f"a list of {count}{items}"
        case inspect.StructType():
            return f"keys with values ({', '.join(field.encode_name for field in kind.fields)})"
        case _:
            return "names with values, as in `{name: value}`"
