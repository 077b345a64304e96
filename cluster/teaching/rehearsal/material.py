"""The code that students type, run and submit: an assignment's solution, with and without mistakes."""

from __future__ import annotations

import enum
import re
import secrets
from functools import cache

import attrs

from cluster.errors import ConfigError
from cluster.source.lexer import mask_code
from cluster.teaching.api.exercises import StudentCursor

Files = dict[str, str]

_METHOD_START = re.compile(
    r"\b(?:void|boolean|char|int|long|float|double|[A-Z]\w*)[\[\]>]*\s+[a-z]\w*\s*\([^()]*\)\s*"
    r"(?:throws[\w\s.,]+)?\{"
)
"""Matches no constructor, which may have to begin with `super`."""


class Mistake(enum.Enum):
    """A mistake, and the statement that makes it."""

    NONE = ""
    LOOP = " for (int endless = 0; endless == 0; ) { }"
    COMPILE_ERROR = " misspelledName();"


@attrs.frozen
class Material:
    """The material with which all students begin.

    Attributes:
        sources: the files that they submit.
        launcher: a further file with `main` for runs, if the assignment has none.
        main_class, args: as in a request to run.
        inputs: their answers to a program's prompts; after these they end its input.
        points: those of a submission without a mistake; None if they are not known.
        has_windows: runs ask for a display.
    """

    sources: Files
    launcher: Files = attrs.Factory(dict)
    main_class: str = ""
    args: tuple[str, ...] = ()
    inputs: tuple[str, ...] = ("5\n", "3\n")
    points: float | None = None
    has_windows: bool = False

    def __attrs_post_init__(self) -> None:
        if not any(map(_find_bodies, self.sources.values())):
            raise ConfigError("the assignment has no method that students could work on: add a solution")

    def make_submission(self, mistake: Mistake) -> Files:
        """Return files that differ at each call, so no cache helps."""
        return _vary(self.sources, mistake)

    def make_program(self, mistake: Mistake) -> Files:
        return _vary(self.sources | self.launcher, mistake)

    def insert(self, typed: str, closing: str) -> StudentCursor:
        """Return the files with text before and after the cursor, at the start of their first method."""
        name = next(name for name, source in self.sources.items() if _find_bodies(source))
        source = self.sources[name]
        offset = _find_bodies(source)[0]
        before = f"{source[:offset]}\n{typed}"
        files = self.sources | self.launcher | {name: f"{before}{closing}\n{source[offset:]}{_make_mark()}"}
        column = len(before) - before.rindex("\n")
        return StudentCursor(files=files, file=name, line=before.count("\n") + 1, column=column)


@cache
def _find_bodies(source: str) -> list[int]:
    return [found.end() for found in _METHOD_START.finditer(mask_code(source))]


def _make_mark() -> str:
    return f"\n// {secrets.token_hex(8)}\n"


def _vary(files: Files, mistake: Mistake) -> Files:
    mark = _make_mark()
    return {name: _add_mistake(source, mistake) + mark for name, source in files.items()}


def _add_mistake(source: str, mistake: Mistake) -> str:
    offsets = _find_bodies(source)
    if mistake is not Mistake.LOOP:  # a loop must be reached, whichever method is called
        offsets = offsets[:1]
    for offset in reversed(offsets):
        source = source[:offset] + mistake.value + source[offset:]
    return source
