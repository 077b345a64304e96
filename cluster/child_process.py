"""A Python child process as its node sees it, such as a reader of folders or an inspector of class files."""

from __future__ import annotations

import os
import sys
from collections.abc import Mapping
from contextlib import suppress
from typing import Any

from twisted.internet.defer import Deferred, DeferredQueue
from twisted.internet.error import ProcessExitedAlready
from twisted.internet.protocol import ProcessProtocol
from twisted.python.failure import Failure

from cluster.child_pipes import LENGTH_BYTES


class ChildProcess(ProcessProtocol):
    """Exchanges the messages of `child_pipes`. One above `bytes_max` ends the process.

    Attributes:
        messages: the payloads that have arrived, and an empty one when the process has ended.
        ended: fires when the process is reaped.
        is_ending: it has ended, or was told to.
        was_killed: it has exceeded a limit, or a signal has ended it.
    """

    transport: Any

    def __init__(self, bytes_max: int) -> None:
        self._bytes_max = bytes_max
        self._buffer = bytearray()
        self.messages: DeferredQueue[bytes] = DeferredQueue()
        self.ended: Deferred[None] = Deferred()
        self.is_ending = self.was_killed = False

    def start(self, reactor: Any, environment: Mapping[str, str], *arguments: str) -> None:
        """Start Python with the node's module path. Raises OSError if the host starts no process now."""
        path = os.pathsep.join(map(os.path.abspath, sys.path))
        command = [sys.executable, "-P", *arguments]
        reactor.spawnProcess(self, command[0], command, env={**environment, "PYTHONPATH": path})

    def exchange(self, framed: bytes) -> Deferred[bytes]:
        """Send a message, and return the next payload."""
        self.transport.write(framed)
        return self.messages.get()

    def kill(self) -> None:
        """End the process at once."""
        self.is_ending = True
        with suppress(ProcessExitedAlready):
            self.transport.signalProcess("KILL")

    def outReceived(self, data: bytes) -> None:
        """Queue a complete message. The process sends no other before it has got one."""
        if self.is_ending:
            return
        self._buffer += data
        length = int.from_bytes(self._buffer[:LENGTH_BYTES], "big")
        if length > self._bytes_max:
            self.kill()
        elif len(self._buffer) >= LENGTH_BYTES + length:
            payload = bytes(memoryview(self._buffer)[LENGTH_BYTES:])
            self._buffer = bytearray()
            self.messages.put(payload)

    def processEnded(self, reason: Failure) -> None:
        """End the current exchange, or else the next."""
        self.is_ending = True
        self.was_killed = getattr(reason.value, "signal", None) is not None
        self.messages.put(b"")
        self.ended.callback(None)
