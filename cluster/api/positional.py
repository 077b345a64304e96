"""Accepts the positional arguments of earlier releases, for classes that got a field before older ones.

New fields go last or are keyword-only, so this module needs no further entries.
"""

from __future__ import annotations

import warnings
from collections.abc import Callable, Sequence
from typing import Any, NamedTuple

import msgspec


class InsertedField(NamedTuple):
    """A field that a release inserted before older ones.

    Attributes:
        is_omitted: whether the arguments from the field's position on have the types of the older order.
            None if an earlier field of the same release tells that.
        is_ambiguous: whether the field and its successor both take a boolean.
    """

    name: str
    release: str
    is_omitted: Callable[[Sequence[object]], bool] | None = None
    is_ambiguous: bool = False


class ReleasedOrders(msgspec.StructMeta):
    """The metaclass of a struct that lists its `InsertedField`s, by position, in `_inserted_fields`."""

    def __call__(cls, *args: Any, **kwargs: Any) -> Any:
        if args:
            args = _insert_defaults(cls, args, kwargs)
        return super().__call__(*args, **kwargs)


def _insert_defaults(struct: Any, args: tuple[Any, ...], kwargs: dict[str, Any]) -> tuple[Any, ...]:
    """Return the arguments in today's order, with the default of each field that the caller does not know."""
    names = struct.__struct_fields__
    defaults = dict(zip(reversed(names), reversed(struct.__struct_defaults__), strict=False))
    unknown_releases: list[str] = []
    for field in struct._inserted_fields:
        position = names.index(field.name)
        rest = args[position:]
        if not rest:
            break
        successor = names[position + 1]
        is_unknown = any(release <= field.release for release in unknown_releases)
        if is_unknown or (field.is_omitted is not None and field.is_omitted(rest)):
            unknown_releases.append(field.release)
            args = (*args[:position], defaults[field.name], *rest)
        elif field.is_ambiguous and len(rest) == 1 and isinstance(rest[0], bool) and successor not in kwargs:
            warnings.warn(
                f"argument {position + 1} of {struct.__name__} is `{field.name}`, but was `{successor}` "
                f"before release {field.release}: pass it as a keyword",
                stacklevel=3,
            )
    return args
