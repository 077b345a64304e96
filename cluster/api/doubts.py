"""Doubts: reasons to believe that points are wrong, which only the teacher can decide."""

from __future__ import annotations

from typing import Any

import msgspec


class Answer(msgspec.Struct, frozen=True, omit_defaults=True):
    """One way to decide a doubt.

    Attributes:
        meaning: the decision, in a teacher's words. Without `settings`, it names the step to take.
        settings: the change of `assignment.yml`. A list adds its entries to those of its key. An object adds
            its entries too, and removes those that are null. Any other value replaces the key's.
    """

    meaning: str
    settings: dict[str, Any] = {}


class Doubt(msgspec.Struct, frozen=True, omit_defaults=True):
    """A reason to believe that points are wrong. While it stands, the affected students get no grade.

    Attributes:
        cause: the evidence, with the file or the test.
        answers: the ways to decide it. The likeliest comes first.
        students: the names of the affected students. Empty if it affects everybody.
    """

    cause: str
    answers: tuple[Answer, ...]
    students: tuple[str, ...] = ()
