"""Decides what students learn of their results. Pure. Each response to a student gets them only from here."""

from __future__ import annotations

from collections.abc import Sequence
from datetime import UTC, datetime
from typing import TypeVar

import attrs
from msgspec import UNSET
from msgspec.structs import replace

from cluster.api.exercises import Attempt, AttemptResult, AttemptSummary, GradeChange, StudentView
from cluster.api.gradebook import OwnExercise
from cluster.teaching.exercise_server.service.rules import is_revealed
from cluster.teaching.exercise_server.service.sessions import Session
from cluster.teaching.exercise_server.service.standings import Standing
from cluster.teaching.exercise_server.store.attempts import StoredResults
from cluster.teaching.scoring.published.results import SEALED, Stage

SummaryT = TypeVar("SummaryT", bound=AttemptSummary)
ViewT = TypeVar("ViewT", StudentView, OwnExercise)

_LAST_TIME = datetime(9999, 1, 1, tzinfo=UTC).timestamp()
_NOTHING = AttemptResult(None, 0.0, feedback=f"{SEALED}\n")


def disclose_grade(view: ViewT, standing: Standing, now: float) -> ViewT:
    """Add the grade and the teacher's comment to a student's view, unless they are sealed."""
    if now < standing.seal.grade:
        return replace(view, sealed=True)
    provisional = standing.provisional
    return replace(
        view,
        grade=standing.grade,
        comment=standing.student.adjustments.comment,
        in_doubt=bool(standing.in_doubt) or UNSET,
        unmarked=bool(provisional and provisional.unmarked) or UNSET,
    )


@attrs.frozen
class Disclosure:
    """The results that the owner of a credential may see now.

    Attributes:
        standing: None for practice. For a single attempt, it is needed only with a seal or with marks.
    """

    session: Session
    standing: Standing | None

    @property
    def stage(self) -> Stage:
        """Practice stays sealed: its link is public, so a student with an extension could use it."""
        session = self.session
        if self.standing is None:
            if session.version.seal:
                return Stage.SEALED
        elif session.now < self.standing.seal.tests:
            return Stage.SEALED if session.now <= self.standing.seal.due else Stage.DUE
        is_open = is_revealed(session.rules, session.exercise.rules, session.now)
        return Stage.REVEALED if is_open else Stage.RELEASED

    def complete_view(self, view: StudentView, history: Sequence[GradeChange]) -> StudentView:
        """Add the attempts, the grade and its history to a view that has none."""
        if (standing := self.standing) is None:
            return view
        view = replace(view, attempts=tuple(map(self._summarize, standing.attempts)))
        view = disclose_grade(view, standing, self.session.now)
        if not view.sealed:
            return replace(view, history=tuple(history))
        time = standing.seal.grade
        return replace(view, release=datetime.fromtimestamp(time, UTC) if time < _LAST_TIME else UNSET)

    def complete_attempt(self, attempt: Attempt, results: StoredResults | None) -> Attempt:
        """Add the result and the marks to an attempt that has neither."""
        shown = self._summarize(attempt)
        if not self.has_timeouts:
            shown = replace(shown, timeout=UNSET)
        if results:
            shown = replace(shown, result=self._select(results, is_sealed=bool(shown.sealed)))
        standing = self.standing
        if standing and standing.seal.grade <= self.session.now and standing.grade:
            shown = replace(shown, marks=standing.find_marks(attempt.number) or UNSET)
        return shown

    @property
    def has_timeouts(self) -> bool:
        """Whether a pending attempt reports a timeout, which may be that of a sealed test."""
        return not self.session.version.seal

    def _summarize(self, attempt: SummaryT) -> SummaryT:
        """An attempt without `points_max` is pending, or has not reached any test."""
        if self.stage >= Stage.RELEASED or attempt.points_max is None:
            return attempt
        return replace(
            attempt, status="graded", points=None, points_max=None, kept=None, doubt=UNSET, sealed=True
        )

    def _select(self, results: StoredResults, *, is_sealed: bool) -> AttemptResult:
        stage = self.stage
        if stage < len(results.stages) and (is_sealed or stage >= Stage.RELEASED):
            return [each for each in results.stages[: stage + 1] if each][-1]
        return _NOTHING if is_sealed else results.select(reveal=stage is Stage.REVEALED)
