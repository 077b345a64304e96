"""Frames in a byte stream: a length of four bytes, most significant first, then as many bytes (W2).

With the highest bit of the length set, the bytes are a chunk of a large frame, and the next bit marks its
last chunk. Whole frames may come between the chunks (W19).
"""

from __future__ import annotations

import struct

from cluster.errors import LocalProtocolError, RemoteProtocolError
from cluster.limits import FRAME_MAX, MIB
from cluster.wire.jobs import JARS_BYTES_MAX

FRAME_WITH_JARS_MAX = FRAME_MAX + JARS_BYTES_MAX
"""Bytes of a frame. Only a job that carries jars exceeds `FRAME_MAX`."""

FIRST_FRAME_MAX = MIB
"""Bytes of a channel's first frame: a HELLO, which lists its sender's running jobs and stored results."""

_LENGTH = struct.Struct(">I")
_CHUNK = 1 << 31
_LAST_CHUNK = 1 << 30


def encode_length_prefix(body: bytes) -> bytes:
    """Return the length prefix of a frame's body.

    Raises:
        LocalProtocolError: the body is larger than a frame may be.
    """
    if len(body) > FRAME_WITH_JARS_MAX:
        raise LocalProtocolError(f"a frame of {len(body)} bytes; at most {FRAME_WITH_JARS_MAX} may be sent")
    return _LENGTH.pack(len(body))


def encode_chunk_prefix(length: int, *, is_last: bool) -> bytes:
    """Return the prefix of a chunk with so many bytes."""
    return _LENGTH.pack(_CHUNK | (_LAST_CHUNK if is_last else 0) | length)


class FrameDecoder:
    """Splits a byte stream into frame bodies.

    A frame's length is checked against its bound before the body is collected. The first frame has a smaller
    bound, so that an unknown sender can't make this node buffer much. Each byte is copied a fixed number of
    times, however small the pieces are that arrive. The chunks of a frame count towards one bound.

    After an error the frame boundaries are lost: every later call of `feed` raises again.
    """

    def __init__(self, *, first_max: int = FIRST_FRAME_MAX, frame_max: int = FRAME_WITH_JARS_MAX) -> None:
        """Set the bounds, in bytes of a body without its prefix."""
        self._bound = first_max
        self._frame_max = frame_max
        self._buffer = bytearray()
        self._chunks = bytearray()
        self._is_broken = False

    @property
    def buffered(self) -> int:
        """Bytes held of incomplete frames: at most one in chunks, and one other."""
        return len(self._buffer) + len(self._chunks)

    def feed(self, data: bytes) -> list[bytes]:
        """Take the next bytes of the stream and return the bodies that they complete, in order.

        Raises:
            RemoteProtocolError: a length prefix exceeds its bound. Frames completed by the same bytes are
                lost too, as the whole channel is.
        """
        if self._is_broken:
            raise RemoteProtocolError("frame_too_long", "after an earlier one")
        self._buffer += data
        frames: list[bytes] = []
        start = 0
        with memoryview(self._buffer) as view:
            while len(view) - start >= _LENGTH.size:
                (prefix,) = _LENGTH.unpack_from(view, start)
                is_chunk = prefix & _CHUNK
                length = prefix & ~(_CHUNK | _LAST_CHUNK) if is_chunk else prefix
                frame_length = length + len(self._chunks) if is_chunk else length
                if frame_length > self._bound:
                    self._is_broken = True
                    break
                end = start + _LENGTH.size + length
                if end > len(view):
                    break
                if is_chunk:
                    self._chunks += view[end - length : end]
                else:
                    frames.append(bytes(view[end - length : end]))
                if is_chunk and prefix & _LAST_CHUNK:
                    frames.append(bytes(self._chunks))
                    self._chunks.clear()
                if frames:
                    self._bound = self._frame_max
                start = end
        if self._is_broken:
            self._buffer.clear()
            self._chunks.clear()
            raise RemoteProtocolError("frame_too_long", f"{frame_length} bytes, at most {self._bound}")
        del self._buffer[:start]
        return frames
