"""Lists the parts that an assignment may have, and verifies and scores them together."""

from __future__ import annotations

from cluster.teaching.scoring.model.assignment import Environment
from cluster.teaching.scoring.parts.faulty import scorer as own_tests
from cluster.teaching.scoring.parts.faulty.verification import verify as verify_faulty
from cluster.teaching.scoring.parts.rules import code_rules
from cluster.teaching.scoring.parts.style import scorer as style
from cluster.teaching.scoring.points.rubric import Rubric
from cluster.teaching.scoring.tasks.rounds import Rounds

_Scorer = own_tests.TestsScorer | style.StyleScorer


def verify_parts(rubric: Rubric, environment: Environment) -> Rounds[Rubric]:
    """Return the rubric with the assignment's parts in `Rubric.parts`, and with warnings about them.

    Raises:
        ConfigError: a part is broken, and grades would be wrong without it.
    """
    for verify in (verify_faulty, style.verify, code_rules.verify):
        rubric = yield from verify(rubric, environment)
    return rubric


def create_scorers(rubric: Rubric, environment: Environment) -> list[_Scorer]:
    """Return a scorer for each part of a verified rubric that runs beside the teacher's tests.

    Code rules follow those tests, because they read their results. Several threads share a scorer, so it
    keeps nothing of a submission.
    """
    kinds: dict[str, type[_Scorer]] = {own_tests.NAME: own_tests.TestsScorer, style.NAME: style.StyleScorer}
    return [kind(rubric, environment) for name, kind in kinds.items() if name in rubric.parts]
