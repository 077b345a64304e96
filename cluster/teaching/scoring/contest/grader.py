"""Grades one submission with a problem package: runs its tests, reruns undecided ones, and scores them."""

from __future__ import annotations

from collections.abc import Sequence

import attrs

from cluster.errors import JobError
from cluster.teaching.scoring.contest.scoring import judge
from cluster.teaching.scoring.contest.tasks import NEAR_LIMIT, TRUNCATED, Tasks
from cluster.teaching.scoring.files.contents import contents_of
from cluster.teaching.scoring.model.doubts import Doubt
from cluster.teaching.scoring.model.settings import overrides_scoring
from cluster.teaching.scoring.model.submission import Submission
from cluster.teaching.scoring.model.verdict import Verdict
from cluster.teaching.scoring.points.grades import Grade, scale_points, ungraded
from cluster.teaching.scoring.points.responses import CaseResult, ProgramOutcome
from cluster.teaching.scoring.points.rubric import Rubric
from cluster.teaching.scoring.points.scorer import score, score_unsealed
from cluster.teaching.scoring.points.timeouts import locate_timeouts
from cluster.teaching.scoring.tasks.rounds import Rounds

_TOP_GROUPS = frozenset({"", "sample", "secret"})


@attrs.frozen
class Outcome:
    """The results of a submission.

    Attributes:
        runs: one for each test of the package.
        result: the verdict and the messages of its compilation.
        sources: the names of its sources.
    """

    runs: Sequence[CaseResult]
    result: ProgramOutcome
    notes: tuple[str, ...]
    sources: tuple[str, ...] = ()
    doubts: tuple[Doubt, ...] = ()


class ContestGrader:
    """Holds everything that the submissions to a problem share."""

    def __init__(self, rubric: Rubric, tasks: Tasks) -> None:
        assert rubric.assignment.problem is not None  # noqa: S101 (for the type checker)
        self._rubric = rubric
        self._problem = rubric.assignment.problem
        self._has_own_scoring = overrides_scoring(rubric.assignment.settings)
        self._tasks = tasks

    def grade(self, submission: Submission) -> Rounds[Grade]:
        """Return the grade of a submission, with the rubric's limits."""
        try:
            outcome = yield from self.run(submission, self._rubric.limits["cpu_s"])
        except JobError as error:
            grade = ungraded(self._rubric, submission, str(error))
            if self._has_own_scoring:
                return grade
            _points, points_max = scale_points(self._rubric, None, self._problem.points_max)
            return attrs.evolve(grade, points_max=points_max)
        return self.score(submission, outcome)

    def run(self, submission: Submission, limit_s: float, *, is_timed: bool = False) -> Rounds[Outcome]:
        """Run all tests, and then each undecided one alone, until all are decided.

        Args:
            is_timed: the submission's times set the time limit.

        Raises:
            JobError: the submission has no program that can be run.
        """
        solutions = self._problem.solutions if submission.is_reference else ()
        main_class = next((each.main_class for each in solutions if each.name == submission.student.name), "")
        contents = contents_of(submission.files)
        program = self._tasks.prepare(contents, limit_s, main_class, is_timed=is_timed)
        notes = (*submission.notes, *contents.notes)
        whole = ProgramOutcome(Verdict.OK)
        size = sum(len(text.encode()) for text in contents.sources.values())
        if (limit := self._problem.limits.code_bytes) and size > limit:
            message = f"the code has {size} bytes, and the limit is {limit}"
            run = CaseResult(Verdict.COMPILE_ERROR, message=message)
            return Outcome([run] * len(self._problem.tests), whole, (*notes, message), doubts=contents.doubts)
        runs: dict[int, CaseResult] = {}
        batches = self._tasks.batches
        tasks = [self._tasks.build(program, batch) for batch in batches]
        while tasks:
            for batch, result in zip(batches, (yield tasks), strict=True):
                runs.update(zip(batch, result.runs, strict=True))
                if result.compilation or result.message:
                    whole = result
            undecided = {at: run.detail for at, run in runs.items() if run.detail in {NEAR_LIMIT, TRUNCATED}}
            batches = [[at] for at in undecided]
            tasks = [
                self._tasks.build(program, [at], reason, final=reason == NEAR_LIMIT)
                for at, reason in undecided.items()
            ]
        ordered = [runs[original] for original in self._tasks.originals]
        return Outcome(ordered, whole, notes, tuple(contents.sources), contents.doubts)

    def score(self, submission: Submission, outcome: Outcome) -> Grade:
        """Score by the package's rules, unless `assignment.yml` has its own."""
        result = outcome.result
        whole = ProgramOutcome(result.verdict, result.message, result.compilation, tuple(outcome.runs))
        notes = (*outcome.notes, *filter(None, [result.student_hint]))
        judgement = judge(self._problem, outcome.runs)
        grade = score(self._rubric, submission, [whole], notes)
        unsealed = score_unsealed(self._rubric, submission, outcome.notes, [whole])
        grade = attrs.evolve(grade, judgement=judgement, doubts=outcome.doubts, unsealed=unsealed)
        grade = locate_timeouts(grade, self._rubric.assignment, outcome.sources)
        if self._has_own_scoring:
            return grade
        scores = [f"{name}: {value:g}" for name, value in judgement.groups.items() if name not in _TOP_GROUPS]
        if scores and not self._problem.stop:
            grade = attrs.evolve(grade, notes=(*grade.notes, f"Groups: {', '.join(scores)}"))
        points, points_max = scale_points(self._rubric, judgement.score, self._problem.points_max)
        trouble = (grade.trouble or judgement.error) if judgement.error else ""
        return attrs.evolve(grade, points=points, points_max=points_max, trouble=trouble)
