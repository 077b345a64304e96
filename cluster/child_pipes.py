"""The messages between a node and a Python child process: each is a length and a payload."""

from __future__ import annotations

from typing import BinaryIO

LENGTH_BYTES = 4


def frame(payload: bytes) -> bytes:
    """Prefix a payload with its length."""
    return len(payload).to_bytes(LENGTH_BYTES, "big") + payload


def read_frame(stream: BinaryIO) -> bytes:
    """Wait for the next payload; it is empty if the node has closed the pipe, or has died."""
    return stream.read(int.from_bytes(stream.read(LENGTH_BYTES), "big"))
