"""Live output of running jobs that ask for it, sent in batches limited in time and size.

Nothing is copied before it is sent: the streams are the buffers that collect the JVM's output, which only
grow, and a number records how much of each was sent. To send everything again, the numbers are set to zero.
"""

from __future__ import annotations

from collections import deque
from collections.abc import Callable, Iterator, Mapping, Sequence

import attrs
import msgspec

from twisted.internet.interfaces import IReactorTime

from cluster.core.events import RunProgressed
from cluster.limits import FRAME_MAX, PIECES_MAX
from cluster.timer import Timer
from cluster.wire.jobs import Compilation, LiveResults, Piece, Stream, UnitTest

PAUSE_S = 0.05
"""Seconds between two messages of one job: output written in between is sent together."""

BATCH_MAX = 64 * 1024
"""Maximum bytes of output in one message."""

OnProgress = Callable[[RunProgressed], None]


@attrs.define
class _RunOutput:
    """The output of one run, and how much of each stream was sent.

    Attributes:
        sizes: as `Run.interleaving`; it may still grow.
        bytes_max: bytes of each stream that the client gets.
        index: the first segment that may have unsent bytes.
        starts: bytes of each stream in the segments before that one.
    """

    streams: Mapping[Stream, bytes | bytearray]
    sizes: Sequence[int]
    bytes_max: int
    sent: dict[Stream, int] = attrs.Factory(lambda: dict.fromkeys(Stream, 0))
    index: int = 0
    starts: dict[Stream, int] = attrs.Factory(lambda: dict.fromkeys(Stream, 0))

    def iterate_segment_ends(self) -> Iterator[tuple[Stream, int]]:
        """Yield the end offsets of the segments in order; one counts as sent when the next is asked for."""
        while self.index < len(self.sizes):
            stream = Stream.STDERR if self.index % 2 else Stream.STDOUT
            end = self.starts[stream] + self.sizes[self.index]
            yield stream, min(end, self.bytes_max)
            if self.index == len(self.sizes) - 1:
                break
            self.starts[stream] = end
            self.index += 1
        for stream, data in self.streams.items():
            yield stream, min(len(data), self.bytes_max)


class LiveOutput:
    """Sends one job's live output through `on_progress` as it arrives, at most once every `PAUSE_S`."""

    def __init__(self, clock: IReactorTime, job: str, on_progress: OnProgress) -> None:
        """Send nothing yet; the first message follows the first change."""
        self._job = job
        self._on_progress = on_progress
        self._compilation: Compilation | None = None
        self._is_compilation_sent = False
        self._runs: dict[int, _RunOutput] = {}
        self._listed: dict[str, int] = {}
        self._tests: deque[UnitTest] = deque()
        self._timer = Timer(clock)

    def on_compiled(self, compilation: Compilation) -> None:
        """Report that the program is compiled and about to run."""
        self._compilation = compilation
        self.on_change()

    def set_output(
        self,
        run: int,
        streams: Mapping[Stream, bytes | bytearray],
        interleaving: Sequence[int] = (),
        returned_bytes: int = 0,
    ) -> None:
        """Set the output of run number `run`: growing buffers at its start, the final bytes at its end.

        `interleaving` is as in `Run`, `returned_bytes` as in `Judging`.
        """
        output = _RunOutput(streams, interleaving, returned_bytes or FRAME_MAX)
        if run in self._runs:
            output.sent = self._runs[run].sent
        self._runs[run] = output

    def add_results(self, results: LiveResults) -> None:
        """Report the progress of unit tests. Unlike output, it is sent only once."""
        self._listed = results.listed or self._listed
        self._tests.extend(results.tests)
        self.on_change()

    def on_change(self) -> None:
        """Send new output: at once if `PAUSE_S` have passed since the last message, else when they have."""
        if not self._timer.is_set and not self._timer.is_closed:
            self._send()

    def resend(self) -> None:
        """Send everything again from the beginning."""
        self._is_compilation_sent = False
        self._runs = {
            run: _RunOutput(old.streams, old.sizes, old.bytes_max) for run, old in self._runs.items()
        }
        self.on_change()

    def end(self) -> None:
        """Stop sending; the job's result contains the rest."""
        self._timer.close()

    def _send(self) -> None:
        compilation = None if self._is_compilation_sent else self._compilation
        pieces = self._take_pieces()
        results = self._take_results()
        if compilation is None and not pieces and results is None:
            return
        self._is_compilation_sent = self._compilation is not None
        self._timer.set(PAUSE_S, self._send)
        self._on_progress(RunProgressed(self._job, compilation, pieces, results=results))

    def _take_results(self) -> LiveResults | None:
        """Return unsent results of at most `BATCH_MAX` bytes. A larger one waits for the end of the job."""
        room = BATCH_MAX
        tests: list[UnitTest] = []
        while self._tests:
            size = len(msgspec.msgpack.encode(self._tests[0]))
            if room < size <= BATCH_MAX:
                break
            test = self._tests.popleft()
            if size <= room:
                tests.append(test)
                room -= size
        listed = self._listed
        self._listed = {}
        return LiveResults(listed, tuple(tests)) if listed or tests else None

    def _take_pieces(self) -> tuple[Piece, ...]:
        """Return unsent output in the order of writing, at most `BATCH_MAX` bytes in `PIECES_MAX` pieces.

        A run's pieces begin with an empty one at the offset of its other stream. By that the gateway notices
        a lost message, even if this had only output of the other stream.
        """
        room = BATCH_MAX
        pieces: list[Piece] = []
        for run, output in self._runs.items():
            sent = output.sent
            for stream, end in output.iterate_segment_ends():
                start = sent[stream]
                if data := bytes(memoryview(output.streams[stream])[start : min(end, start + room)]):
                    if not pieces or pieces[-1].run != run:
                        others = (other for other in Stream if other is not stream and sent[other])
                        pieces.extend(Piece(run, other, sent[other], b"") for other in others)
                    pieces.append(Piece(run, stream, start, data))
                    sent[stream] += len(data)
                    room -= len(data)
                if not room or len(pieces) >= PIECES_MAX - 1:
                    return tuple(pieces)
        return tuple(pieces)
