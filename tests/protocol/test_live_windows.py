"""The rules of live windows (D8-D11): a gateway's core and a worker's run, with a lossy channel between."""

from __future__ import annotations

import random
from collections import deque
from signal import SIGCONT, SIGSTOP
from unittest.mock import Mock, call

import pytest
from msgspec.structs import replace

from twisted.internet.defer import Deferred
from twisted.internet.task import Clock

from cluster.config import CacheSettings, GatewaySettings, WorkSettings
from cluster.config.dialogues import DialogueSettings
from cluster.core.dialogue_events import EventsRefused, Painted, Restarted, Waiting
from cluster.core.effects import StreamDialogue
from cluster.core.events import InputArrived, ScreenInputArrived
from cluster.core.jobs.gateway.dialogue import POLL_S
from cluster.core.jobs.gateway.requests import ClientRequests
from cluster.java.dialogues.dialogue_run import DialogueRun
from cluster.java.dialogues.live_screen import FRAMES_BURST
from cluster.java.dialogues.monitor import DialogueMonitor
from cluster.java.dialogues.probes import Footprint
from cluster.java.vm.one_shot import RunOptions
from cluster.wire.dialogues import SlotUse
from cluster.wire.features import FEATURES
from cluster.wire.jobs import Compilation, Job, JobResult, Options, Program, Run, Source, Verdict
from cluster.wire.messages import DispatchKey, Feed, Progressed, Result
from cluster.wire.windows import (
    BUFFERED_EVENTS_MAX,
    EVENTS_MAX,
    FRAME_BYTES_PER_S_MAX,
    FRAMES_PER_S_MAX,
    UNACKNOWLEDGED_FRAMES_MAX,
    Display,
    EventKind,
    Patch,
    ScreenFrame,
    Window,
    WindowEvent,
    WindowKind,
)
from tests.support.core.work import EPOCH, GATEWAY, LEADER, frames, list_responses, request

CHANNEL = 7
KEY = DispatchKey("a", EPOCH, 1)
PROGRAM = Program((Source("A.java", ""),), options=Options(display=Display.WINDOWS, live_windows=True))
REQUEST = replace(request(1, "a", "", interactive=True), program=PROGRAM)
WINDOW = Window(1, WindowKind.FRAME, "", 0, 0, 10, 10)
STEP_S = 0.02
IDLE_S = 20.0


def press(key):
    return WindowEvent(EventKind.KEY_DOWN, 1, key=key)


def move(x, window=1):
    return WindowEvent(EventKind.MOUSE_MOVE, window, x)


def connect_gateway():
    gateway = ClientRequests(WorkSettings(), GatewaySettings(), CacheSettings(), GATEWAY)
    gateway.on_welcome(CHANNEL, LEADER, EPOCH, 0.0, frozenset(FEATURES))
    return gateway


class FakeLink:
    """A screen whose picture is a growing string; a patch has the part that is new."""

    def __init__(self):
        self.picture = b""
        self.events = []
        self.is_reading = True
        self.on_frame = None
        self.frames = 0
        self._credits = 0
        self._sent = 0

    def grant_frame(self):
        self._credits += 1

    def request_full_frame(self):
        self._sent = 0

    def send_events(self, events):
        self.events += events if self.is_reading else ()
        return self.is_reading

    def paint(self, change):
        self.picture += change
        if self._credits and self._sent < len(self.picture):
            self._credits -= 1
            self.frames += 1
            patch = Patch(1, 0, 0, self.picture[self._sent :])
            frame = ScreenFrame(self.frames, (WINDOW,), (patch,), full=not self._sent)
            self._sent = len(self.picture)
            self.on_frame(frame)


class World:
    """A client, its gateway, and the job's latest worker."""

    def __init__(self):
        self.clock = Clock()
        self.gateway = connect_gateway()
        self.gateway.on_request(REQUEST, 0.0)
        self.count_copies = lambda: 1
        self.acknowledges = True
        self.shown = []
        self.picture = b""
        self._in_transit = deque()
        self.start_worker()

    def start_worker(self):
        self.link = FakeLink()
        self.cpu_s = 0.0
        self.one_shot = Mock(jvm=Mock(pid=0))
        self.one_shot.jvm.confined = False
        self.one_shot.jvm.cpu_s = lambda: self.cpu_s
        self.on_parked = Mock()
        self.monitor = DialogueMonitor(self.clock, DialogueSettings(idle_s=IDLE_S), Footprint(2**30, 1000))
        self.run = DialogueRun(self.clock, Job("a", 0, PROGRAM), self._tell, self.monitor, self.on_parked)
        self.run.reports.on_compiled(Compilation())
        self.exit = Deferred()
        self.ended = Deferred.fromCoroutine(self.run.run(lambda: self.exit))
        self.options = self.run.attach(self.one_shot, RunOptions(screen=self.link))

    def send(self, *events):
        self.give(ScreenInputArrived(1, events))

    def give(self, event):
        self._perform(self.gateway.on_input(event, self.clock.seconds()))

    def paint(self, change=b"x"):
        self.link.paint(change)
        self.deliver()

    def deliver(self):
        while self._in_transit:
            message = self._in_transit.popleft()
            for _ in range(self.count_copies()):
                if isinstance(message, Feed):
                    self.run.feed(message)
                else:
                    self._perform(self.gateway.on_frame(CHANNEL, message, self.clock.seconds()))

    def advance(self, seconds, change=b""):
        for _ in range(round(seconds / STEP_S)):
            self.clock.advance(STEP_S)
            self._perform(self.gateway.tick(self.clock.seconds()))
            self.paint(change)

    def list_shown(self, kind):
        return [event for event in self.shown if isinstance(event, kind)]

    def _tell(self, event):
        self.slot = event.dialogue.slot
        message = Progressed(
            EPOCH, 2, KEY, event.compilation, event.pieces, event.dialogue, None, event.screen
        )
        self._in_transit.append(message)

    def _perform(self, effects):
        self._in_transit += frames(effects, Feed)
        for effect in effects:
            for event in effect.events if isinstance(effect, StreamDialogue) else ():
                self.shown.append(event)
                if isinstance(event, Painted):
                    self._draw(event.frame)

    def _draw(self, frame):
        self.picture = (b"" if frame.full else self.picture) + frame.patches[0].png
        assert self.link.picture.startswith(self.picture), "the client has a picture that never existed"
        if self.acknowledges:
            self.give(ScreenInputArrived(1, drawn_frame=frame.number))


@pytest.fixture
def world():
    """A world whose client has the first frame."""
    opened = World()
    opened.paint()
    opened.clock.advance(0)
    return opened


def test_d8_an_event_and_its_frame_wait_for_no_timer(world):
    world.send(press(1))
    world.paint(b"y")
    assert world.link.events == [press(1)]
    assert world.picture == b"xy"


def test_d8_an_animation_reaches_the_frame_rate_and_no_more(world):
    world.advance(3, b"x")
    assert 3 * FRAMES_PER_S_MAX <= world.link.frames <= 3 * FRAMES_PER_S_MAX + FRAMES_BURST + 1


def test_d8_a_large_frame_delays_the_next_one(world):
    world.paint(bytes(3 * FRAME_BYTES_PER_S_MAX))
    world.link.picture += b"y"
    world.advance(1.9)
    assert world.link.frames == 2
    world.advance(0.2)
    assert world.link.frames == 3


def test_d8_a_slow_client_skips_to_the_latest_picture(world):
    world.acknowledges = False
    world.advance(3, b"x")
    assert world.link.frames == 1 + UNACKNOWLEDGED_FRAMES_MAX
    world.give(ScreenInputArrived(1, drawn_frame=1000))
    world.advance(0.1)
    assert world.link.frames == 1 + UNACKNOWLEDGED_FRAMES_MAX
    world.give(ScreenInputArrived(1, drawn_frame=world.link.frames))
    world.advance(0.1)
    assert world.picture == world.link.picture


def test_d8_a_lost_last_frame_is_replaced_by_one_full_frame_while_the_program_waits_for_input(world):
    world.options.on_read(0)
    world.deliver()
    world.count_copies = lambda: 0
    world.paint(b"y")
    world.count_copies = lambda: 1
    world.advance(2 * POLL_S)
    assert world.picture == b"xy"
    assert [event.frame.number for event in world.list_shown(Painted)] == [1, 3]


@pytest.mark.parametrize("seed", range(20))
def test_d8_d9_lost_and_repeated_messages_change_neither_picture_nor_events(seed):
    chance = random.Random(seed)
    world = World()
    loss = chance.uniform(0.05, 0.6)
    world.count_copies = lambda: 0 if chance.random() < loss else chance.choice((1, 1, 2))
    sent = []
    for key in range(200):
        world.link.is_reading = chance.random() < 0.9
        if world.picture:
            sent.append(press(key))
            world.send(press(key))
        world.advance(STEP_S, chance.randbytes(chance.randrange(3)))
    world.count_copies = lambda: 1
    world.link.is_reading = True
    world.advance(2 * POLL_S)
    assert world.picture == world.link.picture
    assert world.link.events == sent
    assert not world.list_shown(Restarted)


def test_d9_only_consecutive_unsent_moves_in_one_window_are_merged(world):
    world.send(move(1))
    world.send(move(2), move(3), press(1), press(1), move(4), move(5, window=2))
    world.send(move(6, window=2))
    world.deliver()
    assert world.link.events == [move(1), move(3), press(1), press(1), move(4), move(6, window=2)]


@pytest.mark.parametrize(("is_reading", "pause_s"), [(False, 0.2), (True, 0.0)], ids=["buffer", "rate"])
def test_d9_events_beyond_a_limit_are_refused(world, is_reading, pause_s):
    world.link.is_reading = is_reading
    messages = 0
    while not world.list_shown(EventsRefused) and messages < 100:
        world.send(*[press(1)] * EVENTS_MAX)
        world.deliver()
        world.advance(pause_s)
        messages += 1
    assert 0 <= messages - BUFFERED_EVENTS_MAX // EVENTS_MAX <= 2


def test_d9_standard_input_works_beside_windows(world):
    world.options.on_read(0)
    world.deliver()
    assert world.list_shown(Waiting) == [Waiting(0)]
    world.send(press(1))
    world.give(InputArrived(1, b"line\n"))
    world.deliver()
    world.one_shot.feed.assert_called_once_with(b"line\n")
    assert world.link.events == [press(1)]


def test_d10_a_program_keeps_its_slot_and_limits_until_its_first_window():
    world = World()
    world.link.on_frame(ScreenFrame(1, (), (), full=True))
    assert world.slot is SlotUse.HELD
    world.one_shot.lift_time_limits.assert_not_called()


def test_d10_an_animation_needs_no_slot_and_its_memory_is_still_checked(world):
    world.one_shot.check_limits.reset_mock()
    for _ in range(20):
        world.cpu_s += 0.02
        world.advance(0.1, b"x")
        assert world.slot is SlotUse.RELEASED
    world.one_shot.lift_time_limits.assert_called_once()
    world.one_shot.check_limits.assert_called()
    assert call(SIGSTOP) not in world.one_shot.jvm.send_signal.call_args_list
    assert world.monitor.snapshot().parked == 1


def test_d10_a_suspended_program_continues_when_its_first_window_arrives():
    world = World()
    world.options.on_read(0)
    world.cpu_s = 0.2
    world.advance(0.2)
    assert world.slot is SlotUse.WANTED
    world.paint()
    assert world.slot is SlotUse.RELEASED
    world.one_shot.jvm.send_signal.assert_called_with(SIGCONT)
    world.on_parked.assert_called_once_with(True)


def test_d10_events_postpone_the_idle_limit_and_frames_do_not(world):
    world.clock.advance(IDLE_S - 1)
    world.send(press(1))
    world.deliver()
    world.clock.advance(IDLE_S - 1)
    world.one_shot.time_out.assert_not_called()
    world.advance(1.1, b"x")
    world.one_shot.time_out.assert_called_once()
    world.exit.callback(Run(Verdict.CANCELLED))
    assert world.ended.result.detail == "idle"


def test_d10_an_ended_run_leaves_no_timer(world):
    world.paint()
    world.exit.callback(Run(Verdict.OK))
    world.run.reports.end()
    assert not world.clock.getDelayedCalls()


def test_d11_another_run_is_announced_without_any_input_or_output(world):
    world.start_worker()
    world.paint(b"new")
    assert [type(event) for event in world.shown[-2:]] == [Restarted, Painted]
    assert world.picture == b"new"


def test_d11_events_for_a_lost_run_do_not_reach_the_next(world):
    world.send(press(1))
    world.send(press(2))
    world.start_worker()
    world.advance(2 * POLL_S)
    world.send(press(3))
    world.paint()
    world.send(press(4))
    world.deliver()
    assert world.link.events == [press(4)]


def test_d11_a_result_with_live_windows_is_not_cached(world):
    result = JobResult(Verdict.OK, "", Compilation(), (Run(Verdict.OK),))
    assert list_responses(world.gateway.on_frame(CHANNEL, Result(EPOCH, "a", result), 0.0))
    assert world.gateway.snapshot().cache.entries == 0
