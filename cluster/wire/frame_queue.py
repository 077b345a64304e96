"""The order in which a channel sends its frames: small ones pass the large ones of other jobs (W19)."""

from __future__ import annotations

from collections import deque

import attrs

from cluster.limits import LARGE_FRAME_BYTES
from cluster.wire import messages
from cluster.wire.framing import encode_chunk_prefix, encode_length_prefix

CHUNK_BYTES = 65536
"""Bytes that are sent at once: 26 ms at 20 Mbit/s, and too few for their encryption to delay a heartbeat."""


@attrs.define(eq=False)
class _LargeFrame:
    """A frame that is sent in chunks.

    Attributes:
        number: its position among the channel's large frames.
        rest: the part of its body that is still to be sent.
        followers: the bytes of the small frames that must not pass it.
        jobs: its own jobs, and those of its followers.
    """

    number: int
    rest: memoryview
    followers: list[bytes] = attrs.Factory(list)
    jobs: set[str] = attrs.Factory(set)


class FrameQueue:
    """The unsent bytes of one channel.

    Large frames are sent one after another, so the receiver assembles one at a time. The oldest takes turns
    with the small frames: it sends as many bytes as they did since its last turn, and at least one chunk.

    Attributes:
        size: the bytes that wait.
        large_size: those of them that belong to large frames, which others can pass.
    """

    def __init__(self) -> None:
        self.size = 0
        self.large_size = 0
        self._ready: deque[bytes | _LargeFrame] = deque()
        self._large_frames: deque[_LargeFrame] = deque()
        self._last_by_job: dict[str, _LargeFrame] = {}
        self._barrier: _LargeFrame | None = None
        """The large frame that nothing may pass, because a part of the handshake follows it."""
        self._large_count = 0
        self._credit_bytes = 0

    def push(self, frame: messages.Frame, body: bytes) -> None:
        """Queue a frame, whose encoded form is `body`."""
        if len(body) > LARGE_FRAME_BYTES:
            self._hold_back_related(frame, self._push_large(body))
            return
        parts = [encode_length_prefix(body) + body[:CHUNK_BYTES]]
        parts += [body[start : start + CHUNK_BYTES] for start in range(CHUNK_BYTES, len(body), CHUNK_BYTES)]
        self.size += sum(map(len, parts))
        predecessor = self._find_predecessor(frame)
        if predecessor is None:
            self._ready.extend(parts)
        else:
            predecessor.followers.extend(parts)
            self._hold_back_related(frame, predecessor)

    def pop(self) -> bytes:
        """Take the next bytes of the stream. The queue must not be empty."""
        head = self._ready.popleft()
        if isinstance(head, _LargeFrame):
            return self._take_chunk(head)
        self.size -= len(head)
        if self._large_frames:
            self._credit_bytes += len(head)
        return head

    def _push_large(self, body: bytes) -> _LargeFrame:
        self._large_count += 1
        large = _LargeFrame(self._large_count, memoryview(body))
        if not self._large_frames:
            self._ready.append(large)
        self._large_frames.append(large)
        self.size += len(body)
        self.large_size += len(body)
        return large

    def _find_predecessor(self, frame: messages.Frame) -> _LargeFrame | None:
        """Return the last large frame that this small one must follow, if any."""
        if not self._large_frames:
            return None
        jobs = list_jobs(frame)
        if jobs is None or (isinstance(frame, messages.Ping) and frame.follows_large_frames):
            return self._large_frames[-1]
        related = [self._barrier, *map(self._last_by_job.get, jobs)]
        return max(filter(None, related), key=lambda large: large.number, default=None)

    def _hold_back_related(self, frame: messages.Frame, large: _LargeFrame) -> None:
        """Keep behind `large` the later frames that must follow `frame`."""
        jobs = list_jobs(frame)
        if jobs is None:
            self._barrier = large
            return
        large.jobs.update(jobs)
        self._last_by_job.update(dict.fromkeys(jobs, large))

    def _take_chunk(self, large: _LargeFrame) -> bytes:
        chunk = large.rest[:CHUNK_BYTES]
        large.rest = large.rest[CHUNK_BYTES:]
        self.size -= len(chunk)
        self.large_size -= len(chunk)
        self._credit_bytes = max(0, self._credit_bytes - len(chunk))
        if not large.rest:
            self._finish_large_frame()
        elif self._credit_bytes:
            self._ready.appendleft(large)
        else:
            self._ready.append(large)
        return encode_chunk_prefix(len(chunk), is_last=not large.rest) + chunk

    def _finish_large_frame(self) -> None:
        large = self._large_frames.popleft()
        self._credit_bytes = 0
        self._ready.extend(large.followers)
        for job in large.jobs:
            if self._last_by_job[job] is large:
                del self._last_by_job[job]
        if self._barrier is large:
            self._barrier = None
        if self._large_frames:
            self._ready.append(self._large_frames[0])


def list_jobs(frame: messages.Frame) -> tuple[str, ...] | None:
    """Return the jobs among whose frames this one keeps its place; None if it does so among all frames."""
    match frame:
        case messages.Submit() | messages.Assign():
            return (frame.job.id,)
        case (
            messages.Finished()
            | messages.RunEnded()
            | messages.RunClassified()
            | messages.Returned()
            | messages.Progress()
            | messages.Progressed()
        ):
            return (frame.key.job,)
        case (
            messages.Result()
            | messages.Refused()
            | messages.LossCounted()
            | messages.Feed()
            | messages.Prolonged()
            | messages.Resume()
        ):
            return (frame.job,)
        case (
            messages.Withdraw()
            | messages.CancelRun()
            | messages.Recount()
            | messages.Release()
            | messages.ResultAck()
        ):
            return frame.jobs
        case messages.Placed():
            return tuple(job for job, _worker in frame.jobs)
        case (
            messages.Ping()
            | messages.Pong()
            | messages.Slots()
            | messages.Offers()
            | messages.FactsRequest()
            | messages.FactsReply()
        ):
            return ()
        case _:
            return None
