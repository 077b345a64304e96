"""Whether a worker accepts jobs. It drains for two independent reasons, which can overlap.

A stop is final, and has a timeout (W10):

    RUNNING ── begin_stop ──▶ STOPPING ── time_out ──▶ TIMED_OUT

An operator's drain has no timeout, and can be undone. Undoing it does not end a stop.
"""

from __future__ import annotations

import enum


class StopState(enum.Enum):
    """How far the node's stop has come.

    Attributes:
        STOPPING: its runs may finish, and its results may be delivered.
        TIMED_OUT: its remaining jobs were handed back, and the process may exit.
    """

    RUNNING = enum.auto()
    STOPPING = enum.auto()
    TIMED_OUT = enum.auto()


class Drain:
    """The two reasons for which a worker takes no new jobs."""

    def __init__(self) -> None:
        self.stop_state = StopState.RUNNING
        self.is_ordered_by_operator = False

    @property
    def is_active(self) -> bool:
        """Whether the worker takes no new jobs, for either reason."""
        return self.is_ordered_by_operator or self.stop_state is not StopState.RUNNING

    def begin_stop(self) -> None:
        """Take no new jobs until the process exits."""
        assert self.stop_state is StopState.RUNNING
        self.stop_state = StopState.STOPPING

    def time_out(self) -> None:
        """Stop waiting for the remaining runs and results."""
        assert self.stop_state is StopState.STOPPING
        self.stop_state = StopState.TIMED_OUT
