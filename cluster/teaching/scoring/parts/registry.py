"""Lists the parts that an assignment may have, and verifies and scores them together."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from typing import NamedTuple, Protocol

from cluster.teaching.scoring.model.assignment import Environment
from cluster.teaching.scoring.model.part import Part
from cluster.teaching.scoring.model.submission import Contents, Submission
from cluster.teaching.scoring.parts.faulty import scorer as own_tests
from cluster.teaching.scoring.parts.faulty.verification import verify as verify_faulty
from cluster.teaching.scoring.parts.rules import code_rules
from cluster.teaching.scoring.parts.style import scorer as style
from cluster.teaching.scoring.points.rubric import Rubric
from cluster.teaching.scoring.tasks.rounds import Rounds


class Scorer(Protocol):
    """Scores one part. Several threads share it, so it keeps nothing of a submission."""

    def score(self, submission: Submission, contents: Contents, /) -> Rounds[Part]:
        """Return the part of a submission with this program."""


class _Kind(NamedTuple):
    """A part. `verify` adds `name` to `Rubric.parts` if the assignment has it."""

    name: str
    verify: Callable[[Rubric, Environment], Rounds[Rubric]]
    create_scorer: Callable[[Rubric, Environment], Scorer]


_KINDS: Sequence[_Kind] = (
    _Kind(own_tests.NAME, verify_faulty, own_tests.TestsScorer),
    _Kind(style.NAME, style.verify, style.StyleScorer),
)
"""The parts that run beside the teacher's tests. Code rules follow these, because they read their results."""


def verify_parts(rubric: Rubric, environment: Environment) -> Rounds[Rubric]:
    """Return the rubric with the assignment's parts, and with warnings about them.

    Raises:
        ConfigError: a part is broken, and grades would be wrong without it.
    """
    for kind in _KINDS:
        rubric = yield from kind.verify(rubric, environment)
    return (yield from code_rules.verify(rubric, environment))


def create_scorers(rubric: Rubric, environment: Environment) -> list[Scorer]:
    """Return a scorer for each part of a verified rubric."""
    return [kind.create_scorer(rubric, environment) for kind in _KINDS if kind.name in rubric.parts]
