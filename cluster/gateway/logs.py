"""The logs of a node: an interface to them, and a live stream of one."""

# IPushProducer's methods keep Twisted's spelling.
from __future__ import annotations

from collections.abc import Callable, Collection
from functools import partial
from typing import Protocol

from twisted.internet.defer import Deferred
from twisted.internet.interfaces import IPushProducer
from twisted.web.server import Request
from zope.interface import implementer

from cluster.core.effects import Level
from cluster.core.shared.private_text import redact

LINES_DEFAULT = 5_000
LINES_MAX = 50_000
FOLLOWERS_MAX = 64
"""Streams open at once on one node; one client may have half of them (`core.shared.quota`)."""
FOLLOW_BACKLOG_MAX = 256 * 1024
"""Bytes kept for a reader that does not read; past it the stream is disconnected."""


class LogSource(Protocol):
    """A node's own two logs."""

    def tail(self, kind: Level, lines: int) -> bytes:
        """The last lines, oldest first, bounded in bytes too."""

    def follow(self, kind: Level, callback: Callable[[bytes], None]) -> Callable[[], None]:
        """Call back with whole lines as they come, until the returned function is called."""


class Logs(LogSource, Protocol):
    """A node's logs with the job log, whose lines only their tenants may see."""

    def write(self, level: Level, text: str) -> None:
        """Add a line to the verbose log, or to that and the summary log."""

    def write_job(self, text: str) -> None:
        """Add a line to the job log."""

    def prepare_job_search(
        self, needles: Collection[bytes], accept: Callable[[bytes], bool]
    ) -> Callable[[], list[bytes]]:
        """Return a function for a thread, which finds the lines that contain a needle and are accepted."""


class PublicLogs:
    """A node's logs without the private part of each line, for clients."""

    def __init__(self, logs: LogSource, *, names_jobs: bool) -> None:
        self._logs = logs
        self._redact = partial(redact, names_jobs=names_jobs)

    def tail(self, kind: Level, lines: int) -> bytes:
        return self._redact(self._logs.tail(kind, lines))

    def follow(self, kind: Level, callback: Callable[[bytes], None]) -> Callable[[], None]:
        return self._logs.follow(kind, lambda lines: callback(self._redact(lines)))


@implementer(IPushProducer)
class LogStream:
    """The response to `?follow=1`: lines go to the client as they come; a reader that falls behind is
    disconnected."""

    def __init__(self, request: Request, logs: LogSource, kind: Level) -> None:
        self._request = request
        self._paused = False
        self._backlog = bytearray()
        self.done: Deferred[None] = Deferred(lambda _done: self.stopProducing())
        """Never fires by itself: it is cancelled when the client goes away."""
        request.registerProducer(self, True)
        self._unfollow = logs.follow(kind, self.lines)

    def lines(self, data: bytes) -> None:
        """Send some lines, or buffer them while the client does not keep up."""
        if not self._paused:
            self._request.write(data)
            return
        self._backlog += data
        if len(self._backlog) > FOLLOW_BACKLOG_MAX:
            self.stopProducing()
            self._request.channel.forceAbortClient()

    def pauseProducing(self) -> None:
        """Buffer lines from now on: the client does not keep up."""
        self._paused = True

    def resumeProducing(self) -> None:
        """Send the buffered lines: the client has caught up."""
        self._paused = False
        if waiting := bytes(self._backlog):
            self._backlog.clear()
            self._request.write(waiting)

    def stopProducing(self) -> None:
        """Stop following the log: the connection is closing. Cancelling `done` then ends the endpoint."""
        self._unfollow()
        self._backlog.clear()


def beginning(tail: bytes) -> bytes:
    """Return the first lines of a log stream: the end of the log, at most `FOLLOW_BACKLOG_MAX` bytes of it.

    More could not wait for a slow reader.
    """
    return tail if len(tail) <= FOLLOW_BACKLOG_MAX else tail[-FOLLOW_BACKLOG_MAX:].partition(b"\n")[2]
