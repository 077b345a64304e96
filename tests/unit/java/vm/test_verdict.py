"""From evidence to a verdict."""

from __future__ import annotations

import msgspec
import pytest

from cluster.java.vm.protocol import LauncherRecord
from cluster.java.vm.verdict import KillCause, RunEvidence, find_own_exit_code, judge, was_killed_externally
from cluster.limits import Limits
from cluster.wire.jobs import Run, Verdict

OOM = LauncherRecord("X", b"hjava.lang.OutOfMemoryError: Java heap space")
THROWN = LauncherRecord("X", b"\x00java.lang.IllegalStateException: no")


@pytest.mark.parametrize(
    ("evidence", "expected"),
    [
        (RunEvidence(None, 0, None, LauncherRecord("D", b"")), (Verdict.OK, "")),
        (RunEvidence(None, 0, None, exiting=True), (Verdict.OK, "")),
        (RunEvidence(None, 3, None, exiting=True), (Verdict.RUNTIME_ERROR, "")),
        (RunEvidence(None, 1, None, THROWN, exiting=True), (Verdict.RUNTIME_ERROR, "")),
        (RunEvidence(None, 1, None, OOM, exiting=True), (Verdict.MEMORY_LIMIT, "heap")),
        (RunEvidence(KillCause.WALL, 137, None), (Verdict.TIME_LIMIT, "wall")),
        (RunEvidence(KillCause.CPU, 137, None), (Verdict.TIME_LIMIT, "cpu")),
        (RunEvidence(KillCause.MEMORY, 137, None), (Verdict.MEMORY_LIMIT, "native")),
        (RunEvidence(KillCause.STDOUT, 137, None), (Verdict.OUTPUT_LIMIT, "stdout")),
        (RunEvidence(KillCause.STDERR, 0, None), (Verdict.OUTPUT_LIMIT, "stderr")),
        (RunEvidence(KillCause.CANCELLED, 137, None, OOM), (Verdict.CANCELLED, "")),
        (RunEvidence(KillCause.EXPIRED, 137, None), (Verdict.EXPIRED, "")),
        (RunEvidence(None, None, 9, near_cpu_limit=True), (Verdict.TIME_LIMIT, "cpu")),
        (RunEvidence(None, 152, None), (Verdict.TIME_LIMIT, "cpu")),
        (RunEvidence(None, 134, None), (Verdict.SIGNALLED, "")),
        (RunEvidence(None, 134, None, near_data_limit=True), (Verdict.MEMORY_LIMIT, "native")),
        (RunEvidence(None, 137, None, out_of_memory=True), (Verdict.MEMORY_LIMIT, "native")),
        (RunEvidence(KillCause.WALL, 137, None, out_of_memory=True), (Verdict.MEMORY_LIMIT, "native")),
        (RunEvidence(KillCause.CANCELLED, 137, None, out_of_memory=True), (Verdict.CANCELLED, "")),
        (RunEvidence(KillCause.CPU, 137, None, gc_thrashing=True), (Verdict.MEMORY_LIMIT, "heap")),
        (RunEvidence(KillCause.WALL, 137, None, gc_thrashing=True), (Verdict.MEMORY_LIMIT, "heap")),
        (RunEvidence(KillCause.STDOUT, 137, None, out_of_memory=True), (Verdict.OUTPUT_LIMIT, "stdout")),
        (RunEvidence(None, 1, None, near_data_limit=True), (Verdict.MEMORY_LIMIT, "native")),
        (RunEvidence(None, 1, None, exiting=True, near_data_limit=True), (Verdict.RUNTIME_ERROR, "")),
        (
            RunEvidence(None, 1, None, LauncherRecord("D", b""), near_data_limit=True),
            (Verdict.RUNTIME_ERROR, ""),
        ),
        (RunEvidence(None, 127, None), (Verdict.SIGNALLED, "")),
        (RunEvidence(None, 127, None, exiting=True), (Verdict.RUNTIME_ERROR, "")),
        (RunEvidence(None, 0, None, LauncherRecord("L", b"")), (Verdict.OUTPUT_LIMIT, "value")),
        (
            RunEvidence(None, 0, None, LauncherRecord("D", b""), over_cpu_limit=True),
            (Verdict.TIME_LIMIT, "cpu"),
        ),
        (RunEvidence(None, 1, None, OOM, over_cpu_limit=True), (Verdict.MEMORY_LIMIT, "heap")),
        (RunEvidence(KillCause.CANCELLED, 137, None, over_cpu_limit=True), (Verdict.CANCELLED, "")),
        # As with plain `java`, another thread or the program's own handler decides how the program ends.
        (RunEvidence(None, 0, None, THROWN, exiting=True), (Verdict.OK, "")),
    ],
)
def test_each_piece_of_evidence_has_its_verdict(evidence: RunEvidence, expected: tuple[Verdict, str]) -> None:
    run = judge(evidence, Limits())
    assert (run.verdict, run.detail) == expected


def test_an_out_of_memory_error_takes_precedence_over_the_time_limit() -> None:
    run = judge(
        RunEvidence(KillCause.WALL, 137, None, LauncherRecord("X", b"tunable to create native thread")),
        Limits(),
    )
    assert run.verdict is Verdict.MEMORY_LIMIT
    assert run.detail == "threads"
    assert run.signal == 9


def test_an_exit_code_above_128_after_an_orderly_exit_is_an_exit_code() -> None:
    run = judge(RunEvidence(None, 137, None, exiting=True), Limits())
    assert run.verdict is Verdict.RUNTIME_ERROR
    assert run.exit_code == 137
    assert run.signal is None


def test_a_value_is_returned_and_null_becomes_none() -> None:
    assert judge(RunEvidence(None, 0, None, LauncherRecord("V", b"")), Limits()).value == b""
    assert judge(RunEvidence(None, 0, None, LauncherRecord("D", b"")), Limits()).value is None


def test_the_message_is_the_exception_itself() -> None:
    assert (
        judge(RunEvidence(None, 1, None, THROWN), Limits()).message == "java.lang.IllegalStateException: no"
    )


@pytest.mark.parametrize(
    ("evidence", "expected"),
    [
        (RunEvidence(None, None, 9), True),
        (RunEvidence(None, 137, None), True),
        (RunEvidence(None, 137, None, exiting=True), False),
        (RunEvidence(None, 139, None), False),
        (RunEvidence(None, 137, None, LauncherRecord("D", b"")), True),
        (RunEvidence(None, 137, None, LauncherRecord("D", b""), exiting=True, reports_halt=True), True),
        (RunEvidence(None, 137, None, THROWN, exiting=True, reports_halt=True), True),
        (RunEvidence(None, None, 9, LauncherRecord("D", b""), exiting=True), True),
        (RunEvidence(None, 137, None, exiting=True, reports_halt=True, halted=True), False),
        (RunEvidence(None, 137, None, halted=True), False),
        (RunEvidence(None, 137, None, OOM, exiting=True, reports_halt=True), False),
        (RunEvidence(None, 137, None, exiting=True, reports_halt=True, near_cpu_limit=True), False),
        (RunEvidence(None, 137, None, exiting=True, reports_halt=True, out_of_memory=True), False),
        (RunEvidence(KillCause.WALL, 137, None), False),
        (RunEvidence(None, 137, None, out_of_memory=True), False),
        (RunEvidence(None, 137, None, near_data_limit=True), False),
        (RunEvidence(None, None, 9, near_cpu_limit=True), False),
    ],
)
def test_a_kill_is_external_only_if_no_limit_or_exit_explains_it(
    evidence: RunEvidence, expected: bool
) -> None:
    assert was_killed_externally(evidence) is expected


def test_the_output_limit_is_named_in_a_readable_unit() -> None:
    run = judge(RunEvidence(KillCause.STDOUT, 137, None), Limits(output_bytes=2 * 2**20))
    assert run.message == "standard output is longer than 2.0 MiB"


def test_an_exception_that_reads_like_an_exit_is_no_exit_and_both_encode_alike() -> None:
    exited = judge(RunEvidence(None, 1, None, exiting=True), Limits())
    thrown = judge(
        RunEvidence(None, 1, None, LauncherRecord("X", b"\x00exit code 1"), exiting=True), Limits()
    )
    assert find_own_exit_code(msgspec.structs.replace(exited, stdout=b"text")) == 1
    assert find_own_exit_code(thrown) is None
    assert find_own_exit_code(msgspec.structs.replace(exited, verdict=Verdict.TIME_LIMIT)) is None
    assert msgspec.msgpack.decode(msgspec.msgpack.encode(exited), type=Run) == thrown
