"""Flow control: a limit on the bytes sent on a channel that its other end has not read yet (W14).

Jobs and results are large, and several hundred MiB of them may be due at once: to a new leader, or to a
worker or gateway that came back. Handed to the network in one go they would keep everything else on the
channel waiting, fill memory, and be out of date when they arrive. Those that wait at the sender instead can
still be cancelled, be sent to another node, or let another tenant have its turn.
"""

from __future__ import annotations

from collections import OrderedDict
from collections.abc import Iterator
from math import inf

from cluster.core.shared.fair_queue import Kind
from cluster.limits import LARGE_FRAME_BYTES
from cluster.wire.messages import Ping

PINGS_PER_WINDOW = 4
"""The number of parts of a window; after each part a ping asks whether the other end has read it."""

LARGE = "+large"
"""An entry in the kind of a large job, so that small jobs pass it in a queue. No feature has this name."""


def is_large(size: int) -> bool:
    """Return whether smaller jobs and results pass one with so many bytes (W19)."""
    return size > LARGE_FRAME_BYTES


def mark_if_large(kind: Kind, size: int) -> Kind:
    """Return the kind of a job with so many bytes."""
    return (*kind, LARGE) if is_large(size) else kind


class _ByteCount:
    """The bytes that were sent, followed by a ping, and read."""

    def __init__(self) -> None:
        self.sent = 0
        self.pinged = 0
        self.read = 0


class SendWindow:
    """The bytes on one channel that its other end has not read, as far as is known here.

    Small and large frames have a window each, so that the large ones can't keep out the others. A ping
    follows each part of the small frames' window, and each large frame. Its nonce is the number of such bytes
    before it, negated for large frames. The pong repeats the nonce, and comes when all of these bytes have
    been read. A node that responds too early only fills its own channel.
    """

    def __init__(self, size: float) -> None:
        """Open windows of `size` bytes; infinite where nothing goes over the network."""
        self._size = size
        self._small = _ByteCount()
        self._large = _ByteCount()

    def admits(self, *, large: bool) -> bool:
        """Return whether one more job or result may be sent. It may exceed the space that is left."""
        count = self._large if large else self._small
        return count.sent - count.read < self._size

    @property
    def has_large_unread(self) -> bool:
        """Whether a large frame is on its way."""
        return self._large.read < self._large.sent

    def record_sent(self, size: int) -> Ping | None:
        """Count `size` bytes as sent; return the ping that must follow them, if any."""
        if self._size == inf:
            return None
        large = is_large(size)
        count = self._large if large else self._small
        count.sent += size
        if not large and count.sent - count.pinged < self._size / PINGS_PER_WINDOW:
            return None
        count.pinged = count.sent
        return Ping(-count.sent if large else count.sent)

    def on_pong(self, nonce: int) -> bool:
        """Count the bytes before a ping as read, and return whether they include a large frame.

        The pongs to liveness pings have lower nonces than any frame has bytes.
        """
        large = nonce < 0
        count = self._large if large else self._small
        if not count.read < abs(nonce) <= count.pinged:
            return False
        count.read = abs(nonce)
        return large


class UnsentResults:
    """The jobs whose results wait for a `SendWindow`. Small and large ones each keep their order."""

    def __init__(self) -> None:
        self._small: OrderedDict[str, None] = OrderedDict()
        self._large: OrderedDict[str, None] = OrderedDict()

    def __contains__(self, job: object) -> bool:
        return job in self._small or job in self._large

    def __iter__(self) -> Iterator[str]:
        return iter([*self._small, *self._large])

    def add(self, job: str, size: int) -> None:
        """Let a result with so many bytes wait."""
        jobs = self._large if is_large(size) else self._small
        jobs[job] = None

    def discard(self, job: str) -> None:
        """Remove a job, if it is here."""
        self._small.pop(job, None)
        self._large.pop(job, None)

    def peek(self, window: SendWindow) -> str | None:
        """Return the next job whose result the window admits, if any."""
        if self._small and window.admits(large=False):
            return next(iter(self._small))
        if self._large and window.admits(large=True):
            return next(iter(self._large))
        return None
