"""A sandboxed JVM that checks the style of one submission after the other (`StyleServer.java`).

It decides only checks that end normally and stay far below their time limit. Any other check ends it. The JVM
is an ordinary program whose standard input stays open, so all its checks together have the limits of one job
on CPU time and memory.
"""

from __future__ import annotations

import attrs
import msgspec

from twisted.internet.defer import Deferred
from twisted.internet.interfaces import IReactorTime

from cluster.core.shared.time_ledger import Loss
from cluster.java.execution.run_meter import RunMeter
from cluster.java.vm.one_shot import WATCH_S, JvmTask, OneShot, RunOptions
from cluster.java.vm.process import ProcessUsage
from cluster.java.vm.shared_jvm import DIVISOR
from cluster.java.vm.starvation import EXTENSION_MIN_S, WaitBudget
from cluster.java.vm.wait_meter import WaitMeter
from cluster.limits import MIB
from cluster.timer import Timer
from cluster.wire.jobs import Compilation, Input, Run, Stream, Verdict

CHECKS_MAX = 500
RESIDENT_MAX = 256 * MIB
"""A JVM is ended after so many checks, or above this memory, because the parser's static cache grows."""
LIFETIME_S = 3600.0

_HAS_EXTENSION = 3
"""The exit code of `StyleServer.java` for a configuration with a module that is not Checkstyle's own."""


@attrs.define
class _Check:
    """The check in progress. It is given up after `limit_s`, or once it has used its share of that."""

    result: Deferred[Run | None]
    began: float
    cpu_before_s: float
    limit_s: float
    budget: WaitBudget
    meter: WaitMeter


class StyleProcess:
    """One warm Checkstyle.

    Args:
        one_shot: a JVM without a program.
        task: the server with its arguments, and the limits of a job.
        compilation: of the driver, for the outcomes.

    Attributes:
        ended: fires when the JVM is reaped, with whether it has refused an extension.
    """

    def __init__(
        self, clock: IReactorTime, one_shot: OneShot, task: JvmTask, compilation: Compilation
    ) -> None:
        self._clock = clock
        self._one_shot = one_shot
        self._task = task
        self._check: _Check | None = None
        self._timer = Timer(clock)
        self._checks = 0
        self._usage = ProcessUsage()
        self.compilation = compilation
        self.ended: Deferred[bool] = Deferred()

    @property
    def is_reusable(self) -> bool:
        """Whether the JVM is alive, and has room for another check within its bounds."""
        return (
            self._one_shot.running
            and self._checks < CHECKS_MAX
            and self._usage.resident <= RESIDENT_MAX
            and self._usage.cpu_s <= self._task.limits.cpu_s / 2
        )

    def add_to_meter(self, meter: RunMeter) -> None:
        """Count the JVM's running time and memory for a further job (T1, T10)."""
        meter.add(self._one_shot)

    def check(self, payload: bytes, remaining_s: float, budget: WaitBudget) -> Deferred[Run | None]:
        """Check a submission. The result is None if a JVM of its own must decide it; this JVM is then dead.

        Args:
            payload: see `StyleRequest`.
            remaining_s: seconds until the job's deadline.
            budget: the job's; it gets the CPU wait of a check that is given up.
        """
        jvm = self._one_shot.jvm
        result: Deferred[Run | None] = Deferred()
        limit_s = min(self._task.limits.wall_s, remaining_s)
        self._timer.set(WATCH_S, self._start_meter)
        meter = WaitMeter(self._clock, jvm)
        self._check = _Check(result, self._clock.seconds(), jvm.cpu_s(), limit_s, budget, meter)
        self._checks += 1
        if self._checks == 1:
            self._start(payload)
        else:
            self._one_shot.feed(payload)
            self._one_shot.pause_watchdog(paused=False)
        return result

    def kill(self) -> None:
        """Kill the JVM; a check in progress is not decided."""
        self._one_shot.cancel()

    def _start(self, payload: bytes) -> None:
        limits = msgspec.structs.replace(self._task.limits, wall_s=2 * LIFETIME_S)
        task = attrs.evolve(self._task, given=Input(self._task.given.args, payload), limits=limits)
        # The JVM outlives the job that took it, so it does not get that job's budget.
        options = RunOptions(keeps_stdin_open=True, on_output=self._receive)
        self._one_shot.run(task, LIFETIME_S, options).addCallback(self._handle_end)

    def _start_meter(self) -> None:
        if check := self._check:
            check.meter.start(check.began + WATCH_S, self._one_shot.jvm.cpu_s() - check.cpu_before_s)
            self._review(check)

    def _review(self, check: _Check) -> None:
        """Give up a slow check. Its CPU wait does not count, because a new JVM would wait as long."""
        elapsed_s = self._clock.seconds() - check.began
        waited_s = check.meter.read()
        left_s = min(check.limit_s / DIVISOR + waited_s, check.limit_s) - elapsed_s
        if left_s >= EXTENSION_MIN_S:
            self._timer.set(min(left_s, max(elapsed_s, WATCH_S)), self._review, check)
        else:
            self.kill()

    def _receive(self) -> None:
        output = self._one_shot.written(Stream.STDOUT)
        check = self._check
        if check is None:
            self.kill()
        elif output.endswith(b"\n") and self._one_shot.running:
            self._usage = self._one_shot.jvm.usage() or self._usage
            run = Run(
                Verdict.OK,
                stdout=b"\n" + output,
                exit_code=0,
                wall_s=round(self._clock.seconds() - check.began, 6),
                cpu_s=round(max(self._usage.cpu_s - check.cpu_before_s, 0.0), 6),
                peak_memory_bytes=self._usage.peak,
                shared_jvm=True,
            )
            output.clear()
            self._one_shot.pause_watchdog(paused=True)
            self._finish(check, run)

    def _handle_end(self, run: Run) -> None:
        self.ended.callback(run.exit_code == _HAS_EXTENSION)
        if check := self._check:
            check.budget.book(Loss.CPU_WAIT, check.meter.total_s)
            self._finish(check, None)

    def _finish(self, check: _Check, run: Run | None) -> None:
        self._check = None
        self._timer.cancel()
        check.result.callback(run)
