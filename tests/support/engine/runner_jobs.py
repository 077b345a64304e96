"""Jobs for a runner on a fake host."""

from __future__ import annotations

import struct


def class_without_entry(name: str) -> bytes:
    """Return the smallest class file."""
    text = name.encode()
    constants = b"\x01" + struct.pack(">H", len(text)) + text + b"\x07" + struct.pack(">H", 1)
    return struct.pack(">IHHH", 0xCAFEBABE, 0, 61, 3) + constants + struct.pack(">7H", 0, 2, 0, 0, 0, 0, 0)
