"""Formats the settings that messages offer, so that they can replace the same key in `assignment.yml`."""

from __future__ import annotations

import json
import re
from collections.abc import Iterable, Mapping

import msgspec

from cluster.api.requests import list_given

_PLAIN = re.compile(r"(?!(?i:null|true|false|yes|no|on|off)\Z)\w[\w./$-]*")
"""A text that needs no quotes, also inside brackets."""


def offer(key: str, value: object) -> str:
    """Return a key with its value, in backticks."""
    return f"`{format_setting(key, value)}`"


def format_setting(key: str, value: object) -> str:
    """Return a key with its value, as one line of the file."""
    return f"{key}: {_format(value)}"


def offer_list(key: str, present: Iterable[str], added: Iterable[str]) -> str:
    """Return a key with a longer list. Without its `present` entries, it would undo them."""
    return offer(key, tuple(dict.fromkeys((*present, *added))))


def offer_section(key: str, present: msgspec.Struct, **changed: object) -> str:
    """Return a key with a changed section. Without its other `present` keys, it would undo them."""
    given = {name: value for name, value in list_given(present).items() if value != {}}
    return offer(key, {**given, **changed})


def _format(value: object) -> str:
    if isinstance(value, Mapping):
        return "{" + ", ".join(f"{_format(key)}: {_format(each)}" for key, each in value.items()) + "}"
    if isinstance(value, list | tuple):
        return "[" + ", ".join(map(_format, value)) + "]"
    if isinstance(value, float) and value.is_integer():
        return str(int(value))
    if isinstance(value, str) and _PLAIN.fullmatch(value):
        return value
    return json.dumps(value, ensure_ascii=False)
