"""The two kinds of warnings, and the settings with which a teacher answers a doubt."""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from typing import Any

import msgspec

from cluster.api.doubts import Answer, Doubt
from cluster.api.requests import list_given
from cluster.teaching.scoring.model.settings import Settings

__all__ = ["Answer", "Doubt", "Notice", "apply_answers", "confirm", "list_doubts", "list_notes"]

Notice = str | Doubt
"""A warning for the teacher. A text is a *note*: the points are right, whatever the teacher does about it."""

_CONFIRMED = "confirmed"


def confirm(subject: str, meaning: str) -> Answer:
    """Return the answer that leaves everything as it is, for a doubt that no other setting ends.

    Args:
        subject: a few words with the test or the file, such as `nobody passes 3`. Teachers keep them in
            their files, so they must not change, and must not confirm a later doubt of another cause.
    """
    return Answer(meaning, {_CONFIRMED: [subject]})


def list_notes(notices: Iterable[Notice]) -> list[str]:
    """Return each note once."""
    return list(dict.fromkeys(each for each in notices if isinstance(each, str)))


def list_doubts(notices: Iterable[Notice], settings: Settings) -> list[Doubt]:
    """Return each doubt once, unless the teacher has confirmed its subject."""
    confirmed = set(settings.confirmed)
    doubts = {each.cause: each for each in notices if isinstance(each, Doubt)}
    return [
        doubt
        for doubt in doubts.values()
        if not any(
            _CONFIRMED in answer.settings and confirmed.issuperset(answer.settings[_CONFIRMED])
            for answer in doubt.answers
        )
    ]


def apply_answers(settings: Settings, answers: Iterable[Answer]) -> dict[str, Any]:
    """Return the whole new value of each key that the answers change. It replaces the key in the file."""
    changed: dict[str, Any] = {}
    for answer in answers:
        for key, change in answer.settings.items():
            changed[key] = _merge(changed.get(key, _read_long_form(settings, key)), change)
    return changed


def _read_long_form(settings: Settings, key: str) -> Any:
    """Return a key's value, with a single value spelled as the mapping for which it stands."""
    sections = {"java": settings.java_settings, "compare": settings.comparison}
    value = sections.get(key, getattr(settings, key))
    if key in {"points", "main_class"} and isinstance(value, str | float) and value != "":
        return {"*": value}
    return _to_plain(value)


def _to_plain(value: Any) -> Any:
    if isinstance(value, msgspec.Struct):
        return {name: _to_plain(each) for name, each in list_given(value).items() if each != {}}
    return [_to_plain(each) for each in value] if isinstance(value, tuple) else value


def _merge(present: Any, change: Any) -> Any:
    if isinstance(change, list | tuple):
        kept = present if isinstance(present, list) else []
        return [*kept, *(each for each in change if each not in kept)]
    if isinstance(change, Mapping) and isinstance(present, Mapping):
        # New entries come first, because the first pattern that matches a test counts.
        merged = {name: _merge(present.get(name), each) for name, each in change.items()}
        merged |= {name: each for name, each in present.items() if name not in change}
        return {name: each for name, each in merged.items() if each is not None}
    return change
