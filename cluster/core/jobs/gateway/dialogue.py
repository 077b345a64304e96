"""The gateway's side of one interactive job: its input log, and the run that gets it (D1-D5).

Any message may be lost when a channel breaks. A run reports its whole state each time, and the gateway polls
it, so no step depends on a single message.
"""

from __future__ import annotations

from bisect import bisect_left, insort

from cluster.core.dialogue_events import Compiled, DialogueEvent, Restarted, Waiting
from cluster.core.jobs.gateway.transcript import Transcript
from cluster.limits import DIALOGUE_INPUT_MAX, FEED_MAX
from cluster.wire.dialogues import DialogueState, FeedAction
from cluster.wire.interleaving import split_output
from cluster.wire.jobs import Compilation, JobResult, Piece, Run, Stream
from cluster.wire.messages import Feed, Progressed

POLL_S = 1.0
"""Seconds between two polls of a run that works, or has not acknowledged its input."""
QUIET_POLL_S = 10.0
"""Seconds between two polls of a run that waits for its client."""
PAUSES_MAX = 10_000
"""Offsets at which the program waited that are remembered for a replay."""

_LOST = "the program was interrupted by a failure in the cluster, and starts again from the beginning"
VARIES = f"{_LOST}: it may depend on chance or time, so the earlier input is discarded"
DIFFERS = f"{_LOST}: it responded differently to the earlier input, which is discarded"

Step = DialogueEvent | Feed
"""An event for the client, or a frame for the run; the caller fills in the frame's epoch."""


class Dialogue:
    """The input log of one job, and the state of its current run.

    Invariant: a run that is not in `_void` has received a prefix of the log.

    Attributes:
        poll_at: when `poll` is due.
        started_at: when a run first reported; None before.
    """

    def __init__(self, job: str, now: float) -> None:
        self._job = job
        self._compilation: Compilation | None = None
        self._transcript = Transcript()
        self._log = bytearray()
        self._ended = False
        self._pauses: list[int] = []
        """Offsets in the log at which the program waited. A replay waits at each, too: a program with a
        second `Scanner` loses the lines that the first one has buffered."""
        self._announced = -1
        self._fed: set[int] = set()
        self._void: set[int] = set()
        """Runs that were sent input of a discarded log."""
        self._state = DialogueState(0)
        self._waited_at = -1
        self._polled = False
        self._in_flight: tuple[int, bool] | None = None
        self._recovering = False
        self.poll_at = now + POLL_S
        self.started_at: float | None = None

    @property
    def had_input(self) -> bool:
        """Whether a run has waited for input or was sent any; otherwise its outcome may be cached (D5)."""
        return bool(self._fed or self._void or self._pauses)

    def add_input(self, data: bytes, now: float, *, end: bool) -> list[Step]:
        """Append the client's input to the log. The caller enforces the limit, and reports an excess."""
        if self._ended or len(self._log) + len(data) > DIALOGUE_INPUT_MAX:
            return []
        self._log += data
        self._ended = end
        self.poll_at = min(self.poll_at, now + POLL_S)
        return self._feed()

    def progressed(self, frame: Progressed, now: float) -> list[Step]:
        """Take a run's report."""
        state = frame.dialogue
        if state is None:
            return []
        if self.started_at is None:
            self.started_at = now
        steps = self._compiled(frame.compilation)
        if frame.compilation is not None:  # the run reports from its beginning, as after a broken channel
            self._in_flight = None
        if state.run != self._state.run:
            steps += self._follow(state.run)
        self._state = state
        if state.run not in self._void:
            steps += self._advance(frame.pieces)
        if state.run in self._void:
            steps += self._recover(FeedAction.RESTART)
        quiet = state.waiting and self._in_flight is None and not self._recovering
        self.poll_at = now + QUIET_POLL_S if quiet else min(self.poll_at, now + POLL_S)
        return steps

    def poll(self, now: float) -> list[Step]:
        """Send unacknowledged input again, or else ask the run for its state."""
        self.poll_at = now + POLL_S
        self._polled = bool(self._state.run)
        self._in_flight = None
        self._recovering = False
        return self._feed() or [Feed(0, self._job, self._state.run)]

    def finish(self, outcome: JobResult) -> list[Step]:
        """Return the events that the client still lacks; the outcome may be that of any run."""
        steps = self._compiled(outcome.compilation)
        for run in outcome.runs[:1]:
            rest = self._compare(run)
            if not self._transcript.reproduced:
                rest = [self._discard(DIFFERS), *self._compare(run)]
            steps += rest
        return steps

    def _compiled(self, compilation: Compilation | None) -> list[Step]:
        if compilation is None or self._compilation is not None:
            return []
        self._compilation = compilation
        return [Compiled(compilation)]

    def _compare(self, run: Run) -> list[Step]:
        transcript = self._transcript
        transcript.rewind()
        found = (transcript.take(name, transcript.seen(name), data) for name, data in split_output(run))
        return [output for output in found if output is not None]

    def _follow(self, run: int) -> list[Step]:
        """Change to another run: a replay, or a restart if the program is nondeterministic (D4)."""
        self._transcript.rewind()
        self._waited_at = -1
        self._in_flight = None
        self._polled = self._recovering = False
        varies = self._compilation is not None and self._compilation.varies
        if varies and run not in self._void and (self._fed or not self._transcript.empty):
            return [self._discard(VARIES)]
        return []

    def _discard(self, reason: str) -> Restarted:
        self._void |= self._fed
        self._fed = set()
        self._transcript = Transcript()
        self._log = bytearray()
        self._ended = False
        self._pauses = []
        self._announced = -1
        return Restarted(reason)

    def _advance(self, pieces: tuple[Piece, ...]) -> list[Step]:
        """Show the run's new output, and send it the next input."""
        state = self._state
        transcript = self._transcript
        if self._compilation is None:
            return self._recover(FeedAction.REPEAT)
        steps: list[Step] = []
        for piece in pieces:
            if piece.offset > transcript.seen(piece.stream):
                break
            if output := transcript.take(piece.stream, piece.offset, piece.data):
                steps.append(output)
        complete = (
            transcript.seen(Stream.STDOUT) >= state.stdout and transcript.seen(Stream.STDERR) >= state.stderr
        )
        blocked = complete and state.waiting and state.received == len(self._log) and not self._ended
        if transcript.differs or (blocked and not transcript.reproduced):
            self._void.add(state.run)
            self._recovering = False
            return [*steps, self._discard(DIFFERS)]
        if not complete:
            return steps + self._recover(FeedAction.REPEAT)
        self._recovering = False
        if state.waiting:
            self._note_pause(state.received)
        if blocked and state.received > self._announced:
            self._announced = state.received
            steps.append(Waiting(state.received))
        if self._in_flight is not None and (state.received, state.ended) >= self._in_flight:
            self._in_flight = None
        return steps + self._feed()

    def _note_pause(self, offset: int) -> None:
        self._waited_at = offset
        if self._next_pause(offset) != offset and len(self._pauses) < PAUSES_MAX:
            insort(self._pauses, offset)

    def _next_pause(self, offset: int) -> int | None:
        at = bisect_left(self._pauses, offset)
        return self._pauses[at] if at < len(self._pauses) else None

    def _recover(self, action: FeedAction) -> list[Step]:
        """Give an order once; the next poll allows it again."""
        if self._recovering:
            return []
        self._recovering = True
        return [Feed(0, self._job, self._state.run, action=action)]

    def _feed(self) -> list[Step]:
        """Send the next input, unless earlier input is unacknowledged (D2).

        The first input is held back until the run waits or was polled, so that a program that never reads
        stays cacheable, whatever its client sends.
        """
        state = self._state
        listens = self._polled or self._waited_at >= 0 or state.received > 0
        if not listens or state.ended or state.run in self._void or self._in_flight is not None:
            return []
        pause = self._next_pause(max(state.received, self._waited_at + 1))
        stop = min(len(self._log) if pause is None else pause, state.received + FEED_MAX)
        data = bytes(self._log[state.received : stop])
        end = self._ended and pause is None and stop == len(self._log)
        if not data and not end:
            return []
        self._fed.add(state.run)
        self._in_flight = (stop, end)
        return [Feed(0, self._job, state.run, state.received, data, end)]
