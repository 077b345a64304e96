"""Parses the points of a unit test from its tags."""

from __future__ import annotations

import re
from collections.abc import Iterable

DEFAULT_POINTS = 1.0
"""Points of a test without a points tag."""
_POINTS_MAX = 1e6

_NUMBER = r"(\d{1,6}(?:[.]\d{1,6})?)"
_FORMS = tuple(
    re.compile(form, re.IGNORECASE)
    for form in (rf"(?:points?|pts?)[=:_-]?{_NUMBER}", rf"{_NUMBER}[_-]?(?:points?|pts?|p)")
)
"""`points=3`, `points:3`, `points-3`, `3points`, `3p`: JUnit allows no whitespace in a tag."""


def points_of(tags: Iterable[str]) -> float:
    """Return the points that the first such tag gives."""
    return next((points for points in map(points_in, tags) if points is not None), DEFAULT_POINTS)


def points_in(tag: str) -> float | None:
    """Return the points that a tag gives; None if it gives none."""
    found = next(filter(None, (form.fullmatch(tag.strip()) for form in _FORMS)), None)
    return None if found is None else min(float(found[1]), _POINTS_MAX)
