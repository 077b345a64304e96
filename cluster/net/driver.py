"""Runs one node's core: events in, effects performed in order, one timer.

The driver is never re-entered: an effect that causes an event queues it. An exception, wherever it comes
from, is logged and counted, the node continues, and the timer is always armed again.
"""

from __future__ import annotations

from collections import Counter, deque
from collections.abc import Callable

import attrs

from twisted.internet.defer import maybeDeferred
from twisted.internet.interfaces import IDelayedCall, IReactorTime
from twisted.logger import Logger
from twisted.python.failure import Failure

from cluster.core.effects import (
    CheckLink,
    CloseChannel,
    Dial,
    Effect,
    Effects,
    ExtendRun,
    FeedRun,
    Log,
    Persist,
    ReportProlonged,
    ResendProgress,
    Respond,
    ResumeRun,
    SendDatagram,
    SendDatagramToAddress,
    SendFrame,
    StartRun,
    StopDialling,
    Stopped,
    StopRun,
    StreamDialogue,
    StreamProgress,
    SuspendRun,
)
from cluster.core.events import Event, LoopLagged, Persisted, PersistFailed, RunFinished
from cluster.core.node import NodeCore
from cluster.net.clock import now
from cluster.net.disk.state_file import RecordStore
from cluster.net.tls.connections import Channels
from cluster.net.udp.socket import DatagramPort
from cluster.wire.jobs import JobResult, Verdict

LAG_THRESHOLD_S = 0.05
"""A timer later than this is reported to the core, which is then slower to suspect other nodes (G4)."""

TICK_GAP_MIN_S = 0.001
"""A deadline that is still past after a tick is tried again this much later, not at once."""

ERROR_PAUSE_S = 0.1
"""Delay until the next tick after the core raised an exception."""

NOT_STARTED = JobResult(Verdict.INTERNAL_ERROR, "the run could not be started")

RunEffect = StartRun | StopRun | ResendProgress | FeedRun | ResumeRun | SuspendRun | ExtendRun


@attrs.frozen
class Adapters:
    """The objects and functions that perform the core's effects."""

    datagrams: DatagramPort
    channels: Channels
    store: RecordStore
    perform_run_effect: Callable[[RunEffect], None]
    respond: Callable[[Respond], None]
    log: Callable[[Log], None]
    on_stopped: Callable[[], None]
    stream_progress: Callable[[StreamProgress], None] = lambda _progress: None
    stream_dialogue: Callable[[StreamDialogue], None] = lambda _events: None
    report_prolonged: Callable[[ReportProlonged], None] = lambda _report: None


class Driver:
    """Feeds events to one core and performs the effects that it returns.

    Attributes:
        lag_s: how late the last timer was, in seconds; `lag_max_s`: the worst so far.
        counters: `events`, `lags`, `core_errors`, `effect_errors`, `persist_failures`.
    """

    _log = Logger()

    def __init__(
        self, core: NodeCore, reactor: IReactorTime, adapters: Adapters, *, lag_s: float = LAG_THRESHOLD_S
    ) -> None:
        """Nothing happens before `start`; a timer later than `lag_s` is reported to the core."""
        self.lag_s = 0.0
        self.lag_max_s = 0.0
        self.counters: Counter[str] = Counter()
        self._core = core
        self._reactor = reactor
        self._adapters = adapters
        self._lag_threshold_s = lag_s
        self._queue: deque[Event] = deque()
        self._is_busy = False
        self._is_running = False
        self._timer: IDelayedCall | None = None
        self._deadline: float | None = None
        self._timer_due_at: float | None = None
        self._pause_until = 0.0

    def start(self) -> None:
        self._is_running = True
        self._run_turn(self._core.start)

    def stop(self) -> None:
        """Stop the driver: no more events, effects or timers."""
        self._is_running = False
        self._queue.clear()
        self._cancel_timer()

    def feed(self, event: Event) -> None:
        """Pass an event to the core, now or as soon as the core has handled the events before it."""
        if not self._is_running:
            return
        self._queue.append(event)
        if not self._is_busy:
            self._measure_lag()
            self._run_turn()

    def _on_timer(self) -> None:
        self._timer = None
        self._measure_lag()
        self._run_turn(self._tick, ticked=True)

    def _run_turn(self, action: Callable[[float], Effects] | None = None, *, ticked: bool = False) -> None:
        """Handle all queued events, then `action` if given, then the events it caused; arm the timer."""
        self._is_busy = True
        try:
            self._process_queue()
            if action is not None and self._is_running:
                self._call_core(action)
                self._process_queue()
        finally:
            self._is_busy = False
            self._arm_timer(ticked=ticked)

    def _tick(self, now_s: float) -> Effects:
        # The pause stays set if the core raises: the core's deadline may then remain in the past for ever.
        self._pause_until = now_s + ERROR_PAUSE_S
        effects = self._core.tick(now_s)
        self._pause_until = 0.0
        return effects

    def _process_queue(self) -> None:
        while self._queue:
            event = self._queue.popleft()
            self.counters["events"] += 1
            self._call_core(lambda now_s, event=event: self._core.receive(event, now_s))  # type: ignore[misc]

    def _call_core(self, call: Callable[[float], Effects]) -> None:
        try:
            effects = call(now(self._reactor))
        except Exception:  # one failed event must not end the node
            self.counters["core_errors"] += 1
            self._log.failure("internal error in the core: the node continues")
            return
        self._perform_all(effects)

    def _perform_all(self, effects: tuple[Effect, ...]) -> None:
        for effect in effects:
            if not self._is_running:
                return
            try:
                self._perform(effect)
            except Exception:  # one failed event must not end the node
                self.counters["effect_errors"] += 1
                self._log.failure(
                    "internal error in the effect {kind}: the node continues", kind=type(effect).__name__
                )

    def _perform(self, effect: Effect) -> None:
        adapters = self._adapters
        match effect:
            case SendDatagram(to, message):
                adapters.datagrams.send(to, message)
            case Log():  # second, as these two are nearly all effects of an idle node
                adapters.log(effect)
            case SendDatagramToAddress(to, address, message):
                adapters.datagrams.send_to_address(to, address, message)
            case SendFrame(channel, frame):
                adapters.channels.send(channel, frame)
            case Dial(to):
                adapters.channels.dial(to)
            case StopDialling(reason):
                adapters.channels.stop_dialling(reason)
            case CloseChannel(channel, reason):
                adapters.channels.close(channel, reason)
            case CheckLink(peer):
                adapters.channels.check_link(peer)
            case Persist():
                self._persist(effect)
            case StartRun():
                self._start_run(effect)
            case StopRun() | ResendProgress() | FeedRun() | ResumeRun() | SuspendRun() | ExtendRun():
                adapters.perform_run_effect(effect)
            case Respond():
                adapters.respond(effect)
            case StreamProgress():
                adapters.stream_progress(effect)
            case StreamDialogue():
                adapters.stream_dialogue(effect)
            case ReportProlonged():
                adapters.report_prolonged(effect)
            case Stopped():
                adapters.on_stopped()

    def _persist(self, effect: Persist) -> None:
        """Write the record, and perform the effects in `then` only once it is durable (N4)."""

        def on_durable(_result: None) -> None:
            was_busy = self._is_busy
            self._is_busy = True  # events caused by these effects wait for all of them
            try:
                self._perform_all(effect.then)
            finally:
                self._is_busy = was_busy
            self.feed(Persisted(effect.token))

        def on_failure(failure: Failure) -> None:
            self.counters["persist_failures"] += 1
            self.feed(PersistFailed(effect.token, failure.getErrorMessage()))

        writing = maybeDeferred(self._adapters.store.write, effect.record)
        writing.addCallbacks(on_durable, on_failure)
        writing.addErrback(lambda failure: self._log.failure("after a write", failure))

    def _start_run(self, effect: StartRun) -> None:
        try:
            self._adapters.perform_run_effect(effect)
        except Exception:
            # `RunFinished` must always follow a `StartRun`, or its slot would be lost for good.
            self.feed(RunFinished(effect.job.id, NOT_STARTED))
            raise

    def _measure_lag(self) -> None:
        """Notify the core first if its deadline passed a while ago: the queued events may be old (G4)."""
        if self._timer_due_at is None:
            return
        lag_s = max(0.0, now(self._reactor) - self._timer_due_at)
        self._timer_due_at = None
        self.lag_s = lag_s
        self.lag_max_s = max(self.lag_max_s, lag_s)
        if lag_s > self._lag_threshold_s:
            self.counters["lags"] += 1
            self._queue.appendleft(LoopLagged(lag_s))

    def _arm_timer(self, *, ticked: bool) -> None:
        """Keep exactly one timer, set to the core's next deadline; most events change neither."""
        if not self._is_running:
            self._cancel_timer()
            return
        now_s = now(self._reactor)
        try:
            deadline = self._core.next_deadline()
        except Exception:  # one failed event must not end the node
            self.counters["core_errors"] += 1
            self._log.failure("internal error in the core's timers: the node continues")
            deadline = now_s + ERROR_PAUSE_S
        if deadline is None:
            self._cancel_timer()
            return
        delay = max(deadline - now_s, self._pause_until - now_s, TICK_GAP_MIN_S if ticked else 0.0)
        is_postponed = delay > deadline - now_s
        if self._timer is None or deadline != self._deadline or is_postponed:
            self._cancel_timer()
            self._timer = self._reactor.callLater(delay, self._on_timer)
        self._deadline = deadline
        self._timer_due_at = now_s + delay

    def _cancel_timer(self) -> None:
        self._timer_due_at = None
        if self._timer is not None and self._timer.active():
            self._timer.cancel()
        self._timer = None
