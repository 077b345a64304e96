"""The sources of a small course, for tests with the fake gateway."""

from __future__ import annotations

TESTS = """import org.junit.jupiter.api.Test;
class Checks { Bank bank; Audit audit; @Test void pays() { } @Test void owes() { } }"""


FULL = "class Bank { void pays() { } void owes() { } }"


HALF = "class Bank { void pays() { } }"


STUB = "class Bank { }"


NOBODY_OWES = {"assignment.yml": "confirmed: [nobody passes Checks.owes]"}
"""Lets a class without a solution get its grades, although no submission is `FULL`."""
