"""Flow control: a limit on the bytes sent on a channel that its other end has not read yet (W14).

Jobs and results are large, and several hundred MiB of them may be due at once: to a new leader, or to a
worker or gateway that came back. Handed to the network in one go they would keep everything else on the
channel waiting, fill memory, and be out of date when they arrive. Those that wait at the sender instead can
still be cancelled, be sent to another node, or let another tenant have its turn.
"""

from __future__ import annotations

from cluster.wire.messages import Ping

PINGS_PER_WINDOW = 4
"""The number of parts of a window; after each part a ping asks whether the other end has read it."""


class SendWindow:
    """The bytes on one channel that its other end has not read, as far as is known here.

    A ping follows each part of a window. Its nonce is the number of bytes sent before it; the pong repeats
    the nonce, and comes when all of these bytes have been read. A node that responds too early only fills its
    own channel.

    Attributes:
        is_open: whether one more job or result may be sent; it may be larger than the space that is left, so
            that any size gets through.
    """

    def __init__(self, size: float) -> None:
        """Open a window of `size` bytes; infinite where nothing goes over the network."""
        self._size = size
        self._sent_bytes = 0
        self._pinged_bytes = 0
        self._read_bytes = 0
        self.is_open = True

    def record_sent(self, size: int) -> Ping | None:
        """Count `size` bytes as sent; return the ping that must follow them, if any."""
        self._sent_bytes += size
        self.is_open = self._sent_bytes - self._read_bytes < self._size
        if self._sent_bytes - self._pinged_bytes < self._size / PINGS_PER_WINDOW:
            return None
        self._pinged_bytes = self._sent_bytes
        return Ping(self._pinged_bytes)

    def on_pong(self, nonce: int) -> None:
        """Count the bytes before a ping as read. The pongs to liveness pings have lower nonces."""
        if self._read_bytes < nonce <= self._pinged_bytes:
            self._read_bytes = nonce
            self.is_open = self._sent_bytes - self._read_bytes < self._size
