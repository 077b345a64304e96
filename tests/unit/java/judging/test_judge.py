"""Judged runs: what the program, its checker and its interactor get, and what the client gets back."""

from __future__ import annotations

import hashlib
from collections.abc import Callable
from functools import partial
from pathlib import Path
from signal import SIGKILL
from types import SimpleNamespace
from typing import Any, cast

import msgspec
import pytest

from cluster.core.events import RunProgressed
from cluster.java.compile import entry_finder
from cluster.java.execution.job_run import TRIES
from cluster.java.judging.helper_verdict import judgement_of
from cluster.java.judging.interaction import AFTER_S
from cluster.java.sandbox.sandbox import CONTROL, STDERR, STDIN, STDOUT
from cluster.java.vm.pool import AFTER_S as REFILL_S
from cluster.java.vm.process import Usage
from cluster.limits import MIB, Limits
from cluster.wire.jobs import (
    DataFile,
    Helper,
    Input,
    Job,
    Judging,
    Options,
    Outcome,
    Program,
    Run,
    Source,
    TestCase,
    Upload,
    Verdict,
)
from tests.support.runner_host import Host, Performing, entry_of_a

HELPER = Helper((Source("Check.java", "class Check {}"),), (DataFile("words.txt", b"known words"),))
SECRET = b"the right answer"


class Judged(Performing):
    """A runner whose JVMs the test scripts; a waiting one replaces each that was taken."""

    def __init__(self, directory: Path) -> None:
        super().__init__(directory)
        clock: Any = self.scene.clock
        clock.getThreadPool, clock.callFromThread = Host().getThreadPool, Host().callFromThread
        self.scene.idle = True
        self._ended = set[int]()

    def delay_threads(self) -> list[Callable[[], None]]:
        """Let work in threads wait until the test calls it; return the list of these calls."""
        waiting = list[Callable[[], None]]()
        host, clock = Host(), cast(Any, self.scene.clock)
        pool = SimpleNamespace(
            callInThreadWithCallback=lambda *work: waiting.append(
                partial(host.callInThreadWithCallback, *work)
            )
        )
        clock.getThreadPool = lambda: pool
        return waiting

    def next(self) -> int:
        """Return which JVM was given a program that has not ended."""
        for _ in range(4):
            for which in range(len(self.scene.started)):
                if which not in self._ended and self.scene.orders(which).startswith(b"t"):
                    return which
            self.scene.clock.advance(REFILL_S)
            self.refill()
        raise AssertionError("no program runs")

    def refill(self) -> None:
        """Let a JVM that starts become ready."""
        for one in (*self.java._pool._live.values(),):
            if not one.ready:
                self.scene.say(self.scene.started.index(one._jvm), b"R")

    def write(self, which: int, text: bytes, descriptor: int = STDOUT) -> None:
        self.scene.started[which].childDataReceived(descriptor, text)

    def finish(self, text: bytes = b"", error: bytes = b"", exit_code: int = 0) -> int:
        """Let the program that runs write something and end."""
        which = self.next()
        self.write(which, text)
        self.write(which, error, STDERR)
        self._ended.add(which)
        self.end(which, exitCode=exit_code)
        return which

    def given(self, which: int, descriptor: int = STDIN) -> bytes:
        """Return what a JVM got on a descriptor."""
        pipes: Any = self.scene.started[which].transport
        return bytes(pipes.written.get(descriptor, b""))


@pytest.fixture
def work(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Judged:
    monkeypatch.setattr(entry_finder, "choosing", entry_of_a)
    return Judged(tmp_path)


def _results(outcome: Outcome) -> list[tuple[str, str, float | None, float | None]]:
    return [(run.verdict.value, run.name, run.points, run.points_max) for run in outcome.runs]


def test_each_run_has_the_name_and_the_points_of_its_test(work: Judged) -> None:
    cases = (
        TestCase(b"9\n", "small", 2),
        TestCase(b"16", "big", 3),
        TestCase(None, "any"),
        TestCase(b"", "", 1),
    )
    work.run(inputs=(Input(),) * 4, judging=Judging(cases))
    work.finish(b"9")
    work.finish(b"15")
    work.finish(b"x")
    work.finish(exit_code=3)
    assert _results(work.outcome) == [
        ("ok", "small", 2, 2),
        ("wrong_answer", "big", 0, 3),
        ("ok", "any", None, None),
        ("runtime_error", "", 0, 1),
    ]
    assert (work.outcome.verdict, work.outcome.message) == (
        Verdict.WRONG_ANSWER,
        "line 1: expected 16, got 15",
    )


def test_after_the_first_run_that_is_not_right_no_other_is_begun_on_request(work: Judged) -> None:
    cases = (TestCase(b"1"), TestCase(b"2"), TestCase(b"3"))
    work.run(inputs=(Input(),) * 3, judging=Judging(cases, stop=True))
    work.finish(b"1")
    work.finish(b"1")
    assert [run.verdict for run in work.outcome.runs] == [Verdict.OK, Verdict.WRONG_ANSWER]
    assert work.outcome.verdict is Verdict.WRONG_ANSWER


def test_a_large_output_is_compared_whole_and_returned_in_part(work: Judged) -> None:
    told = list[RunProgressed]()
    work.java._on_progress = told.append
    judging = Judging((TestCase(b"12345\n" * 9999),), returned_bytes=7)
    program = Program((Source("", "class A {}"),), judging=judging)
    work.java.run(Job("0" * 32, 1, program, progress=True), 60.0).addCallback(work.outcomes.append)
    which = work.next()
    work.write(which, b"12345\n" * 9999)
    work.scene.clock.advance(1.0)
    assert [piece.data for message in told for piece in message.pieces] == [b"12345\n1"]
    work.finish(b"6")
    (run,) = work.outcome.runs
    assert (run.verdict, run.stdout, run.stdout_truncated) == (Verdict.WRONG_ANSWER, b"12345\n1", True)
    assert run.message == "line 10000: expected nothing more, got 6"


def test_expected_output_and_checker_are_never_in_the_program_s_sandbox(work: Judged) -> None:
    case = TestCase(SECRET, "t", 4)
    work.run(inputs=(Input(stdin=b"question"),), judging=Judging((case,), checker=HELPER))
    program = work.finish(b"an answer")
    checker = work.finish(b"points 0.5\nnearly", exit_code=1)
    for secret in (SECRET, b"known words"):
        assert secret not in work.given(program, CONTROL) + work.given(program)
        assert secret in work.given(checker, CONTROL)
    order = [work.given(checker, CONTROL).index(text) for text in (b"question", b"an answer", SECRET)]
    assert order == sorted(order)
    assert _results(work.outcome) == [("wrong_answer", "t", 2, 4)]
    assert work.outcome.message == "nearly"


def test_a_checker_is_not_asked_about_a_program_that_failed(work: Judged) -> None:
    work.run(judging=Judging((TestCase(points=1),), checker=HELPER))
    work.finish(exit_code=1)
    assert _results(work.outcome) == [("runtime_error", "", 0, 1)]


def _ran(code: int = 0, stdout: bytes = b"", stderr: bytes = b"", **run: Any) -> Run:
    verdict = Verdict.RUNTIME_ERROR if code else Verdict.OK
    message = f"exit code {code}" if code else ""
    return Run(
        **{"verdict": verdict, "message": message, "exit_code": code, **run}, stdout=stdout, stderr=stderr
    )


@pytest.mark.parametrize(
    ("run", "expected"),
    [
        (_ran(0), ("ok", "", 1.0)),
        (_ran(42, b"well done\nmore"), ("ok", "well done", 1.0)),
        (_ran(43, b"out", b"\nerr"), ("wrong_answer", "err", 0.0)),
        (_ran(2, b"Points: .25\nwhy"), ("wrong_answer", "why", 0.25)),
        (_ran(0, stderr=b"points 0.5\r\n"), ("ok", "", 0.5)),
        (_ran(0, b"points awarded: none"), ("ok", "points awarded: none", 1.0)),
        (_ran(0, b"points 2"), ("checker_error", "points 2", None)),
        (_ran(0, b"points nan"), ("checker_error", "points nan", None)),
        (_ran(3), ("checker_error", "exit code 3", None)),
        (_ran(1, message="java.lang.Error"), ("checker_error", "java.lang.Error", None)),
        (_ran(1, verdict=Verdict.TIME_LIMIT), ("checker_error", "failed", None)),
        (_ran(0, verdict=Verdict.EXPIRED), ("expired", "", None)),
    ],
)
def test_a_checker_says_right_or_wrong_or_has_failed(
    run: Run, expected: tuple[str, str, float | None]
) -> None:
    """An exception ends a JVM with exit code 1, as `System.exit(1)` does; only the latter means wrong."""
    found = judgement_of(run, "checker")
    verdict, message, part = expected
    assert (found.verdict.value, found.part) == (verdict, part)
    assert message in found.message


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
    cast(Any, talk.scene.started[talk.program]).usage = lambda: Usage(cpu_s=1.0)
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
    cast(Any, talk.scene.started[talk.interactor]).working = lambda: True
    talk.scene.clock.pump([5.0] * 7)
    talk.finish_one(talk.interactor, 137)
    talk.finish_one(talk.program, 137)
    assert talk.outcome.verdict is Verdict.CHECKER_ERROR
    assert "more than 30 s to answer" in talk.outcome.message


@pytest.mark.parametrize("before", [64 * 1024 - 10, 100_000])
def test_points_after_a_long_text_are_not_ignored(before: int) -> None:
    run = Run(Verdict.OK, exit_code=0, stderr=b"x" * before + b"\nPoints 0.25\n")
    assert judgement_of(run, "checker").verdict is Verdict.CHECKER_ERROR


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


def test_a_job_whose_uploads_are_not_here_runs_nothing_and_names_them(work: Judged) -> None:
    """The gateway then sends another job with their bytes, and the next ones without."""
    data = {place: f"bytes of {place}\n".encode() for place in ("stdin", "expected", "files")}
    hashes = {place: hashlib.sha256(each).hexdigest() for place, each in data.items()}
    uploads = tuple(Upload(place, sha256, name="data.txt") for place, sha256 in hashes.items())
    asked = {"uploads": uploads, "judging": Judging((TestCase(),))}
    work.run(**asked)
    assert set(work.outcome.missing) == set(hashes.values())
    assert (work.outcome.verdict, work.scene.pool.snapshot().warm_starts) == (Verdict.INTERNAL_ERROR, 0)
    for contents in (tuple(data.values()), ()):
        work.outcomes.clear()
        work.run(contents=contents, **asked)
        which = work.finish(data["expected"])
        assert work.outcome.verdict is Verdict.OK
        assert work.given(which) == data["stdin"]
        assert data["files"] in work.given(which, CONTROL)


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
    assert work.java._toolchains.doubted == [(work.java._own, True)]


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


def test_a_job_that_is_cancelled_while_its_uploads_are_read_runs_nothing(work: Judged) -> None:
    data = b"3"
    upload = Upload("stdin", hashlib.sha256(data).hexdigest())
    # The thread calls are `keep` and `hold` if the bytes come with the job, and otherwise `hold` and `read`.
    for contents, steps in (((data,), 0), ((data,), 1), ((), 0), ((), 1)):
        waiting = work.delay_threads()
        work.outcomes.clear()
        work.run(uploads=(upload,), contents=contents)
        for _ in range(steps):
            waiting.pop()()
        work.java.cancel("0" * 32)
        while waiting:
            waiting.pop()()
        assert work.outcome.verdict is Verdict.CANCELLED, (contents, steps)
    assert work.scene.pool.snapshot().warm_starts == 0


def test_a_checker_for_a_jdk_that_is_not_here_hands_the_job_back(work: Judged) -> None:
    checker = msgspec.structs.replace(HELPER, options=Options(java=21))
    work.run(judging=Judging((TestCase(),), checker=checker))
    assert work.outcomes == [None]
