"""The restrictions of grading, and the evidence that one of them costs points."""

from __future__ import annotations

from enum import StrEnum
from typing import NamedTuple

import attrs

from cluster.api.doubts import CitedLine


class Kind(StrEnum):
    """The kinds of restriction. Teachers keep these words in `confirmed`, so they must not change."""

    API = "use"
    """Use an API that is not on the allowlist, or a guarded member."""
    CLASS = "call"
    """Refer to a class of the teacher's that is not trusted."""
    NAMESAKE = "declare"
    """Give the tests a class in place of one of the JDK or a jar."""
    READ = "read"
    """Open a file that is secret or left out."""
    WRITE = "write"
    """Change a read-only file."""
    OWN = "replace"
    """Have its own version of a file count."""
    LACK = "omit"
    """Get the assignment's version of a source that students seem to write."""
    OTHER = "escape"
    """Anything else that protection prevents. It can't be allowed separately."""


class Restriction(NamedTuple):
    """One thing that a submission may not do, such as `Restriction(Kind.API, "reflection")`."""

    kind: Kind
    subject: str


PROTECTION = Restriction(Kind.OTHER, "protection")


@attrs.frozen
class Touch:
    """A restriction that may have affected a run.

    Attributes:
        lines: where the submission meets the restriction.
        is_seen: the run or its request shows this. Otherwise the restriction only applies to the run.
        is_visible: a job without hidden tests shows that it matters, so the student may be told.
        visible_lines: the lines that such a job shows. Even a line's number can spell a hidden value.
        message: the worker's cause and remedy of a violation, for the student.
        may_help: a class that is locked only by a guess has replaced the student's. If students are to
            write that class, the teacher's version earns points that the student's would not.
    """

    restriction: Restriction
    lines: tuple[CitedLine, ...] = ()
    is_seen: bool = True
    is_visible: bool = False
    visible_lines: tuple[CitedLine, ...] = ()
    message: str = ""
    may_help: bool = False


@attrs.frozen
class Difference:
    """The evidence that a restriction changes a program's points.

    Attributes:
        other_points: those without this restriction, and without the program's other costly restrictions.
    """

    restriction: Restriction
    lines: tuple[CitedLine, ...]
    points: float
    other_points: float
    points_max: float
