"""Decides what a student learns of a timeout while the other tests still run.

The result will have the verdict of each test, so the fact of a timeout is no secret. Its line is given only
if the result could have it too: for a visible test, in a job without hidden unit tests.
"""

from __future__ import annotations

from collections.abc import Iterable

from cluster.teaching.scoring.points.rubric import Rubric
from cluster.teaching.scoring.points.timeouts import find_own_line, select_own_files
from cluster.teaching.scoring.tasks.task import NAME_MAX, Task, TaskKind
from cluster.wire.jobs import TimedOutTest


def disclose_timeout(rubric: Rubric, paths: Iterable[str], task: Task, timeout: TimedOutTest) -> str | None:
    """Return the location that the student may see, which may be empty; None if nothing is to be said.

    Args:
        paths: those of the submission's files.
        task: the one whose job has reported the timeout.
    """
    if not _is_graded(rubric, task):
        return None
    if not _is_public(rubric, task, timeout):
        return ""
    return find_own_line(timeout.stack, select_own_files(rubric.assignment, paths))


def _is_graded(rubric: Rubric, task: Task) -> bool:
    """Whether the result will show the timeouts of a task.

    It does not show those of a faulty version, nor those of tests that follow a failure with `stop`.
    """
    if task.kind is not TaskKind.OTHER:
        return True
    stops = rubric.assignment.settings.stop or task.request.stop
    return bool(task.tests) and not stops


def _is_public(rubric: Rubric, task: Task, timeout: TimedOutTest) -> bool:
    if rubric.has_hidden_units:
        return task.kind is TaskKind.VISIBLE_UNIT_TESTS
    if not task.tests:
        return True
    namesakes = [item for item in rubric.items if not item.unit and item.name[:NAME_MAX] == timeout.name]
    return bool(namesakes) and not any(item.hidden for item in namesakes)
