"""One analyzer process: its start, its queries one after the other, and its end."""

from __future__ import annotations

from collections.abc import Callable

import attrs

from twisted.internet.defer import Deferred
from twisted.internet.interfaces import IReactorTime

from cluster.errors import RemoteProtocolError
from cluster.java.sandbox.sandbox import STDERR, STDIN, STDOUT
from cluster.java.vm.flags import OUT_OF_MEMORY
from cluster.java.vm.process import Ending, Jvm
from cluster.java.vm.protocol import ResponseBuffer
from cluster.java.vm.starvation import Timing, has_stalled
from cluster.timer import Timer
from cluster.wire.jobs import JobResult, Verdict

START_S = 60.0
QUERY_S = 5.0
"""Time limit of one query; then the process is killed."""
IDLE_S = 900.0
"""Time without a query after which the process is stopped."""
RECYCLE_AFTER = 20_000
"""Queries after which the process is replaced, so that nothing accumulates in it."""

DROPPED = JobResult(Verdict.CANCELLED, "the query was dropped")
CRASHED = JobResult(Verdict.COMPILE_ERROR, "the compiler ran out of memory or crashed on these sources")
_TOO_SLOW = JobResult(Verdict.COMPILE_ERROR, f"analyzing these sources took longer than {QUERY_S:g} s")
_STDERR_MAX = 2000


@attrs.frozen(eq=False)
class PendingQuery:
    """An encoded query. `decode` turns the response into the result, or raises ValueError."""

    request: bytes
    decode: Callable[[bytes], JobResult]
    result: Deferred[JobResult]


class AnalyzerProcess:
    """First starting, then idle or busy in turn, finally ended.

    Args:
        jvm: the process, which has just been spawned.
        on_idle: called when it can take a query.

    Attributes:
        has_started: whether it has ever been ready.
        is_ending: whether it was killed, or has ended.
        query: the one that it works on.
        idle_since: the time of its last response.
    """

    def __init__(self, clock: IReactorTime, jvm: Jvm, on_idle: Callable[[], None]) -> None:
        self._clock = clock
        self._on_idle = on_idle
        self._buffer = ResponseBuffer()
        self._stderr = b""
        self._served = 0
        self._cpu_before_s = 0.0
        self._timer = Timer(clock)
        self._timer.set(START_S, self._expire)
        self.jvm = jvm
        self.has_started = self.is_ending = False
        self.query: PendingQuery | None = None
        self.idle_since = 0.0
        jvm.on_data = self._receive
        jvm.ended.addCallback(self._handle_end)

    @property
    def is_idle(self) -> bool:
        """Whether it can take a query."""
        return self.has_started and not self.is_ending and self.query is None

    @property
    def complaint(self) -> str:
        """The reason for a failed start, if it is known."""
        return self.jvm.setup_error or self._stderr.decode(errors="replace").strip()

    def analyze(self, query: PendingQuery) -> None:
        """Begin a query, which gets a result in any case."""
        self.query = query
        self._cpu_before_s = self.jvm.cpu_s()
        self._timer.set(QUERY_S, self._expire)
        self.jvm.write(STDIN, query.request)

    def kill(self, outcome: JobResult = DROPPED) -> None:
        """Kill the process; the query that it works on, if any, gets this outcome."""
        self._retire(outcome)
        self.jvm.kill()

    def _expire(self) -> None:
        """End the process at a time limit. The sources are to blame only if it has worked on them."""
        cpu_s = self.jvm.cpu_s() - self._cpu_before_s
        self.kill(DROPPED if has_stalled(QUERY_S, Timing(QUERY_S, QUERY_S - cpu_s)) else _TOO_SLOW)

    def _receive(self, descriptor: int, data: bytes) -> None:
        if descriptor == STDERR:
            self._stderr = (self._stderr + data)[-_STDERR_MAX:]
        elif descriptor == STDOUT and not self.is_ending:
            try:
                for payload in self._buffer.feed(data):
                    self._handle_response(payload)
            except (RemoteProtocolError, ValueError):
                self.kill(CRASHED)

    def _handle_response(self, payload: bytes) -> None:
        """The first response is empty, and says that the process is ready."""
        outcome = DROPPED if self.query is None else self.query.decode(payload)
        if self._served >= RECYCLE_AFTER:
            self.kill(outcome)
            return
        self._served += 1
        self.has_started = True
        self.idle_since = self._clock.seconds()
        self._timer.set(IDLE_S, self._expire)
        self._finish(outcome)
        self._on_idle()

    def _finish(self, outcome: JobResult) -> None:
        query = self.query
        self.query = None
        if query is not None and not query.result.called:
            query.result.callback(outcome)

    def _retire(self, outcome: JobResult) -> None:
        self.is_ending = True
        self._timer.close()
        self._finish(outcome)

    def _handle_end(self, ending: Ending) -> Ending:
        self._retire(CRASHED if ending.exit_code == OUT_OF_MEMORY else DROPPED)
        return ending
