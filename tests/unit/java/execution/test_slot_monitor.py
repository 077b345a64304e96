"""A worker measures its jobs' running time and memory for express slots (T1, T5, T6, T10)."""

from __future__ import annotations

import os
from types import SimpleNamespace

import pytest

from twisted.internet.defer import Deferred
from twisted.internet.task import Clock

from cluster.core.events import QuantumEnded, RunsOversized, YieldOffered
from cluster.core.shared.time_ledger import Loss
from cluster.java.dialogues.probes import Footprint
from cluster.java.execution.run_meter import RunMeter
from cluster.java.execution.slot_monitor import YIELDED_BYTES_PER_SLOT, SlotMonitor
from cluster.java.vm.starvation import WaitBudget
from cluster.limits import MIB, Limits
from tests.support.engine.starved_host import Host


class SteadyJvm:
    """Uses this many cores, and stands for its `OneShot` too."""

    alive = True
    confined = False
    pid = os.getpid()

    def __init__(self, clock, cores, *, is_runnable=True, has_program=True):
        self.jvm = self
        self.has_program = has_program
        self.cpu_s = lambda: cores * clock.seconds()
        self.has_runnable_thread = lambda: is_runnable


class Worker:
    def __init__(self, quantum_s=1.0):
        self.clock = Clock()
        self.events = []
        self.monitor = SlotMonitor(self.clock, 1, Limits(), quantum_s, self.events.append)

    def start(self, job, memory_mib=30, threads=20):
        work = SimpleNamespace(meter=RunMeter(), budget=WaitBudget(), limits=Limits(), cancelled=False)
        work.meter.measure_footprints = lambda: [Footprint(memory_mib * MIB, threads)]
        self.monitor.add(job, work)
        return work

    def advance(self, seconds):
        self.clock.pump([0.1] * round(10 * seconds))


@pytest.mark.parametrize(
    ("cores", "is_runnable", "long_after_s"),
    [(1, True, 1), (4, True, 1), (0.25, True, 4), (0, False, 1)],
    ids=["loop", "parallel loops", "starved loop", "sleep"],
)
def test_t1_a_job_is_reported_once_when_it_has_run_for_a_quantum(cores, is_runnable, long_after_s):
    worker = Worker()
    worker.start("a").meter.add(SteadyJvm(worker.clock, cores, is_runnable=is_runnable))
    worker.advance(long_after_s - 0.2)
    assert worker.events == []
    worker.advance(0.6)
    assert worker.events == [QuantumEnded("a")]


def test_t11_a_job_that_has_yielded_waits_for_its_turn_and_crowds_no_other():
    worker = Worker()
    worker.start("a")
    turn = Deferred.fromCoroutine(worker.monitor.yield_slot("a", 1))
    assert worker.events == [YieldOffered("a")]
    assert not worker.start("b").budget.is_crowded
    assert not turn.called
    worker.monitor.resume("a")
    assert turn.called


def test_t11_a_job_keeps_its_slot_while_the_yielded_jobs_hold_too_much_memory():
    worker = Worker()

    def has_yielded(job):
        worker.start(job)
        return not Deferred.fromCoroutine(worker.monitor.yield_slot(job, YIELDED_BYTES_PER_SLOT // 2)).called

    assert [has_yielded(job) for job in "abc"] == [True, True, False]
    worker.monitor.resume("a")
    assert has_yielded("d")


def test_t11_without_a_quantum_no_job_yields():
    worker = Worker(quantum_s=0)
    worker.start("a")
    assert Deferred.fromCoroutine(worker.monitor.yield_slot("a", 1)).called
    assert worker.events == []


def test_t1_compilation_and_the_start_of_a_jvm_do_not_count():
    worker = Worker()
    work = worker.start("a")
    worker.advance(5)
    work.meter.add(SteadyJvm(worker.clock, 1, has_program=False))
    worker.advance(5)
    assert worker.events == []


@pytest.mark.parametrize("has_program", [False, True])
def test_t10_a_jvm_has_no_footprint_while_its_sandbox_is_built(has_program):
    meter = RunMeter()
    meter.add(SteadyJvm(Clock(), 1, has_program=has_program))
    assert bool(meter.measure_footprints()) is has_program


def test_t1_many_jvms_that_no_sample_sees_make_a_job_long():
    worker = Worker()
    work = worker.start("a")
    for _ in range(60):
        jvm = SteadyJvm(worker.clock, 1)
        work.meter.add(jvm)
        jvm.alive = False
    worker.advance(0.1)
    assert worker.events == [QuantumEnded("a")]


def test_t1_nothing_is_sampled_without_a_quantum_or_a_job():
    disabled, idle = Worker(quantum_s=0), Worker()
    disabled.start("a")
    idle.start("a")
    idle.monitor.remove("a")
    assert disabled.clock.getDelayedCalls() == idle.clock.getDelayedCalls() == []


def test_t6_jobs_are_crowded_once_they_outnumber_the_slots():
    worker = Worker()
    first = worker.start("a")
    assert not first.budget.is_crowded
    assert worker.start("b").budget.is_crowded
    assert first.budget.is_crowded


@pytest.mark.parametrize(
    ("memory_mib", "threads", "is_oversized"), [(210, 20, False), (300, 20, True), (30, 1000, True)]
)
def test_t10_runs_may_hold_together_what_the_ordinary_slots_may(memory_mib, threads, is_oversized):
    worker = Worker()
    worker.start("a", 200, 200)
    worker.start("b", memory_mib, threads)
    worker.advance(0.1)
    assert worker.events == [RunsOversized(("b", "a"))] * is_oversized


@pytest.mark.parametrize(("delay_s", "ends_s"), [(0, 1), (0.5, 1.5), (9, 2)])
def test_t5_a_delay_postpones_the_deadline_of_a_run_but_not_its_limit(delay_s, ends_s):
    host = Host(remaining_s=1)
    host.budget.book(Loss.CROWDING, delay_s)
    host.sleep(5)
    assert host.clock.seconds() == pytest.approx(ends_s, abs=0.11)


@pytest.mark.parametrize(("delay_s", "is_starved"), [(0, True), (20, False)])
def test_t5_a_loop_beside_express_runs_gets_its_verdict_on_a_tenth_of_a_cpu(delay_s, is_starved):
    host = Host()
    host.budget.book(Loss.CROWDING, delay_s)
    host.compute(30, share=0.1)
    assert host.jvm.kills
    assert bool(host.one_shot.wall.starvation) is is_starved
