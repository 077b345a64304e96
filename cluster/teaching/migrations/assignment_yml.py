"""Reads the keys that earlier releases accepted in assignment.yml. Courses keep such files for years."""

from __future__ import annotations

from typing import Any

import msgspec

from cluster.errors import ConfigError

_STRICT = "$.strict: this key was removed"


def take_strict(document: dict[str, Any], warnings: list[str]) -> bool:
    """Remove `strict` from a document, and return whether it has asked for protection.

    Up to release 0.11.0, `strict: true` kept `--unprotected` from applying. It still does.

    Raises:
        ConfigError: its value is no boolean, or contradicts another key. The problems begin with `$`.
    """
    if "strict" not in document:
        return False
    try:
        is_strict = msgspec.convert(document.pop("strict"), bool, strict=False)
    except msgspec.ValidationError as error:
        raise ConfigError(f"{_STRICT}: delete it, or write `protected: true` instead") from error
    if is_strict and (document.get("unprotected") or document.get("protected") is False):
        raise ConfigError(f"{_STRICT}, and contradicts unprotected tests: delete it")
    is_needed = is_strict and "protected" not in document
    warnings.append(f"{_STRICT}: {'write `protected: true` instead' if is_needed else 'delete it'}")
    return is_strict
