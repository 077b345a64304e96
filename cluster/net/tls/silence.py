"""Finds a dead channel before the kernel does, as after a firewall has forgotten its connections (W2).

The kernel's keepalive makes the other host send something every few seconds, whatever its node is doing. So
a paused node or a long transfer is not silent here.
"""

from __future__ import annotations

import socket
import struct

from twisted.internet.tcp import Connection

from cluster.net.tls.connection import KEEPALIVE_IDLE_S, KEEPALIVE_INTERVAL_S, Channel

SILENCE_MAX_S = KEEPALIVE_IDLE_S + KEEPALIVE_INTERVAL_S
"""After this long, a keepalive probe or sent bytes have stayed unacknowledged."""

_RECEPTION_TIMES = struct.Struct("=52xII")
"""`tcpi_last_data_recv` and `tcpi_last_ack_recv` of Linux's `struct tcp_info`."""


def measure_silence_s(channel: Channel) -> float:
    """Return for how long neither data nor an acknowledgement has arrived; 0 without an open socket."""
    transport: object = channel.transport.transport
    if not isinstance(transport, Connection) or not transport.connected:
        return 0.0
    info = transport.getHandle().getsockopt(socket.IPPROTO_TCP, socket.TCP_INFO, _RECEPTION_TIMES.size)
    since_data_ms, since_ack_ms = _RECEPTION_TIMES.unpack(info)
    return float(min(since_data_ms, since_ack_ms)) / 1000
