"""The code that students type, run and submit: an assignment's solution, with and without mistakes."""

from __future__ import annotations

import enum
import re
import secrets
from collections.abc import Iterator
from functools import cache

import attrs

from cluster.errors import ConfigError
from cluster.source.lexer import mask_code
from cluster.teaching.api.exercises import StudentCursor
from cluster.tools.bench.student_loops import deal_loops

Files = dict[str, str]

_METHOD_START = re.compile(
    r"\b(?:void|boolean|char|int|long|float|double|[A-Z]\w*)[\[\]>]*\s+[a-z]\w*\s*\([^()]*\)\s*"
    r"(?:throws[\w\s.,]+)?\{"
)
"""Matches no constructor, which may have to begin with `super`."""


class Mistake(enum.Enum):
    NONE = enum.auto()
    LOOP = enum.auto()
    COMPILE_ERROR = enum.auto()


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
    # Each has its own sequence, so that the share of unprovable loops holds for runs and for submissions.
    _run_loops: Iterator[str] = attrs.field(factory=deal_loops, init=False, eq=False, repr=False)
    _submission_loops: Iterator[str] = attrs.field(factory=deal_loops, init=False, eq=False, repr=False)

    def __attrs_post_init__(self) -> None:
        if not any(map(_find_bodies, self.sources.values())):
            raise ConfigError("the assignment has no method that students could work on: add a solution")

    def make_submission(self, mistake: Mistake) -> Files:
        """Return files that differ at each call, so no cache helps."""
        return _vary(self.sources, mistake, self._submission_loops)

    def make_program(self, mistake: Mistake) -> Files:
        return _vary(self.sources | self.launcher, mistake, self._run_loops)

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


def _vary(files: Files, mistake: Mistake, loops: Iterator[str]) -> Files:
    if mistake is Mistake.LOOP:  # a loop must be reached, whichever method is called
        loop = next(loops)
        files = {name: _insert(source, loop, _find_bodies(source)) for name, source in files.items()}
    elif mistake is Mistake.COMPILE_ERROR:
        call = " misspelledName();"
        files = {name: _insert(source, call, _find_bodies(source)[:1]) for name, source in files.items()}
    mark = _make_mark()
    return {name: source + mark for name, source in files.items()}


def _insert(source: str, statement: str, offsets: list[int]) -> str:
    for offset in reversed(offsets):
        source = source[:offset] + statement + source[offset:]
    return source
