"""Decides which of a worker's runs give up their slots after a timeout, and bounds their wait (T11, T12)."""

from __future__ import annotations

import math

from cluster.core.jobs.worker.active_run import ActiveRun, RunState, SlotState
from cluster.core.jobs.worker.slot_table import SlotTable

REVIEW_S = 1.0
"""Seconds between two extensions of a waiting run's deadline, which must reach its gateway in time."""

TURN_INTERVAL_S = 60.0
"""However many jobs wait, the yielded runs get one turn for each slot in this time.

A bound on each run's wait would not do: enough yielded runs would always be overdue, and starve new jobs."""

WAITING_PER_SLOT = 16
"""Runs that may wait, for each slot. They have no JVM, but keep their programs and results in memory."""


class Yields:
    """The runs that wait for a slot after a timeout. The oldest run gets the next turn.

    Invariant: `_waiting` has the runs whose `waits_since` is set.
    """

    def __init__(self, slot_table: SlotTable) -> None:
        self._slot_table = slot_table
        self._waiting: set[str] = set()
        self._last_turn_at = 0.0

    def __len__(self) -> int:
        """How many runs wait."""
        return len(self._waiting)

    def allows(self, run: ActiveRun, now: float) -> bool:
        """Return whether a run may yield. One that is not long yet blocks nobody."""
        is_blocking = run.is_long and not run.is_express and run.state is RunState.RUNNING
        remaining_s = run.stops_at - now
        # Overdue runs keep their slots, so a run that joined a longer line would wait for all their tests.
        turns = min(math.ceil(run.yield_left_s / TURN_INTERVAL_S), WAITING_PER_SLOT)
        has_place = len(self) < turns * self._slot_table.slots
        return is_blocking and has_place and remaining_s > 2 * REVIEW_S

    def add(self, run: ActiveRun, now: float) -> None:
        """Let a run yield."""
        if not self._waiting:
            self._last_turn_at = now
        self._waiting.add(run.key.job)
        run.yield_slot(now)

    def discard(self, run: ActiveRun) -> None:
        """Forget a run that has ended."""
        self._waiting.discard(run.key.job)

    def on_resumed(self, run: ActiveRun, now: float) -> None:
        """Forget a run that has a slot again."""
        self._waiting.remove(run.key.job)
        self._last_turn_at = now
        run.waits_since = None

    def list_waiting(self) -> list[ActiveRun]:
        """Return the waiting runs that are not being stopped, the oldest first."""
        runs = self._slot_table.runs.items()
        return [run for job, run in runs if job in self._waiting and run.state is RunState.RUNNING]

    def grant_turn(self, run: ActiveRun) -> None:
        """Give a yielded run the next free slot."""
        if run.slot_state is SlotState.YIELDED and run.state is RunState.RUNNING:
            self._slot_table.suspend(run)

    def grant_overdue_turns(self, now: float) -> None:
        """End the yields that have lasted long enough."""
        waiting = self.list_waiting()
        for run in waiting:
            if run.yield_left_s <= 0:
                self.grant_turn(run)
        is_turn_due = (now - self._last_turn_at) * self._slot_table.slots >= TURN_INTERVAL_S
        if waiting and is_turn_due:
            self.grant_turn(waiting[0])

    def fill_free_slots(self) -> list[str]:
        """Resume runs on a worker that gets no new jobs, even if it has no slots now. Return their jobs."""
        free_slots = max(self._slot_table.slots, 1) - self._slot_table.count_busy()
        runs = self.list_waiting()[: max(free_slots, 0)]
        for run in runs:
            self._slot_table.resume(run)
        return [run.key.job for run in runs]

    def validate(self) -> None:
        """Assert the invariant of the class."""
        runs = self._slot_table.runs
        assert self._waiting == {job for job, run in runs.items() if run.waits_since is not None}
        assert not any(runs[job].holds_slot for job in self._waiting)
