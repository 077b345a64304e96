"""One job on fake JVMs: its limits, its inputs, and when it is handed back."""

from __future__ import annotations

import signal
from pathlib import Path
from types import SimpleNamespace

import pytest

from twisted.internet.defer import Deferred
from twisted.internet.task import Clock

from cluster.core.shared.time_ledger import Loss
from cluster.java.compile import entry_finder
from cluster.java.compile.compiler_process import NoResponse
from cluster.java.compile.entry_point import choosing
from cluster.java.execution.job_run import TRIES, JobContext, JobRun
from cluster.java.vm.process import Jvm
from cluster.java.vm.starvation import Accounting, ThreadTimes, Timing
from cluster.limits import MIB, Limits
from cluster.wire.jobs import HostFault, Input, Job, JobResult, Options, Program, Source, Verdict
from tests.support.engine.pool_scene import Scene
from tests.support.engine.runner_host import Compiled, Performing, entry_of_a, started
from tests.support.engine.runner_jobs import class_without_entry


@pytest.fixture
def work(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Performing:
    """Return a runner for which every program's entry point is `run` of a class `A`."""
    monkeypatch.setattr(entry_finder, "choosing", entry_of_a)
    return Performing(tmp_path)


def test_a_job_is_handed_back_if_none_of_its_jvms_starts(work: Performing) -> None:
    """An answer at once would draw more jobs to this node (W10, decision 9).

    The waiting JVMs do not show whether one of another shape can start.
    """
    work.run(limits=Limits(memory_bytes=64 * MIB))
    for number in range(TRIES):
        assert work.outcomes == []
        work.end(2 + number, exitCode=1)
    assert work.scene.pool.trouble == ""
    assert work.outcomes == [None]
    assert work.java._generations.current.toolchains.doubted == [(work.java._generations.current.own, True)]


def test_a_program_for_a_jdk_that_is_not_here_is_handed_back(work: Performing) -> None:
    work.run(options=Options(java=21))
    assert work.outcomes == [None]
    assert work.scene.pool.snapshot().warm_starts == 0


def test_a_program_that_no_compiler_takes_is_handed_back(work: Performing) -> None:
    work.compiled.answer = NoResponse.UNAVAILABLE
    work.run()
    assert work.outcomes == [None]
    assert work.java._generations.current.toolchains.doubted == [(work.java._generations.current.own, False)]


def test_the_result_names_the_jdk_that_ran(work: Performing) -> None:
    work.run()
    work.end(work.taken(), exitCode=0)
    assert work.outcome.compilation is not None
    assert work.outcome.compilation.java == "17.0.1"


def test_a_program_that_asks_for_another_stack_gets_a_jvm_with_it(work: Performing) -> None:
    work.run(options=Options(stack_bytes=2**40))
    assert work.scene.pool.snapshot().cold_starts == 1
    assert f"-Xss{Limits().memory_bytes}" in work.scene.flags[-1], "at most the highest memory"


def test_a_killed_program_runs_again_in_a_newly_started_jvm(
    work: Performing,
) -> None:
    """Whatever kills one JVM may kill the waiting ones as well, and their ends are reported later."""
    work.run()
    first = work.taken()
    for which in (first, 1 - first):
        work.end(which, signal=signal.SIGKILL)
    assert work.outcomes == []
    assert len(work.scene.started) == 3
    work.scene.say(2, b"R")
    assert work.scene.orders(2)
    work.end(2, exitCode=0)
    assert work.outcome.verdict is Verdict.OK
    assert work.java.snapshot().struck == 1


@pytest.mark.exhaustive
def test_many_classes_are_searched_once_and_without_blocking_the_reactor(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """A leader that examines 2,000 classes in one turn of the reactor loses its lease."""
    scene = Scene()
    looks = list[str]()
    scene.full()
    names = [f"C{number}" for number in range(2000)]
    java = started(scene, tmp_path, Compiled({name: class_without_entry(name) for name in names}))

    def counted(classes, search, files, beside):
        looks.append(search.wanted)
        return choosing(classes, search, files, beside)

    monkeypatch.setattr(entry_finder, "choosing", counted)

    def outcomes(number: int, main_class: str = "") -> list[JobResult | None]:
        found = list[JobResult | None]()
        program = Program((Source("", "class A {}"),), main_class=main_class)
        java.run(Job(f"{number:032x}", 1, program), 60.0).addCallback(found.append)
        return found

    first = outcomes(1)
    other = outcomes(2, "C7")
    assert first == [], "others have their turn first"
    assert other == [], "others have their turn first"
    scene.clock.pump([0.0] * 10_000)
    for outcome in (*first, *other, *outcomes(3), *outcomes(4, "C7")):
        assert outcome is not None
        assert outcome.verdict is Verdict.COMPILE_ERROR
        assert "entry point" in outcome.message
    assert looks == ["", "C7"]


def test_a_jobs_limits_are_capped_by_its_worker(work: Performing) -> None:
    """The gateway checks limits by its own configuration, which may allow more than this node's."""
    greedy = Limits(wall_s=1e6, memory_bytes=2**40, processes=10**5, tmp_bytes=2**40)
    work.run(1e7, limits=greedy)
    assert work.scene.pool.snapshot().cold_starts == 0, "of another shape than the node's own most"
    work.scene.clock.advance(Limits().wall_s)
    work.end(work.taken(), exitCode=137)
    assert work.outcome.verdict is Verdict.TIME_LIMIT
    assert work.outcome.runs[0].detail == "wall"


def test_an_expired_job_runs_no_further_input(work: Performing) -> None:
    """After the deadline, the outcome contains no runs for inputs that were not run."""
    work.run(1.0, inputs=(Input(), Input(), Input()))
    work.scene.clock.advance(1.0)
    work.end(work.taken(), exitCode=137)
    assert [run.verdict for run in work.outcome.runs] == [Verdict.EXPIRED]


def test_an_expired_job_returns_its_finished_runs(work: Performing) -> None:
    """The verdict is that of the job, not that of a run before, as the other inputs were not run."""
    work.run(1.0, inputs=(Input(),) * 3)
    first = work.taken()
    work.end(first, exitCode=3)
    work.scene.clock.advance(1.0)
    work.end(1 - first, exitCode=137)
    assert [run.verdict for run in work.outcome.runs] == [Verdict.RUNTIME_ERROR, Verdict.EXPIRED]
    assert work.outcome.verdict is Verdict.EXPIRED
    assert work.outcome.message == "stopped at the job's deadline after 1 of 3 runs"


def test_a_cancelled_job_gets_no_further_jvm(work: Performing) -> None:
    """The JVM, broken before it had the program, is still dying when the cancellation arrives (W9)."""
    work.run(limits=Limits(memory_bytes=64 * MIB))
    work.scene.say(2, b"?")
    work.java.cancel("0" * 32)
    work.end(2, exitCode=137)
    assert len(work.outcomes) == 1
    assert work.scene.pool.snapshot().cold_starts == 1


def _starve(monkeypatch: pytest.MonkeyPatch, work: Performing) -> None:
    """Let each JVM have a thread that waits for a CPU all the time."""

    def read_accounting(_jvm: Jvm) -> Accounting:
        return Accounting(0.0, {1: ThreadTimes(0.0, work.scene.clock.seconds(), 0)})

    monkeypatch.setattr(Jvm, "read_accounting", read_accounting)


@pytest.mark.parametrize(("wall_s", "subject"), [(2, "the program"), (10, "the job")])
def test_a_starved_job_has_a_host_fault_and_no_runs(
    work: Performing, monkeypatch: pytest.MonkeyPatch, wall_s: float, subject: str
) -> None:
    _starve(monkeypatch, work)
    work.run(8.0, limits=Limits(wall_s=wall_s), inputs=(Input(), Input()))
    running = work.taken()
    work.scene.clock.pump([0.1] * 81)
    work.end(running, signal=signal.SIGKILL)
    assert work.outcome.verdict is Verdict.INTERNAL_ERROR
    assert work.outcome.host_fault == HostFault.STARVED
    assert f"{subject} waited for a CPU" in work.outcome.message
    assert not work.outcome.runs


def test_a_starved_compilation_is_a_host_fault(work: Performing) -> None:
    work.compiled.answer = Timing(20.0, 19.0)
    work.run()
    assert work.outcome.host_fault == HostFault.STARVED


def test_t12_a_yield_postpones_the_deadline_but_hides_no_starvation():
    clock = Clock()

    async def wait_for_turn(_job, _size):
        clock.advance(600)
        job_run.budget.book(Loss.YIELD, 600)

    toolchains = SimpleNamespace(choose=lambda _java: object())
    pool = SimpleNamespace(begin=lambda: None, end=lambda: None)
    context = JobContext(clock, Limits(), toolchains, pool, None, None, yield_slot=wait_for_turn)
    job_run = JobRun(context, Job("a", 1, Program(sources=())), 60, None)
    spare_s = job_run.budget.spare_s
    assert Deferred.fromCoroutine(job_run.yield_slot(JobResult(Verdict.OK))).result is None
    assert (job_run.remaining_s, job_run.budget.spare_s) == (60, spare_s)
    job_run.budget.book(Loss.CPU_WAIT, 45)
    assert job_run.attribute_starvation(JobResult(Verdict.EXPIRED)).host_fault == HostFault.STARVED
