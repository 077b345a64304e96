"""One job's live output, put together from the `Progressed` messages of its runs and its outcome (W13).

These messages may be lost, repeated or late. The output given to clients is complete, in order and of one
attempt: each stream continues byte by byte where it ended before. Nothing after a gap is given out until the
live output is sent again or the outcome, which has everything, fills the gap. That holds for both streams of
the run, so they keep their relative order. A later attempt begins anew, after a `Restarted`.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator

import attrs

from cluster.core.shared.sizes import live_results_bytes
from cluster.wire.interleaving import split_output
from cluster.wire.jobs import Compilation, JobResult, LiveResults, Run, Stream
from cluster.wire.messages import Progressed

WROTE_MAX = 64 * 1024
"""Most bytes of one `Wrote`: the gateway turns them into JSON, and other clients wait meanwhile."""
ORDERED_MAX = 8000
"""Segments that an outcome adds in their order. The rest follows stream by stream: each one is an event, and
the gateway keeps the events in memory."""
_CHARACTER_MAX = 4
"""Bytes of the longest character in UTF-8."""


@attrs.frozen
class Assigned:
    """A worker was given the job."""

    worker: int
    epoch: int
    attempt: int


@attrs.frozen
class Restarted:
    """All that was reported of runs and output so far is void: it was another attempt's."""


@attrs.frozen
class Compiled:
    """The compiler's result."""

    compilation: Compilation


@attrs.frozen
class Wrote:
    """A run wrote `length` bytes to a stream, from `offset` on; `OutputAssembler.text` returns them."""

    run: int
    stream: Stream
    offset: int
    length: int


Happening = Assigned | Restarted | Compiled | Wrote | LiveResults


class OutputAssembler:
    """Takes live output and, once, the outcome; returns what is new, in order.

    Invariants: a prefix of each stream is held, and a prefix of that was given out.
    """

    def __init__(self, runs: int, stream_max: int, room: Callable[[int], bool] = lambda _size: True) -> None:
        """Start without any output.

        Args:
            runs: how many inputs the job has.
            stream_max: bytes that one run may write to a stream.
            room: called with a number of bytes before that many more are held; if it returns False, they come
                with the outcome instead. Called with a negative number when bytes are held no longer.
        """
        self._runs = runs
        self._stream_max = stream_max
        self._room = room
        self._job = ""
        self._attempt = (0, 0)
        self._compiled = False
        self._ended = False
        self._held: dict[tuple[int, Stream], bytearray | bytes] = {}
        self._given: dict[tuple[int, Stream], int] = {}
        self._live = 0

    def take(self, progress: Progressed) -> tuple[Happening, ...]:
        """Take live output from a run; return what is new."""
        attempt = (progress.key.epoch, progress.key.attempt)
        same_job = progress.key.job == self._job  # a request may get a run of its own later (C4)
        if self._ended or (same_job and attempt < self._attempt):
            return ()
        found: list[Happening] = []
        if not same_job or attempt > self._attempt:
            if self._attempt != (0, 0):
                found.extend(self._restart())
            self._job = progress.key.job
            self._attempt = attempt
            found.append(Assigned(progress.worker, *attempt))
        if progress.compilation is not None and not self._compiled:
            self._compiled = True
            found.append(Compiled(progress.compilation))
        incomplete: set[int] = set()
        for piece in progress.pieces:
            if piece.run >= self._runs or piece.run in incomplete:
                continue
            key = (piece.run, Stream(piece.stream))
            if self._hold(key, piece.offset, piece.data):
                found.extend(self._give(key, len(self._held[key]), final=False))
            if len(self._held[key]) < piece.offset + len(piece.data):
                incomplete.add(piece.run)
        if progress.results is not None and self._room(size := live_results_bytes(progress.results)):
            self._live += size
            found.append(progress.results)
        return tuple(found)

    def end(self, outcome: JobResult | None) -> tuple[Happening, ...]:
        """End the job and return everything not given out yet; `outcome` is None when there is none."""
        if self._ended:
            return ()
        self._ended = True
        found: list[Happening] = []
        if outcome is not None:
            if not all(self._continues(number, run) for number, run in enumerate(outcome.runs)):
                found.extend(self._restart())
            if outcome.compilation is not None and not self._compiled:
                found.append(Compiled(outcome.compilation))
            for number, run in enumerate(outcome.runs):
                for stream, data in _streams(run):
                    self._held[number, stream] = data
        self._let_go()
        if outcome is not None:
            found.extend(self._give_in_order(outcome))
        for key in sorted(self._held):
            found.extend(self._give(key, len(self._held[key]), final=True))
        return tuple(found)

    def text(self, wrote: Wrote) -> bytes:
        """The bytes that a `Wrote` refers to."""
        held = self._held.get((wrote.run, wrote.stream), b"")
        return bytes(memoryview(held)[wrote.offset : wrote.offset + wrote.length])

    def _restart(self) -> Iterator[Happening]:
        self._held.clear()
        self._given.clear()
        self._compiled = False
        self._let_go()
        yield Restarted()

    def _hold(self, key: tuple[int, Stream], offset: int, data: bytes) -> bool:
        held = self._held.setdefault(key, bytearray())
        assert isinstance(held, bytearray)
        have = len(held)
        fresh = data[have - offset : self._stream_max - offset] if offset <= have else b""
        if not fresh or not self._room(len(fresh)):
            return False
        held += fresh
        self._live += len(fresh)
        return True

    def _let_go(self) -> None:
        """Give back the capacity of live output that was dropped, or replaced by the outcome's own bytes."""
        held = sum(len(data) for data in self._held.values() if isinstance(data, bytearray))
        if self._live > held:
            self._room(held - self._live)
            self._live = held

    def _give_in_order(self, outcome: JobResult) -> Iterator[Happening]:
        left = ORDERED_MAX
        for number, run in enumerate(outcome.runs):
            ends = dict.fromkeys(Stream, 0)
            for stream, segment in split_output(run):
                key = (number, stream)
                ends[stream] += len(segment)
                if ends[stream] > self._given.get(key, 0):
                    yield from self._give(key, ends[stream], final=ends[stream] == len(self._held[key]))
                    left -= 1
                    if not left:
                        return

    def _give(self, key: tuple[int, Stream], end: int, *, final: bool) -> Iterator[Happening]:
        """Give out a stream up to `end`; unless that is final, an incomplete character waits for its rest."""
        held = self._held[key]
        start = self._given.get(key, 0)
        if not final:
            end = start + whole_characters(bytes(memoryview(held)[start:end]))
        while start < end:
            step = end - start
            if step > WROTE_MAX:
                step = whole_characters(bytes(memoryview(held)[start : start + WROTE_MAX]))
            self._given[key] = start + step
            yield Wrote(*key, start, step)
            start += step

    def _continues(self, number: int, run: Run) -> bool:
        return all(data.startswith(self._held.get((number, stream), b"")) for stream, data in _streams(run))


def whole_characters(data: bytes) -> int:
    """How many of these bytes can be given out without cutting a UTF-8 character in two."""
    for back in range(1, min(_CHARACTER_MAX, len(data) + 1)):
        byte = data[-back]
        if byte < 0x80:
            break
        if byte >= 0xC0:
            length = 2 if byte < 0xE0 else 3 if byte < 0xF0 else 4
            return len(data) - back if length > back else len(data)
    return len(data)


def _streams(run: Run) -> tuple[tuple[Stream, bytes], ...]:
    return (Stream.STDOUT, run.stdout), (Stream.STDERR, run.stderr)
