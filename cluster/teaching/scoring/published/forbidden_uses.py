"""Finds the forbidden uses that a student may correct without losing an attempt.

That response is free, so it must tell nothing about the hidden tests. Its lines therefore come from the job
without them, and the worker refuses both jobs before any test runs. If there is no such use, the jobs are the
first of the grading, which finds their results in the cache.
"""

from __future__ import annotations

from collections.abc import Sequence

import attrs

from cluster.api.protection import is_covered
from cluster.errors import JobError
from cluster.teaching.scoring.files.contents import contents_of
from cluster.teaching.scoring.model.submission import Submission
from cluster.teaching.scoring.points.protection import sort_reasons
from cluster.teaching.scoring.points.responses import ProgramOutcome, Reason
from cluster.teaching.scoring.points.rubric import Rubric
from cluster.teaching.scoring.points.violations import SOUND, WINDOWS
from cluster.teaching.scoring.tasks.modules import ModuleRequests
from cluster.teaching.scoring.tasks.result_cache import Kept
from cluster.teaching.scoring.tasks.rounds import Rounds, observe


class UseFinder:
    """Runs the unit tests of submissions without stubs for their own forbidden uses."""

    def __init__(self, requests: ModuleRequests, rubric: Rubric) -> None:
        refusing = attrs.evolve(rubric, policy=attrs.evolve(rubric.policy, stubs_forbidden=False))
        self._requests = requests.for_submissions(refusing)
        self._starter = rubric.assignment.source_texts
        self._may_omit_visible_job = rubric.may_omit_visible_job

    def find(self, submission: Submission, kept: Kept) -> Rounds[list[Reason]]:
        """Return the uses. `kept` gets even inconclusive results, since a second run could undo a failure."""
        try:
            return list(
                (yield from observe(self._find(submission), lambda task, end: kept.put(task.key, end)))
            )
        except JobError:  # grading says why there is no program
            return []

    def _find(self, submission: Submission) -> Rounds[Sequence[Reason]]:
        requests = self._requests
        contents = contents_of(
            submission.files,
            requests.tested_names,
            requests.fixed_data,
            requests.module_words,
            starter=self._starter,
        )
        tasks = requests.build_tasks(contents)
        if self._may_omit_visible_job:
            (whole,) = yield from requests.run(tasks.unit_tests)
            if whole.unverified is not None and not _select_own(whole):
                return ()
        *_whole, public = yield from requests.run([*tasks.unit_tests, *tasks.visible_tests])
        return _select_own(public)


def _select_own(result: ProgramOutcome) -> list[Reason]:
    """Return the uses that a student can remove. Windows and sounds are none, and unit tests have neither."""
    own = (each for each in result.unverified or () if each.stops_tests and not each.is_starter)
    return sort_reasons(each for each in own if not is_covered(each.api, (*WINDOWS, *SOUND)))
