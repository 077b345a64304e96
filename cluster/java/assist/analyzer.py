"""The analyzer: a sandboxed compiler process that answers queries, and runs only while there are some (Q3).

It is separate from the compiler of runs, whose warm context each compile error discards.
"""

from __future__ import annotations

import struct
from collections import deque
from collections.abc import Callable, Sequence

import attrs
import msgspec

from twisted.internet.defer import Deferred, succeed
from twisted.internet.interfaces import IDelayedCall, IReactorTime
from twisted.logger import Logger

from cluster.errors import RemoteProtocolError
from cluster.java.compile.declaration_line import locate_hint
from cluster.java.compile.entry_point import NoEntry, choose
from cluster.java.compile.library_errors import refuse_lombok
from cluster.java.compile.wrapped_program import WrappedProgram, wrap_program
from cluster.java.sandbox.sandbox import STDERR, STDIN, STDOUT
from cluster.java.vm.flags import OUT_OF_MEMORY, compiler_flags
from cluster.java.vm.process import Ending, Jvm
from cluster.java.vm.protocol import ResponseBuffer, encode_request
from cluster.limits import MIB
from cluster.wire.hints import SHORT_MAIN, WRONG_MAIN, Hint
from cluster.wire.jobs import JobResult, Program, Source, Verdict
from cluster.wire.queries import QueryResult, RangeDiagnostic

START_S = 60.0
QUERY_S = 5.0
"""Time limit of one query; then the process is killed."""
IDLE_S = 900.0
"""Time without a query after which the process is stopped."""
BACKOFF_S = 10.0
"""Time after a failed start in which queries are dropped."""
QUEUE_MAX = 16
RECYCLE_AFTER = 20_000
"""Queries after which the process is replaced, so that nothing accumulates in it."""

_STDERR_MAX = 2000
_DROPPED = JobResult(Verdict.CANCELLED, "the query was dropped")
_CRASHED = JobResult(Verdict.COMPILE_ERROR, "the compiler ran out of memory or crashed on these sources")
_TOO_SLOW = JobResult(Verdict.COMPILE_ERROR, f"analyzing these sources took longer than {QUERY_S:g} s")


@attrs.frozen
class _Pending:
    request: bytes
    sources: Sequence[Source]
    result: Deferred[JobResult]
    wrapped: WrappedProgram | None


class _Classes(msgspec.Struct):
    """The part of a response that stays on the worker."""

    classes: tuple[bytes, ...] = ()


def build_flags(memory_bytes: int) -> tuple[str, ...]:
    """Return the JVM's flags: the compiler's, with a young generation in which most contexts die."""
    young = memory_bytes // 8 // MIB
    return (*compiler_flags(memory_bytes), f"-Xmn{max(young, 8)}m", f"-Xms{max(2 * young, 32)}m")


def encode_query(program: Program, wrapped: WrappedProgram | None = None) -> bytes:
    """Encode a program with a query for `harness/assist/Analyzer.java`."""
    cursor = program.query.cursor if program.query else None
    if wrapped and cursor:
        cursor = wrapped.move_cursor(cursor)
    header = struct.pack(">ii", *((cursor.source, cursor.offset) if cursor else (-1, 0)))
    return header + encode_request(0, wrapped.sources if wrapped else program.sources, program.options)


class Analyzer:
    """Answers the queries for one JDK, one after the other.

    Args:
        clock: a reactor's timers.
        spawn: starts the process and returns it; raises OSError if it can't.

    Attributes:
        starts: processes started so far.
    """

    _log = Logger()

    def __init__(self, clock: IReactorTime, spawn: Callable[[], Jvm]) -> None:
        self._clock = clock
        self._spawn = spawn
        self._jvm: Jvm | None = None
        self._buffer = ResponseBuffer()
        self._stderr = b""
        self._queue: deque[_Pending] = deque()
        self._current: _Pending | None = None
        self._timer: IDelayedCall | None = None
        self._is_ready = self._is_killed = self._is_stopping = False
        self._served = 0
        self._retry_at = float("-inf")
        self.starts = 0

    @property
    def is_running(self) -> bool:
        """Whether there is a process."""
        return self._jvm is not None

    def analyze(self, program: Program) -> Deferred[JobResult]:
        """Answer a program's query; never fails. Cancelling gives `cancelled`, but keeps the process."""
        if program.query is not None and program.query.cursor is None and (refusal := _check_lombok(program)):
            return succeed(refusal)
        if self._is_stopping or len(self._queue) >= QUEUE_MAX or self._clock.seconds() < self._retry_at:
            return succeed(_DROPPED)
        wrapped = wrap_program(program)
        pending: _Pending = _Pending(
            encode_query(program, wrapped),
            program.sources,
            Deferred(lambda _: self._cancel(pending)),
            wrapped,
        )
        self._queue.append(pending)
        self._advance()
        return pending.result

    def stop(self) -> Deferred[None]:
        """Drop all queries and kill the process; fires when it is reaped."""
        self._is_stopping = True
        self._drop_queue()
        if self._jvm is None:
            return succeed(None)
        stopped: Deferred[None] = Deferred()
        self._jvm.ended.addCallback(lambda _ending: stopped.callback(None))
        self._kill()
        return stopped

    def _cancel(self, pending: _Pending) -> None:
        if pending in self._queue:
            self._queue.remove(pending)
        pending.result.callback(_DROPPED)

    def _drop_queue(self) -> None:
        while self._queue:
            self._queue.popleft().result.callback(_DROPPED)

    def _advance(self) -> None:
        """Start the process or the next query, if it is time to."""
        if self._jvm is None:
            if self._queue:
                self._start()
        elif self._is_ready and not self._is_killed and self._current is None:
            if self._served >= RECYCLE_AFTER:
                self._kill()
            elif self._queue:
                self._current = self._queue.popleft()
                self._set_timer(QUERY_S)
                self._jvm.write(STDIN, self._current.request)
            else:
                self._set_timer(IDLE_S)

    def _start(self) -> None:
        try:
            jvm = self._spawn()
        except OSError as error:
            self._back_off(str(error))
            return
        self._jvm = jvm
        self._buffer = ResponseBuffer()
        self._stderr = b""
        self._served = 0
        self._is_ready = self._is_killed = False
        self.starts += 1
        self._set_timer(START_S)
        jvm.on_data = self._receive
        jvm.ended.addCallback(self._handle_end)

    def _back_off(self, reason: str) -> None:
        self._log.error("the compiler for editors did not start: {reason}", reason=reason)
        self._retry_at = self._clock.seconds() + BACKOFF_S
        self._drop_queue()

    def _receive(self, descriptor: int, data: bytes) -> None:
        if descriptor == STDERR:
            self._stderr = (self._stderr + data)[-_STDERR_MAX:]
        elif descriptor == STDOUT and not self._is_killed:
            try:
                for payload in self._buffer.feed(data):
                    self._handle_response(payload)
            except (RemoteProtocolError, ValueError):
                self._kill(_CRASHED)

    def _handle_response(self, payload: bytes) -> None:
        if self._is_ready:  # the first response is empty, and says that the process is ready
            result = msgspec.json.decode(payload, type=QueryResult)
            if self._current is not None and all(each.severity != "error" for each in result.diagnostics):
                classes = msgspec.json.decode(payload, type=_Classes).classes
                result = msgspec.structs.replace(result, hints=_check_main(classes, self._current.sources))
            if self._current is not None and self._current.wrapped is not None:
                result = self._current.wrapped.restore_query(result)
            self._served += 1
            self._finish(_CRASHED if result.crashed else JobResult(Verdict.OK, query=result))
        self._is_ready = True
        self._advance()

    def _finish(self, outcome: JobResult) -> None:
        pending = self._current
        self._current = None
        if pending is not None and not pending.result.called:
            pending.result.callback(outcome)

    def _set_timer(self, seconds: float | None) -> None:
        if self._timer is not None and self._timer.active():
            self._timer.cancel()
        self._timer = None if seconds is None else self._clock.callLater(seconds, self._kill, _TOO_SLOW)

    def _kill(self, outcome: JobResult = _DROPPED) -> None:
        """Kill the process; the query that it works on, if any, gets this outcome."""
        self._is_killed = True
        self._finish(outcome)
        self._set_timer(None)
        if self._jvm is not None:
            self._jvm.kill()

    def _handle_end(self, ending: Ending) -> Ending:
        jvm = self._jvm
        self._jvm = None
        self._set_timer(None)
        if not self._is_ready and not self._is_stopping:
            stderr = self._stderr.decode(errors="replace").strip()
            self._back_off((jvm.setup_error if jvm else "") or stderr or f"it ended with {ending}")
        self._finish(_CRASHED if ending.exit_code == OUT_OF_MEMORY else _DROPPED)
        self._advance()
        return ending


def _check_main(classes: Sequence[bytes], sources: Sequence[Source]) -> tuple[Hint, ...]:
    """Return the hint with which a run refuses a `main`. A project without one may be meant for tests."""
    chosen = choose(classes, files=[source.name for source in sources])
    if isinstance(chosen, NoEntry) and chosen.hint.code in {WRONG_MAIN, SHORT_MAIN}:
        return (locate_hint(chosen, sources),)
    return ()


def _check_lombok(program: Program) -> JobResult | None:
    """Return the error with which a run refuses Lombok, if it would."""
    refusal = refuse_lombok(program.sources)
    if refusal is None or refusal.compilation is None:
        return None
    (found,) = refusal.compilation.diagnostics
    error = RangeDiagnostic("error", found.message, found.code, found.file, found.line, 1, found.line, 1)
    return JobResult(Verdict.OK, query=QueryResult((error,)))
