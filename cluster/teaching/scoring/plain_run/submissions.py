"""Runs a submission with what the teacher has allowed for it, and compares that run with the plain run."""

from __future__ import annotations

from collections.abc import Sequence

import attrs

from cluster.errors import JobError
from cluster.teaching.scoring.model.assignment import Environment
from cluster.teaching.scoring.model.restrictions import Difference, Kind, Restriction, Touch
from cluster.teaching.scoring.model.submission import Contents, Submission
from cluster.teaching.scoring.model.verdict import INCONCLUSIVE, Verdict
from cluster.teaching.scoring.plain_run.comparison import Comparison, Measurement
from cluster.teaching.scoring.plain_run.questions import join_files, read_decisions
from cluster.teaching.scoring.plain_run.touches import TouchFinder, find_mentions
from cluster.teaching.scoring.plain_run.trials import Trial, TrialRun, Trials
from cluster.teaching.scoring.points.grades import Grade, add_parts
from cluster.teaching.scoring.points.responses import ProgramOutcome
from cluster.teaching.scoring.points.rubric import Rubric
from cluster.teaching.scoring.points.scorer import name_results, score_tests
from cluster.teaching.scoring.points.trusted_classes import list_handed
from cluster.teaching.scoring.tasks.modules import ModuleRequests
from cluster.teaching.scoring.tasks.rounds import Rounds, Unfinished
from cluster.teaching.scoring.visible_run import run_tasks


class PlainRuns:
    """Holds what the submissions of a verified assignment share."""

    def __init__(self, requests: ModuleRequests, rubric: Rubric, environment: Environment) -> None:
        self._rubric = rubric
        self._trials = Trials(requests, rubric, environment)
        self._finder = TouchFinder(rubric)

    def prepare(self, submission: Submission, contents: Contents, trial: Trial | None = None) -> TrialRun:
        """Return the restricted run of a submission, or a trial that lifts more than the teacher has.

        Raises:
            JobError: as `Requests.build_tasks`.
        """
        decisions = read_decisions(submission, self._rubric.assignment.settings)
        trial = trial or Trial()
        handed = list_handed(self._rubric.assignment, contents.sources.values())
        allowed = decisions.allowed | {Restriction(Kind.CLASS, name) for name in handed} - decisions.refused
        trial = trial._replace(lifted=trial.lifted | allowed, revoked=decisions.revoked - trial.lifted)
        return self._trials.prepare(contents, trial)

    def list_touches(
        self, submission: Submission, contents: Contents, run: TrialRun, results: Sequence[ProgramOutcome]
    ) -> tuple[Touch, ...]:
        """Return the touches of a run; none if the teacher has decided about all of them."""
        decisions = read_decisions(submission, self._rubric.assignment.settings)
        public = name_results(run.rubric, results).list_public()
        found = self._finder.list_touches(contents.sources, run.tasks.ignored, results, public)
        touches = tuple(touch for touch in found if touch.restriction not in decisions.allowed)
        return () if all(decisions.refuses(touch.restriction) for touch in touches) else touches

    def compare(self, grade: Grade, contents: Contents) -> Rounds[list[Difference]]:
        """Return the evidence for each restriction that costs a submission points.

        Raises:
            Unfinished: the cluster did not finish a run.
        """
        submission = grade.submission

        def measure(trial: Trial) -> Rounds[Measurement]:
            try:
                run = self.prepare(submission, contents, trial)
            except JobError as error:
                refusal = ProgramOutcome(Verdict.REFUSED)
                raise Unfinished(f"the run without restrictions failed: {error}", refusal) from error
            results = yield from run_tasks(run.rubric, run.requests, run.tasks.list_all())
            scored = add_parts(run.rubric, score_tests(run.rubric, submission, results), grade.further_parts)
            if lost := next((each for each in results if each.verdict in INCONCLUSIVE), None):
                raise Unfinished(f"a run without restrictions has no result: {lost.message}", lost)
            return Measurement(scored.points or 0.0, self.list_touches(submission, contents, run, results))

        decisions = read_decisions(submission, self._rubric.assignment.settings)
        first = Measurement(grade.points or 0.0, grade.touches)
        differences = yield from Comparison(measure, first, grade.points_max, decisions.refuses).run()
        return join_files([_cite_file(each, contents) for each in differences])


def _cite_file(difference: Difference, contents: Contents) -> Difference:
    """Add the lines that name a file, if the run has shown none."""
    kind, subject = difference.restriction
    if difference.lines or kind not in {Kind.READ, Kind.WRITE}:
        return difference
    return attrs.evolve(difference, lines=find_mentions(contents.sources, subject))
