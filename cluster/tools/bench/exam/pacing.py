"""The editor's pauses while the cluster is busy, as in `assist.js`."""

from __future__ import annotations

from random import Random

from cluster.tools.bench.exam.tally import Step

PAUSE_FIRST_S = 8.0
PAUSE_MIN_S = 1.0
PAUSE_MAX_S = 30.0
BUSY_S = 4.0
"""From this pause on, completions are omitted during it."""
RETRY_S = 2.0


class Pacing:
    """The pause grows with each response of a busy gateway, and shrinks with the others."""

    def __init__(self, random: Random) -> None:
        self._pause_s = 0.0
        self._random = random
        self._refused_until = 0.0
        self._next_at = dict.fromkeys((Step.CHECK, Step.COMPLETION), 0.0)

    @property
    def next_check_at(self) -> float:
        return max(self._refused_until, self._next_at[Step.CHECK])

    def omits_completion(self, now: float) -> bool:
        return now < self._refused_until or (self._pause_s >= BUSY_S and now < self._next_at[Step.COMPLETION])

    def note_refusal(self, step: Step, retry_after_s: float, now: float) -> None:
        self._refused_until = now + (retry_after_s or RETRY_S)
        self.note_response(step, now, is_busy=True)

    def note_response(self, step: Step, now: float, *, is_busy: bool) -> None:
        pause_s = max(2 * self._pause_s, PAUSE_FIRST_S) if is_busy else 0.7 * self._pause_s
        self._pause_s = 0.0 if pause_s < PAUSE_MIN_S else min(pause_s, PAUSE_MAX_S)
        self._next_at[step] = now + self._pause_s * self._random.uniform(0.75, 1.25)
