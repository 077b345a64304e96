"""Messages as a JVM's toolkit sends them, or as a program forges them."""

from __future__ import annotations

import struct
import zlib
from collections.abc import Sequence

from cluster.java.windows.messages import PIECE_BYTES
from cluster.java.windows.png import RGB_FORMAT, SIGNATURE
from cluster.wire.windows import Patch, Window, WindowKind


def encode_chunk(kind: bytes, content: bytes = b"") -> bytes:
    return struct.pack(">I", len(content)) + kind + content + struct.pack(">I", zlib.crc32(kind + content))


def wrap_chunks(width: int, height: int, chunks: bytes, pixel_format: bytes = RGB_FORMAT) -> bytes:
    """Return a PNG with these chunks between its header and its end."""
    header = encode_chunk(b"IHDR", struct.pack(">II", width, height) + pixel_format)
    return SIGNATURE + header + chunks + encode_chunk(b"IEND")


def create_png(width: int, height: int, colour: bytes = bytes(3)) -> bytes:
    return wrap_chunks(width, height, encode_chunk(b"IDAT", zlib.compress((b"\0" + colour * width) * height)))


WINDOW = Window(1, WindowKind.FRAME, "Zoë", 0, 0, 4, 3)
PATCH = Patch(1, 0, 0, create_png(4, 3))
STILL = b"S\0\0\0\0"
IDLE = b"Z\0\0\0\0"


def prefix_length(data: bytes) -> bytes:
    return struct.pack(">I", len(data)) + data


def encode_frame(
    windows: Sequence[Window] = (WINDOW,), patches: Sequence[Patch] = (PATCH,), *, full: bool = True
) -> bytes:
    payload = struct.pack(">?I", full, len(windows))
    for window in windows:
        payload += struct.pack(">ii", window.id, list(WindowKind).index(window.kind))
        payload += prefix_length(window.title.encode())
        payload += struct.pack(">5i", window.x, window.y, window.width, window.height, window.owner)
        payload += bytes((window.decorated, window.resizable, window.focused, window.blocked))
        payload += struct.pack(">i??", window.cursor, window.text_input, window.maximized)
    payload += struct.pack(">I", len(patches))
    for patch in patches:
        payload += struct.pack(">3i", patch.window, patch.x, patch.y) + prefix_length(patch.png)
    return b"F" + prefix_length(payload)


def encode_limit(text: str) -> bytes:
    return b"L" + prefix_length(prefix_length(text.encode()))


def split_message(message: bytes) -> list[bytes]:
    return [message[start : start + PIECE_BYTES] for start in range(0, len(message), PIECE_BYTES)]


def encode_records(message: bytes) -> bytes:
    """Return the launcher's records for a message."""
    return b"".join(b"G" + prefix_length(piece) for piece in split_message(message))
