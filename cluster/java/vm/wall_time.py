"""The account of one run's wall time: what counts, when to check it, and what an expired limit means. Pure.

    created -> counting            `start`: the JVM has got its program
    counting -> counting           `restart`: the limit counts anew for the next unit test
    counting <-> paused            `pause`, `resume`: an interactive program waits for a person, or for a slot
    counting -> paused             `freeze`: the verdict is final, and only a thread dump follows
    counting -> tests over         `end_tests`: the JVM lives on only until JUnit's timeouts are decided

The caller keeps one timer, for the last `Check` that a method has returned, and measures the waits for a CPU.

- The job's deadline holds in every state: no check is planned after it, unless express runs postpone it (T5).
- A limit is extended only by the wait for a CPU, and only from the job's budget. Each second of an extension
  is taken from that budget once, when its test or its run ends, so all runs of a job together stay within it.
"""

from __future__ import annotations

import math

import attrs

from cluster.core.shared.time_ledger import Loss
from cluster.java.vm.starvation import (
    WAIT_MIN_S,
    Expiry,
    Timing,
    WaitBudget,
    decide_expiry,
    measure_extension,
)

CHECK_MIN_S = 0.01
"""The shortest time until a check is repeated."""
DEADLINE_MARGIN_S = 0.3
"""An extension ends this long before the job's deadline, so that the limit decides the run."""


@attrs.frozen
class Check:
    """A check after `delay_s`: of the limit, or of the deadline if the limit is `rest_s` beyond that."""

    delay_s: float
    rest_s: float | None = None


@attrs.frozen
class Overrun:
    """The end of a run at its limit. `starvation` is the job's message if that is the host's fault."""

    starvation: str = ""


class WallTime:
    """The wall time of one run, whose job has `remaining_s` until its deadline.

    Attributes:
        uncharged_s: the pauses, and the seconds given to `exempt`.
    """

    def __init__(self, budget: WaitBudget, now: float, remaining_s: float) -> None:
        self.budget = budget
        self.uncharged_s = 0.0
        self._deadline = now + remaining_s - budget.postponed_s
        self._limit_s = math.inf
        self._began_at = now
        self._paused_at: float | None = None
        self._tests_ended_at: float | None = None

    @property
    def is_paused(self) -> bool:
        """Whether the wall time stands still."""
        return self._paused_at is not None

    @property
    def are_tests_over(self) -> bool:
        """Whether `end_tests` was called."""
        return self._tests_ended_at is not None

    def start(self, now: float, limit_s: float, began_at: float) -> Check:
        """Count from `began_at`. The limit runs from now, so sending a large input takes nothing from it."""
        self._began_at = began_at
        self._limit_s = limit_s
        return self._plan_check(now, limit_s)

    def restart(self, now: float, limit_s: float) -> Check:
        """End a unit test, and count anew for the next one."""
        self.charge_overtime(now)
        return self.start(now, limit_s, began_at=now)

    def end_tests(self, now: float) -> Check:
        """End the last unit test. All further time is an extension."""
        self.charge_overtime(now)
        self._tests_ended_at = now
        return self._plan_check(now, math.inf)

    def lift_limit(self, now: float) -> Check:
        """Leave only the job's deadline."""
        self._limit_s = math.inf
        return self._plan_check(now, math.inf)

    def freeze(self, now: float) -> None:
        """Stop counting, and leave the planned check as it is."""
        if self._paused_at is None:
            self._paused_at = now

    def pause(self, now: float) -> Check:
        """Stop counting until `resume`."""
        self.freeze(now)
        return self._plan_check(now, math.inf)

    def resume(self, now: float) -> Check:
        if self._paused_at is not None:
            self.exempt(now - self._paused_at)
        self._paused_at = None
        return self._plan_check(now, max(self._limit_s - self.measure(now), 0))

    def exempt(self, seconds: float) -> None:
        """Leave out seconds that were not the program's, such as a turn of its interactor."""
        self.uncharged_s += seconds

    def charge_overtime(self, now: float) -> None:
        """Take the current extension from the job's budget, as its test or its run ends."""
        self.budget.book(Loss.OVERTIME, self._measure_overtime(now))

    def review_deadline(self, now: float, rest_s: float) -> Check | None:
        """Return the next check if the deadline was postponed meanwhile; None if it has passed."""
        return self._plan_check(now, rest_s) if self._measure_remaining(now) >= CHECK_MIN_S else None

    def review_limit(self, now: float) -> Check | None:
        """Return the next check if uncharged time has moved the limit; None if it has expired."""
        left_s = self._limit_s - self.measure(now)
        if self.uncharged_s and left_s > 0:
            return self._plan_check(now, max(left_s, CHECK_MIN_S))
        return None

    def review_expiry(self, now: float, waited_s: float, sampled_s: float = 0.0) -> Check | Overrun:
        """Extend an expired limit by the wait that `WaitMeter` or `WaitSampler` found, or end the run."""
        elapsed_s = self.measure(now)
        spare_s = self.measure_spare(now)
        crowding_s = self.budget[Loss.CROWDING]
        measured = Timing(elapsed_s, waited_s)
        sampled = Timing(elapsed_s, max(sampled_s, waited_s))
        for timing in (sampled, measured):
            if decide_expiry(self._limit_s, timing, spare_s, crowding_s) is Expiry.EXTENDED:
                return self._plan_check(now, measure_extension(self._limit_s, timing, spare_s, crowding_s))
        # Express runs must change no verdict, so the job runs again without them (T6).
        if self.budget.is_crowded and sampled.waited_s > WAIT_MIN_S and self._has_time_left(sampled):
            return Overrun(sampled.describe("the program"))
        # Samples take a thread that yields on a busy host for starved, so they fail no other job.
        is_starved = decide_expiry(self._limit_s, measured, spare_s, crowding_s) is Expiry.STARVED
        return Overrun(measured.describe("the program") if is_starved else "")

    def measure(self, now: float) -> float:
        """Return the wall time of the program, or of its current unit test."""
        until = now if self._paused_at is None else self._paused_at
        return max(until - self._began_at - self.uncharged_s, 0.0)

    def measure_slack(self, now: float) -> float:
        """Return the seconds for which the run may go on, and still end before the deadline decides it."""
        return self._measure_remaining(now) - DEADLINE_MARGIN_S

    def measure_spare(self, now: float) -> float:
        """Return the seconds that are available for a further extension."""
        return min(self.budget.spare_s - self._measure_overtime(now), self.measure_slack(now))

    def _has_time_left(self, timing: Timing) -> bool:
        return self._limit_s - timing.charged_s > WAIT_MIN_S

    def _measure_remaining(self, now: float) -> float:
        return self._deadline + self.budget.postponed_s - now

    def _measure_overtime(self, now: float) -> float:
        if self._tests_ended_at is not None:
            return now - self._tests_ended_at
        return max(self.measure(now) - self._limit_s, 0.0)

    def _plan_check(self, now: float, limit_in_s: float) -> Check:
        remaining_s = self._measure_remaining(now)
        if limit_in_s <= remaining_s:
            return Check(limit_in_s)
        delay_s = max(remaining_s, 0)
        return Check(delay_s, rest_s=limit_in_s - delay_s)
