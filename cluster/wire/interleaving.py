"""Records and restores the order in which a run wrote to stdout and stderr."""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from itertools import cycle

from cluster.limits import SEGMENTS_MAX
from cluster.wire.jobs import Run, Stream


class Interleaving:
    """Records the sizes of the first `SEGMENTS_MAX` segments of a run's output.

    Attributes:
        sizes: as `Run.interleaving`. Only the last one can still grow.
    """

    def __init__(self) -> None:
        self.sizes = [0]
        self._is_full = False

    def add(self, stream: Stream, size: int) -> None:
        """Record that `size` bytes were written to a stream."""
        if size <= 0 or self._is_full:
            return
        last_stream = Stream.STDOUT if len(self.sizes) % 2 else Stream.STDERR  # the segments alternate
        if stream is last_stream:
            self.sizes[-1] += size
        elif len(self.sizes) < SEGMENTS_MAX:
            self.sizes.append(size)
        else:
            self._is_full = True

    def freeze(self) -> tuple[int, ...]:
        """Return the value of `Run.interleaving`: empty if all of stdout precedes stderr, the default."""
        return tuple(self.sizes) if len(self.sizes) > len(Stream) else ()


def truncate_interleaving(sizes: Iterable[int], bytes_max: int) -> tuple[int, ...]:
    """Return the interleaving of the first `bytes_max` bytes of each stream."""
    kept = Interleaving()
    remaining = dict.fromkeys(Stream, bytes_max)
    for stream, size in zip(cycle(Stream), sizes):
        kept.add(stream, min(size, remaining[stream]))
        remaining[stream] -= size
    return kept.freeze()


def split_output(run: Run) -> Iterator[tuple[Stream, bytes]]:
    """Yield the non-empty segments of both streams in the order in which they were written.

    Bytes that `Run.interleaving` does not cover come last, stdout first.
    """
    data = {Stream.STDOUT: run.stdout, Stream.STDERR: run.stderr}
    offsets = dict.fromkeys(Stream, 0)
    for stream, size in zip(cycle(Stream), run.interleaving):
        if segment := data[stream][offsets[stream] : offsets[stream] + max(size, 0)]:
            offsets[stream] += len(segment)
            yield stream, segment
    for stream in Stream:
        if rest := data[stream][offsets[stream] :]:
            yield stream, rest


def merge_output(run: Run) -> bytes:
    """Return both streams as one, as `2>&1` would."""
    return b"".join(segment for _, segment in split_output(run))
