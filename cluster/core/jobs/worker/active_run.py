"""A job that a worker runs. Its own state and that of its slot change independently.

    RUNNING ── expire ──▶ EXPIRED                HELD ── park ──▶ PARKED
       │ cancel              │ cancel              ▲                │ suspend
       ▼                     ▼                     │                ▼
    CANCELLED     CANCELLED_AFTER_EXPIRY           └─── resume ─ SUSPENDED

Only an interactive run releases its slot. Its reports can also park or resume it from any slot state. A run
is removed in any state, when the runner reports its end.
"""

from __future__ import annotations

import enum

import attrs

from cluster.wire.messages import DispatchKey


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
    """A run's use of a slot (D6).

    Attributes:
        PARKED: it waits for input, and has released its slot.
        SUSPENDED: it began to compute while parked, and the runner has paused it until a slot is free.
    """

    HELD = enum.auto()
    PARKED = enum.auto()
    SUSPENDED = enum.auto()


@attrs.define(kw_only=True)
class ActiveRun:
    """A job that the runner has, or gets once the fence is durable.

    Attributes:
        key: the newest dispatch of the job, under which its result is reported.
        first_key: the dispatch that started it, under which its live output is reported.
        input_count: the number of inputs with which the program is run.
        is_interactive: its client sends input while it runs.
        is_query: it is an editor's query, which needs no slot (Q2).
        start_write: the token of the write that its start waits or waited for, if any (N4).
        stop_write: the token of the write that its stop waits for, which comes after that of its start.
    """

    key: DispatchKey
    first_key: DispatchKey
    input_count: int
    is_interactive: bool
    is_query: bool
    state: RunState = RunState.RUNNING
    slot_state: SlotState = SlotState.HELD
    start_write: int | None = None
    stop_write: int | None = None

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
        """Whether the run counts against the worker's slots."""
        return self.slot_state is SlotState.HELD and not self.is_query

    def expire(self) -> None:
        """Record that the deadline has passed. A cancelled run has no deadline."""
        assert self.state is RunState.RUNNING
        self.state = RunState.EXPIRED

    def cancel(self) -> None:
        """Mark the result as unwanted."""
        assert not self.is_cancelled
        self.state = RunState.CANCELLED_AFTER_EXPIRY if self.has_expired else RunState.CANCELLED

    def park(self) -> None:
        """Release the slot while the program waits for input."""
        self.slot_state = SlotState.PARKED

    def suspend(self) -> None:
        """Let a parked run wait for a slot."""
        assert self.slot_state is SlotState.PARKED
        self.slot_state = SlotState.SUSPENDED

    def resume(self) -> None:
        """Take a slot again."""
        self.slot_state = SlotState.HELD
