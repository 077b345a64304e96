"""Counts what the students experience in a scene."""

from __future__ import annotations

import enum
import re
import time
from collections import Counter, defaultdict

import msgspec

from cluster.tools.reports import find_percentile


class Step(enum.StrEnum):
    """Something that a student waits for."""

    PAGE = "page"
    REFRESH = "refresh"
    CHECK = "check"
    COMPLETION = "completion"
    DRAFT = "draft"
    RUN = "run"
    REPLY = "reply to input"
    FAULTY_RUN = "run with a mistake"
    SUBMISSION = "submission"
    GRADE = "grade"
    FAULTY_GRADE = "grade with a mistake"


class StepFigures(msgspec.Struct):
    """The outcomes of one step.

    Attributes:
        failed: the page gave up, or the result was wrong.
        omitted: the page did not ask, as the cluster was busy.
        refusals: requests that failed, also if a retry succeeded.
        median_s, p95_s: of those that were done, with their retries.
    """

    done: int = 0
    failed: int = 0
    omitted: int = 0
    refusals: int = 0
    median_s: float = 0.0
    p95_s: float = 0.0


class Tally:
    """The counts since the last `reset`.

    Attributes:
        queue_s: how long each run waited for a slot.
    """

    def __init__(self) -> None:
        self.reset()

    def reset(self) -> None:
        self.queue_s: list[float] = []
        self._times: defaultdict[Step, list[float]] = defaultdict(list)
        self._steps = {step: StepFigures() for step in Step}
        self._reasons: Counter[str] = Counter()
        self._examples: dict[str, str] = {}

    def add_success(self, step: Step, began: float) -> None:
        self._times[step].append(time.monotonic() - began)

    def add_failure(self, step: Step, reason: str = "") -> None:
        """Count a failure; it needs no reason if that was a refusal."""
        self._steps[step].failed += 1
        if reason:
            self._add_reason(reason)

    def add_omission(self, step: Step) -> None:
        self._steps[step].omitted += 1

    def add_refusal(self, step: Step, reason: str) -> None:
        self._steps[step].refusals += 1
        self._add_reason(reason)

    def summarize(self) -> dict[Step, StepFigures]:
        """Return the steps that have occurred."""
        steps = {step: self._summarize(step) for step in Step}
        return {step: figures for step, figures in steps.items() if figures != StepFigures()}

    def count_reasons(self) -> dict[str, int]:
        """Return the most frequent reason first. Of those that differ only in numbers, one stands for all."""
        return {self._examples[key]: count for key, count in self._reasons.most_common()}

    def _add_reason(self, reason: str) -> None:
        key = re.sub(r"\d+", "", reason)
        self._examples.setdefault(key, reason)
        self._reasons[key] += 1

    def _summarize(self, step: Step) -> StepFigures:
        times = self._times[step]
        return msgspec.structs.replace(
            self._steps[step],
            done=len(times),
            median_s=round(find_percentile(times or [0.0], 0.5), 3),
            p95_s=round(find_percentile(times or [0.0], 0.95), 3),
        )
