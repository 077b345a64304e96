"""The sources of a small course, for tests with the fake gateway."""

from __future__ import annotations

TESTS = """import org.junit.jupiter.api.Test;
class Checks { Bank bank; Audit audit; @Test void pays() { } @Test void owes() { } }"""


FULL = "class Bank { void pays() { } void owes() { } }"


HALF = "class Bank { void pays() { } }"


STUB = "class Bank { }"
