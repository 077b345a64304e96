"""The analyzer: a pool of sandboxed compiler processes that answer queries, while there are some (Q3).

It is separate from the compiler of runs, so that no run waits for an editor.
"""

from __future__ import annotations

import struct
from collections import deque
from collections.abc import Callable, Sequence
from functools import partial

import msgspec

from twisted.internet.defer import Deferred, DeferredList, succeed
from twisted.internet.interfaces import IReactorTime
from twisted.logger import Logger

from cluster.java.assist.analyzer_process import CRASHED, DROPPED, AnalyzerProcess, PendingQuery
from cluster.java.compile.declaration_line import locate_hint
from cluster.java.compile.entry_errors import NoEntry
from cluster.java.compile.entry_point import Search, choose
from cluster.java.compile.library_errors import refuse_lombok
from cluster.java.compile.pool_width import PoolWidth
from cluster.java.compile.wrapped_program import WrappedProgram, wrap_program
from cluster.java.vm.flags import compiler_flags
from cluster.java.vm.process import Ending, Jvm
from cluster.java.vm.protocol import encode_request
from cluster.limits import MIB
from cluster.wire.hints import SHORT_MAIN, WRONG_MAIN, Hint
from cluster.wire.jobs import JobResult, Program, Source, Verdict
from cluster.wire.queries import QueryResult, RangeDiagnostic

BACKOFF_S = 10.0
"""Time after a failed start in which no process is started."""
QUEUE_MAX = 16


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
    """Answers the queries for one JDK.

    Args:
        spawn: starts a process and returns it; raises OSError if it can't.
        width: how many processes there may be.

    Attributes:
        starts: processes started so far.
    """

    _log = Logger()

    def __init__(self, clock: IReactorTime, spawn: Callable[[], Jvm], width: PoolWidth) -> None:
        self._clock = clock
        self._spawn = spawn
        self._width = width
        width.on_shrunk = self._advance
        self._processes: list[AnalyzerProcess] = []
        """The oldest first."""
        self._queue: deque[PendingQuery] = deque()
        self._is_stopping = False
        self._retry_at = float("-inf")
        self.starts = 0

    @property
    def process_count(self) -> int:
        """The number of processes, also those that start or end."""
        return len(self._processes)

    def analyze(self, program: Program) -> Deferred[JobResult]:
        """Answer a program's query; never fails. Cancelling gives `cancelled`, but keeps the process."""
        if program.query is not None and program.query.cursor is None and (refusal := _check_lombok(program)):
            return succeed(refusal)
        if self._is_stopping or len(self._queue) >= QUEUE_MAX:
            return succeed(DROPPED)
        wrapped = wrap_program(program)
        query: PendingQuery = PendingQuery(
            encode_query(program, wrapped),
            partial(_decode_response, program.sources, wrapped),
            Deferred(lambda _: self._cancel(query)),
        )
        self._queue.append(query)
        self._advance()
        return query.result

    def stop(self) -> Deferred[None]:
        """Drop all queries and kill the processes; fires when they are reaped."""
        self._is_stopping = True
        self._width.release()
        self._drop_queue()
        reaped = DeferredList([process.jvm.ended for process in self._processes])
        for process in tuple(self._processes):
            process.kill()
        return reaped.addCallback(lambda _: None)

    def _cancel(self, query: PendingQuery) -> None:
        if query in self._queue:
            self._queue.remove(query)
            self._advance()
        query.result.callback(DROPPED)

    def _drop_queue(self) -> None:
        while self._queue:
            self._queue.popleft().result.callback(DROPPED)

    def _advance(self) -> None:
        """Bring the pool in line with its queue, after any change."""
        if self._is_stopping:
            return
        for process in self._processes[self._width.value :]:
            if process.is_idle:
                process.kill()
        for process in sorted(self._processes, key=lambda each: each.idle_since):
            if self._queue and process.is_idle:
                process.analyze(self._queue.popleft())
        busy = sum(process.query is not None for process in self._processes)
        self._width.record(busy=busy, waiting=len(self._queue))
        if self._queue and self._may_start():
            self._start()
        if not self._processes:
            self._drop_queue()

    def _may_start(self) -> bool:
        is_starting = not all(process.has_started for process in self._processes)
        is_backing_off = self._clock.seconds() < self._retry_at
        return len(self._processes) < self._width.value and not is_starting and not is_backing_off

    def _start(self) -> None:
        try:
            jvm = self._spawn()
        except OSError as error:
            self._back_off(str(error))
            return
        self.starts += 1
        process = AnalyzerProcess(self._clock, jvm, self._advance)
        self._processes.append(process)
        jvm.ended.addCallback(self._handle_end, process)

    def _back_off(self, reason: str) -> None:
        self._log.error("the compiler for editors did not start: {reason}", reason=reason)
        self._retry_at = self._clock.seconds() + BACKOFF_S

    def _handle_end(self, ending: Ending, process: AnalyzerProcess) -> Ending:
        self._processes.remove(process)
        if not process.has_started and not self._is_stopping:
            self._back_off(process.complaint or f"it ended with {ending}")
        self._advance()
        return ending


def _decode_response(sources: Sequence[Source], wrapped: WrappedProgram | None, payload: bytes) -> JobResult:
    result = msgspec.json.decode(payload, type=QueryResult)
    if all(each.severity != "error" for each in result.diagnostics):
        classes = msgspec.json.decode(payload, type=_Classes).classes
        result = msgspec.structs.replace(result, hints=_check_main(classes, sources))
    if wrapped is not None:
        result = wrapped.restore_query(result)
    return CRASHED if result.crashed else JobResult(Verdict.OK, query=result)


def _check_main(classes: Sequence[bytes], sources: Sequence[Source]) -> tuple[Hint, ...]:
    """Return the hint with which a run refuses a `main`. A project without one may be meant for tests."""
    chosen = choose(classes, Search(), files=[source.name for source in sources])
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
