"""From evidence to a verdict."""

from __future__ import annotations

import pytest

from cluster.java.vm.protocol import Record
from cluster.java.vm.verdict import Cause, Evidence, judge, was_killed_externally
from cluster.limits import Limits
from cluster.wire.jobs import Verdict

OOM = Record("X", b"hjava.lang.OutOfMemoryError: Java heap space")
THROWN = Record("X", b"\x00java.lang.IllegalStateException: no")


@pytest.mark.parametrize(
    ("evidence", "expected"),
    [
        (Evidence(None, 0, None, Record("D", b"")), (Verdict.OK, "")),
        (Evidence(None, 0, None, exiting=True), (Verdict.OK, "")),
        (Evidence(None, 3, None, exiting=True), (Verdict.RUNTIME_ERROR, "")),
        (Evidence(None, 1, None, THROWN, exiting=True), (Verdict.RUNTIME_ERROR, "")),
        (Evidence(None, 1, None, OOM, exiting=True), (Verdict.MEMORY_LIMIT, "heap")),
        (Evidence(Cause.WALL, 137, None), (Verdict.TIME_LIMIT, "wall")),
        (Evidence(Cause.CPU, 137, None), (Verdict.TIME_LIMIT, "cpu")),
        (Evidence(Cause.MEMORY, 137, None), (Verdict.MEMORY_LIMIT, "native")),
        (Evidence(Cause.STDOUT, 137, None), (Verdict.OUTPUT_LIMIT, "stdout")),
        (Evidence(Cause.STDERR, 0, None), (Verdict.OUTPUT_LIMIT, "stderr")),
        (Evidence(Cause.CANCELLED, 137, None, OOM), (Verdict.CANCELLED, "")),
        (Evidence(Cause.EXPIRED, 137, None), (Verdict.EXPIRED, "")),
        (Evidence(None, None, 9, near_cpu_limit=True), (Verdict.TIME_LIMIT, "cpu")),
        (Evidence(None, 152, None), (Verdict.TIME_LIMIT, "cpu")),
        (Evidence(None, 134, None), (Verdict.SIGNALLED, "")),
        (Evidence(None, 134, None, near_data_limit=True), (Verdict.MEMORY_LIMIT, "native")),
        (Evidence(None, 137, None, out_of_memory=True), (Verdict.MEMORY_LIMIT, "native")),
        (Evidence(Cause.WALL, 137, None, out_of_memory=True), (Verdict.MEMORY_LIMIT, "native")),
        (Evidence(Cause.CANCELLED, 137, None, out_of_memory=True), (Verdict.CANCELLED, "")),
        (Evidence(Cause.CPU, 137, None, gc_thrashing=True), (Verdict.MEMORY_LIMIT, "heap")),
        (Evidence(Cause.WALL, 137, None, gc_thrashing=True), (Verdict.MEMORY_LIMIT, "heap")),
        (Evidence(Cause.STDOUT, 137, None, out_of_memory=True), (Verdict.OUTPUT_LIMIT, "stdout")),
        (Evidence(None, 1, None, near_data_limit=True), (Verdict.MEMORY_LIMIT, "native")),
        (Evidence(None, 1, None, exiting=True, near_data_limit=True), (Verdict.RUNTIME_ERROR, "")),
        (Evidence(None, 1, None, Record("D", b""), near_data_limit=True), (Verdict.RUNTIME_ERROR, "")),
        (Evidence(None, 127, None), (Verdict.SIGNALLED, "")),
        (Evidence(None, 127, None, exiting=True), (Verdict.RUNTIME_ERROR, "")),
        (Evidence(None, 0, None, Record("L", b"")), (Verdict.OUTPUT_LIMIT, "value")),
        (Evidence(None, 0, None, Record("D", b""), over_cpu_limit=True), (Verdict.TIME_LIMIT, "cpu")),
        (Evidence(None, 1, None, OOM, over_cpu_limit=True), (Verdict.MEMORY_LIMIT, "heap")),
        (Evidence(Cause.CANCELLED, 137, None, over_cpu_limit=True), (Verdict.CANCELLED, "")),
        # As with plain `java`, another thread or the program's own handler decides how the program ends.
        (Evidence(None, 0, None, THROWN, exiting=True), (Verdict.OK, "")),
    ],
)
def test_each_piece_of_evidence_has_its_verdict(evidence: Evidence, expected: tuple[Verdict, str]) -> None:
    run = judge(evidence, Limits())
    assert (run.verdict, run.detail) == expected


def test_an_out_of_memory_error_takes_precedence_over_the_time_limit() -> None:
    run = judge(Evidence(Cause.WALL, 137, None, Record("X", b"tunable to create native thread")), Limits())
    assert run.verdict is Verdict.MEMORY_LIMIT
    assert run.detail == "threads"
    assert run.signal == 9


def test_an_exit_code_above_128_after_an_orderly_exit_is_an_exit_code() -> None:
    run = judge(Evidence(None, 137, None, exiting=True), Limits())
    assert run.verdict is Verdict.RUNTIME_ERROR
    assert run.exit_code == 137
    assert run.signal is None


def test_a_value_is_returned_and_null_becomes_none() -> None:
    assert judge(Evidence(None, 0, None, Record("V", b"")), Limits()).value == b""
    assert judge(Evidence(None, 0, None, Record("D", b"")), Limits()).value is None


def test_the_message_is_the_exception_itself() -> None:
    assert judge(Evidence(None, 1, None, THROWN), Limits()).message == "java.lang.IllegalStateException: no"


@pytest.mark.parametrize(
    ("evidence", "expected"),
    [
        (Evidence(None, None, 9), True),
        (Evidence(None, 137, None), True),
        (Evidence(None, 137, None, exiting=True), False),
        (Evidence(None, 139, None), False),
        (Evidence(None, 137, None, Record("D", b"")), True),
        (Evidence(None, 137, None, Record("D", b""), exiting=True, reports_halt=True), True),
        (Evidence(None, 137, None, THROWN, exiting=True, reports_halt=True), True),
        (Evidence(None, None, 9, Record("D", b""), exiting=True), True),
        (Evidence(None, 137, None, exiting=True, reports_halt=True, halted=True), False),
        (Evidence(None, 137, None, halted=True), False),
        (Evidence(None, 137, None, OOM, exiting=True, reports_halt=True), False),
        (Evidence(None, 137, None, exiting=True, reports_halt=True, near_cpu_limit=True), False),
        (Evidence(None, 137, None, exiting=True, reports_halt=True, out_of_memory=True), False),
        (Evidence(Cause.WALL, 137, None), False),
        (Evidence(None, 137, None, out_of_memory=True), False),
        (Evidence(None, 137, None, near_data_limit=True), False),
        (Evidence(None, None, 9, near_cpu_limit=True), False),
    ],
)
def test_a_kill_is_external_only_if_no_limit_or_exit_explains_it(evidence: Evidence, expected: bool) -> None:
    assert was_killed_externally(evidence) is expected
