"""Notifications to the service manager: sd_notify's protocol over `NOTIFY_SOCKET`.

Without a service manager nothing is sent; a message that can't be sent is counted, never an error.
"""

from __future__ import annotations

import array
import os
import socket
from collections.abc import Callable, Iterable, Mapping

from twisted.internet.interfaces import IReactorTime

from cluster.timer import Timer

FIRST_KEPT = 3
"""The first descriptor that a service manager hands over (sd_listen_fds)."""

STATUS_MAX = 500
"""Characters of a status line."""

STATUS_INTERVAL_S = 2.0


class Notifier:
    """Reports readiness, stopping and status, and feeds the watchdog from the event loop.

    The watchdog is fed at half its period. If the event loop hangs for longer, the node does not respond, and
    the service manager restarts it.
    """

    def __init__(self, address: str, watchdog_s: float | None, clock: IReactorTime) -> None:
        """Send to `address`: a path, `@name` for an abstract socket, or empty without a service manager."""
        self._every = None if watchdog_s is None else watchdog_s / 2
        self._feeding = Timer(clock)
        self._status_timer = Timer(clock)
        self._socket: socket.socket | None = None
        self._address = f"\0{address[1:]}" if address.startswith("@") else address
        self.failures = 0
        """Messages that could not be sent."""
        if address:
            self._socket = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM | socket.SOCK_CLOEXEC)
            self._socket.setblocking(False)

    @classmethod
    def from_environment(cls, environment: Mapping[str, str], clock: IReactorTime) -> Notifier:
        """Make a notifier from systemd's `NOTIFY_SOCKET`, `WATCHDOG_USEC` and `WATCHDOG_PID`."""
        microseconds = environment.get("WATCHDOG_USEC", "")
        meant_for_us = environment.get("WATCHDOG_PID", str(os.getpid())) == str(os.getpid())
        known = meant_for_us and microseconds.isascii() and microseconds.isdigit() and int(microseconds) > 0
        return cls(environment.get("NOTIFY_SOCKET", ""), int(microseconds) / 1e6 if known else None, clock)

    def ready(self) -> None:
        """Report that the ports are bound, and feed the watchdog from now on."""
        self._send("READY=1")
        if self._socket is not None and self._every is not None and not self._feeding.is_set:
            self._feeding.repeat(self._every, lambda: self._send("WATCHDOG=1"))

    def stopping(self) -> None:
        """Report that the node drains. The watchdog is fed on until `close`."""
        self._send("STOPPING=1")

    def status(self, text: str) -> None:
        """Set the line that `systemctl status` shows."""
        self._send(f"STATUS={' '.join(text.split())[:STATUS_MAX]}")

    def report_status(self, describe: Callable[[], str]) -> None:
        """Keep the status line current until `close`. Without a service manager, `describe` is not called."""
        if self._socket is not None:
            self._status_timer.repeat(STATUS_INTERVAL_S, lambda: self.status(describe()))

    def keep(self, name: str, descriptor: int) -> None:
        """Have the manager hold a socket until the next start, so that no client is refused in between."""
        fds = array.array("i", [descriptor])
        self._send(f"FDSTORE=1\nFDNAME={name}", [(socket.SOL_SOCKET, socket.SCM_RIGHTS, fds)])

    def forget(self, name: str) -> None:
        """Have the manager release the sockets that it holds under this name."""
        self._send(f"FDSTOREREMOVE=1\nFDNAME={name}")

    def close(self) -> None:
        """Stop feeding the watchdog, and close the socket: nothing is sent any more."""
        if self._status_timer.is_set:
            self._status_timer.close()
            self.status("")  # systemd would show the last line for the stopped service
        self._feeding.close()
        if self._socket is not None:
            self._socket.close()
            self._socket = None

    def _send(self, message: str, ancillary: Iterable[tuple[int, int, array.array[int]]] = ()) -> None:
        if self._socket is None:
            return
        try:
            self._socket.sendmsg([message.encode()], ancillary, 0, self._address)
        except OSError:
            self.failures += 1


def kept_sockets(environment: Mapping[str, str]) -> dict[str, int]:
    """Return the descriptors, by name, that a manager held since this service last ran.

    The caller owns them and must close them.
    """
    count = environment.get("LISTEN_FDS", "")
    if environment.get("LISTEN_PID") != str(os.getpid()) or not (count.isascii() and count.isdigit()):
        return {}
    names = environment.get("LISTEN_FDNAMES", "").split(":")
    return dict(zip(names, range(FIRST_KEPT, FIRST_KEPT + int(count)), strict=False))
