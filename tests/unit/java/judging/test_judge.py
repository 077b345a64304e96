"""Judged runs: what the program and its checker get, and what the client gets back."""

from __future__ import annotations

import hashlib
from pathlib import Path
from types import SimpleNamespace
from typing import Any, cast

import msgspec
import pytest

from cluster.core.events import RunProgressed
from cluster.java.compile import entry_finder
from cluster.java.judging.judge import Judge
from cluster.java.sandbox.sandbox import CONTROL
from cluster.wire.jobs import (
    Compilation,
    Input,
    Job,
    JobResult,
    Judging,
    Options,
    Program,
    Source,
    TestCase,
    Upload,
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


@pytest.mark.parametrize("role", ["checker", "interactor"])
@pytest.mark.parametrize("program_varies", [False, True])
@pytest.mark.parametrize("helper_varies", [False, True])
def test_c2_helper_counts_like_the_program(role: str, program_varies: bool, helper_varies: bool) -> None:
    helper: Any = SimpleNamespace(program=SimpleNamespace(compilation=Compilation(varies=helper_varies)))
    judge = Judge(cast(Any, None), Judging(()), sources=(), **{role: helper})
    assert judge.mark(Compilation(varies=program_varies)).varies is (program_varies or helper_varies)
