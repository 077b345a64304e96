"""The phrases by which a stored result says what must be concealed from its student.

A gateway conceals failures when it reads a result (`published.concealment`), whichever release has stored it.
Those results have no code for these facts, only a phrase at the start of a message. The phrases are therefore
part of the storage format, and must never be reworded. The text that follows a phrase may change.
The same holds for `points.dialogs.SCREEN_NOTES`.
"""

from __future__ import annotations

NO_DETAILS = "there are no details, because its result differs without"
"""Begins the message of a visible test whose verdict comes from a run with hidden tests or their files."""

STUBBED = "the tests are protected, and those that reach this code fail"
"""Begins the note about a forbidden use that has failed some tests, which may be hidden ones."""
