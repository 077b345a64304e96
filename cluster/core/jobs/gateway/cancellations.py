"""Jobs cancelled by a gateway's clients, remembered until a leader was certainly notified (W9)."""

from __future__ import annotations

from collections import OrderedDict

RESEND_WINDOW_S = 10.0
"""Seconds; a cancellation sent so shortly before its channel ended may be lost with it (W2)."""

SENT_MAX = 10_000
"""Number of cancellations sent recently that are remembered; the oldest are dropped first."""


class Cancellations:
    """The ids of cancelled jobs: those still to be sent to the leader, and those that were sent recently.

    A leader that is notified of a job twice, or never had it, does nothing.
    """

    def __init__(self) -> None:
        self._unsent: dict[str, None] = {}
        self._sent_at: OrderedDict[str, float] = OrderedDict()

    def __len__(self) -> int:
        """How many cancellations are still to be sent."""
        return len(self._unsent)

    def add(self, job: str) -> None:
        """Cancel a job that no client waits for any longer."""
        self._unsent[job] = None

    def discard(self, job: str) -> None:
        """Forget a job's cancellation: a client asks for the job again."""
        self._unsent.pop(job, None)
        self._sent_at.pop(job, None)

    def take(self, now: float) -> tuple[str, ...]:
        """Return the jobs whose cancellation is to be sent; they count as sent at `now`."""
        jobs = tuple(self._unsent)
        self._unsent.clear()
        self._sent_at.update(dict.fromkeys(jobs, now))
        while self._sent_at:
            oldest_age_s = now - next(iter(self._sent_at.values()))
            if len(self._sent_at) <= SENT_MAX and oldest_age_s <= RESEND_WINDOW_S:
                break
            self._sent_at.popitem(last=False)
        return jobs

    def on_channel_lost(self, now: float) -> None:
        """Send the latest cancellations again later: they may not have arrived before the channel ended."""
        self._unsent.update(
            (job, None) for job, sent_at in self._sent_at.items() if now - sent_at <= RESEND_WINDOW_S
        )
        self._sent_at.clear()
