"""The time that a job has lost through no fault of its program, by cause (T5, T12).

A job's deadline is fixed when a worker gets the job. Nothing changes that time afterwards: whoever needs the
deadline in force adds `TimeLedger.postponed_s`. The core decides what the job has lost to other jobs, and
repeats each such entry to the runner's ledger with `ExtendRun`. The runner adds what only it can measure.
"""

from __future__ import annotations

import enum


class Loss(enum.Enum):
    """Why a job has lost time.

    Attributes:
        CROWDING: it ran beside express runs or other workers' runs, or waited for a CPU that they had.
        YIELD: it had no slot after a timeout. It had no JVM either, so no program has lost time.
        CPU_WAIT: its threads were runnable, and none ran. This postpones nothing, because an overloaded host
            should give the job up; it shows whose fault an expired deadline is.
        OVERTIME: its programs ran beyond their limits, to make up for CPU waits.
    """

    CROWDING = enum.auto()
    YIELD = enum.auto()
    CPU_WAIT = enum.auto()
    OVERTIME = enum.auto()


class TimeLedger:
    """The seconds that one job has lost. Invariant: no sum ever falls, so no deadline moves forward."""

    def __init__(self) -> None:
        self._seconds = dict.fromkeys(Loss, 0.0)

    def __getitem__(self, cause: Loss) -> float:
        return self._seconds[cause]

    def book(self, cause: Loss, seconds: float) -> None:
        """Add an entry."""
        self._seconds[cause] += max(seconds, 0.0)

    @property
    def postponed_s(self) -> float:
        """By how much the job's deadline has moved: the time that other jobs have taken from it."""
        return self[Loss.CROWDING] + self[Loss.YIELD]
