"""Restores the order in which a run wrote to stdout and stderr."""

from __future__ import annotations

from collections.abc import Iterator
from itertools import cycle

from cluster.wire.jobs import Run, Stream


def split_output(run: Run) -> Iterator[tuple[Stream, bytes]]:
    """Yield the non-empty segments of both streams in the order in which they were written.

    Bytes that `Run.interleaving` does not cover come last, stdout first: workers of 0.2.1 record no order.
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
