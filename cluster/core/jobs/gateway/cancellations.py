"""Jobs cancelled by a gateway's clients, remembered until a leader was certainly notified (W9)."""

from __future__ import annotations

from collections import OrderedDict

LOST_S = 10.0
"""Seconds; a cancellation sent so shortly before its channel ended may be lost with it (W2)."""

TOLD_MAX = 10_000
"""Number of cancellations sent lately that are remembered; the oldest are dropped first."""


class Cancellations:
    """The ids of cancelled jobs: those still to be sent to the leader, and those that were sent lately.

    A leader that is notified of a job twice, or never had it, does nothing.
    """

    def __init__(self) -> None:
        self._due: dict[str, None] = {}
        self._told: OrderedDict[str, float] = OrderedDict()

    def __len__(self) -> int:
        """How many cancellations are still to be sent."""
        return len(self._due)

    def add(self, job: str) -> None:
        """Cancel a job that no client waits for any longer."""
        self._due[job] = None

    def wanted(self, job: str) -> None:
        """Forget a job's cancellation: a client asks for the job again."""
        self._due.pop(job, None)
        self._told.pop(job, None)

    def take(self, now: float) -> tuple[str, ...]:
        """Return the jobs whose cancellation is to be sent; they count as sent at `now`."""
        jobs = tuple(self._due)
        self._due.clear()
        self._told.update(dict.fromkeys(jobs, now))
        while self._told and (len(self._told) > TOLD_MAX or now - next(iter(self._told.values())) > LOST_S):
            self._told.popitem(last=False)
        return jobs

    def channel_ended(self, now: float) -> None:
        """Send the latest cancellations again later: they may not have arrived before the channel ended."""
        self._due.update((job, None) for job, at in self._told.items() if now - at <= LOST_S)
        self._told.clear()
