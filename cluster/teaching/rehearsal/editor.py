"""Asks for diagnostics and completions, as `assist.js` and `completion.js` do."""

from __future__ import annotations

import asyncio
import math
import re
import time
from random import Random

import msgspec

from cluster.api.assist import BUSY_HEADER
from cluster.teaching.api.exercises import COMPLETIONS, DIAGNOSTICS, StudentCursor, StudentSources
from cluster.teaching.rehearsal.calls import Calls, RequestFailed
from cluster.teaching.rehearsal.material import Files
from cluster.teaching.rehearsal.tally import Step

DELAY_S = 0.5
RETRIES = 8
COMPLETION_DELAY_S = 0.15

_LASTING = frozenset({401, 403, 404})
_COMPLETED = re.compile(r"(?:(?<=\.)\w*|\b[A-Za-z]\w+)\Z")
_DEFINITION = re.compile(r"(?<!\bnew)(?<=[\w\]]) \w+\Z")

PAUSE_FIRST_S = 8.0
PAUSE_MIN_S = 1.0
PAUSE_MAX_S = 30.0
BUSY_S = 4.0
"""From this pause on, completions are omitted during it."""
RETRY_S = 2.0


class _Answer(msgspec.Struct):
    truncated: bool = False


class Editor:
    """The time of a check begins when an idle editor would send it, so it includes the editor's pauses."""

    def __init__(self, calls: Calls) -> None:
        self.is_enabled = True
        self._calls = calls
        self._pacing = Pacing(calls.random)
        self._unchecked: Files | None = None
        self._check_at = math.inf
        self._is_checking = False
        self._typed = ""
        self._is_completing = False
        self._listed_at = -1
        """The offset of the word whose completions are all known."""

    async def check_soon(self, files: Files) -> None:
        """Check after a pause in typing; return at once if an earlier call will do that."""
        self._unchecked = files
        self._check_at = time.monotonic() + DELAY_S
        if self._is_checking:
            return
        self._is_checking = True
        while self._unchecked is not None and self.is_enabled:
            await self._check()
        self._is_checking = False

    async def complete_soon(self, typed: str, cursor: StudentCursor) -> None:
        """Ask for completions at the end of the typed text, unless another key follows at once."""
        self._typed = typed
        await asyncio.sleep(COMPLETION_DELAY_S)
        start = _find_completed_word(typed)
        if start is None or start == self._listed_at:
            return
        if typed != self._typed or self._is_completing or not self.is_enabled:
            return
        tally = self._calls.tally
        began = time.monotonic()
        if self._pacing.omits_completion(began):
            tally.add_omission(Step.COMPLETION)
            self._listed_at = start  # count it once for each word
            return
        self._is_completing = True
        answer = await self._ask(Step.COMPLETION, COMPLETIONS, cursor)
        self._is_completing = False
        if answer is None:
            tally.add_failure(Step.COMPLETION)
        else:
            tally.add_success(Step.COMPLETION, began)
            self._listed_at = -1 if answer.truncated else start

    async def _check(self) -> None:
        while (delay_s := self._check_at - time.monotonic()) > 0:
            await asyncio.sleep(delay_s)
        began = time.monotonic()
        for _try in range(RETRIES + 1):
            while (delay_s := max(self._check_at, self._pacing.next_check_at) - time.monotonic()) > 0:
                await asyncio.sleep(delay_s)
            files = self._unchecked or {}
            if await self._ask(Step.CHECK, DIAGNOSTICS, StudentSources(files=files)):
                self._calls.tally.add_success(Step.CHECK, began)
                break
            if not self.is_enabled:
                return
        else:
            self._calls.tally.add_failure(Step.CHECK)
        if self._unchecked is files:
            self._unchecked = None

    async def _ask(self, step: Step, path: str, body: StudentSources) -> _Answer | None:
        try:
            answer, headers = await self._calls.call_once(step, path, _Answer, body)
        except RequestFailed as refusal:
            self._pacing.note_refusal(step, refusal.retry_after_s, time.monotonic())
            if refusal.status in _LASTING:
                self.is_enabled = False
            return None
        self._pacing.note_response(step, time.monotonic(), is_busy=BUSY_HEADER.lower() in headers)
        return answer


def _find_completed_word(typed: str) -> int | None:
    """Return the offset of the last word, unless it is short, in a string, or the name of a new variable."""
    word = _COMPLETED.search(typed)
    if word is None or typed.count('"') % 2 or _DEFINITION.search(typed):
        return None
    return word.start()


# The editor's pauses while the cluster is busy, as in `assist.js`.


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
