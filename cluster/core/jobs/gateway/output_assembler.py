"""One job's live output, assembled from the `Progressed` messages of its runs and its result (W13).

These messages may be lost, repeated or late. The output given to clients is complete, in order and of one
dispatch: each stream continues byte by byte where it ended before. Nothing after a gap is emitted until the
live output is sent again or the result, which has everything, fills the gap. That holds for both streams of
the run, so they keep their relative order. A later dispatch begins anew, after an `OutputReset`.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator

import attrs

from cluster.core.shared.sizes import live_results_bytes
from cluster.wire.interleaving import split_output
from cluster.wire.jobs import Compilation, JobResult, LiveResults, Run, Stream, UnitTest
from cluster.wire.messages import Progressed

CHUNK_BYTES_MAX = 64 * 1024
"""Most bytes of one `OutputChunk`: the gateway turns them into JSON, and other clients wait meanwhile."""
ORDERED_MAX = 8000
"""Segments that a result adds in their order. The rest follows stream by stream: each one is an event, and
the gateway keeps the events in memory."""
_CHARACTER_MAX = 4
"""Bytes of the longest character in UTF-8."""


@attrs.frozen
class JobDispatched:
    """A worker was given the job."""

    worker: int
    epoch: int
    attempt: int


@attrs.frozen
class OutputReset:
    """The output so far is obsolete: it belongs to an earlier dispatch."""


@attrs.frozen
class JobCompiled:
    """The compiler's result."""

    compilation: Compilation


@attrs.frozen
class OutputChunk:
    """A run wrote `length` bytes to a stream, from `offset` on; `OutputAssembler.read` returns them."""

    run: int
    stream: Stream
    offset: int
    length: int


LiveEvent = JobDispatched | OutputReset | JobCompiled | OutputChunk | LiveResults


class OutputAssembler:
    """Takes live output and, once, the result; returns what is new, in order.

    Invariants: a prefix of each stream is held, and a prefix of that was emitted.
    """

    def __init__(
        self, runs: int, stream_max: int, reserve: Callable[[int], bool] = lambda _size: True
    ) -> None:
        """Start without any output.

        Args:
            runs: how many inputs the job has.
            stream_max: bytes that one run may write to a stream.
            reserve: called with a number of bytes before they are buffered. If it returns False, they come
                with the result instead. Called with a negative number to release bytes.
        """
        self._run_count = runs
        self._stream_max = stream_max
        self._reserve = reserve
        self._job = ""
        self._dispatch = (0, 0)
        self._is_compiled = False
        self._has_ended = False
        self._buffers: dict[tuple[int, Stream], bytearray | bytes] = {}
        self._emitted: dict[tuple[int, Stream], int] = {}
        self._emitted_tests: list[UnitTest] = []
        self._reserved_bytes = 0

    def on_progress(self, progress: Progressed) -> tuple[LiveEvent, ...]:
        """Take live output from a run; return what is new."""
        dispatch = (progress.key.epoch, progress.key.attempt)
        is_same_job = progress.key.job == self._job  # a request may get a run of its own later (C4)
        if self._has_ended or (is_same_job and dispatch < self._dispatch):
            return ()
        events: list[LiveEvent] = []
        if not is_same_job or dispatch > self._dispatch:
            if self._dispatch != (0, 0):
                events.extend(self._restart())
            self._job = progress.key.job
            self._dispatch = dispatch
            events.append(JobDispatched(progress.worker, progress.key.epoch, progress.key.attempt))
        if progress.compilation is not None and not self._is_compiled:
            self._is_compiled = True
            events.append(JobCompiled(progress.compilation))
        incomplete: set[int] = set()
        for piece in progress.pieces:
            if piece.run >= self._run_count or piece.run in incomplete:
                continue
            key = (piece.run, Stream(piece.stream))
            if self._append(key, piece.offset, piece.data):
                events.extend(self._emit(key, len(self._buffers[key]), final=False))
            if len(self._buffers[key]) < piece.offset + len(piece.data):
                incomplete.add(piece.run)
        if progress.results is not None and self._reserve(size := live_results_bytes(progress.results)):
            self._reserved_bytes += size
            self._emitted_tests.extend(progress.results.tests)
            events.append(progress.results)
        return tuple(events)

    def finish(self, result: JobResult | None) -> tuple[LiveEvent, ...]:
        """End the job and return everything not emitted yet; `result` is None when there is none."""
        if self._has_ended:
            return ()
        self._has_ended = True
        events: list[LiveEvent] = []
        if result is not None:
            extends_output = all(self._extends_buffers(number, run) for number, run in enumerate(result.runs))
            if not extends_output or self._contradicts_tests(result):
                events.extend(self._restart())
            if result.compilation is not None and not self._is_compiled:
                events.append(JobCompiled(result.compilation))
            for number, run in enumerate(result.runs):
                for stream, data in _list_streams(run):
                    self._buffers[number, stream] = data
        self._release_capacity()
        if result is not None:
            events.extend(self._emit_in_order(result))
        for key in sorted(self._buffers):
            events.extend(self._emit(key, len(self._buffers[key]), final=True))
        return tuple(events)

    def read(self, chunk: OutputChunk) -> bytes:
        """Return the bytes that an `OutputChunk` refers to."""
        buffer = self._buffers.get((chunk.run, chunk.stream), b"")
        return bytes(memoryview(buffer)[chunk.offset : chunk.offset + chunk.length])

    def _restart(self) -> Iterator[LiveEvent]:
        self._buffers.clear()
        self._emitted.clear()
        self._is_compiled = False
        self._release_capacity()
        yield OutputReset()

    def _append(self, key: tuple[int, Stream], offset: int, data: bytes) -> bool:
        buffer = self._buffers.setdefault(key, bytearray())
        assert isinstance(buffer, bytearray)
        length = len(buffer)
        fresh = data[length - offset : self._stream_max - offset] if offset <= length else b""
        if not fresh or not self._reserve(len(fresh)):
            return False
        buffer += fresh
        self._reserved_bytes += len(fresh)
        return True

    def _release_capacity(self) -> None:
        """Release the capacity of live output that was dropped, or replaced by the result's own bytes."""
        self._emitted_tests.clear()
        live_bytes = sum(len(data) for data in self._buffers.values() if isinstance(data, bytearray))
        if self._reserved_bytes > live_bytes:
            self._reserve(live_bytes - self._reserved_bytes)
            self._reserved_bytes = live_bytes

    def _emit_in_order(self, result: JobResult) -> Iterator[LiveEvent]:
        left = ORDERED_MAX
        for number, run in enumerate(result.runs):
            ends = dict.fromkeys(Stream, 0)
            for stream, segment in split_output(run):
                key = (number, stream)
                ends[stream] += len(segment)
                if ends[stream] > self._emitted.get(key, 0):
                    yield from self._emit(key, ends[stream], final=ends[stream] == len(self._buffers[key]))
                    left -= 1
                    if not left:
                        return

    def _emit(self, key: tuple[int, Stream], end: int, *, final: bool) -> Iterator[LiveEvent]:
        """Emit a stream up to `end`. Unless that is final, an incomplete character waits for its rest."""
        buffer = self._buffers[key]
        start = self._emitted.get(key, 0)
        if not final:
            end = start + measure_whole_characters(bytes(memoryview(buffer)[start:end]))
        while start < end:
            step = end - start
            if step > CHUNK_BYTES_MAX:
                step = measure_whole_characters(bytes(memoryview(buffer)[start : start + CHUNK_BYTES_MAX]))
            self._emitted[key] = start + step
            yield OutputChunk(*key, start, step)
            start += step

    def _contradicts_tests(self, result: JobResult) -> bool:
        """Return whether an emitted verdict is obsolete, as after a second run in one dispatch (T6)."""
        names = {(test.test_class, test.name) for test in result.unit_tests}
        verdicts = {(test.test_class, test.name, test.verdict) for test in result.unit_tests}
        comparable = (test for test in self._emitted_tests if (test.test_class, test.name) in names)
        return any((test.test_class, test.name, test.verdict) not in verdicts for test in comparable)

    def _extends_buffers(self, number: int, run: Run) -> bool:
        return all(
            data.startswith(self._buffers.get((number, stream), b"")) for stream, data in _list_streams(run)
        )


def measure_whole_characters(data: bytes) -> int:
    """Return how many of these bytes can be emitted without cutting a UTF-8 character in two."""
    for back in range(1, min(_CHARACTER_MAX, len(data) + 1)):
        byte = data[-back]
        if byte < 0x80:
            break
        if byte >= 0xC0:
            length = 2 if byte < 0xE0 else 3 if byte < 0xF0 else 4
            return len(data) - back if length > back else len(data)
    return len(data)


def _list_streams(run: Run) -> tuple[tuple[Stream, bytes], ...]:
    return (Stream.STDOUT, run.stdout), (Stream.STDERR, run.stderr)
