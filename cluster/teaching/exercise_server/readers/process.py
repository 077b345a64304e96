"""One reader's process, as the gateway sees it; `api.reader_messages` has the protocol."""

from __future__ import annotations

import os
import sys
from contextlib import suppress
from typing import Any

from twisted.internet.defer import Deferred, DeferredQueue
from twisted.internet.error import ProcessExitedAlready
from twisted.internet.protocol import ProcessProtocol
from twisted.python.failure import Failure

from cluster.api.reader_messages import LENGTH_BYTES, MESSAGE_BYTES_MAX
from cluster.version import __version__

_MODULE = "cluster.teaching.authoring"


class ReaderProcess(ProcessProtocol):
    """Exchanges messages. Its error output is dropped, as it might quote the solution.

    Attributes:
        ended: fires when the process is reaped.
        was_killed: it has exceeded a limit, or a signal has ended it.
    """

    transport: Any

    def __init__(self) -> None:
        self._buffer = bytearray()
        self._messages: DeferredQueue[bytes] = DeferredQueue()
        self.ended: Deferred[None] = Deferred()
        self.was_killed = False

    def start(self, reactor: Any, *arguments: str) -> None:
        """Start the process, without the gateway's environment.

        Raises:
            OSError: the host starts no process now.
        """
        command = [sys.executable, "-P", "-X", "utf8", "-m", _MODULE, __version__, *arguments]
        environment = {"PYTHONPATH": os.pathsep.join(map(os.path.abspath, sys.path))}
        environment |= {name: os.environ[name] for name in ("LD_LIBRARY_PATH",) if name in os.environ}
        reactor.spawnProcess(self, command[0], command, env=environment)

    def exchange(self, message: bytes) -> Deferred[bytes]:
        """Send a message, and return the payload of the next one; empty if the process has ended."""
        self.transport.write(message)
        return self._messages.get()

    def kill(self) -> None:
        """End the process at once."""
        with suppress(ProcessExitedAlready):
            self.transport.signalProcess("KILL")

    def outReceived(self, data: bytes) -> None:
        """Queue a complete message."""
        self._buffer += data
        length = int.from_bytes(self._buffer[:LENGTH_BYTES], "big")
        if length > MESSAGE_BYTES_MAX:
            self.kill()
        elif len(self._buffer) >= LENGTH_BYTES + length:
            payload = bytes(memoryview(self._buffer)[LENGTH_BYTES:])
            self._buffer = bytearray()
            self._messages.put(payload)

    def processEnded(self, reason: Failure) -> None:
        """End the current exchange, or else the next."""
        self.was_killed = getattr(reason.value, "signal", None) is not None
        self._messages.put(b"")
        self.ended.callback(None)
