"""The gateway's side of one interactive job: its input log, and the run that gets it (D1-D5).

Any message may be lost when a channel breaks. A run reports its whole state each time, and the gateway polls
it, so no step depends on a single message.
"""

from __future__ import annotations

from bisect import bisect_left, insort

from cluster.core.dialogue_events import (
    Compiled,
    DialogueEvent,
    EventsRefused,
    Painted,
    Restarted,
    StopRefused,
    Waiting,
)
from cluster.core.events import ScreenInputArrived
from cluster.core.jobs.gateway.screen import ScreenTracker
from cluster.core.jobs.gateway.transcript import Transcript
from cluster.limits import DIALOGUE_INPUT_MAX, FEED_MAX
from cluster.wire.dialogues import DialogueState, FeedAction
from cluster.wire.interleaving import split_output
from cluster.wire.jobs import Compilation, JobResult, Piece, Run, Stream
from cluster.wire.messages import Feed, Progressed
from cluster.wire.windows import ScreenFeed, ScreenReport

POLL_S = 1.0
"""Seconds between two polls of a run that works, or has not acknowledged its input."""
QUIET_POLL_S = 10.0
"""Seconds between two polls of a run that waits for its client."""
PAUSES_MAX = 10_000
"""Offsets at which the program waited that are remembered for a replay."""

_INTERRUPTED = "the program was interrupted by a failure in the cluster, and starts again from the beginning"
RESTART_NONDETERMINISTIC = (
    f"{_INTERRUPTED}: it may depend on chance or time, so the earlier input is discarded"
)
RESTART_DIVERGED = f"{_INTERRUPTED}: it responded differently to the earlier input, which is discarded"
RESTART_WINDOWS = f"{_INTERRUPTED}: its windows can't be restored, so the earlier input is discarded"

DialogueStep = DialogueEvent | Feed
"""An event for the client, or a frame for the run; the caller fills in the frame's epoch."""


class DialogueTracker:
    """The input log of one job, and the state of its current run.

    Invariant: a run that is not in `_stale_runs` has received a prefix of the log.

    Attributes:
        poll_at: when `poll` is due.
        started_at: when a run first reported; None before.
    """

    def __init__(self, job: str, now: float) -> None:
        self._job = job
        self._compilation: Compilation | None = None
        self._transcript = Transcript()
        self._log = bytearray()
        self._has_input_ended = False
        self._pauses: list[int] = []
        """Offsets in the log at which the program waited. A replay waits at each, too: a program with a
        second `Scanner` loses the lines that the first one has buffered."""
        self._announced_offset = -1
        """The input offset at which the client was last told that the program waits."""
        self._fed_runs: set[int] = set()
        """Runs that were sent input of the present log, or whose windows were shown."""
        self._stale_runs: set[int] = set()
        """Runs that were sent input of a discarded log."""
        self._state = DialogueState(0)
        self._waited_offset = -1
        """The input offset at which the current run last waited."""
        self._was_polled = False
        self._unacknowledged: tuple[int, bool] | None = None
        """The end offset of the input in flight, and whether it ends the input."""
        self._is_recovering = False
        self._is_stopping = False
        self._screen: ScreenTracker | None = None
        """The live windows of the current run."""
        self.poll_at = now + POLL_S
        self.started_at: float | None = None

    @property
    def had_input(self) -> bool:
        """Whether a run waited for input, was sent any, or had live windows; if so, it is not cached (D5)."""
        return bool(self._fed_runs or self._stale_runs or self._pauses) or self._screen is not None

    def add_input(self, data: bytes, now: float, *, end: bool) -> list[DialogueStep]:
        """Append the client's input to the log. The caller enforces the limit, and reports an excess."""
        if self._has_input_ended or len(self._log) + len(data) > DIALOGUE_INPUT_MAX:
            return []
        self._log += data
        self._has_input_ended = end
        self.poll_at = min(self.poll_at, now + POLL_S)
        return self._feed_input()

    def add_screen_input(self, event: ScreenInputArrived, now: float) -> list[DialogueStep]:
        """Pass on the client's events and credit. Without a screen, they are for a run that is lost."""
        screen = self._screen
        if screen is None:
            return []
        screen.acknowledge(event.drawn_frame)
        if not screen.add_events(event.events, now):
            return [EventsRefused()]
        return self._feed_screen(screen.take_feed())

    def stop(self, now: float) -> list[DialogueStep]:
        """Ask the run to end with its result; each poll repeats that (D13)."""
        if self._is_stopping:
            return []
        self._is_stopping = True
        return self.poll(now)

    def on_progress(self, frame: Progressed, now: float) -> list[DialogueStep]:
        """Handle a run's report of its state and new output."""
        state = frame.dialogue
        if state is None:
            return []
        if self.started_at is None:
            self.started_at = now
        steps = self._report_compilation(frame.compilation)
        if frame.compilation is not None:  # the run reports from its beginning, as after a broken channel
            self._unacknowledged = None
        if state.run != self._state.run:
            steps += self._switch_run(state.run)
        self._state = state
        if state.run not in self._stale_runs:
            steps += self._advance(frame.pieces)
        if state.run in self._stale_runs:
            steps += self._request_recovery(FeedAction.RESTART)
        elif frame.screen is not None and self._compilation is not None:
            steps += self._advance_screen(frame.screen, now)
        is_idle = state.waiting and self._screen is None  # windows change while the program waits
        awaits_run = self._unacknowledged is not None or self._is_recovering or self._is_stopping
        is_quiet = is_idle and not awaits_run
        self.poll_at = now + QUIET_POLL_S if is_quiet else min(self.poll_at, now + POLL_S)
        return steps

    def poll(self, now: float) -> list[DialogueStep]:
        """Send a stop or unacknowledged input again, or else ask the run for its state."""
        self.poll_at = now + POLL_S
        if self._is_stopping:
            return [Feed(0, self._job, self._state.run, stop=True) if self._state.can_stop else StopRefused()]
        self._was_polled = bool(self._state.run)
        self._unacknowledged = None
        self._is_recovering = False
        steps = self._feed_input() or [Feed(0, self._job, self._state.run)]
        return steps if self._screen is None else steps + self._feed_screen(self._screen.repeat_feed())

    def finish(self, result: JobResult) -> list[DialogueStep]:
        """Return the events that the client still lacks; the result may be that of any run."""
        steps = self._report_compilation(result.compilation)
        for run in result.runs[:1]:
            rest = self._compare_output(run)
            if not self._transcript.is_reproduced:
                rest = [self._discard_log(RESTART_DIVERGED), *self._compare_output(run)]
            steps += rest
        return steps

    def _report_compilation(self, compilation: Compilation | None) -> list[DialogueStep]:
        if compilation is None or self._compilation is not None:
            return []
        self._compilation = compilation
        return [Compiled(compilation)]

    def _compare_output(self, run: Run) -> list[DialogueStep]:
        transcript = self._transcript
        transcript.rewind()
        outputs = (
            transcript.add_output(name, transcript.count_received(name), data)
            for name, data in split_output(run)
        )
        return [output for output in outputs if output is not None]

    def _switch_run(self, run: int) -> list[DialogueStep]:
        """Change to another run: a replay, or a restart if the program is nondeterministic (D4, D11)."""
        self._transcript.rewind()
        self._waited_offset = -1
        self._unacknowledged = None
        self._was_polled = False
        self._is_recovering = False
        if self._screen is not None and self._screen.is_shown:
            return [self._discard_log(RESTART_WINDOWS)]
        self._screen = None
        varies = self._compilation is not None and self._compilation.varies
        if varies and run not in self._stale_runs and (self._fed_runs or not self._transcript.is_empty):
            return [self._discard_log(RESTART_NONDETERMINISTIC)]
        return []

    def _discard_log(self, reason: str) -> Restarted:
        self._stale_runs |= self._fed_runs
        self._fed_runs = set()
        self._transcript = Transcript()
        self._log = bytearray()
        self._has_input_ended = False
        self._pauses = []
        self._announced_offset = -1
        self._screen = None
        return Restarted(reason)

    def _advance(self, pieces: tuple[Piece, ...]) -> list[DialogueStep]:
        """Show the run's new output, and send it the next input."""
        state = self._state
        transcript = self._transcript
        if self._compilation is None:
            return self._request_recovery(FeedAction.REPEAT)
        steps: list[DialogueStep] = []
        for piece in pieces:
            if piece.offset > transcript.count_received(piece.stream):
                break
            if output := transcript.add_output(piece.stream, piece.offset, piece.data):
                steps.append(output)
        has_all_output = (
            transcript.count_received(Stream.STDOUT) >= state.stdout
            and transcript.count_received(Stream.STDERR) >= state.stderr
        )
        needs_input = (
            has_all_output
            and state.waiting
            and state.received == len(self._log)
            and not self._has_input_ended
        )
        if transcript.has_diverged or (needs_input and not transcript.is_reproduced):
            self._stale_runs.add(state.run)
            self._is_recovering = False
            return [*steps, self._discard_log(RESTART_DIVERGED)]
        if not has_all_output:
            return steps + self._request_recovery(FeedAction.REPEAT)
        self._is_recovering = False
        if state.waiting:
            self._record_pause(state.received)
        if needs_input and state.received > self._announced_offset:
            self._announced_offset = state.received
            steps.append(Waiting(state.received))
        if self._unacknowledged is not None and (state.received, state.ended) >= self._unacknowledged:
            self._unacknowledged = None
        return steps + self._feed_input()

    def _advance_screen(self, report: ScreenReport, now: float) -> list[DialogueStep]:
        """Show the run's new frame, and send it the next events."""
        if self._screen is None:
            self._screen = ScreenTracker(now)
        frame = self._screen.on_report(report)
        steps = self._feed_screen(self._screen.take_feed())
        if frame is not None:
            self._fed_runs.add(self._state.run)
            steps.append(Painted(frame))
        return steps

    def _feed_screen(self, feed: ScreenFeed | None) -> list[DialogueStep]:
        return [] if feed is None else [Feed(0, self._job, self._state.run, screen=feed)]

    def _record_pause(self, offset: int) -> None:
        self._waited_offset = offset
        if self._find_next_pause(offset) != offset and len(self._pauses) < PAUSES_MAX:
            insort(self._pauses, offset)

    def _find_next_pause(self, offset: int) -> int | None:
        index = bisect_left(self._pauses, offset)
        return self._pauses[index] if index < len(self._pauses) else None

    def _request_recovery(self, action: FeedAction) -> list[DialogueStep]:
        """Ask the run to resend its output or to restart, at most once between two polls."""
        if self._is_recovering:
            return []
        self._is_recovering = True
        return [Feed(0, self._job, self._state.run, action=action)]

    def _feed_input(self) -> list[DialogueStep]:
        """Send the next input, unless earlier input is unacknowledged (D2).

        The first input is held back until the run waits or was polled, so that a program that never reads
        stays cacheable, whatever its client sends.
        """
        state = self._state
        is_listening = self._was_polled or self._waited_offset >= 0 or state.received > 0
        if (
            not is_listening
            or state.ended
            or state.run in self._stale_runs
            or self._unacknowledged is not None
        ):
            return []
        pause = self._find_next_pause(max(state.received, self._waited_offset + 1))
        stop = min(len(self._log) if pause is None else pause, state.received + FEED_MAX)
        data = bytes(self._log[state.received : stop])
        end = self._has_input_ended and pause is None and stop == len(self._log)
        if not data and not end:
            return []
        self._fed_runs.add(state.run)
        self._unacknowledged = (stop, end)
        return [Feed(epoch=0, job=self._job, run=state.run, offset=state.received, data=data, end=end)]
