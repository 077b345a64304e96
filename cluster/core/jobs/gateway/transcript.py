"""Compares a run's output with the output that a client has already received (D4)."""

from __future__ import annotations

from zlib import crc32

import attrs

from cluster.core.dialogue_events import Output
from cluster.wire.jobs import Stream


@attrs.define
class _Prefix:
    """The length and checksum of the beginning of a stream."""

    length: int = 0
    checksum: int = 0

    def extend(self, data: bytes) -> None:
        self.length += len(data)
        self.checksum = crc32(data, self.checksum)

    def matches(self, other: _Prefix) -> bool:
        """Compare by value; in the compiled simulator, `==` on this class compares identity."""
        return self.length == other.length and self.checksum == other.checksum


class Transcript:
    """The output shown to a client, and how far the current run has reproduced it.

    Only checksums are kept, so a long dialogue takes no memory at the gateway.

    Attributes:
        has_diverged: the current run wrote something else than what was shown.
    """

    def __init__(self) -> None:
        self._shown = {stream: _Prefix() for stream in Stream}
        self._received = {stream: _Prefix() for stream in Stream}
        self.has_diverged = False

    @property
    def is_empty(self) -> bool:
        """Whether nothing was shown."""
        return not any(prefix.length for prefix in self._shown.values())

    @property
    def is_reproduced(self) -> bool:
        """Whether the current run has written all that was shown."""
        return all(received.matches(self._shown[stream]) for stream, received in self._received.items())

    def count_received(self, stream: Stream) -> int:
        """Return how many bytes of the current run's stream have arrived."""
        return self._received[stream].length

    def rewind(self) -> None:
        """Expect the output of another run, from its beginning."""
        self._received = {stream: _Prefix() for stream in Stream}
        self.has_diverged = False

    def add_output(self, stream: Stream, offset: int, data: bytes) -> Output | None:
        """Add output that leaves no gap after the received bytes. Return the part that is new."""
        received = self._received[stream]
        shown = self._shown[stream]
        data = data[received.length - offset :]
        repeated = shown.length - received.length
        received.extend(data[:repeated])
        self.has_diverged = self.has_diverged or (
            received.length == shown.length and not received.matches(shown)
        )
        fresh = data[repeated:]
        if self.has_diverged or not fresh:
            return None
        output = Output(stream, shown.length, fresh)
        received.extend(fresh)
        shown.extend(fresh)
        return output
