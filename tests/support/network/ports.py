"""Port ranges for clusters, reserved against all other test processes of this machine."""

from __future__ import annotations

import random
import socket
from collections import deque
from contextlib import ExitStack, suppress

SPAN = 100
"""Ports that one cluster may use, from its base port on."""
BASE_PORTS = range(11_000, 30_000, SPAN)
RESERVATIONS_MAX = 12
"""A process keeps its latest reservations. The cluster of an older one has ended, or has bound its ports."""

_reservations: deque[socket.socket] = deque()


def free_base_port() -> int:
    """Reserve `SPAN` ports that are free now, and return the first."""
    for base in random.SystemRandom().sample(BASE_PORTS, len(BASE_PORTS)):
        with suppress(OSError):
            reserve(base)
            return base
    raise LookupError("all port ranges for tests are in use")


def reserve(base: int) -> None:
    """Reserve a range, or raise OSError. An abstract socket's name holds for all users."""
    with ExitStack() as on_error:
        reservation = on_error.enter_context(socket.socket(socket.AF_UNIX))
        reservation.bind(f"\0javacluster-tests-ports-{base}")
        for port in range(base, base + SPAN):
            for kind in (socket.SOCK_DGRAM, socket.SOCK_STREAM):
                with socket.socket(socket.AF_INET, kind) as probe:
                    probe.bind(("127.0.0.1", port))
        on_error.pop_all()
    _reservations.append(reservation)
    if len(_reservations) > RESERVATIONS_MAX:
        _reservations.popleft().close()
