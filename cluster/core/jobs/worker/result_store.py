"""The results that a worker stores until they are released, and those that are yet to be sent (W5, W14)."""

from __future__ import annotations

from collections import OrderedDict
from collections.abc import Iterator
from math import inf

import attrs

from cluster.config import WorkSettings
from cluster.core.shared.flow_control import SendWindow, UnsentResults
from cluster.wire.jobs import JobResult
from cluster.wire.messages import DispatchKey, Ping

RESULTS_MAX = 10_000
"""The limit on stored results, so that a HELLO can list them all in its first frame."""

BACKLOG_SHARE = 0.25
"""The share of `kept_bytes` up to which a slot takes a new job while its last result still travels. Without
a limit, a worker would finish jobs faster than its link carries the results, and have to evict them."""


@attrs.define
class StoredRunResult:
    """A result that waits for its `Release`; `stored_at` is when it came."""

    key: DispatchKey
    result: JobResult
    stored_at: float
    size: int


class ResultStore:
    """Stored results, the oldest first.

    Invariants: there are at most `RESULTS_MAX`, their sizes within `kept_bytes`, the newest excepted; every
    unsent result is stored; results stay unsent only while the send window is closed (W14).

    Attributes:
        dropped: results dropped because they were too many, too large or too old.
    """

    def __init__(self, settings: WorkSettings) -> None:
        self._settings = settings
        self._results: OrderedDict[str, StoredRunResult] = OrderedDict()
        self._unsent = UnsentResults()
        self._window: SendWindow | None = None
        self.bytes = 0
        self.dropped = 0

    def __len__(self) -> int:
        """How many results are stored."""
        return len(self._results)

    def __contains__(self, job: object) -> bool:
        return job in self._results

    def __iter__(self) -> Iterator[StoredRunResult]:
        return iter(self._results.values())

    def get(self, job: str) -> StoredRunResult | None:
        """Return the result of this job."""
        return self._results.get(job)

    def keys(self) -> tuple[DispatchKey, ...]:
        """Return the dispatch that each result belongs to."""
        return tuple(stored.key for stored in self._results.values())

    def is_unsent(self, job: str) -> bool:
        """Whether the result of this job is yet to be sent to the leader."""
        return job in self._unsent

    @property
    def has_backlog(self) -> bool:
        """Whether so many bytes wait that a further large result keeps its slot until it has arrived."""
        return self.bytes > BACKLOG_SHARE * self._settings.kept_bytes

    def on_connected(self, *, is_own_leader: bool) -> None:
        """Mark every result as unsent. If this node is its own leader, flow control does not apply."""
        self._window = SendWindow(inf if is_own_leader else self._settings.window_bytes)
        self._unsent = UnsentResults()
        for job, stored in self._results.items():
            self._unsent.add(job, stored.size)

    def on_disconnected(self) -> None:
        """Stop sending results; the next leader is sent every result."""
        self._window = None
        self._unsent = UnsentResults()

    def on_pong(self, nonce: int) -> None:
        """Record that the leader has read the results sent before (W14)."""
        if self._window is not None:
            self._window.on_pong(nonce)

    def add(self, stored: StoredRunResult) -> None:
        """Store one more result; `evict` drops those that do not fit any longer."""
        self._results[stored.key.job] = stored
        self.bytes += stored.size
        if self._window is not None:
            self._unsent.add(stored.key.job, stored.size)

    def remove(self, job: str) -> None:
        """Drop the result of this job, if there is one."""
        self._unsent.discard(job)
        stored = self._results.pop(job, None)
        if stored is not None:
            self.bytes -= stored.size

    def take_sendable(self) -> Iterator[tuple[StoredRunResult, Ping | None]]:
        """Take the results that may go to the leader now, each with the ping that must follow it, if any."""
        while self._window is not None and (job := self._unsent.peek(self._window)) is not None:
            self._unsent.discard(job)
            stored = self._results[job]
            yield stored, self._window.record_sent(stored.size)

    def evict(self, now: float) -> list[DispatchKey]:
        """Drop results that are too many or too old; return the keys of those that were still unsent."""
        unsent_keys = []
        while len(self._results) > 1:
            oldest = next(iter(self._results.values()))
            fits = self.bytes <= self._settings.kept_bytes and len(self._results) <= RESULTS_MAX
            if fits and oldest.stored_at + self._settings.kept_s > now:
                break
            if oldest.key.job in self._unsent:
                unsent_keys.append(oldest.key)
            self.remove(oldest.key.job)
            self.dropped += 1
        return unsent_keys

    def next_deadline(self) -> float | None:
        """Return when the oldest result grows too old; the newest never does."""
        if len(self._results) <= 1:
            return None
        return next(iter(self._results.values())).stored_at + self._settings.kept_s

    def validate(self) -> None:
        """Assert the invariants of the class."""
        assert self.bytes == sum(stored.size for stored in self._results.values())
        assert self.bytes <= self._settings.kept_bytes or len(self._results) == 1
        assert len(self._results) <= RESULTS_MAX
        assert set(self._unsent) <= self._results.keys()
        if self._window is None:
            assert not list(self._unsent)
        else:
            assert self._unsent.peek(self._window) is None
