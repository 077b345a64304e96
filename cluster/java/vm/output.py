"""Separates the two output streams of a program, which share a pipe to keep their order.

Two pipes do not show which was written first. So the launcher (`harness/launcher/Streams.java`) writes
`System.err` to the pipe of stdout, in frames of marker, data and marker. A frame is one atomic write, and the
marker is random. A program that digs it up can only move its own output between its own streams.
"""

from __future__ import annotations

import secrets

from cluster.wire.jobs import Stream

MARKER_BYTES = 12
_FIRST = b"\xff"
"""First byte of a marker. It is neither in UTF-8 nor elsewhere in the marker, so markers can't overlap."""
_OTHER = {Stream.STDOUT: Stream.STDERR, Stream.STDERR: Stream.STDOUT}


def make_marker() -> bytes:
    return _FIRST + secrets.token_bytes(MARKER_BYTES - 1).replace(_FIRST, b"\0")


class Demultiplexer:
    """Splits the bytes from the pipe of stdout into segments of both streams."""

    def __init__(self, marker: bytes) -> None:
        self.marker = marker
        self._stream = Stream.STDOUT
        self._pending = b""
        self._markers = 0
        self._framed_bytes = 0

    @property
    def pending(self) -> bool:
        """Whether bytes are held back because they may be the beginning of a marker."""
        return bool(self._pending)

    @property
    def forged(self) -> bool:
        """Whether there were more frames than bytes in them. No output limit would end such a flood."""
        return self._markers > 2 * (self._framed_bytes + 1)

    def feed(self, data: bytes) -> list[tuple[Stream, bytes]]:
        """Add received bytes, and return the non-empty segments that they complete."""
        data = self._pending + data
        self._pending = b""
        start = data.rfind(_FIRST, -(MARKER_BYTES - 1))
        if start >= 0 and self.marker.startswith(data[start:]):
            self._pending = data[start:]
            data = data[:start]
        markers = data.count(self.marker)
        self._markers += markers
        # Joining adjacent frames saves segments, unless the bytes around them would form a new marker.
        joined = data.replace(self.marker * 2, b"")
        parts = joined.split(self.marker)
        if len(parts) - 1 != markers - (len(data) - len(joined)) // MARKER_BYTES:
            parts = data.split(self.marker)
        segments = []
        for number, part in enumerate(parts):
            if number:
                self._stream = _OTHER[self._stream]
            if part:
                segments.append((self._stream, part))
                self._framed_bytes += len(part) if self._stream is Stream.STDERR else 0
        return segments

    def flush(self) -> list[tuple[Stream, bytes]]:
        """Return the bytes that were held back. Call it if the pipe is empty: frames arrive whole."""
        data = self._pending
        self._pending = b""
        return [(self._stream, data)] if data else []
