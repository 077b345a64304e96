"""A run with a screen: its pictures, its verdict, and its time limits."""

from __future__ import annotations

from signal import SIGCONT

import pytest

from cluster.java.sandbox.sandbox import CHANNEL, CONTROL, STDOUT
from cluster.java.vm.one_shot import DUMP_S, PICTURES_CPU_S, PICTURES_S, WATCH_S
from cluster.java.vm.process import ProcessUsage
from cluster.java.vm.verdict import FORGED_RECORD
from cluster.java.windows.link import ScreenLink
from cluster.java.windows.messages import REQUEST_PICTURES
from cluster.wire.jobs import Verdict
from cluster.wire.windows import Picture
from tests.support.engine.one_shot_scene import Scene
from tests.support.windows.screen_messages import (
    IDLE,
    PATCH,
    STILL,
    encode_frame,
    encode_limit,
    encode_records,
)

PICTURES = (Picture("Zoë", 4, 3, PATCH.png),)
DUMP = b"Full thread dump \nJNI global refs"


class ScreenScene(Scene):
    """A running program with a screen, 2 s of wall time and 1 s of CPU time."""

    def __init__(self, remaining_s=60.0, *, is_live=False):
        super().__init__(remaining_s, reports_stack=True, screen=ScreenLink({}, is_live=is_live))
        self.ready()

    def send(self, *messages):
        self.jvm.say(CHANNEL, b"".join(map(encode_records, messages)))


def test_a_program_that_is_idle_in_a_modal_dialog_has_not_exited_early():
    scene = ScreenScene()
    scene.send(encode_frame(), IDLE)
    scene.jvm.end(0)
    assert scene.result.verdict is Verdict.OK
    assert scene.result.windows == PICTURES
    assert not scene.result.exited_early


@pytest.mark.parametrize(
    ("output", "cpu_s", "verdict"),
    [(b"", 0.1, Verdict.OK), (b".", 0.1, Verdict.TIME_LIMIT), (b"", 0.9, Verdict.TIME_LIMIT)],
)
def test_a_still_picture_is_ok_only_without_late_output_and_work(output, cpu_s, verdict):
    scene = ScreenScene()
    scene.jvm.say(STDOUT, b"early")
    scene.clock.pump([1.0, 0.5])
    scene.jvm.say(STDOUT, output)
    scene.jvm.used = ProcessUsage(cpu_s=cpu_s)
    scene.clock.advance(0.5)
    scene.send(STILL, encode_frame())
    scene.jvm.end()
    assert scene.result.verdict is verdict
    assert scene.result.windows == PICTURES


def test_a_still_picture_does_not_hide_an_exception_of_main():
    scene = ScreenScene()
    scene.record(b"X", b"\0java.lang.Error")
    scene.clock.advance(2.0)
    scene.send(STILL, encode_frame())
    scene.jvm.end()
    assert scene.result.verdict is Verdict.RUNTIME_ERROR


def test_commands_end_when_the_exit_begins():
    scene = ScreenScene()
    assert CONTROL not in scene.jvm.closed
    scene.record(b"E", b"\0")
    assert CONTROL in scene.jvm.closed


def test_only_pictures_count_after_the_time_limit():
    scene = ScreenScene()
    scene.clock.advance(2.0)
    assert scene.jvm.written[CONTROL].endswith(REQUEST_PICTURES)
    assert SIGCONT in scene.jvm.signals
    scene.jvm.say(STDOUT, b"late" + DUMP)
    scene.record(b"X", b"hout of memory")
    scene.clock.advance(DUMP_S)
    assert scene.jvm.kills == 0
    scene.send(encode_frame())
    assert scene.jvm.kills == 1
    scene.jvm.end()
    assert scene.result.verdict is Verdict.TIME_LIMIT
    assert scene.result.windows == PICTURES
    assert scene.result.wall_s == 2.0
    assert scene.result.stdout == b""


@pytest.mark.parametrize(
    ("remaining_s", "waited_s", "cpu_s"),
    [(60.0, PICTURES_S, 0.0), (60.0, WATCH_S, PICTURES_CPU_S + 0.1), (4.0, 1.9, 0.0)],
)
def test_the_wait_for_pictures_is_limited(remaining_s, waited_s, cpu_s):
    scene = ScreenScene(remaining_s)
    scene.clock.advance(2.0)
    scene.jvm.used = ProcessUsage(cpu_s=cpu_s)
    scene.clock.advance(waited_s)
    assert scene.jvm.kills
    scene.jvm.end()
    assert scene.result.verdict is Verdict.TIME_LIMIT
    assert scene.result.windows == ()


def test_a_program_that_hangs_after_its_last_pictures_is_not_asked_again():
    scene = ScreenScene()
    scene.send(encode_frame())
    scene.clock.advance(2.0)
    scene.jvm.say(STDOUT, DUMP)
    assert scene.jvm.kills == 1


def test_a_time_limit_of_the_caller_keeps_the_pictures():
    scene = ScreenScene()
    scene.one_shot.time_out()
    assert scene.jvm.kills == 0
    scene.send(encode_frame())
    scene.jvm.end()
    assert scene.result.verdict is Verdict.CANCELLED
    assert scene.result.windows == PICTURES


def test_a_limit_on_windows_ends_the_run_with_its_message():
    scene = ScreenScene()
    scene.send(encode_limit("17 windows"), encode_limit("later"))
    assert scene.jvm.kills == 1
    scene.jvm.end()
    assert scene.result.verdict is Verdict.OUTPUT_LIMIT
    assert scene.result.message == "17 windows"


def test_a_frame_of_a_program_without_a_screen_is_a_forgery():
    scene = Scene()
    scene.ready()
    scene.jvm.say(CHANNEL, encode_records(encode_frame()))
    scene.jvm.end()
    assert scene.result.message == FORGED_RECORD


@pytest.mark.parametrize(
    ("resident", "waited_s", "verdict"), [(2**40, WATCH_S, Verdict.MEMORY_LIMIT), (0, 10.0, Verdict.EXPIRED)]
)
def test_lifted_time_limits_leave_the_memory_limit_and_the_deadline(resident, waited_s, verdict):
    scene = ScreenScene(is_live=True)
    scene.one_shot.lift_time_limits()
    scene.jvm.used = ProcessUsage(cpu_s=40.0)
    scene.clock.advance(50.0)
    assert scene.jvm.kills == 0
    assert scene.jvm.bound is None
    scene.jvm.used = ProcessUsage(resident=resident)
    scene.clock.advance(waited_s)
    scene.jvm.end()
    assert scene.result.verdict is verdict
