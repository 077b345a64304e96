"""Finds the classes that a submission lacks. javac reports each use of them in the teacher's sources."""

from __future__ import annotations

import re

from cluster.teaching.scoring.model.assignment import Role
from cluster.teaching.scoring.model.verdict import Verdict
from cluster.teaching.scoring.points.grades import Grade, Test, split_messages
from cluster.teaching.scoring.points.responses import ERROR_MARK

_UNKNOWN_CLASS = re.compile(
    r"cannot find symbol.*?symbol: +(?:class|variable(?= \S*[a-z])) (?P<name>[A-Z][\w$]*)"
    r"(?:,?\s+location: (?:(?:class|interface) (?P<location>[\w$.]+)|package)|\s*\Z)",
    re.DOTALL,
)
_UNKNOWN_OWNER = re.compile(r": package (?:[a-z_][\w$]*\.)*(?P<name>[A-Z][\w$]*)[\w$.]* does not exist")
"""javac takes an unknown class for a package in `Bank.accounts.size()` and `Bank.Account`."""


class MissingClasses:
    """The classes that the assignment's sources use and that a submission does not declare.

    Attributes:
        names: their simple names.
        other_messages: the compiler's messages that are not about them.
    """

    def __init__(self, grade: Grade) -> None:
        roles = (Role.TEST, Role.PROVIDED, Role.FALLBACK)
        supplied = grade.rubric.assignment.select(*roles) if grade.rubric else []
        files = {source.name for source in supplied}
        self._types = {name for source in supplied for name in source.types}
        messages = [(file, text) for file, text in split_messages(grade.compiler) if ".java:" in text]
        # A class in a file with a syntax error is unknown to javac, but it is not missing.
        is_broken = any(file not in files and ERROR_MARK in text for file, text in messages)
        found = [("" if is_broken else self._find_name(text), text) for _file, text in messages]
        self.names = list(dict.fromkeys(name for name, _text in found if name))
        self.other_messages = (
            "".join(text for name, text in found if not name) if self.names else grade.compiler
        )

    def describe(self) -> str:
        """Return a sentence for the student; empty if no class is missing."""
        if len(self.names) > 1:
            return f"The classes {', '.join(self.names)} are missing: check their names and packages"
        if self.names:
            return f"The class {self.names[0]} is missing: check its name and package"
        return ""

    def explains(self, test: Test) -> bool:
        """Whether a test failed because one of them is missing."""
        return test.verdict == Verdict.COMPILE_ERROR and self._find_name(test.message) in self.names

    def _find_name(self, message: str) -> str:
        """Return the unknown class of a message, unless it is a member of a class of the submission."""
        if owner := _UNKNOWN_OWNER.search(message):
            return owner["name"]
        found = _UNKNOWN_CLASS.search(message)
        if found is None:
            return ""
        is_in_submission = found["location"] and self._types.isdisjoint(found["location"].split("."))
        return "" if is_in_submission else found["name"]
