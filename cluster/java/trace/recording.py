"""Collects and validates what the tracer sends: one line of JSON for each step, and notes after a `!`.

The tracer shares its JVM with the program, which could send anything.
"""

from __future__ import annotations

import attrs
import msgspec

from cluster.limits import MIB
from cluster.wire.traces import (
    BYTES_MAX,
    FRAMES_MAX,
    OBJECTS_MAX,
    TEXT_MAX,
    THREADS_MAX,
    Trace,
    TraceCut,
    TraceStep,
)

_NOTES_BYTES_MAX = MIB
_NUMBER_MAX = 2**53
"""The largest integer that JavaScript, and each codec on the way, keeps exact."""


class _Note(msgspec.Struct, frozen=True):
    cut: TraceCut | None = None
    thread: str | None = None
    total: int | None = None


_STEP_DECODER = msgspec.json.Decoder(TraceStep)
_NOTE_DECODER = msgspec.json.Decoder(_Note)


@attrs.frozen
class Recorded:
    """The trace of one run, and the number of all its steps; 0 if that is unknown."""

    trace: Trace
    total: int


class Recording:
    """The bytes that one JVM's tracer has sent."""

    def __init__(self) -> None:
        self._data = bytearray()
        self._has_overflowed = False

    def restart(self) -> None:
        """Discard everything: the program runs again in another JVM."""
        self._data.clear()
        self._has_overflowed = False

    def feed(self, data: bytes) -> None:
        """Add received bytes, up to a limit."""
        self._has_overflowed |= len(self._data) + len(data) > BYTES_MAX + _NOTES_BYTES_MAX
        if not self._has_overflowed:
            self._data += data

    def decode(self, steps_max: int, stdout_bytes: int, stderr_bytes: int) -> Recorded:
        """Return the valid steps, whose positions lie within the run's outputs; blocks."""
        lines = bytes(self._data).split(b"\n")[:-1]  # a killed JVM may have left half a line
        cuts = {TraceCut.INTERRUPTED} if self._has_overflowed else set()
        steps: list[TraceStep] = []
        threads: dict[str, None] = {}
        total = 0
        room = BYTES_MAX
        is_intact = True
        for line in filter(None, lines):
            try:
                if line.startswith(b"!"):
                    note = _NOTE_DECODER.decode(line[1:])
                    cuts.update([note.cut] if note.cut else [])
                    threads.update({} if note.thread is None else {note.thread[:TEXT_MAX]: None})
                    total = total if note.total is None else min(note.total, _NUMBER_MAX)
                elif is_intact:
                    room -= len(line)
                    step = _STEP_DECODER.decode(line)
                    is_intact = room >= 0 and len(steps) < steps_max and _is_plausible(step)
                    steps += [_clamp_positions(step, stdout_bytes, stderr_bytes)] if is_intact else []
            except (msgspec.DecodeError, UnicodeDecodeError, RecursionError):
                is_intact = False
        if not is_intact:
            cuts.add(TraceCut.INTERRUPTED)
        cut = tuple(each for each in TraceCut if each in cuts)
        return Recorded(Trace(tuple(steps), cut=cut, untraced_threads=tuple(threads)[:THREADS_MAX]), total)


def _is_plausible(step: TraceStep) -> bool:
    levels = range(max(step.depth - FRAMES_MAX, 0), step.depth)
    return (
        0 < step.depth <= _NUMBER_MAX
        and min(step.line, step.stdout, step.stderr) >= 0
        and 0 <= step.stdin <= _NUMBER_MAX
        and len(step.objects) <= OBJECTS_MAX
        and all(frame.level in levels for frame in step.frames)
    )


def _clamp_positions(step: TraceStep, stdout_bytes: int, stderr_bytes: int) -> TraceStep:
    """The output lacks what exceeded its limit, or was still in a buffer at the end."""
    return msgspec.structs.replace(
        step, stdout=min(step.stdout, stdout_bytes), stderr=min(step.stderr, stderr_bytes)
    )
