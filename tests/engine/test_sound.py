"""Programs with a display have the silent devices of `harness/sound`."""

from pathlib import Path

import pytest
from msgspec.structs import replace

from cluster.wire.jobs import Input, Options, Verdict
from cluster.wire.windows import Display
from tests.support.engine.java_driver import main_class, program
from tests.support.windows.screen_programs import SHOW_FRAME, create_swing_program

SOUNDS = Path(__file__).with_name("window_programs") / "Sounds.java"
MUSIC = """var clip = javax.sound.sampled.AudioSystem.getClip();
    clip.open(clip.getFormat(), new byte[400], 0, 400); clip.loop(-1);"""
SONG = """var song = javax.sound.sampled.AudioSystem.getClip();
    song.open(new javax.sound.sampled.AudioFormat(10, 8, 1, true, false), new byte[6000], 0, 6000);
    song.start();"""
"""Plays once, for ten minutes."""


@pytest.mark.parametrize("display", [Display.AUTO, Display.CONSOLE])
def test_clips_lines_and_midi_behave_as_on_a_muted_computer(java, display):
    sounds = program(SOUNDS.read_text(), cpu_s=10.0)
    result = java.outcome(replace(sounds, options=Options(display=display)))
    (run,) = result.runs
    assert run.stderr == b""
    assert run.verdict is Verdict.OK
    assert run.stdout.decode().splitlines() == [
        "files: Sounds.java",
        "clip: Start 0, Stop 800",
        "clip takes its time: true",
        "length: 100000",
        "lowest gain: -80.0",
        "rewound clip that its listener closes: Start 600, Stop 800, Close 800",
        "position after three loops: 140",
        "endless loop runs: true",
        "frames after stop: 0",
        "bytes that a stopped line takes: 400",
        "write blocks: true",
        "line: Open 0, Start 0, Stop 1000, Close 1000",
        "end of track: 47",
        "program: 40",
        "instruments: 128",
        "microphone: false",
    ]
    assert [hint.code for hint in result.compilation.hints] == ["silent_sound"]
    assert result.compilation.varies


def test_window_with_background_music_is_idle(java):
    (run,) = java.outcome(create_swing_program(MUSIC + SONG + SHOW_FRAME)).runs
    assert run.verdict is Verdict.OK
    assert not run.detail
    assert run.windows


def test_listener_that_is_added_to_a_running_clip_gets_its_end(java):
    listen = """javax.sound.sampled.LineListener listener = event -> System.out.print(event.getType());
        song.setFramePosition(5980); song.addLineListener(listener);"""
    (run,) = java.outcome(create_swing_program(SHOW_FRAME + SONG + listen)).runs
    assert run.stdout == b"Stop"


def test_program_without_a_display_has_no_mixer(java):
    (run,) = java.outcome(replace(create_swing_program(MUSIC), options=Options())).runs
    assert b"IllegalArgumentException" in run.stderr


def run_as_test(java, text, *args):
    test = program(text, Input(args=args), cpu_s=10.0)
    (run,) = java.outcome(replace(test, options=Options(display=Display.CONSOLE))).runs
    assert run.verdict is Verdict.OK, run
    return run.stdout.decode()


@pytest.mark.parametrize(
    ("wait", "expected"),
    [
        ("write", "minutes: 2"),
        ("sleep", "true false"),
        ("poll", "false"),
        ("spin", "false"),
        ("listener", "Stop"),
        ("notes", "minutes: 2"),
        ("threads", "early late"),
        ("unawaited", ""),
        ("endless-thread", ""),
        ("tune", "minutes: 2"),
        ("open-sequencer", "47"),
        ("endless-tune", "true"),
        pytest.param("timeout", "true", marks=pytest.mark.lengthy),  # takes half of its time limit
    ],
)
def test_wait_for_minutes_of_sound_fits_into_the_time_limit_of_a_test(java, wait, expected):
    output = run_as_test(java, SOUNDS.with_name("LongSounds.java").read_text(), wait)
    assert output.split() == expected.split()


def test_sleep_in_a_test_does_not_overtake_a_timeout(java):
    body = """var sleeper = new Thread(() -> { try { Thread.sleep(60_000); } catch (Exception e) { } });
        sleeper.start(); sleeper.join(2500); System.out.print(sleeper.isAlive()); sleeper.interrupt();"""
    assert run_as_test(java, main_class(MUSIC + body)) == "true"


@pytest.mark.parametrize("clock", ["java.time.Instant.now().toEpochMilli()", "new Date().getTime()"])
def test_sleep_in_a_test_shows_on_a_clock_that_does_not_jump(java, clock):
    body = f"long start = {clock}; Thread.sleep(600); System.out.print({clock} - start > 500);"
    assert run_as_test(java, main_class(MUSIC + body)) == "true"


@pytest.mark.lengthy
def test_long_sound_fits_into_a_test_whose_program_reads_the_date(java):
    body = "new Date(); Thread.sleep(601_000); System.out.print(song.isRunning());"
    assert run_as_test(java, main_class(SONG + body)) == "false"


def test_sequencer_of_tests_reports_the_same_as_the_jdks(java):
    source = SOUNDS.with_name("Tune.java")
    (original,) = java.outcome(
        replace(program(source.read_text()), options=Options(display=Display.AUTO))
    ).runs
    assert original.verdict is Verdict.OK
    assert run_as_test(java, source.read_text()) == original.stdout.decode()
