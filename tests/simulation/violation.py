"""The exception that a failed check raises, and the function that checks use."""

from __future__ import annotations


class Violation(AssertionError):
    """An invariant, or liveness, did not hold; the first word names it."""


def require(holds: object, what: str) -> None:
    """Raise `Violation` with the text `what` unless `holds` is true."""
    if not holds:
        raise Violation(what)
