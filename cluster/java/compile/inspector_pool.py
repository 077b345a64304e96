"""Inspectors: Python processes that analyze class files for a large worker, whose thread has only one core.

An inspector runs the node's own functions, and no submitted code. Nothing waits for one: if none is idle, or
one fails, the node does the work itself.
"""

from __future__ import annotations

import os
import pickle
import sys
from collections.abc import Callable, Generator
from contextlib import suppress
from typing import Any, TypeVar

from twisted.internet.defer import Deferred, DeferredList
from twisted.internet.error import ProcessExitedAlready
from twisted.internet.interfaces import IReactorTime
from twisted.internet.protocol import ProcessProtocol
from twisted.logger import Logger
from twisted.python.failure import Failure

from cluster.errors import RemoteProtocolError
from cluster.java.compile import inspector_main
from cluster.java.compile.pool_width import SHRINK_AFTER_S, GrowthBudget
from cluster.java.vm.protocol import ResponseBuffer
from cluster.limits import MIB
from cluster.version import __version__

SLOTS_PER_INSPECTOR = 4
INSPECTOR_BYTES = 128 * MIB
"""The memory that is planned for an inspector."""
WORK_BYTES_MIN = 1024
"""Smaller programs are read faster than they are sent."""
WORK_BYTES_MAX = 4 * MIB
"""The node reads larger programs itself, in short steps: their pickles would block it."""
START_AFTER_BYTES = MIB // 2
"""An inspector starts when the node has read so much for lack of one: about the cost of a start."""
RESPONSE_S = 10.0
"""Time limit of an inspector's start, and of each piece of work."""

_STDERR_MAX = 2000

T = TypeVar("T")
Work = Callable[[], Generator[None, None, T]]
"""A pure function with its arguments, which yields between steps. It and its result can be pickled."""


class Inspector(ProcessProtocol):
    """One process.

    Attributes:
        ended: fires when the process is reaped.
    """

    transport: Any
    _log = Logger()

    def __init__(self, clock: IReactorTime) -> None:
        self._clock = clock
        self._buffer = ResponseBuffer()
        self._stderr = b""
        self._response: Deferred[bytes] | None = Deferred()
        self._is_ending = False
        self.ended: Deferred[None] = Deferred()

    @property
    def is_idle(self) -> bool:
        """Whether it can take work."""
        return self._response is None and not self._is_ending

    def connectionMade(self) -> None:
        """Limit the time of the start."""
        self._timer = self._clock.callLater(RESPONSE_S, self.kill)

    def send(self, request: bytes) -> Deferred[bytes]:
        """Return the response, which is empty after any failure."""
        self._response = Deferred()
        self._timer.reset(RESPONSE_S)
        self.transport.write(inspector_main.frame(request))
        return self._response

    def kill(self) -> None:
        """End the process at once."""
        self._is_ending = True
        with suppress(ProcessExitedAlready):
            self.transport.signalProcess("KILL")

    def outReceived(self, data: bytes) -> None:
        """Pass a complete response on."""
        if self._is_ending:
            return
        try:
            for payload in self._buffer.feed(data):
                self._timer.reset(SHRINK_AFTER_S)
                self._respond(payload)
        except RemoteProtocolError:
            self.kill()

    def errReceived(self, data: bytes) -> None:
        """Keep the end of the error output for the log."""
        self._stderr = (self._stderr + data)[-_STDERR_MAX:]

    def processEnded(self, reason: Failure) -> None:
        """Fail the current work."""
        if not self._is_ending:
            why = self._stderr.decode(errors="replace").strip() or reason.getErrorMessage()
            self._log.warn(
                "an inspector of class files has ended, and the node does its work: {why}", why=why
            )
        self._is_ending = True
        if self._timer.active():
            self._timer.cancel()
        self._respond(b"")
        self.ended.callback(None)

    def _respond(self, payload: bytes) -> None:
        response = self._response
        self._response = None
        if response is not None:
            response.callback(payload)


class InspectorPool:
    """Gives work to the oldest idle inspector, so that the others end when they are not needed.

    Args:
        reactor: timers and processes.
        budget: shared with the worker's compilers.
    """

    _log = Logger()

    def __init__(self, reactor: Any, budget: GrowthBudget) -> None:
        self._reactor = reactor
        self._budget = budget
        self._inspectors: list[Inspector] = []
        self._inspectors_max = budget.slots // SLOTS_PER_INSPECTOR
        self._missed_bytes = 0

    def run(self, work: Work[T], size: int, fallback: Callable[[Work[T]], Deferred[T]]) -> Deferred[T]:
        """Return the result of work on `size` bytes of class files, from an inspector or `fallback`."""
        if not WORK_BYTES_MIN <= size <= WORK_BYTES_MAX:
            return fallback(work)
        inspector = next((inspector for inspector in self._inspectors if inspector.is_idle), None)
        if inspector is None:
            self._record_miss(size)
            return fallback(work)

        def decode(response: bytes) -> Any:
            return pickle.loads(response) if response else fallback(work)  # noqa: S301  (from the inspector)

        return inspector.send(pickle.dumps(work)).addCallback(decode)

    def stop(self) -> Deferred[None]:
        """Kill the inspectors, and start no more; fires when they are reaped."""
        self._inspectors_max = 0
        reaped = DeferredList([inspector.ended for inspector in self._inspectors])
        for inspector in tuple(self._inspectors):
            inspector.kill()
        return reaped.addCallback(lambda _: None)

    def _record_miss(self, size: int) -> None:
        self._missed_bytes += size
        has_room = len(self._inspectors) < self._inspectors_max and self._budget.free_bytes >= INSPECTOR_BYTES
        if has_room and self._missed_bytes >= START_AFTER_BYTES:
            self._missed_bytes = 0
            self._start()

    def _start(self) -> None:
        inspector = Inspector(self._reactor)
        command = [sys.executable, "-P", "-m", inspector_main.__name__, __version__]
        environment = {**os.environ, "PYTHONPATH": os.pathsep.join(sys.path)}
        try:
            self._reactor.spawnProcess(inspector, command[0], command, env=environment)
        except OSError as error:
            self._log.warn("no inspector of class files starts, and the node does its work: {why}", why=error)
            return
        self._inspectors.append(inspector)
        self._budget.free_bytes -= INSPECTOR_BYTES
        inspector.ended.addCallback(lambda _: self._remove(inspector))

    def _remove(self, inspector: Inspector) -> None:
        self._inspectors.remove(inspector)
        self._budget.free_bytes += INSPECTOR_BYTES
