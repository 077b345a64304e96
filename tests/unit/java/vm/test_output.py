"""The order of stdout and stderr holds from the JVM's pipe to the gateway's events."""

import pytest
from hypothesis import given
from hypothesis import strategies as st

from twisted.internet.task import Clock

from cluster.core.jobs.gateway.output_assembler import ORDERED_MAX, OutputAssembler, OutputChunk
from cluster.java.sandbox.sandbox import STDOUT
from cluster.java.vm.live_output import PAUSE_S, LiveOutput
from cluster.limits import MIB, PIECES_MAX, SEGMENTS_MAX
from cluster.wire.interleaving import Interleaving, merge_output
from cluster.wire.jobs import JobResult, Run, Stream, Verdict
from cluster.wire.messages import DispatchKey, Progressed
from tests.support.engine.one_shot_scene import Scene

KEY = DispatchKey("a", 1, 1)


def _started(**limits):
    scene = Scene(**limits)
    scene.ready()
    return scene, scene.one_shot._demultiplexer.marker


def test_the_record_covers_only_the_output_within_the_limit():
    scene, marker = _started(output_bytes=3)
    scene.jvm.say(STDOUT, marker.join([b"12", b"a", b"345", b"b", b"6"]))
    scene.jvm.end()
    assert scene.result.verdict is Verdict.OUTPUT_LIMIT
    assert merge_output(scene.result) == b"12a3b"


def test_output_that_ends_like_a_marker_is_not_held_back():
    scene, marker = _started()
    scene.jvm.say(STDOUT, marker[:1])
    assert scene.one_shot.written(Stream.STDOUT) == marker[:1]


def test_a_flood_of_empty_frames_ends_the_run():
    scene, marker = _started()
    scene.jvm.say(STDOUT, marker * 100)
    assert scene.jvm.kills == 1


def _merged(assembler, happenings):
    return b"".join(
        assembler.read(happening) for happening in happenings if isinstance(happening, OutputChunk)
    )


@pytest.mark.exhaustive
@given(st.lists(st.tuples(st.sampled_from(Stream), st.sampled_from(["send", "lose", "wait", "again"]))))
def test_events_keep_the_order_whatever_is_lost_or_repeated(steps):
    clock = Clock()
    messages = []
    assembler = OutputAssembler(1, MIB)
    events = []
    streams = {stream: bytearray() for stream in Stream}
    record = Interleaving()
    live = LiveOutput(clock, "a", messages.append)
    live.set_output(0, streams, record.sizes)
    for number, (stream, fate) in enumerate(steps):
        streams[stream] += b"%4d" % number
        record.add(stream, 4)
        (live.resend if fate == "again" else live.on_change)()
        clock.advance(0 if fate == "wait" else PAUSE_S)
        for message in messages if fate != "lose" else ():
            events += assembler.on_progress(Progressed(1, 7, KEY, pieces=message.pieces))
        messages.clear()
    stdout, stderr = map(bytes, streams.values())
    run = Run(Verdict.OK, stdout=stdout, stderr=stderr, interleaving=record.freeze())
    events += assembler.finish(JobResult(Verdict.OK, runs=(run,)))
    assert _merged(assembler, events) == b"".join(b"%4d" % number for number in range(len(steps)))


def test_messages_and_events_are_bounded_and_complete():
    half = SEGMENTS_MAX // 2
    run = Run(Verdict.OK, stdout=b"o" * half, stderr=b"e" * half, interleaving=(1,) * SEGMENTS_MAX)
    clock = Clock()
    messages = []
    live = LiveOutput(clock, "a", messages.append)
    live.set_output(0, {Stream.STDOUT: run.stdout, Stream.STDERR: run.stderr}, run.interleaving)
    live.on_change()
    clock.pump([PAUSE_S] * 40)
    assert max(len(message.pieces) for message in messages) <= PIECES_MAX
    assert b"".join(piece.data for message in messages for piece in message.pieces) == b"oe" * half
    assembler = OutputAssembler(1, MIB)
    events = assembler.finish(JobResult(Verdict.OK, runs=(run,)))
    ordered = ORDERED_MAX // 2
    rest = half - ORDERED_MAX // 2
    assert _merged(assembler, events) == b"oe" * ordered + b"o" * rest + b"e" * rest
