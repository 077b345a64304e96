"""A job that a worker runs. Its own state and that of its slot change independently.

    RUNNING ── expire ──▶ EXPIRED                HELD ── park, yield_slot ──▶ PARKED, YIELDED
       │ cancel              │ cancel              ▲                             │ suspend
       ▼                     ▼                     │                             ▼
    CANCELLED     CANCELLED_AFTER_EXPIRY           └────────── resume ───────── READY

Only an interactive run is parked, and its reports can also park or resume it from any slot state. Only other
runs yield. A run is removed in any state, when the runner reports its end.
"""

from __future__ import annotations

import enum

import attrs

from cluster.core.shared.time_ledger import Loss, TimeLedger
from cluster.wire.jobs import Job
from cluster.wire.messages import DispatchKey, Progress, RunClassified


class RunState(enum.Enum):
    """Whether a run is being stopped, and why.

    Attributes:
        EXPIRED: it has passed its deadline. Its result has the inputs that were run until then.
        CANCELLED: its result is no longer wanted.
    """

    RUNNING = enum.auto()
    EXPIRED = enum.auto()
    CANCELLED = enum.auto()
    CANCELLED_AFTER_EXPIRY = enum.auto()


class SlotState(enum.Enum):
    """A run's use of a slot (D6, T11).

    Attributes:
        PARKED: it waits for input, and has released its slot.
        YIELDED: it has released its slot after a timeout, and lets other jobs go first.
        READY: it gets the next free slot. It began to compute while parked, or its yield is over.
    """

    HELD = enum.auto()
    PARKED = enum.auto()
    YIELDED = enum.auto()
    READY = enum.auto()


@attrs.define(kw_only=True)
class ActiveRun:
    """A job that the runner has, or gets once the fence is durable.

    Attributes:
        key: the newest dispatch of the job, under which its result is reported.
        first_key: the dispatch that started it, under which its live output is reported.
        started_at: when the runner last got the job, as `exclude_yields` counts time.
        deadline: when its client stops waiting, before the ledger postpones that.
        timeout_at: when it is stopped, likewise; see `stops_at`.
        ledger: what the runner was told of the time that the job has lost.
        crowding_max_s, yield_max_s: the bounds of these two causes (T5, T12).
        unbooked_s: its crowding since the last entry. Each entry costs a frame, so small amounts wait.
        waits_since: while it has no slot after a yield, the time until which its wait has been booked.
        was_crowded: it has run while express runs made more runs than slots.
        is_long, is_express, is_repeat: see `RunClassified`.
        withheld: its live output while it may still be handed back (T3); None otherwise.
        reported: what the leader knows of it, with the postponement in the place of `remaining_s`.
        start_write: the token of the write that its start waits or waited for, if any (N4).
        stop_write: the token of the write that its stop waits for, which comes after that of its start.
    """

    key: DispatchKey
    first_key: DispatchKey
    job: Job
    started_at: float
    deadline: float
    timeout_at: float
    crowding_max_s: float
    yield_max_s: float
    reported: RunClassified
    ledger: TimeLedger = attrs.Factory(TimeLedger)
    unbooked_s: float = 0.0
    waits_since: float | None = None
    was_crowded: bool = False
    is_long: bool = False
    is_express: bool = False
    is_repeat: bool = False
    withheld: list[Progress] | None = None
    state: RunState = RunState.RUNNING
    slot_state: SlotState = SlotState.HELD
    start_write: int | None = None
    stop_write: int | None = None

    @property
    def is_preempted(self) -> bool:
        """Whether the run must leave its express slot, and the runner has still to confirm that."""
        return self.is_express and self.is_long

    @property
    def is_cancelled(self) -> bool:
        """Whether the result is no longer wanted."""
        return self.state is RunState.CANCELLED or self.state is RunState.CANCELLED_AFTER_EXPIRY

    @property
    def has_expired(self) -> bool:
        """Whether the run was stopped at its deadline."""
        return self.state is RunState.EXPIRED or self.state is RunState.CANCELLED_AFTER_EXPIRY

    @property
    def holds_slot(self) -> bool:
        """Whether the run counts against the worker's ordinary or express slots. A query does not (Q2)."""
        return self.slot_state is SlotState.HELD and self.job.program.query is None

    @property
    def stops_at(self) -> float:
        """When the run is stopped, so that its result still reaches the client."""
        return self.timeout_at + self.ledger.postponed_s

    @property
    def yield_left_s(self) -> float:
        """For how long the run may still yield."""
        return self.yield_max_s - self.ledger[Loss.YIELD]

    def exclude_yields(self, now: float) -> float:
        """Return the time on a clock that stands still during yields, which take nothing from a repeat."""
        return now - self.ledger[Loss.YIELD]

    def classify(self) -> RunClassified:
        """Return the value for `reported`."""
        is_long = self.is_long and not self.is_express
        is_yielded = self.slot_state is SlotState.YIELDED
        postponed_s = self.ledger.postponed_s
        return RunClassified(self.key, is_long, self.is_express, self.is_repeat, postponed_s, is_yielded)

    def book_crowding(self) -> float:
        """Book the crowding since the last call, up to its bound, and return the booked seconds."""
        booked_s = max(min(self.unbooked_s, self.crowding_max_s - self.ledger[Loss.CROWDING]), 0.0)
        self.ledger.book(Loss.CROWDING, booked_s)
        self.unbooked_s = 0.0
        return booked_s

    def book_wait(self, now: float) -> float:
        """Book the wait for a slot since the last call, and return its seconds."""
        assert self.waits_since is not None
        waited_s = now - self.waits_since
        self.waits_since = now
        self.ledger.book(Loss.YIELD, waited_s)
        return waited_s

    def has_time_to_repeat(self, now: float) -> bool:
        """Return whether the run could get as far again, at twice the speed."""
        now = self.exclude_yields(now)
        return 2 * (self.timeout_at + self.crowding_max_s - now) > now - self.started_at

    def repeat(self, now: float) -> None:
        """Begin again. All time so far is lost."""
        now = self.exclude_yields(now)
        self.unbooked_s = now - self.started_at
        self.started_at = now
        self.is_repeat = True
        self.was_crowded = False

    def expire(self) -> None:
        """Record that the deadline has passed. A cancelled run has no deadline."""
        assert self.state is RunState.RUNNING
        self.state = RunState.EXPIRED

    def cancel(self) -> None:
        """Mark the result as unwanted."""
        assert not self.is_cancelled
        self.state = RunState.CANCELLED_AFTER_EXPIRY if self.has_expired else RunState.CANCELLED

    def park(self) -> None:
        """Release the slot while the program waits for input. Its next turn has a new quantum."""
        self.slot_state = SlotState.PARKED
        self.is_long = False
        self.is_express = False

    def yield_slot(self, now: float) -> None:
        """Release the slot between two tests."""
        assert self.slot_state is SlotState.HELD
        self.slot_state = SlotState.YIELDED
        self.waits_since = now

    def suspend(self) -> None:
        """Let a parked, yielded or preempted run wait for a slot."""
        assert self.slot_state in {SlotState.PARKED, SlotState.YIELDED} or self.is_preempted
        self.is_express = False
        self.slot_state = SlotState.READY

    def resume(self) -> None:
        """Take a slot again."""
        self.slot_state = SlotState.HELD
