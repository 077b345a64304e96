"""The stored form of grading's model: MessagePack, in which each container and object begins with its type.

Stored exercises contain the names in `stored_names.py`, the names of fields, and the values of enums. A field
may be added with a default; to rename one, decode the old name too. A gateway refuses a value that uses a
field which it lacks. `stored_forms.py` has the few fields that are not stored as the model has them.
"""

from __future__ import annotations

from collections.abc import Callable, Mapping
from enum import Enum
from functools import partial
from io import BytesIO
from typing import Annotated, Any

import attrs
import msgspec

from cluster.archives.member import Member
from cluster.errors import ConfigError
from cluster.teaching.migrations.exercise_versions import merge_fields
from cluster.teaching.scoring.published.stored_forms import load_fields, store_fields

_CONTAINERS: Mapping[str, Callable[[Any], Any]] = {"tuple": tuple, "list": list, "frozenset": frozenset}
_FILE = "file"
_DICT = "dict"

VALUES_MAX = 1_000_000
"""Values of a stored form: a test has about 50. One byte may encode one that takes 100 in memory."""

_DEPTH_MAX = 40
_LENGTH = msgspec.Meta(max_length=VALUES_MAX)
_ARRAY = msgspec.msgpack.Decoder(Annotated[list[msgspec.Raw], _LENGTH])
_MAP = msgspec.msgpack.Decoder(Annotated[dict[str, msgspec.Raw], _LENGTH])


class Codec:
    """Encodes some classes under the given names. Decoding creates no other object."""

    def __init__(self, classes: Mapping[str, type]) -> None:
        self._classes = classes
        self._names = {kind: name for name, kind in classes.items()}

    def encode(self, value: object) -> bytes:
        """Return the bytes of a value. Files that are read on demand are read now."""
        return msgspec.msgpack.encode(self._flatten(value))

    def decode(self, data: bytes) -> Any:
        """Return the value of some bytes. The types of its fields are not checked.

        Raises:
            ConfigError: they are damaged, or have a class or a field that this release lacks.
        """
        try:
            return self._build(msgspec.msgpack.decode(data))
        except (
            msgspec.DecodeError,
            LookupError,
            TypeError,
            ValueError,
            AttributeError,
            RecursionError,
        ) as error:
            raise ConfigError(f"it is damaged, or a newer release made it ({error!r:.100})") from error

    def _flatten(self, value: Any) -> Any:
        kind = type(value)
        if isinstance(value, Enum):
            return [self._names[kind], value.value]
        if value is None or isinstance(value, str | bytes | int | float):
            return value
        if isinstance(value, Member):
            return [_FILE, value.name, b"".join(value.stream())]
        if kind in self._names:
            fields = store_fields(value, _list_fields(value))
            return [self._names[kind], {name: self._flatten(each) for name, each in fields.items()}]
        if isinstance(value, Mapping):
            return [_DICT, *([key, self._flatten(each)] for key, each in value.items())]
        if kind.__name__ not in _CONTAINERS:
            raise TypeError(f"{kind.__name__} has no row in stored_names.py")
        return [kind.__name__, *map(self._flatten, sorted(value) if kind is frozenset else value)]

    def _build(self, raw: Any) -> Any:
        if not isinstance(raw, list):
            return raw
        name, *parts = raw
        if name in _CONTAINERS:
            return _CONTAINERS[name](map(self._build, parts))
        if name == _DICT:
            return {key: self._build(each) for key, each in parts}
        if name == _FILE:
            return Member(parts[0], len(parts[1]), partial(BytesIO, parts[1]))
        kind = self._classes[name]
        if issubclass(kind, Enum):
            return kind(parts[0])
        fields = {field: self._build(each) for field, each in merge_fields(parts).items()}
        return kind(**load_fields(kind, fields))


def count_values(data: bytes) -> int:
    """Count the values in some bytes without creating them all. Too many or damage raise `ConfigError`."""
    count = 1
    waiting = [(msgspec.Raw(data), 0)]
    try:
        while waiting:
            raw, depth = waiting.pop()
            kind = memoryview(raw)[0]
            if 0x90 <= kind <= 0x9F or kind in {0xDC, 0xDD}:
                parts = _ARRAY.decode(raw)
            elif 0x80 <= kind <= 0x8F or kind in {0xDE, 0xDF}:
                parts = list(_MAP.decode(raw).values())
            else:
                continue
            count += len(parts)
            if count > VALUES_MAX or depth > _DEPTH_MAX:
                raise ConfigError(f"it has more than {VALUES_MAX} values, or nests them: use fewer tests")
            waiting += ((part, depth + 1) for part in parts)
    except (msgspec.DecodeError, IndexError, ValueError, RecursionError) as error:
        raise ConfigError(f"it is damaged, or has too many values ({error!r:.100})") from error
    return count


def _list_fields(value: Any) -> dict[str, Any]:
    """Return the fields that differ from their defaults, so that a gateway without a new one can read it."""
    if isinstance(value, tuple):
        return dict(value._asdict())  # type: ignore[attr-defined]  # a NamedTuple
    fields: Any = attrs.fields(type(value)) if attrs.has(type(value)) else msgspec.structs.fields(value)
    values = ((field, getattr(value, field.name)) for field in fields)
    return {field.name: each for field, each in values if not _is_default(field, each)}


def _is_default(field: Any, value: Any) -> bool:
    default = {} if getattr(field, "default_factory", None) is dict else field.default
    return type(value) is type(default) and value == default
