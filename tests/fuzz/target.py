"""Fuzz targets: a parser, what it promises for any input, and real inputs to begin with (X3)."""

from __future__ import annotations

from collections.abc import Callable, Iterable

import attrs

from tests.fuzz.stored_inputs import read_inputs


class Broken(AssertionError):
    """A promise was not kept."""


def require(kept: object, what: str) -> None:
    """Raise `Broken` unless a promise is kept; no `assert`, which an optimised run would leave out."""
    if not kept:
        raise Broken(what)


@attrs.frozen
class Target:
    """One parser and its promise.

    Attributes:
        name: the target's name, and that of the file with its corpus.
        promise: what holds for any input, in one sentence.
        check: takes any bytes; raises any exception if the promise is broken.
        seeds: real inputs.
        bytes_max: inputs longer than this show nothing new.
    """

    name: str
    promise: str
    check: Callable[[bytes], None]
    seeds: Callable[[], Iterable[bytes]]
    bytes_max: int = 4096

    def corpus(self) -> list[bytes]:
        """Return the inputs stored for the target, in the order of their names."""
        return list(read_inputs(self.name).values())
