"""The runner's coroutines start at the call, and a cancellation reaches whatever they wait for."""

import pytest

from twisted.internet.defer import CancelledError, Deferred

from cluster.config import JavaSettings, SandboxSettings
from cluster.java.compile import entry_finder
from cluster.java.execution import shared_runs
from cluster.java.runner import JavaRunner
from cluster.java.toolchains.generation import Generation
from cluster.java.vm.process import Jvm
from cluster.limits import MIB, Limits
from cluster.wire.jobs import (
    Helper,
    Input,
    Job,
    Judging,
    Options,
    Program,
    Sharing,
    Source,
    TestCase,
    UnitTests,
    Verdict,
)
from cluster.wire.traces import Tracing
from tests.support.deferreds import assert_no_result, failure_result_of
from tests.support.engine.judged_runs import HELPER, Judged
from tests.support.engine.runner_host import Host, entry_of_a

JOB = "0" * 32
TESTS = (Source("ATest.java", "class ATest {}"),)


@pytest.fixture
def work(tmp_path, monkeypatch):
    monkeypatch.setattr(entry_finder, "choosing", entry_of_a)
    work = Judged(tmp_path)
    work.killed = set()
    monkeypatch.setattr(Jvm, "kill", lambda jvm: jvm.alive and work.killed.add(work.scene.started.index(jvm)))
    return work


def cancel_and_reap(work):
    """Cancel the job, which must end only with the one JVM that this kills; return that JVM's number."""
    work.java.cancel(JOB)
    (killed,) = work.killed
    assert work.outcomes == []
    work.end(killed, exitCode=137)
    assert work.outcome.verdict is Verdict.CANCELLED
    assert work.java.snapshot().running == 0
    return killed


@pytest.mark.parametrize(
    "program",
    [
        {},
        {"unit_tests": UnitTests(TESTS)},
        {"unit_tests": UnitTests(TESTS, variants=((), ()))},
        {"options": Options(trace=Tracing())},
    ],
    ids=["inputs", "unit_tests", "variants", "trace"],
)
def test_cancelling_a_job_cancels_its_compilation_and_takes_no_jvm(work, program):
    cancelled = []
    work.java._generations.current.own.is_tracer_tested = True
    work.compiled.compile = lambda *_: Deferred(cancelled.append)
    work.run(**program)
    work.java.cancel(JOB)
    assert len(cancelled) == 1
    assert work.outcome.verdict is Verdict.CANCELLED
    assert work.scene.pool.snapshot().warm_starts == 0
    assert work.java._generations.current.jobs == 0


def test_cancelling_a_job_kills_its_checker(work):
    work.run(judging=Judging((TestCase(),), checker=HELPER))
    work.finish()
    checker = work.next()
    assert cancel_and_reap(work) == checker


def test_cancelling_a_job_kills_an_interactor_whose_jvm_still_starts(work):
    interactor = Helper(HELPER.sources, options=Options(stack_bytes=64 * MIB))
    work.run(judging=Judging((TestCase(),), interactor=interactor))
    assert cancel_and_reap(work) == 2
    assert work.scene.pool.snapshot().warm_starts == 0


def test_cancelling_a_job_kills_its_shared_jvm_and_takes_no_other(work, monkeypatch):
    def return_at_once(result):
        yield
        return result

    monkeypatch.setattr(shared_runs, "find_obstacle", lambda _classes: return_at_once(b""))
    monkeypatch.setattr(shared_runs, "add_guards", return_at_once)
    work.run(inputs=(Input(),) * 8, judging=Judging((TestCase(),) * 8), sharing=Sharing.ON)
    shared = work.taken()
    assert not work.scene.orders(shared).startswith(b"t"), "that is the order of a JVM for one run"
    assert cancel_and_reap(work) == shared
    assert work.scene.pool.snapshot().warm_starts == 1


def test_cancelling_an_interactive_job_kills_its_jvm_and_ends_its_sampling(work):
    job = Job(JOB, 1, Program((Source("", "class A {}"),)), interactive=True)
    work.java.run(job, 60.0).addCallback(work.outcomes.append)
    assert len(work.java.dialogues._runs) == 1
    assert cancel_and_reap(work) == work.taken()
    assert not work.java.dialogues._runs


@pytest.mark.parametrize("awaited", ["jdk", "junit"])
def test_cancelling_a_job_ends_its_wait_for_a_preparation(work, awaited):
    class Archives:
        def wait(self):
            return waiter

    cancelled = []
    waiter = Deferred(cancelled.append)
    toolchains = work.java._generations.current.toolchains
    toolchains.find_lazy = lambda _program: 25 if awaited == "jdk" else 0
    toolchains.prepare_lazy = lambda _release: waiter
    toolchains.find_pending_archives = lambda _program: Archives()
    work.run()
    work.java.cancel(JOB)
    assert cancelled == [waiter]
    assert work.outcome.verdict is Verdict.CANCELLED
    assert work.java._awaiting_jdk == {}


@pytest.mark.parametrize("step", ["find_lazy", "start_compilers"])
def test_a_job_that_can_return_does_not_wait_for_its_jdk(work, step):
    toolchains = work.java._generations.current.toolchains
    setattr(toolchains, step, lambda _program: 25)
    toolchains.prepare_lazy = lambda _release: Deferred()
    result = work.java.run(Job(JOB, 1, Program(()), can_return=True), 60.0).result
    assert result.preparing
    assert result.message.startswith("Java 25 is being prepared")
    assert work.java._awaiting_jdk == {}


def test_cancelling_the_start_of_a_runner_reaches_the_step_that_it_waits_for(tmp_path, monkeypatch):
    cancelled = []
    monkeypatch.setattr(Generation, "prepare", lambda *_: Deferred(cancelled.append))
    sandbox = SandboxSettings(mode="none")
    started = JavaRunner(Host(), JavaSettings(), sandbox, tmp_path, 1, Limits(), lambda _slots: None).start()
    assert_no_result(started)
    started.cancel()
    assert len(cancelled) == 1
    failure_result_of(started, CancelledError)
