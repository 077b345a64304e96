"""The failure detector decides when silence is a failure, and of which node (G3, G4).

It works on plain numbers: how long ago a node last gave a sign of life, by this node's own clock. It also
watches this node itself: time in which *this* node did not run, or heard no other, proves nothing against
others.
"""

from __future__ import annotations

import math

from cluster.config import GossipSettings
from cluster.ids import Status

ISOLATION_ROUNDS = 3
"""A node that hears no other for more than this many rounds first assumes that the fault is its own (G4)."""

LAG_ROUNDS = 0.5
"""An event loop that is late by more than this fraction of a round makes a node doubt itself (G4)."""

MULTIPLIER_STEP = 2.0
"""Each bad round multiplies the timeouts by this, each good one divides them by it."""


class FailureDetector:
    """Judges other nodes by their silence, and this node by how long it heard none of them.

    A lone survivor never hears another node again; it accuses the others once their silence outlasts the
    longest stretched timeout, so that a verdict comes late instead of never.
    """

    def __init__(self, settings: GossipSettings, now: float) -> None:
        """Start with normal timeouts; silence counts from `now`."""
        interval = settings.interval_s
        self._suspect_s = settings.suspect_rounds * interval
        self._fail_s = settings.fail_rounds * interval
        self._cleanup_s = settings.cleanup_rounds * interval
        self._isolation_s = ISOLATION_ROUNDS * interval
        self._lag_s = LAG_ROUNDS * interval
        self._multiplier_max = settings.stretch_max
        self._last_contact_at = now
        self._last_outage_end = now
        self._is_lagging = False
        self._is_isolated = False
        self.timeout_multiplier = 1.0

    def on_direct_contact(self, now: float) -> float:
        """Note a message that came directly from another node.

        Returns the time since when the others' silence is excused; `now` if it is not excused at all.
        """
        previous_contact_at = self._last_contact_at
        self._last_contact_at = now
        self._is_isolated = False
        return (
            self._record_local_outage(previous_contact_at, now)
            if now - previous_contact_at > self._isolation_s
            else now
        )

    def on_loop_lag(self, seconds: float, now: float) -> float:
        """Note that this node's event loop stood still for `seconds` until now; returns like `on_direct_contact`."""
        if seconds <= self._lag_s:
            return now
        self._is_lagging = True
        self._raise_timeout_multiplier()
        start = self._record_local_outage(now - seconds, now)
        self._last_contact_at += now - max(start, self._last_contact_at)
        return start

    def end_round(self, now: float) -> None:
        """Update the stretch of the timeouts once a round: silence raises it, a good round lowers it."""
        self._is_isolated = now - self._last_contact_at > self._isolation_s
        if self._is_isolated:
            self._raise_timeout_multiplier()
        elif not self._is_lagging:
            self.timeout_multiplier = max(1.0, self.timeout_multiplier / MULTIPLIER_STEP)
        self._is_lagging = False

    def is_locally_healthy(self) -> bool:
        """Whether this node trusts itself enough to declare others suspected or failed (G4)."""
        return not self._is_lagging and (
            not self._is_isolated or self.timeout_multiplier >= self._multiplier_max
        )

    def compute_status(self, status: Status, last_seen_at: float, now: float) -> Status:
        """The new status of a node whose last sign of life was at `last_seen_at` (G3)."""
        if status is Status.FAILED or now >= self._fails_at(last_seen_at):
            return Status.FAILED
        if status is Status.ALIVE and now >= self._suspect_at(last_seen_at):
            return Status.SUSPECT
        return status

    def compute_next_change(self, status: Status, last_seen_at: float) -> float:
        """The time at which `compute_status` returns a new status if no sign of life comes; exact to the last bit."""
        if status is Status.FAILED:
            return math.inf
        return self._suspect_at(last_seen_at) if status is Status.ALIVE else self._fails_at(last_seen_at)

    def should_probe(self, status: Status, silent_s: float) -> bool:
        """Whether to ask the node itself, before it is declared failed (G3)."""
        return status is not Status.FAILED and silent_s >= self._suspect_s

    def should_remove(self, silent_s: float) -> bool:
        """Whether the node's row may be removed, leaving a tombstone (G3)."""
        return silent_s >= self._cleanup_s * self.timeout_multiplier

    def is_recent(self, silent_s: float) -> bool:
        """Whether two signs of life this far apart count together as proof that a node is back (G2)."""
        return silent_s < self._fail_s

    def validate(self) -> None:
        """Assert the bounds of the stretch."""
        assert 1.0 <= self.timeout_multiplier <= self._multiplier_max, "stretch stays within its bounds (G4)"

    def _suspect_at(self, last_seen_at: float) -> float:
        return last_seen_at + self._suspect_s * self.timeout_multiplier

    def _fails_at(self, last_seen_at: float) -> float:
        return last_seen_at + self._fail_s * self.timeout_multiplier

    def _raise_timeout_multiplier(self) -> None:
        self.timeout_multiplier = min(self._multiplier_max, self.timeout_multiplier * MULTIPLIER_STEP)

    def _record_local_outage(self, start: float, now: float) -> float:
        """Return the start of the excused time; the same time is never excused twice."""
        start = min(now, max(start, self._last_outage_end))
        self._last_outage_end = now
        return start
