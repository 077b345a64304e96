"""A program and its interactor: what each reads, whose time counts, and which is to blame."""

from __future__ import annotations

from pathlib import Path
from signal import SIGKILL
from typing import Any, cast

import msgspec
import pytest

from cluster.java.compile import entry_finder
from cluster.java.execution.job_run import TRIES
from cluster.java.judging.interaction import AFTER_S
from cluster.java.sandbox.sandbox import CONTROL, STDERR
from cluster.java.vm.process import Jvm, ProcessUsage
from cluster.java.vm.starvation import Accounting, ThreadTimes
from cluster.limits import MIB, Limits
from cluster.wire.jobs import (
    HostFault,
    Input,
    JobResult,
    Judging,
    Options,
    TestCase,
    Verdict,
)
from tests.support.engine.judged_runs import HELPER, SECRET, Judged
from tests.support.engine.runner_host import entry_of_a


@pytest.fixture
def work(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Judged:
    monkeypatch.setattr(entry_finder, "choosing", entry_of_a)
    return Judged(tmp_path)


def _results(outcome: JobResult) -> list[tuple[str, str, float | None, float | None]]:
    return [(run.verdict.value, run.name, run.points, run.points_max) for run in outcome.runs]


class Talk(Judged):
    """A program and its interactor, both running, by the numbers of their JVMs."""

    def begin(self) -> None:
        cases = (TestCase(SECRET, "t", 1),)
        self.run(
            inputs=(Input(stdin=b"secret"),),
            judging=Judging(cases, interactor=HELPER),
            limits=Limits(wall_s=5),
        )
        running = [which for which in range(2) if self.scene.orders(which)]
        self.interactor = next(which for which in running if SECRET in self.given(which, CONTROL))
        (self.program,) = set(running) - {self.interactor}

    def finish_one(self, which: int, exit_code: int = 0, error: bytes = b"") -> None:
        self.write(which, error, STDERR)
        self.end(which, exitCode=exit_code)


@pytest.fixture
def talk(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Talk:
    monkeypatch.setattr(entry_finder, "choosing", entry_of_a)
    talk = Talk(tmp_path)
    talk.begin()
    return talk


def test_what_one_side_writes_the_other_reads(talk: Talk) -> None:
    talk.write(talk.program, b"is it 5?\n")
    talk.write(talk.interactor, b"no\n")
    talk.write(talk.program, b"for people", STDERR)
    talk.write(talk.program, b"is it 6?\n")
    assert talk.given(talk.interactor) == b"is it 5?\nis it 6?\n"
    assert talk.given(talk.program) == b"no\n"
    talk.finish_one(talk.program)
    assert talk.outcomes == [], "the interactor still decides"
    talk.finish_one(talk.interactor, error=b"two questions")
    assert _results(talk.outcome) == [("ok", "t", 1, 1)]
    assert talk.outcome.runs[0].message == "two questions"


@pytest.mark.parametrize(
    ("ends", "verdict"),
    [
        ("interactor 1, program 137", "wrong_answer"),
        ("interactor 9, program 137", "checker_error"),
        ("program 1, interactor 137", "runtime_error"),
        ("program 0, interactor 1", "wrong_answer"),
        ("program 0, interactor 9", "checker_error"),
        ("interactor 0, program 1", "runtime_error"),
    ],
)
def test_whoever_fails_first_is_to_blame(talk: Talk, ends: str, verdict: str) -> None:
    for end in ends.split(", "):
        side, code = end.split()
        talk.finish_one(getattr(talk, side), int(code))
    assert talk.outcome.verdict.value == verdict


def test_two_sides_that_wait_for_each_other_are_the_program_s_fault(talk: Talk) -> None:
    talk.scene.clock.advance(5.0)
    talk.finish_one(talk.program, 137)
    talk.finish_one(talk.interactor, 137)
    assert talk.outcome.verdict is Verdict.TIME_LIMIT
    assert "flush" in talk.outcome.message


def test_a_program_that_computed_on_a_busy_host_did_not_wait_for_its_interactor(talk: Talk) -> None:
    cast(Any, talk.scene.started[talk.program]).usage = lambda: ProcessUsage(cpu_s=1.0)
    talk.scene.clock.advance(5.0)
    talk.finish_one(talk.program, 137)
    talk.finish_one(talk.interactor, 137)
    assert talk.outcome.message == "ran longer than 5 s"


def test_the_turns_of_the_interactor_are_not_charged_to_the_program(talk: Talk) -> None:
    for _ in range(4):
        talk.scene.clock.advance(0.5)
        talk.write(talk.program, b"?")
        talk.scene.clock.advance(2.0)
        talk.write(talk.interactor, b"!")
    talk.finish_one(talk.program)
    talk.finish_one(talk.interactor)
    assert (talk.outcome.verdict, talk.outcome.runs[0].wall_s) == (Verdict.OK, 2.0)


def test_an_interactor_that_never_answers_is_to_blame(talk: Talk) -> None:
    cast(Any, talk.scene.started[talk.interactor]).is_working = lambda: True
    talk.scene.clock.pump([5.0] * 7)
    talk.finish_one(talk.interactor, 137)
    talk.finish_one(talk.program, 137)
    assert talk.outcome.verdict is Verdict.CHECKER_ERROR
    assert "more than 30 s to answer" in talk.outcome.message


def test_an_interactor_that_does_not_end_is_ended(talk: Talk) -> None:
    talk.finish_one(talk.program)
    talk.scene.clock.advance(AFTER_S)
    talk.finish_one(talk.interactor, 137)
    assert talk.outcome.verdict is Verdict.CHECKER_ERROR
    assert "after the program" in talk.outcome.message


def test_a_cancelled_conversation_ends_on_both_sides(talk: Talk) -> None:
    talk.java.cancel("0" * 32)
    talk.finish_one(talk.program, 137)
    talk.finish_one(talk.interactor, 137)
    assert talk.outcome.verdict is Verdict.CANCELLED


def test_the_start_of_the_interactor_s_jvm_is_not_the_program_s_time(work: Judged) -> None:
    helper = msgspec.structs.replace(HELPER, options=Options(stack_bytes=64 * MIB))
    work.run(judging=Judging((TestCase(),), interactor=helper))
    assert [bool(work.scene.orders(which)) for which in range(3)] == [False] * 3
    work.scene.say(2, b"R")
    assert sum(bool(work.scene.orders(which)) for which in range(2)) == 1


def test_an_interactor_whose_jvm_does_not_start_is_tried_again_and_then_the_job_is_handed_back(
    work: Judged,
) -> None:
    helper = msgspec.structs.replace(HELPER, options=Options(stack_bytes=64 * MIB))
    work.run(judging=Judging((TestCase(),), interactor=helper))
    for number in range(TRIES):
        assert work.outcomes == []
        work.end(2 + number, exitCode=1)
    assert work.outcomes == [None]
    assert work.java._generations.current.toolchains.doubted == [(work.java._generations.current.own, True)]


def test_a_conversation_begins_anew_if_one_side_was_killed_by_somebody_else(talk: Talk) -> None:
    talk.end(talk.program, signal=SIGKILL)
    talk.finish_one(talk.interactor, 137)
    assert talk.outcomes == []
    for which in (2, 3):
        talk.scene.say(which, b"R")
        assert talk.scene.orders(which)
    talk.finish_one(3)
    talk.finish_one(2)
    assert talk.outcome.verdict is Verdict.OK
    assert talk.java.snapshot().struck == 1


def test_an_interactor_that_is_late_because_it_waits_for_a_cpu_is_a_host_fault(
    talk: Talk, monkeypatch: pytest.MonkeyPatch
) -> None:
    clock = talk.scene.clock
    monkeypatch.setattr(
        Jvm, "read_accounting", lambda _jvm: Accounting(0, {1: ThreadTimes(0, clock.seconds())})
    )
    talk.finish_one(talk.program)
    clock.pump([0.1] * round(10 * AFTER_S + 1))
    talk.finish_one(talk.interactor, 137)
    assert talk.outcome.host_fault == HostFault.STARVED
    assert "the interactor waited for a CPU" in talk.outcome.message
