"""Drives a JVM's `WallTime` with a timer and with measurements of its waits for a CPU."""

from __future__ import annotations

from collections.abc import Callable

from twisted.internet.interfaces import IReactorTime

from cluster.core.shared.time_ledger import Loss
from cluster.java.vm.process import Jvm
from cluster.java.vm.starvation import WaitBudget
from cluster.java.vm.timer_failures import TimerFailures
from cluster.java.vm.verdict import KillCause
from cluster.java.vm.wait_meter import WaitMeter
from cluster.java.vm.wait_sampler import WaitSampler
from cluster.java.vm.wall_time import Check, WallTime
from cluster.timer import Timer


class WallWatch:
    """Has a run ended at its wall time limit or its deadline, or once a unit test was starved.

    Args:
        is_running: whether the program runs, and is not being ended.
        on_due: called before the limit is checked; may exempt time.
        on_exceeded: ends a program that has used up its time.
        kill: ends the JVM for any other cause.

    Attributes:
        meter: of the JVM's CPU wait. Without unit tests, it has no reading before the first check.
        starvation: not empty if a time limit expired by the host's fault. The run then has no valid verdict.
    """

    def __init__(
        self,
        clock: IReactorTime,
        jvm: Jvm,
        *,
        is_running: Callable[[], bool],
        on_due: Callable[[], None],
        on_exceeded: Callable[[], None],
        kill: Callable[[KillCause], None],
    ) -> None:
        self._clock = clock
        self._jvm = jvm
        self._is_running = is_running
        self._on_due = on_due
        self._on_exceeded = on_exceeded
        self._kill = kill
        self._timer = Timer(clock)
        self._sampler: WaitSampler | None = None
        self._waited_before_shutdown_s: float | None = None
        self.time = WallTime(WaitBudget(), clock.seconds(), 0.0)
        self.meter = WaitMeter(clock, jvm)
        self.timeouts = TimerFailures(clock, jvm, self.meter, self._estimate_wait)
        self.starvation = ""

    def set_deadline(self, budget: WaitBudget, remaining_s: float) -> None:
        """Open the account of a run, which may still have to wait for its JVM."""
        self.time = WallTime(budget, self._clock.seconds(), remaining_s)

    def schedule(self, check: Check) -> None:
        """Replace the planned check."""
        if check.rest_s is None:
            self._timer.set(check.delay_s, self._check_limit)
        else:
            self._timer.set(check.delay_s, self._check_deadline, check.rest_s)

    def cancel_check(self) -> None:
        self._timer.cancel()

    def restart(self, limit_s: float) -> None:
        """Let this limit count from now on, for the next unit test."""
        self.meter.restart()
        self._sampler = WaitSampler(self._clock, self._jvm)
        self._waited_before_shutdown_s = None
        self.schedule(self.time.restart(self._clock.seconds(), limit_s))

    def set_paused(self, *, paused: bool) -> None:
        """Stop or continue counting."""
        if paused and not self.time.is_paused:
            self.schedule(self.time.pause(self._clock.seconds()))
        elif self.time.is_paused and not paused:
            if self._sampler is not None:
                self._sampler.skip()
            self.schedule(self.time.resume(self._clock.seconds()))

    def begin_shutdown(self) -> None:
        """Rely on samples alone from now on: the counters end with the threads and the process."""
        if self._waited_before_shutdown_s is None:
            measured_s = self.meter.read() if self.meter.window_s else 0.0
            self._waited_before_shutdown_s = max(measured_s, self._read_sampler())
            self._sampler = WaitSampler(self._clock, self._jvm)

    def poll(self) -> None:
        """Update the meters, at a check of the watchdog."""
        self.meter.poll()
        self._sample()

    def check_timeouts(self) -> None:
        """End a JVM whose test was starved, or that has no more tests and no undecided timeout."""
        self.timeouts.check(self.time.measure_spare(self._clock.seconds()), self.time.budget[Loss.CROWDING])
        if self.timeouts.starvation:
            self._end_starved(self.timeouts.starvation)
        elif self.time.are_tests_over and not self.timeouts.undecided:
            self._jvm.kill()

    def settle(self, *, has_kill_cause: bool) -> None:
        """Give the job's budget the extension and the waits of a program that has ended."""
        self.time.charge_overtime(self._clock.seconds())
        self.time.budget.book(Loss.CPU_WAIT, self.meter.total_s)
        if not has_kill_cause and self.timeouts.undecided:
            self.starvation = self.timeouts.undecided

    def _check_deadline(self, rest_s: float) -> None:
        if check := self.time.review_deadline(self._clock.seconds(), rest_s):
            self.schedule(check)
        else:
            self._kill(KillCause.EXPIRED)

    def _check_limit(self) -> None:
        self._on_due()
        now = self._clock.seconds()
        if check := self.time.review_limit(now):
            self.schedule(check)
            return
        measured_s = self.meter.read()
        self._sample()
        sampled_s = self._read_sampler(has_benefit_of_doubt=self.time.budget.is_crowded)
        outcome = self.time.review_expiry(now, measured_s, sampled_s)
        if not self._is_running():
            self._on_exceeded()
        elif isinstance(outcome, Check):
            self.schedule(outcome)
        elif outcome.starvation:
            self._end_starved(outcome.starvation)
        else:
            self._on_exceeded()

    def _sample(self) -> None:
        if self._sampler is None:
            self._sampler = WaitSampler(self._clock, self._jvm)
        elif not self.time.is_paused:
            self._sampler.sample()

    def _read_sampler(self, *, has_benefit_of_doubt: bool = False) -> float:
        """Return the sampled wait. The counters bound it, so that chance extends no limit on an idle host."""
        if self._sampler is None:
            return 0.0
        waited_s = self._sampler.waited_s + (self._sampler.error_s if has_benefit_of_doubt else 0.0)
        if self._waited_before_shutdown_s is None:
            return min(waited_s, self.meter.upper_bound_s)
        return self._waited_before_shutdown_s + waited_s

    def _estimate_wait(self) -> float:
        """Return the sampled wait of the current unit test."""
        self._sample()
        return self._read_sampler()

    def _end_starved(self, message: str) -> None:
        self.starvation = message
        self._kill(KillCause.WALL)
