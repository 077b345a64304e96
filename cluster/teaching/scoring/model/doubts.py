"""The two kinds of warnings, and the settings with which a teacher answers a doubt."""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from typing import Any

import msgspec
from msgspec.structs import replace

from cluster.api.doubts import Answer, CitedLine, Doubt, Evidence
from cluster.api.requests import list_given
from cluster.teaching.scoring.model.settings import Settings

__all__ = ["Answer", "CitedLine", "Doubt", "Evidence", "Notice"]

Notice = str | Doubt
"""A warning for the teacher. A text is a *note*: it withholds no grade, and says what to do."""

CONFIRMED = "confirmed"


def confirm(subject: str, meaning: str) -> Answer:
    """Return the answer that leaves everything as it is, for a doubt that no other setting ends.

    Args:
        subject: a few words with the test or the file, such as `nobody passes 3`. Teachers keep them in
            their files, so they must not change, and must not confirm a later doubt of another cause.
    """
    return Answer(meaning, {CONFIRMED: [subject]}, subject)


def confirm_all(subjects: Iterable[str], meaning: str) -> Answer:
    """Act as `confirm`, with no form for one student. The doubt stands until each subject is confirmed."""
    return Answer(meaning, {CONFIRMED: [*subjects]})


def confirm_for_student(subject: str, meaning: str) -> Answer:
    """Return a confirmation that must name each student. The gate adds the name with `address`."""
    return Answer(meaning, subject=subject)


def name_subject(student: str, subject: str) -> str:
    """Return the entry of `confirmed` that gives an answer for one student."""
    return f"{student}: {subject}"


def address(doubt: Doubt, student: str, attempt: str = "") -> Doubt:
    """Return a doubt about one submission with the name by which `confirmed` knows its student.

    Args:
        attempt: the name for `confirm_for_student`, if the student may submit other files later.
    """
    answers = (
        replace(each, settings={CONFIRMED: [name_subject(attempt or student, each.subject)]})
        if each.subject and not each.settings
        else each
        for each in doubt.answers
    )
    evidence = (replace(each, student=student) for each in doubt.evidence or [Evidence()])
    return replace(doubt, answers=tuple(answers), evidence=tuple(evidence))


def merge_doubts(doubts: Iterable[Doubt]) -> list[Doubt]:
    """Return one doubt for each cause, with the students, the evidence and the confirmations of all."""
    by_cause: dict[str, list[Doubt]] = {}
    for doubt in doubts:
        by_cause.setdefault(doubt.cause, []).append(doubt)
    return [
        replace(
            same[0],
            answers=_merge_answers(each for doubt in same for each in doubt.answers),
            students=tuple(dict.fromkeys(each for doubt in same for each in doubt.students)),
            evidence=tuple(dict.fromkeys(each for doubt in same for each in doubt.evidence)),
        )
        for same in by_cause.values()
    ]


def _merge_answers(answers: Iterable[Answer]) -> tuple[Answer, ...]:
    first: dict[str, Answer] = {}
    subjects: dict[str, dict[str, None]] = {}
    for answer in answers:
        first.setdefault(answer.meaning, answer)
        subjects.setdefault(answer.meaning, {}).update(dict.fromkeys(answer.settings.get(CONFIRMED, ())))
    return tuple(
        replace(each, settings={**each.settings, CONFIRMED: [*subjects[meaning]]})
        if subjects[meaning]
        else each
        for meaning, each in first.items()
    )


def list_notes(notices: Iterable[Notice]) -> list[str]:
    """Return each note once."""
    return list(dict.fromkeys(each for each in notices if isinstance(each, str)))


def list_doubts(notices: Iterable[Notice], settings: Settings) -> list[Doubt]:
    """Return each doubt once, unless the teacher has confirmed its subject."""
    confirmed = set(settings.confirmed)
    doubts = (each for each in notices if isinstance(each, Doubt))
    return merge_doubts(each for each in doubts if not _is_answered(each, confirmed))


def _is_answered(doubt: Doubt, confirmed: set[str]) -> bool:
    for answer in doubt.answers:
        for_all = answer.settings.get(CONFIRMED, ())
        for_each = [name_subject(each.student, answer.subject) for each in doubt.evidence if answer.subject]
        if any(entries and confirmed.issuperset(entries) for entries in (for_all, for_each)):
            return True
    return False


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
