"""Saves a student's drafts, as `draft-sync.js` does."""

from __future__ import annotations

import asyncio
import math
import secrets
import time

from cluster.teaching.api.drafts import DRAFT, Draft, DraftAsked, StoredDraft
from cluster.teaching.rehearsal.calls import BACKOFF_S, PATIENCE_S, Calls, RequestFailed
from cluster.teaching.rehearsal.material import Files
from cluster.teaching.rehearsal.tally import Step

IDLE_S = 1.5
TYPING_MAX_S = 10.0
BACKOFF_MAX_S = 30.0
SENT_MAX = 40


class DraftSaver:
    """Each draft replaces only the last acknowledged one, so the gateway refuses it if that was lost."""

    def __init__(self, calls: Calls) -> None:
        self._calls = calls
        self._latest: Draft | None = None
        self._acknowledged: Draft | None = None
        self._unacknowledged: list[str] = []
        self._due = math.inf
        self._deadline = math.inf
        self._is_saving = False

    async def save_soon(self, files: Files, attempt: int) -> None:
        """Save after a pause in typing; return at once if an earlier call will do that."""
        now = time.monotonic()
        self._latest = Draft(revision=secrets.token_hex(8), files=files, attempt=attempt)
        self._deadline = min(self._deadline, now + TYPING_MAX_S)
        self._due = min(self._deadline, now + IDLE_S)
        if self._is_saving:
            return
        self._is_saving = True
        while self._due < math.inf:
            await asyncio.sleep(self._due - time.monotonic())
            if time.monotonic() >= self._due:
                self._due = math.inf
                self._deadline = math.inf
                await self._save(self._latest)
        self._is_saving = False

    async def is_lost(self) -> bool:
        """Whether the gateway lacks the last acknowledged draft and any later one. Raises `RequestFailed`."""
        if self._acknowledged is None:
            return False
        stored = await self._calls.call(Step.DRAFT, DRAFT, StoredDraft)
        if stored.draft is None:
            return True
        return stored.draft != self._acknowledged and stored.draft.revision not in self._unacknowledged

    async def _save(self, draft: Draft) -> None:
        calls = self._calls
        began = time.monotonic()
        self._unacknowledged.append(draft.revision)
        base = [self._acknowledged.revision] if self._acknowledged else []
        asked = DraftAsked(draft=draft, replaces=(*base, *self._unacknowledged[-SENT_MAX:]))
        backoff_s = BACKOFF_S
        while True:
            try:
                await calls.call_once(Step.DRAFT, DRAFT, StoredDraft, asked)
                break
            except RequestFailed as refusal:
                if not refusal.is_transient or time.monotonic() > began + PATIENCE_S:
                    calls.tally.add_failure(Step.DRAFT)
                    return
            await asyncio.sleep(calls.add_jitter(backoff_s))
            backoff_s = min(2 * backoff_s, BACKOFF_MAX_S)
        self._acknowledged = draft
        self._unacknowledged.clear()
        calls.tally.add_success(Step.DRAFT, began)
