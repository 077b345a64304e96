"""Live output of a run, sent in batches (W13)."""

from __future__ import annotations

from twisted.internet.task import Clock

from cluster.core.events import RunProgressed
from cluster.java.vm.live_output import BATCH_MAX, PAUSE_S, LiveOutput
from cluster.wire.jobs import Compilation, LiveResults, Piece, Stream, TestVerdict, UnitTest

COMPILED = Compilation(main_class="A", entry="main")


class Watched:
    """A run with live output, and the messages that were sent about it."""

    def __init__(self) -> None:
        self.clock = Clock()
        self.messages: list[RunProgressed] = []
        self.out = bytearray()
        self.progress = LiveOutput(self.clock, "a", self.messages.append)
        self.progress.set_output(0, {Stream.STDOUT: self.out, Stream.STDERR: bytearray()})

    def write(self, data: bytes) -> None:
        self.out += data
        self.progress.on_change()

    def take(self) -> list[RunProgressed]:
        messages = self.messages[:]
        self.messages[:] = []
        return messages


def piece(offset: int, data: bytes) -> RunProgressed:
    return RunProgressed("a", pieces=(Piece(0, Stream.STDOUT, offset, data),))


def test_the_first_output_is_sent_at_once_and_the_rest_in_batches() -> None:
    run = Watched()
    run.write(b"one ")
    assert run.take() == [piece(0, b"one ")]
    run.write(b"two ")
    run.write(b"three ")
    assert run.take() == []
    run.clock.advance(PAUSE_S)
    assert run.take() == [piece(4, b"two three ")]
    run.clock.advance(PAUSE_S)
    assert run.take() == []
    assert run.clock.getDelayedCalls() == []
    run.write(b"four")
    assert run.take() == [piece(14, b"four")]


def test_a_message_is_bounded_and_nothing_is_left_out() -> None:
    run = Watched()
    run.write(bytes(2 * BATCH_MAX + 5))
    run.clock.pump([PAUSE_S] * 4)
    assert [len(message.pieces[0].data) for message in run.take()] == [BATCH_MAX, BATCH_MAX, 5]


def test_the_compilation_is_reported_once_and_everything_again_on_request() -> None:
    run = Watched()
    run.progress.on_compiled(COMPILED)
    run.clock.advance(PAUSE_S)
    run.write(b"x")
    assert run.take() == [RunProgressed("a", COMPILED), piece(0, b"x")]
    run.clock.advance(PAUSE_S)
    run.progress.resend()
    assert run.take() == [RunProgressed("a", COMPILED, (Piece(0, Stream.STDOUT, 0, b"x"),))]


def test_each_input_has_streams_of_its_own() -> None:
    run = Watched()
    run.write(b"first")
    run.clock.advance(PAUSE_S)
    run.progress.set_output(0, {Stream.STDOUT: b"first", Stream.STDERR: b""})
    second = bytearray(b"second")
    run.progress.set_output(1, {Stream.STDOUT: second, Stream.STDERR: bytearray()})
    run.progress.on_change()
    assert run.take()[-1].pieces == (Piece(1, Stream.STDOUT, 0, b"second"),)


def test_no_output_is_sent_after_the_end() -> None:
    run = Watched()
    run.write(b"one ")
    run.write(b"two ")
    run.progress.end()
    run.write(b"three")
    run.progress.resend()
    run.clock.advance(1.0)
    assert run.take() == [piece(0, b"one ")]
    assert run.clock.getDelayedCalls() == []


def test_a_message_is_bounded_whatever_its_streams() -> None:
    """The limit holds for both streams together, and neither keeps the other from being sent (W13)."""
    run = Watched()
    run.progress.set_output(0, {stream: bytes(BATCH_MAX * 3 // 4) for stream in Stream})
    run.progress.on_change()
    run.clock.pump([PAUSE_S] * 3)
    messages = run.take()
    assert [sum(len(part.data) for part in message.pieces) for message in messages] == [
        BATCH_MAX,
        BATCH_MAX // 2,
    ]
    assert {part.stream for part in messages[0].pieces} == set(Stream)


def test_live_results_are_sent_in_bounded_batches_without_oversized_ones() -> None:
    sizes = {"a": BATCH_MAX // 2, "b": BATCH_MAX // 2, "oversized": BATCH_MAX, "c": 0}
    tests = [
        UnitTest("A", name, name, TestVerdict.PASSED, stdout=bytes(size)) for name, size in sizes.items()
    ]
    run = Watched()
    run.progress.add_results(LiveResults({"A": 4}, tuple(tests)))
    run.clock.pump([PAUSE_S] * 3)
    batches = [message.results for message in run.take()]
    assert batches == [LiveResults({"A": 4}, (tests[0],)), LiveResults({}, (tests[1], tests[3]))]
