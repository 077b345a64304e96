"""Completes the cluster's results on the client: applies the time limit and the native validators."""

from __future__ import annotations

import base64
from collections.abc import Sequence

import attrs
from msgspec.structs import replace

from cluster.teaching.scoring.contest.native import NativeValidator, Validation
from cluster.teaching.scoring.model.problem import ProblemTest
from cluster.teaching.scoring.model.verdict import Verdict
from cluster.teaching.scoring.points.responses import CaseResult, ProgramOutcome

TIME_MARGIN = 1.2
"""A test that ends between the time limit and this multiple of it is rerun once."""

NEAR_LIMIT = "near_limit"
TRUNCATED = "truncated"
"""Values of `detail` that mark a run as undecided: the test must be rerun alone."""


@attrs.frozen
class Review:
    """Reviews the runs of one task.

    Attributes:
        is_final: this is the rerun of a test that was near the time limit.
    """

    tests: Sequence[ProblemTest]
    validators: Sequence[NativeValidator]
    time_limit_s: float
    stop: bool
    is_final: bool

    def __call__(self, wanted: Sequence[int], result: ProgramOutcome) -> ProgramOutcome:
        """Return the result with final verdicts, or with marks for reruns."""
        runs = []
        for index, run in zip(wanted, result.runs, strict=False):
            runs.append(self._review(self.tests[index], run))
            if self.stop and runs[-1].verdict != Verdict.OK:
                break
        return replace(result, runs=tuple(runs))

    def _review(self, test: ProblemTest, run: CaseResult) -> CaseResult:
        is_late = run.cpu_s > self.time_limit_s
        if is_late and not self.is_final and run.verdict in {Verdict.OK, Verdict.WRONG_ANSWER}:
            return replace(run, detail=NEAR_LIMIT)
        if is_late:
            message = f"more than {self.time_limit_s:g} s of CPU time"
            return replace(run, verdict=Verdict.TIME_LIMIT, message=message, points=0.0, score=None)
        if run.verdict != Verdict.OK or not self.validators:
            return run
        if run.stdout_truncated and len(self.tests) > 1:
            return replace(run, detail=TRUNCATED)
        decision = Validation(Verdict.CHECKER_ERROR, "the gateway returned only part of the output", 0.0)
        if not run.stdout_truncated:
            output = base64.b64decode(run.stdout_base64) if run.stdout_base64 else run.stdout.encode()
            for validator in self.validators:
                if (decision := validator.validate(test, output)).verdict != Verdict.OK:
                    break
        return decision.apply(run)
