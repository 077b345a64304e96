"""Runs input/output tests whose job lacks the files of hidden unit tests.

As with unit tests, a run with all files decides the points, and feedback has only texts of a run without the
secret ones. The first is needed only if a test loses points in the second, and it never has a data file that
the solution's runs have shown to be hidden.
"""

from __future__ import annotations

from msgspec.structs import replace

from cluster.teaching.scoring.model.result_markers import NO_DETAILS
from cluster.teaching.scoring.model.verdict import INCONCLUSIVE, PASSED
from cluster.teaching.scoring.points.responses import CaseResult, ProgramOutcome
from cluster.teaching.scoring.tasks.rounds import Rounds, run_task
from cluster.teaching.scoring.tasks.task import Task

_NO_DETAILS = f"{NO_DETAILS} the files of hidden tests"


def run_cases(visible: Task, complete: Task) -> Rounds[ProgramOutcome]:
    """Return the result of the same tests without and with the secret files."""
    shown = yield from run_task(visible)
    if all(run.verdict in PASSED and run.points == run.points_max for run in shown.runs):
        return shown
    scored = yield from run_task(complete)
    pairs = zip(scored.runs, shown.runs, strict=True)
    runs = tuple(_choose_details(scored_run, shown_run) for scored_run, shown_run in pairs)
    if scored.verdict in INCONCLUSIVE:  # its message is only for the teacher
        shown = replace(shown, verdict=scored.verdict, message=scored.message)
    return replace(shown, runs=runs, uses=scored.uses, public_uses=shown.uses)


def _choose_details(scored: CaseResult, shown: CaseResult) -> CaseResult:
    """Return the verdict of `scored`, with the texts of `shown` if these explain it."""
    if scored.verdict == shown.verdict and scored.points == shown.points:
        return shown
    return CaseResult(scored.verdict, message=_NO_DETAILS, points=scored.points, points_max=scored.points_max)
