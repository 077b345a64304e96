"""The two kinds of warnings, and the settings with which a teacher answers a doubt."""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from typing import Any

import msgspec

from cluster.api.doubts import Answer, Doubt
from cluster.api.requests import list_given
from cluster.teaching.scoring.model.settings import Settings

__all__ = ["Answer", "Doubt", "Notice", "Omission", "apply_answers", "confirm", "list_doubts", "list_notes"]

Notice = str | Doubt
"""A warning for the teacher. A text is a *note*: the points are right, whatever the teacher does about it."""

_CONFIRMED = "confirmed"


class Omission(Answer, frozen=True):
    """An answer that takes tests or their points out of the grade. `list_doubts` never leaves it first."""


class _Personal(Answer, frozen=True):
    """A confirmation that holds for one student."""


def confirm(subject: str, meaning: str, kind: type[Answer] = Answer) -> Answer:
    """Return the answer that leaves everything as it is, for a doubt that no other setting ends.

    Args:
        subject: a few words with the test or the file, such as `nobody passes 3`. Teachers keep them in
            their files, so they must not change, and must not confirm a later doubt of another cause.
    """
    return kind(meaning, {_CONFIRMED: [subject]})


def confirm_all(subjects: Iterable[str], meaning: str) -> Answer:
    """Act as `confirm` for a doubt about several subjects. The doubt stands until each is confirmed."""
    return Answer(meaning, {_CONFIRMED: [*subjects]})


def confirm_for_student(subject: str, meaning: str) -> Answer:
    """Return a confirmation of what one student has submitted. The gate adds the name with `address`."""
    return confirm(subject, meaning, _Personal)


def address(doubt: Doubt, student: str) -> Doubt:
    """Return a doubt whose personal confirmations end it for this student alone."""
    answers = (
        confirm(f"{student}: {each.settings[_CONFIRMED][0]}", each.meaning)
        if isinstance(each, _Personal)
        else each
        for each in doubt.answers
    )
    return msgspec.structs.replace(doubt, answers=tuple(answers))


def unite(doubt: Doubt, other: Doubt) -> Doubt:
    """Return one doubt for two of the same cause, whose confirmations hold for the students of both."""
    answers = list(doubt.answers)
    for at, (own, added) in enumerate(zip(doubt.answers, other.answers, strict=False)):
        if own.meaning == added.meaning and _CONFIRMED in own.settings.keys() & added.settings:
            answers[at] = msgspec.structs.replace(own, settings=_merge(own.settings, added.settings))
    return Doubt(doubt.cause, tuple(answers), doubt.students + other.students)


def list_notes(notices: Iterable[Notice]) -> list[str]:
    """Return each note once."""
    return list(dict.fromkeys(each for each in notices if isinstance(each, str)))


def list_doubts(notices: Iterable[Notice], settings: Settings) -> list[Doubt]:
    """Return each doubt once, unless the teacher has confirmed its subject."""
    confirmed = set(settings.confirmed)
    doubts = {each.cause: each for each in notices if isinstance(each, Doubt)}
    return [
        _defer_omission(doubt)
        for doubt in doubts.values()
        if not any(
            _CONFIRMED in answer.settings and confirmed.issuperset(answer.settings[_CONFIRMED])
            for answer in doubt.answers
        )
    ]


def _defer_omission(doubt: Doubt) -> Doubt:
    """A first answer is pasted unread. So a step without settings precedes one that drops tests."""
    if not isinstance(doubt.answers[0], Omission):
        return doubt
    steps = (each for each in doubt.answers if not each.settings and not isinstance(each, Omission))
    step = next(steps, Answer("Correct the assignment, so that these tests can count"))
    return msgspec.structs.replace(doubt, answers=(step, *(each for each in doubt.answers if each != step)))


def apply_answers(settings: Settings, answers: Iterable[Answer]) -> dict[str, Any]:
    """Return the whole new value of each key that the answers change. It replaces the key in the file."""
    changed: dict[str, Any] = {}
    for answer in answers:
        for key, change in answer.settings.items():
            merge = _merge_rules if key == "rules" else _merge
            changed[key] = merge(changed.get(key, _read_long_form(settings, key)), change)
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


def _merge_rules(present: Any, change: Any) -> Any:
    """Act as `_merge`, but let a rule extend the rule that forbids the same name first.

    As two rules, they would cost the penalty twice.
    """
    if not isinstance(present, list) or not isinstance(change, list | tuple):
        return _merge(present, change)
    rules = [*present]
    for added in change:
        first = _list_names(added, "forbid")[:1]
        at = next((at for at, rule in enumerate(rules) if _list_names(rule, "forbid")[:1] == first), None)
        if not first or at is None:
            rules.append(added)
        else:
            for key in ("forbid", "allow"):
                if names := _merge(_list_names(rules[at], key), _list_names(added, key)):
                    rules[at] = {**rules[at], key: names}
    return rules


def _list_names(rule: Any, key: str) -> list[Any]:
    names = rule.get(key, []) if isinstance(rule, Mapping) else []
    return [*names] if isinstance(names, list | tuple) else [names]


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
