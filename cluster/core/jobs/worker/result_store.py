"""The results that a worker stores until they are released, and those that are yet to be sent (W5, W14)."""

from __future__ import annotations

from collections import OrderedDict
from collections.abc import Iterator
from math import inf

import attrs

from cluster.config import WorkSettings
from cluster.core.shared.flow_control import SendWindow
from cluster.wire.jobs import JobResult
from cluster.wire.messages import DispatchKey, Ping

RESULTS_MAX = 10_000
"""Most results stored, so that a HELLO can list them all in its first frame."""


@attrs.define
class StoredResult:
    """A result that waits for its `Release`; `at` is when it came."""

    key: DispatchKey
    outcome: JobResult
    at: float
    size: int


class ResultStore:
    """Stored results, the oldest first.

    Invariants: there are at most `RESULTS_MAX`, their sizes within `kept_bytes`, the newest excepted; every
    result that is due to the leader is stored; results are due only while the leader has not read those sent
    before (W14).

    Attributes:
        dropped: results dropped because they were too many, too large or too old.
    """

    def __init__(self, settings: WorkSettings) -> None:
        self._settings = settings
        self._results: OrderedDict[str, StoredResult] = OrderedDict()
        self._due: OrderedDict[str, None] = OrderedDict()
        self._window: SendWindow | None = None
        self.bytes = 0
        self.dropped = 0

    def __len__(self) -> int:
        """How many results are stored."""
        return len(self._results)

    def __contains__(self, job: object) -> bool:
        return job in self._results

    def get(self, job: str) -> StoredResult | None:
        """The result of this job."""
        return self._results.get(job)

    def keys(self) -> tuple[DispatchKey, ...]:
        """The attempt that each result belongs to."""
        return tuple(result.key for result in self._results.values())

    def is_due(self, job: str) -> bool:
        """Whether the result of this job is yet to be sent to the leader."""
        return job in self._due

    def connected(self, *, itself: bool) -> None:
        """Make every result due to a new leader (W5); `itself` says that this node is the leader."""
        self._window = SendWindow(inf if itself else self._settings.window_bytes)
        self._due = OrderedDict.fromkeys(self._results)

    def disconnected(self) -> None:
        """Note that there is no leader; the next one is sent every result."""
        self._window = None
        self._due.clear()

    def read(self, nonce: int) -> None:
        """Note that the leader has read the results sent before (W14)."""
        if self._window is not None:
            self._window.read(nonce)

    def add(self, result: StoredResult) -> None:
        """Store one more result; `crowded` drops those that do not fit any longer."""
        self._results[result.key.job] = result
        self.bytes += result.size
        if self._window is not None:
            self._due[result.key.job] = None

    def forget(self, job: str) -> None:
        """Drop the result of this job, if there is one."""
        self._due.pop(job, None)
        result = self._results.pop(job, None)
        if result is not None:
            self.bytes -= result.size

    def take_due(self) -> Iterator[tuple[StoredResult, Ping | None]]:
        """Take the results that may go to the leader now, each with the ping that must follow it, if any."""
        while self._window is not None and self._due and self._window.open:
            result = self._results[self._due.popitem(last=False)[0]]
            yield result, self._window.sent(result.size)

    def crowded(self, now: float) -> list[DispatchKey]:
        """Drop results that are too many or too old; return those that the leader was still to be sent."""
        missed = []
        while len(self._results) > 1:
            oldest = next(iter(self._results.values()))
            fits = self.bytes <= self._settings.kept_bytes and len(self._results) <= RESULTS_MAX
            if fits and oldest.at + self._settings.kept_s > now:
                break
            if oldest.key.job in self._due:
                missed.append(oldest.key)
            self.forget(oldest.key.job)
            self.dropped += 1
        return missed

    def next_deadline(self) -> float | None:
        """When the oldest result grows too old; the newest never does."""
        if len(self._results) <= 1:
            return None
        return next(iter(self._results.values())).at + self._settings.kept_s

    def validate(self) -> None:
        """Assert the invariants of the class."""
        assert self.bytes == sum(result.size for result in self._results.values())
        assert self.bytes <= self._settings.kept_bytes or len(self._results) == 1
        assert len(self._results) <= RESULTS_MAX
        assert self._due.keys() <= self._results.keys()
        assert not self._due or (self._window is not None and not self._window.open)
