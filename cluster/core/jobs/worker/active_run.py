"""A job that a worker runs. Its own state and that of its slot change independently.

    RUNNING ── expire ──▶ EXPIRED                HELD ── park, yield_slot ──▶ PARKED, YIELDED
       │ cancel              │ cancel              ▲                             │ suspend
       ▼                     ▼                     │                             ▼
    CANCELLED     CANCELLED_AFTER_EXPIRY           └────────── resume ─────── SUSPENDED

Only an interactive run is parked, and its reports can also park or resume it from any slot state. Only other
runs yield. A run is removed in any state, when the runner reports its end.
"""

from __future__ import annotations

import enum

import attrs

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
        SUSPENDED: it gets the next free slot. It began to compute while parked, or its yield is over.
    """

    HELD = enum.auto()
    PARKED = enum.auto()
    YIELDED = enum.auto()
    SUSPENDED = enum.auto()


@attrs.define(kw_only=True)
class ActiveRun:
    """A job that the runner has, or gets once the fence is durable.

    Attributes:
        key: the newest dispatch of the job, under which its result is reported.
        first_key: the dispatch that started it, under which its live output is reported.
        started_at: when the runner last got the job.
        deadline: when its client stops waiting, and `stops_at` when it is stopped, both without extensions.
        extension_s, extension_max_s: by how much these times were postponed, and may be (T5).
        lost_s: its time beside express runs, or other workers' runs, since the last extension.
        yield_s: for how long it may still yield (T12).
        waits_since: while it has no slot after a yield, the time until which its wait has been credited.
        was_crowded: it has run while express runs made more runs than slots.
        is_long, is_express, is_repeat: see `RunClassified`.
        withheld: its live output while it may still be handed back (T3); None otherwise.
        reported: what the leader knows of it, with `extension_s` in the place of `remaining_s`.
        start_write: the token of the write that its start waits or waited for, if any (N4).
        stop_write: the token of the write that its stop waits for, which comes after that of its start.
    """

    key: DispatchKey
    first_key: DispatchKey
    job: Job
    started_at: float
    deadline: float
    stops_at: float
    extension_max_s: float
    reported: RunClassified
    extension_s: float = 0.0
    lost_s: float = 0.0
    yield_s: float = 0.0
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

    def classify(self) -> RunClassified:
        """Return the value for `reported`."""
        is_long = self.is_long and not self.is_express
        is_yielded = self.slot_state is SlotState.YIELDED
        return RunClassified(self.key, is_long, self.is_express, self.is_repeat, self.extension_s, is_yielded)

    def extend(self) -> float:
        """Turn the lost time into an extension of the deadline, and return its seconds."""
        granted_s = max(min(self.lost_s, self.extension_max_s - self.extension_s), 0.0)
        self.extension_s += granted_s
        self.lost_s = 0.0
        return granted_s

    def credit_wait(self, now: float) -> float:
        """Add the wait since the last call to the deadline, and return its seconds.

        The wait takes nothing from the extensions for express runs, or from the time for a repeat.
        """
        assert self.waits_since is not None
        waited_s = now - self.waits_since
        self.waits_since = now
        self.yield_s -= waited_s
        self.extension_s += waited_s
        self.extension_max_s += waited_s
        self.started_at += waited_s
        return waited_s

    def has_time_to_repeat(self, now: float) -> bool:
        """Return whether the run could get as far again, at twice the speed."""
        remaining_s = self.stops_at + self.extension_max_s - now
        return 2 * remaining_s > now - self.started_at

    def repeat(self, now: float) -> None:
        """Begin again. All time so far is lost."""
        self.lost_s = now - self.started_at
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
        self.slot_state = SlotState.SUSPENDED

    def resume(self) -> None:
        """Take a slot again."""
        self.slot_state = SlotState.HELD
