"""Number of sent bytes that the client's host has acknowledged, as the kernel reports it.

The number of bytes that a transport has handed to the kernel says little: the kernel buffers megabytes, and
the buffer is emptied in steps of a third. The number of acknowledged bytes rises with every packet that the
other side had capacity for.
"""

from __future__ import annotations

import socket
import struct

_INFO_BYTES = 128
_ACKNOWLEDGED = struct.Struct("=120xQ")
"""`tcpi_bytes_acked` of Linux's `struct tcp_info`, since 4.1."""


def acknowledged(connection: socket.socket) -> int:
    """Return the number of bytes that the other side has taken; always 0 where the kernel does not say."""
    try:
        info = connection.getsockopt(socket.IPPROTO_TCP, socket.TCP_INFO, _INFO_BYTES)
    except OSError:
        return 0
    if len(info) < _INFO_BYTES:
        return 0
    taken: int = _ACKNOWLEDGED.unpack(info)[0]
    return taken
