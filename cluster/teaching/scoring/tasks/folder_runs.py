"""Runs the input/output tests of a program that may create the folders of its output files itself.

`Files.createDirectory` throws, and `mkdir` returns false, if the folder exists. A source does not show which
folder it creates, so a program that fails with the assignment's empty folders also runs without them.
"""

from __future__ import annotations

from collections.abc import Container, Iterable

from cluster.source.declarations import find_identifiers
from cluster.teaching.scoring.model.verdict import INCONCLUSIVE, PASSED, Verdict
from cluster.teaching.scoring.points.responses import ProgramOutcome
from cluster.teaching.scoring.tasks.rounds import Rounds, run_task
from cluster.teaching.scoring.tasks.task import Task

_FOLDER_MAKERS = frozenset({"mkdir", "mkdirs", "createDirectory", "createDirectories"})
_CRASH = Verdict.RUNTIME_ERROR
_FOLDER_FAILURES = frozenset({Verdict.WRONG_ANSWER, _CRASH})
"""The verdicts that an existing folder explains. A slow program gets no second chance."""


def creates_folders(sources: Iterable[str]) -> bool:
    """Whether the code of a source names a method that creates folders."""
    return any(_FOLDER_MAKERS & find_identifiers(source) for source in sources)


def run_either_way(with_folders: Task, without_folders: Task) -> Rounds[ProgramOutcome]:
    """Return the result with more passed tests; among equals, that with fewer crashes, for its feedback."""
    first = yield from run_task(with_folders)
    has_failed = any(run.verdict in _FOLDER_FAILURES for run in first.runs)
    if not has_failed or _is_inconclusive(first):
        return first
    second = yield from run_task(without_folders)
    if _is_inconclusive(second):  # it might have passed, so the first result is no grade yet
        return second
    further_passes = _count(second, PASSED) - _count(first, PASSED)
    if further_passes:
        return second if further_passes > 0 else first
    return second if _count(second, {_CRASH}) < _count(first, {_CRASH}) else first


def _is_inconclusive(result: ProgramOutcome) -> bool:
    return result.verdict in INCONCLUSIVE or any(run.verdict in INCONCLUSIVE for run in result.runs)


def _count(result: ProgramOutcome, verdicts: Container[Verdict]) -> int:
    return sum(1 for run in result.runs if run.verdict in verdicts)
