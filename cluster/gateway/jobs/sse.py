"""A job's events: a bounded log of what happened, and streams that readers follow at their own pace.

The log holds events, not the bytes to send. A reader is only a position in the log, so that a slow one costs
nothing and delays no other, and one that reconnects with `Last-Event-ID` continues where it was. The text of
the output is in the job's `OutputAssembler`, and after the job's end in its outcome. When another attempt
takes over, the events of the previous attempt leave the log; `restarted` stands in their place.
"""

# IPushProducer's methods keep Twisted's spelling.
from __future__ import annotations

from bisect import bisect_right
from collections.abc import Callable, Iterator
from itertools import chain

import attrs
import msgspec
from msgspec import UNSET

from twisted.internet.defer import Deferred
from twisted.internet.interfaces import IPushProducer, IReactorTime
from twisted.web.server import Request
from zope.interface import implementer

from cluster.api.schemas import (
    AssignedEvent,
    CompiledEvent,
    OutputEvent,
    QueuedEvent,
    RestartedEvent,
    TestsEvent,
)
from cluster.api.times import round_time
from cluster.core.jobs.gateway.output_assembler import (
    JobCompiled,
    JobDispatched,
    LiveEvent,
    OutputAssembler,
    OutputChunk,
    OutputReset,
)
from cluster.gateway.api_results import describe_output, unit_test_result
from cluster.timer import Timer
from cluster.wire.jobs import JobResult, LiveResults
from cluster.wire.messages import Progressed

EVENTS = "text/event-stream"
STREAMS_MAX = 512
"""Event streams open at once; one client may have half of them (`core.shared.quota`)."""
EVENTS_MAX = 10_000
"""Events logged for one job; any output after them comes only with the job's outcome."""
KEEP_ALIVE_S = 10.0
"""Interval of the comments sent in a stream without events, so that it is not taken for dead."""
QUEUED_ID = 1
LIFE_EVENTS = 100_000
"""Numbers of events that one job may use in one life of its gateway; the last of them is the job's end."""
LIVES = 9_000
"""Lives after which the numbers begin anew: with `LIFE_EVENTS` they have nine digits."""
_COMMENT = b": still pending\n\n"


@attrs.frozen
class _Entry:
    """One event in the log; `happening` is None for the job's end."""

    number: int
    happening: LiveEvent | None


class EventLog:
    """The events of one job so far; `queued` comes before all others and needs no entry.

    A log is lost with the process, and made anew from the outcome once nobody needs it in memory. Readers
    that know earlier events of the job receive `restarted` then, and get all events again.

    Invariant: the entries' numbers rise; they are the events' ids, and none is used twice.
    """

    def __init__(self, output: OutputAssembler, life: int = 0) -> None:
        """`life` is the gateway's, or `LIVES` for a job that had ended: its numbers are the highest."""
        self.output = output
        self.ended = False
        self._entries: list[_Entry] = []
        self._first = (LIVES if life == LIVES else life % LIVES) * LIFE_EVENTS
        self._last = QUEUED_ID
        self._readers: dict[EventStream, None] = {}
        if self._first:
            self._last = self._first + 1
            self._entries.append(_Entry(self._last, OutputReset()))

    def take(self, progress: Progressed) -> None:
        """Log the live progress of a run (W13)."""
        if len(self._entries) < EVENTS_MAX and self._last - self._first < LIFE_EVENTS - EVENTS_MAX:
            self._add(self.output.on_progress(progress))

    def end(self, outcome: JobResult | None) -> None:
        """Log the job's end; `outcome` is None when the cluster refused the job."""
        if not self.ended:
            self.ended = True
            # The outcome has these results too, and the assembler now releases their share of the quota.
            self._entries = [each for each in self._entries if not isinstance(each.happening, LiveResults)]
            self._add((*self.output.finish(outcome), None))

    def after(self, number: int) -> _Entry | None:
        """The first entry with a higher number; who knows no earlier events needs no `restarted` of them."""
        if number <= QUEUED_ID and self._first:
            number = self._first + 1
        at = bisect_right(self._entries, number, key=lambda entry: entry.number)
        return self._entries[at] if at < len(self._entries) else None

    def seen(self, number: int) -> int:
        """Limit the event number that a reader says it has seen to the last number in use."""
        return min(number, self._last)

    def has_all(self, number: int) -> bool:
        """Whether the job has ended, and a reader who has seen the event with that number knows it."""
        return self.ended and (number >= self._last or number % LIFE_EVENTS == LIFE_EVENTS - 1)

    def follow(self, reader: EventStream) -> None:
        self._readers[reader] = None

    def unfollow(self, reader: EventStream) -> None:
        self._readers.pop(reader, None)

    def _add(self, happenings: tuple[LiveEvent | None, ...]) -> None:
        for happening in happenings:
            if isinstance(happening, OutputReset):
                self._entries.clear()
            self._last = self._last + 1 if happening is not None else self._first + LIFE_EVENTS - 1
            self._entries.append(_Entry(self._last, happening))
        if happenings:
            for reader in tuple(self._readers):
                reader.more()


@implementer(IPushProducer)
class EventStream:
    """One reader of a log: events are written while its client reads, and none while it does not.

    Attributes:
        done: fires once the last event is written; cancel it when the client is gone.
    """

    def __init__(
        self,
        request: Request,
        log: EventLog,
        after: int,
        job: str,
        age_s: float,
        document: Callable[[], Iterator[bytes]],
        clock: IReactorTime,
    ) -> None:
        """Begin after event number `after`; `document` makes the description of the ended job.

        The description contains all that the job wrote, and so it is written in chunks.
        """
        self._request = request
        self._log = log
        self._at = after
        self._job = job
        self._document = document
        self._last_event: Iterator[bytes] | None = None
        """The chunks of the last event that are still to be written; None before that event."""
        self._paused = False
        self._over = False
        self._timer = Timer(clock)
        self.done: Deferred[None] = Deferred(lambda _done: self._stop())
        request.probe = _COMMENT  # type: ignore[attr-defined]  # `BoundedRequest` has it
        log.follow(self)
        request.registerProducer(self, True)
        self._timer.set(KEEP_ALIVE_S, self._keep_alive)
        if after < QUEUED_ID:
            self._write(QUEUED_ID, "queued", QueuedEvent(job, round_time(age_s)))
        self.more()

    def more(self) -> None:
        """Write new events for as long as the client reads."""
        while not self._paused and not self._over:
            if self._last_event is not None:
                chunk = next(self._last_event, None)
                if chunk is None:
                    self.finish()
                else:
                    self._request.write(chunk)
            elif (entry := self._log.after(self._at)) is not None:
                self._write_entry(entry)
            else:
                return

    def finish(self) -> None:
        if self._over:
            return
        self._stop()
        self._request.unregisterProducer()
        self.done.callback(None)

    def pauseProducing(self) -> None:
        self._paused = True
        self._timer.cancel()

    def resumeProducing(self) -> None:
        if not self._over:
            self._paused = False
            self._timer.set(KEEP_ALIVE_S, self._keep_alive)
            self.more()

    def stopProducing(self) -> None:
        """Stop writing, as the connection is closing; the cancelled `done` does the rest."""
        self._stop()

    def _write_entry(self, entry: _Entry) -> None:
        match entry.happening:
            case None:
                self._at = entry.number
                head = b"id: %d\nevent: verdict\ndata: " % entry.number
                self._request.in_chunks = True  # type: ignore[attr-defined]  # no keep-alive comment fits inside
                self._last_event = chain((head,), self._document(), (b"\n\n",))
            case JobDispatched(worker, epoch, attempt):
                event = AssignedEvent(self._job, worker, epoch, attempt)
                self._write(entry.number, "assigned", event)
            case OutputReset():
                self._write(entry.number, "restarted", RestartedEvent(self._job))
            case JobCompiled(found):
                seconds = round_time(found.seconds)
                text = found.text or UNSET
                compiled = CompiledEvent(self._job, seconds, found.diagnostics, found.main_class, text)
                self._write(entry.number, "compiled", compiled)
            case OutputChunk() as wrote:
                content = describe_output(wrote.stream, self._log.output.read(wrote))
                output = OutputEvent(job=self._job, run=wrote.run, offset=wrote.offset, **content)
                self._write(entry.number, "output", output)
            case LiveResults(listed, tests):
                results = tuple(map(unit_test_result, tests))
                self._write(entry.number, "tests", TestsEvent(self._job, listed, results))

    def _write(self, number: int, name: str, data: msgspec.Struct) -> None:
        """Write one event; its JSON has no line breaks, so that one `data:` line holds it."""
        self._at = number
        line = b"id: %d\nevent: %b\ndata: %b\n\n"
        self._request.write(line % (number, name.encode(), msgspec.json.encode(data)))

    def _keep_alive(self) -> None:
        self._request.write(_COMMENT)
        self._timer.set(KEEP_ALIVE_S, self._keep_alive)

    def _stop(self) -> None:
        self._over = True
        self._last_event = None
        self._log.unfollow(self)
        self._timer.cancel()
