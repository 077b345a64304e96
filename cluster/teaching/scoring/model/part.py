"""A part of a score, such as style, and its findings in a submission's sources."""

from __future__ import annotations

import attrs

from cluster.api.doubts import Doubt
from cluster.formatting import number
from cluster.teaching.scoring.model.verdict import Verdict

FINDINGS_MAX = 200
"""Findings that a part lists. Its summary counts all."""


@attrs.frozen
class Finding:
    """A remark on a line of a student's source.

    Attributes:
        file: the source's name in the program, such as `shop/Cart.java`.
        line: from 1; 0 for the whole file.
    """

    file: str
    line: int
    message: str

    @property
    def location(self) -> str:
        return f"{self.file}:{self.line}" if self.line else self.file

    def describe(self) -> str:
        return f"{self.location}: {self.message}"


@attrs.frozen
class Part:
    """The result of one part for one submission. Students see all of it but `trouble` and its doubts.

    Attributes:
        points: before `out_of` applies; negative for a deduction. None leaves the submission without a grade.
        summary: one line, such as `3 violations`.
        details: further lines.
        trouble: why the part was not graded, for the teacher.
        forfeits: the submission loses the points of all other parts.
        job_verdict: that of the job whose failure leaves `points` unknown, such as `worker_lost`.
        doubts: why it may have to deduct more points.
        alternatives: for each doubt, the part with that deduction.
    """

    name: str
    points: float | None
    points_max: float
    summary: str = ""
    details: tuple[str, ...] = ()
    findings: tuple[Finding, ...] = ()
    trouble: str = ""
    forfeits: bool = False
    job_verdict: Verdict | None = None
    doubts: tuple[Doubt, ...] = attrs.field(default=(), hash=False, kw_only=True)
    alternatives: tuple[Part, ...] = attrs.field(default=(), kw_only=True)

    @property
    def is_failure(self) -> bool:
        """Whether it earned less than its maximum."""
        return self.forfeits or (self.points is not None and self.points < self.points_max)

    def describe(self) -> str:
        """Return its name, points and summary on one line."""
        if self.points is None:
            score = ""
        elif self.points_max:
            score = f"{number(self.points)} of {number(self.points_max)} points"
        elif self.forfeits:
            score = "all points lost"
        elif self.points == -1:
            score = "-1 point"
        else:
            score = f"{number(self.points)} points" if self.points else ""
        return f"{self.name}: {', '.join(filter(None, (score, self.summary)))}"

    def list_lines(self) -> list[str]:
        return [*self.details, *(finding.describe() for finding in self.findings)]
