"""Decides which job gives the visible unit tests their verdicts and points.

In the job with all tests, a submission can keep a hidden test's input in a static field, and then pass or
fail each visible test according to one bit of it. Visible tests therefore count as they end in their own job.

The job with all tests decides them only in two cases:

- They all pass there. Such a submission needs no second job, and this choice carries a single bit.
- They need the hidden tests, so that a right submission would lose points in their own job.
"""

from __future__ import annotations

import re
from collections.abc import Sequence

from cluster.source.lexer import strip_code
from cluster.teaching.scoring.model.assignment import Assignment, Role
from cluster.teaching.scoring.model.verdict import Verdict
from cluster.teaching.scoring.points.grades import Test, split_errors
from cluster.teaching.scoring.points.responses import ProgramOutcome
from cluster.teaching.scoring.points.rubric import Rubric
from cluster.teaching.scoring.points.verdicts import choose_details

_ORDER = re.compile(r"@[\w.]*(?:Method|Class|\b)Order\b")
"""JUnit's annotations that fix the order of tests."""


def has_fixed_order(assignment: Assignment) -> bool:
    """Whether the tests run in a chosen order, so that a visible one may build on a hidden one."""
    return any(_ORDER.search(strip_code(text)) for text in assignment.tests.values() if "Order" in text)


def merge_outcomes(
    rubric: Rubric, with_hidden: Sequence[Test], alone: Sequence[Test], visible_job: ProgramOutcome
) -> list[Test]:
    """Return the unit tests as they count, given their results in both jobs."""
    needs_hidden = rubric.needs_hidden_tests
    if needs_hidden is None:
        needs_hidden = has_fixed_order(rubric.assignment)
    if needs_hidden or not any(test.is_failure for test in with_hidden if not test.hidden):
        return list(map(choose_details, with_hidden, alone))
    lacks_code = _has_errors_only_in_tests(rubric.assignment, visible_job)

    def choose(scored: Test, own: Test) -> Test:
        is_broken_alone = lacks_code and own.verdict == Verdict.COMPILE_ERROR
        if scored.hidden or scored.share is None or is_broken_alone:
            return choose_details(scored, own)
        return own

    return list(map(choose, with_hidden, alone))


def _has_errors_only_in_tests(assignment: Assignment, job: ProgramOutcome) -> bool:
    """Whether the removal of the hidden tests may have broken the teacher's code.

    A submission can break its own code in this job on purpose, by naming a class of the hidden tests.
    """
    files = {file for file, _message in split_errors(job.compiler_text)}
    return bool(files) and files <= {source.name for source in assignment.select(Role.TEST, Role.PROVIDED)}
