"""Formats lists and numbers for messages."""

from __future__ import annotations

from collections.abc import Sequence

NAMED_MAX = 3
"""Files that a message names."""


def abbreviate(names: Sequence[str]) -> str:
    """Join the first few names."""
    return ", ".join(names[:NAMED_MAX]) + (", ..." if len(names) > NAMED_MAX else "")


def number(value: float) -> str:
    """Write a number with as few digits as it needs."""
    return f"{value:.2f}".rstrip("0").rstrip(".")
