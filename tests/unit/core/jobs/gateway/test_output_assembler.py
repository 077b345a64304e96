"""A job's live output, put together from messages that may be lost, repeated or late (W13)."""

from __future__ import annotations

import msgspec
import pytest
from hypothesis import given
from hypothesis import strategies as st

from cluster.core.jobs.gateway.output_assembler import (
    JobCompiled,
    JobDispatched,
    LiveEvent,
    OutputAssembler,
    OutputChunk,
    OutputReset,
    measure_whole_characters,
)
from cluster.wire import jobs
from cluster.wire.jobs import Compilation, JobResult, LiveResults, Piece, Run, Stream, Verdict
from cluster.wire.messages import DispatchKey, Progressed

MAX = 1000


def build_progress(
    *pieces: tuple[int, bytes], attempt: int = 1, stream: Stream = Stream.STDOUT
) -> Progressed:
    made = tuple(Piece(0, stream, offset, data) for offset, data in pieces)
    return Progressed(1, 7, DispatchKey("a", 1, attempt), pieces=made)


def build_result(stdout: bytes, stderr: bytes = b"") -> JobResult:
    run = Run(Verdict.OK, stdout=stdout, stderr=stderr)
    return JobResult(Verdict.OK, compilation=Compilation(main_class="A"), runs=(run,))


def texts(assembler: OutputAssembler, happenings: tuple[LiveEvent, ...]) -> list[bytes]:
    return [assembler.read(one) for one in happenings if isinstance(one, OutputChunk)]


def test_repeated_output_is_emitted_once_and_in_order() -> None:
    assembler = OutputAssembler(1, MAX)
    assert assembler.on_progress(build_progress()) == (JobDispatched(7, 1, 1),)
    assert texts(assembler, assembler.on_progress(build_progress((0, b"one ")))) == [b"one "]
    assert assembler.on_progress(build_progress((0, b"one "))) == ()
    assert texts(assembler, assembler.on_progress(build_progress((0, b"one two "), (8, b"three")))) == [
        b"two ",
        b"three",
    ]
    assert texts(assembler, assembler.finish(build_result(b"one two three!"))) == [b"!"]


def test_gap_is_closed_by_a_repetition_or_by_the_result() -> None:
    assembler = OutputAssembler(1, MAX)
    assert texts(assembler, assembler.on_progress(build_progress((4, b"late")))) == []
    assert texts(assembler, assembler.on_progress(build_progress((0, b"ear")))) == [b"ear"]
    assert texts(assembler, assembler.on_progress(build_progress((4, b"late")))) == []
    assert texts(assembler, assembler.finish(build_result(b"early late"))) == [b"ly late"]


def test_output_of_two_dispatches_is_not_mixed() -> None:
    assembler = OutputAssembler(1, MAX)
    assembler.on_progress(build_progress((0, b"first"), attempt=1))
    found = assembler.on_progress(build_progress((0, b"second"), attempt=2))
    assert found[:2] == (OutputReset(), JobDispatched(7, 1, 2))
    assert texts(assembler, found) == [b"second"]
    assert assembler.on_progress(build_progress((0, b"first, later"), attempt=1)) == ()


def test_separate_run_after_a_shared_one_resets_the_output() -> None:
    """A program that chance decides is run for each request; its dispatches count from 1 again (C4)."""
    assembler = OutputAssembler(1, MAX)
    assembler.on_progress(build_progress((0, b"first"), attempt=2))
    own = msgspec.structs.replace(build_progress((0, b"second")), key=DispatchKey("b", 1, 1))
    found = assembler.on_progress(own)
    assert found[:2] == (OutputReset(), JobDispatched(7, 1, 1))
    assert texts(assembler, found) == [b"second"]


def test_result_that_contradicts_the_live_output_resets_it() -> None:
    assembler = OutputAssembler(1, MAX)
    assembler.on_progress(build_progress((0, b"of an attempt that was lost")))
    found = assembler.finish(build_result(b"of another", b"!"))
    assert isinstance(found[0], OutputReset)
    assert isinstance(found[1], JobCompiled)
    assert texts(assembler, found) == [b"of another", b"!"]


def test_end_without_a_run_keeps_the_emitted_output() -> None:
    assembler = OutputAssembler(1, MAX)
    assembler.on_progress(build_progress((0, b"so far")))
    assert assembler.finish(JobResult(Verdict.EXPIRED)) == ()
    assert assembler.finish(build_result(b"too late")) == ()
    assert assembler.on_progress(build_progress((0, b"so far and on"))) == ()


def test_output_beyond_the_limits_is_not_buffered() -> None:
    held: list[int] = []

    def room(size: int) -> bool:
        held.append(size)
        return True

    assembler = OutputAssembler(1, 5, room)
    assert texts(assembler, assembler.on_progress(build_progress((0, b"123"), (3, b"456")))) == [
        b"123",
        b"45",
    ]
    assert assembler.on_progress(build_progress((5, b"6"))) == ()
    assert held == [3, 2]
    assembler.on_progress(build_progress((0, b"12"), attempt=2))
    assert held == [3, 2, -5, 2]
    assembler.finish(build_result(b"12"))
    assert sum(held) == 0
    stranger = Progressed(1, 7, DispatchKey("a", 1, 1), pieces=(Piece(1, Stream.STDOUT, 0, b"x"),))
    assert assembler.on_progress(stranger) == ()
    narrow = OutputAssembler(1, MAX, reserve=lambda size: size < 4)
    assert texts(narrow, narrow.on_progress(build_progress((0, b"1234")))) == []
    assert texts(narrow, narrow.finish(build_result(b"1234"))) == [b"1234"]


def test_output_that_the_result_does_not_replace_stays_reserved() -> None:
    """A deleted or expired job still holds the output that it wrote."""
    held: list[int] = []

    def room(size: int) -> bool:
        held.append(size)
        return True

    for outcome, kept in ((None, 7), (JobResult(Verdict.EXPIRED), 7), (build_result(b"1234"), 0)):
        held.clear()
        assembler = OutputAssembler(1, MAX, room)
        assembler.on_progress(build_progress((0, b"1234")))
        assembler.on_progress(build_progress((0, b"123"), stream=Stream.STDERR))
        assembler.finish(outcome)
        assert sum(held) == kept


def test_character_is_emitted_whole() -> None:
    assembler = OutputAssembler(1, MAX)
    both = "a€".encode()
    assert texts(assembler, assembler.on_progress(build_progress((0, both[:2])))) == [b"a"]
    assert texts(assembler, assembler.on_progress(build_progress((2, both[2:])))) == ["€".encode()]


@pytest.mark.exhaustive
@given(st.text(), st.integers(0, 5))
def test_cut_text_loses_less_than_a_character(text: str, cut: int) -> None:
    data = text.encode()[: max(0, len(text.encode()) - cut)]
    kept = measure_whole_characters(data)
    assert len(data) - kept < 4
    data[:kept].decode()


@pytest.mark.exhaustive
@given(st.binary())
def test_invalid_utf8_is_emitted_at_the_end(data: bytes) -> None:
    assembler = OutputAssembler(1, MAX)
    found = texts(assembler, assembler.on_progress(build_progress((0, data))))
    found += texts(assembler, assembler.finish(build_result(data)))
    assert b"".join(found) == data


@given(st.lists(st.tuples(st.integers(0, 30), st.integers(0, 30)), max_size=30))
def test_any_order_of_messages_gives_one_consistent_text(cuts: list[tuple[int, int]]) -> None:
    text = b"abcdefghijklmnopqrstuvwxyz0123"
    assembler = OutputAssembler(1, MAX)
    found = b"".join(
        data
        for start, end in cuts
        for data in texts(assembler, assembler.on_progress(build_progress((start, text[start:end]))))
    )
    assert text.startswith(found)
    assert found + b"".join(texts(assembler, assembler.finish(build_result(text)))) == text


def test_live_results_take_capacity_until_the_end_and_are_dropped_without_it() -> None:
    results = LiveResults({"A": 1})
    progress = msgspec.structs.replace(build_progress(), results=results)
    assert results not in OutputAssembler(1, MAX, lambda _size: False).on_progress(progress)
    sizes: list[int] = []
    assembler = OutputAssembler(1, MAX, lambda size: sizes.append(size) is None)
    assert results in assembler.on_progress(progress)
    assert sum(sizes) > 0
    assembler.finish(None)
    assert sum(sizes) == 0


@pytest.mark.parametrize(
    ("verdicts", "restarts"),
    [(["passed"], True), (["failed"], False), (["failed", "passed"], False), ([], False)],
)
def test_t6_a_result_that_contradicts_a_live_one_restarts_the_output(
    verdicts: list[str], restarts: bool
) -> None:
    def build_test(verdict: str) -> jobs.UnitTest:
        return jobs.UnitTest("A", "timed", "timed()", jobs.TestVerdict(verdict))

    assembler = OutputAssembler(1, MAX)
    results = LiveResults({"A": 1}, (build_test("failed"),))
    assembler.on_progress(msgspec.structs.replace(build_progress(), results=results))
    result = JobResult(Verdict.OK, unit_tests=tuple(map(build_test, verdicts)))
    assert (OutputReset() in assembler.finish(result)) is restarts
