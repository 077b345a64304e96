"""Workers on one host count each other's runs, and leave a CPU to a run that they have starved (T6)."""

from __future__ import annotations

import random

import attrs
import pytest

from twisted.internet.defer import Deferred
from twisted.internet.task import Clock

from cluster.core.shared.time_ledger import Loss
from cluster.host_resources import SHARED_CPUS
from cluster.java.execution import input_runs
from cluster.java.execution.host_counts import ROWS, Count, HostCounts
from cluster.java.execution.job_run import JobStarved
from cluster.java.execution.shared_cpus import SharedCpus, open_host_counts
from cluster.java.vm.starvation import WaitBudget
from cluster.wire.jobs import HostFault, Job, JobResult, Program, Source, Verdict
from tests.support.engine.runner_host import Performing

CPUS = 2
JOB = Job("0" * 32, 1, Program((Source("", "class A {}"),)), progress=True)
OK = JobResult(Verdict.OK)


@attrs.define(eq=False)
class Work:
    job_id: str = JOB.id
    repeats: int = 0
    dialogue: object = None
    cancelled: bool = False
    had_neighbours: bool = False
    remaining_s: float = 60.0
    budget: WaitBudget = attrs.Factory(WaitBudget)


@pytest.fixture
def open_counts(tmp_path):
    opened = []

    def open_row(row):
        opened.append(HostCounts(tmp_path, row))
        return opened[-1]

    yield open_row
    for counts in opened:
        counts.close()


class Host:
    """Two workers."""

    def __init__(self, open_counts):
        self.clock = Clock()
        self.delays = []
        self.workers = [SharedCpus(self.clock, CPUS, open_counts(row), self.delays.append) for row in (1, 2)]
        self.running = []

    def start(self, worker, **fields):
        work = Work(**fields)
        entered = Deferred.fromCoroutine(self.workers[worker].enter(work))
        entered.addCallback(lambda _: self.running.append(work))
        return work

    def end(self, worker, work):
        self.workers[worker].remove(work)
        self.running.remove(work)
        self.advance(0.2)

    def advance(self, seconds):
        self.clock.pump([0.1] * round(10 * seconds))


@pytest.fixture
def host(open_counts):
    return Host(open_counts)


def test_each_worker_reads_the_sum_of_the_others_counts(open_counts):
    generator = random.Random(1)
    workers = [open_counts(row) for row in (7, 0, ROWS - 1, 8, 3)]
    published = {(worker, table): 0 for worker in workers for table in Count}
    for _ in range(300):
        worker, table = generator.choice(list(published))
        published[worker, table] = generator.randrange(4)
        worker.publish(table, published[worker, table])
        reader, table = generator.choice(list(published))
        others = [published[other, table] for other in workers if other is not reader]
        assert reader.sum_others(table) == sum(others)


def test_the_counts_of_an_ended_worker_are_gone(tmp_path, open_counts):
    ended = HostCounts(tmp_path, 1)
    ended.publish(Count.RUNNING_REPEATS, 1)
    ended.close()
    assert open_counts(2).sum_others(Count.RUNNING_REPEATS) == 0


@pytest.mark.parametrize("directory", ["", "missing"])
def test_a_worker_without_a_usable_directory_has_no_neighbours(monkeypatch, tmp_path, directory):
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv(SHARED_CPUS, directory)
    assert open_host_counts() is None


def test_workers_with_the_same_process_id_count_each_other(monkeypatch, tmp_path):
    """Each container of Compose numbers its processes from 1."""
    monkeypatch.setenv(SHARED_CPUS, str(tmp_path))
    workers = [open_host_counts() for _ in range(3)]
    for worker in workers:
        worker.publish(Count.RUNS, 2)
    assert [worker.sum_others(Count.RUNS) for worker in workers] == [4, 4, 4]
    for worker in workers:
        worker.close()


def test_runs_are_crowded_once_the_host_has_more_than_cpus(host):
    works = [host.start(0), host.start(1)]
    host.advance(1)
    assert not any(work.budget.is_crowded for work in works)
    assert host.delays == []
    works.append(host.start(1))
    host.advance(0.1)
    assert host.running == works
    assert all(work.budget.is_crowded and work.had_neighbours for work in works)
    assert [delay.seconds for delay in host.delays] == [0.1] * 3


def test_a_workers_own_runs_are_no_neighbours(host):
    works = [host.start(0) for _ in range(2 * CPUS)]
    host.advance(1)
    assert not any(work.had_neighbours for work in works)


def test_a_repeat_gets_the_next_free_cpu_and_keeps_it(host):
    first, second = host.start(0), host.start(0)
    repeat = host.start(1, repeats=1)
    later, last = host.start(0), host.start(1)
    host.advance(1)
    assert host.running == [first, second]
    host.end(0, first)
    assert host.running == [second, repeat]
    host.end(0, second)
    assert host.running == [repeat, later]
    host.start(1, dialogue=object())
    assert len(host.running) == 3
    host.end(1, repeat)
    assert last in host.running


@pytest.mark.parametrize("repeats", [0, 1])
def test_a_run_waits_for_at_most_a_third_of_its_time(host, repeats):
    for _ in range(CPUS):
        host.start(0, repeats=1)
    work = host.start(1, repeats=repeats)
    host.advance(19.8)
    assert work not in host.running
    host.advance(0.4)
    assert work in host.running
    assert work.budget[Loss.CPU_WAIT] == pytest.approx(20, abs=0.2)


def test_an_idle_worker_has_no_timer_and_no_count(host, open_counts):
    host.end(0, host.start(0, repeats=1))
    assert host.clock.getDelayedCalls() == []
    assert [open_counts(3).sum_others(table) for table in Count] == [0, 0, 0]


class Worker:
    """A runner whose runs the test ends, beside a neighbour with this many runs."""

    def __init__(self, tmp_path, monkeypatch, open_counts, runs):
        performing = Performing(tmp_path)
        self.clock = performing.scene.clock
        self.java = performing.java
        self.delays = []
        self.java._shared_cpus = SharedCpus(self.clock, CPUS, open_counts(1), self.delays.append)
        self.neighbour = open_counts(2)
        self.neighbour.publish(Count.RUNS, runs)
        self.works = []
        self.ends = []
        self.outcomes = []
        monkeypatch.setattr(input_runs, "perform", self.perform)
        self.java.run(JOB, 60.0).addCallback(self.outcomes.append)

    async def perform(self, work):
        self.works.append(work)
        self.ends.append(Deferred())
        return await self.ends[-1]

    def starve(self, after_s=1):
        self.clock.pump([0.1] * round(10 * after_s))
        self.ends[-1].errback(JobStarved("starved"))

    def free_cpus(self):
        self.neighbour.publish(Count.RUNS, 0)
        self.clock.advance(0.1)


@pytest.fixture
def start_worker(tmp_path, monkeypatch, open_counts):
    return lambda runs: Worker(tmp_path, monkeypatch, open_counts, runs)


def test_a_job_that_neighbours_have_starved_runs_again_without_live_output(start_worker):
    worker = start_worker(CPUS)
    worker.starve()
    assert len(worker.works) == 1
    worker.free_cpus()
    worker.ends[-1].callback(OK)
    assert worker.outcomes == [OK]
    assert [work.progress is None for work in worker.works] == [False, True]


@pytest.mark.parametrize(("runs", "after_s"), [(CPUS - 1, 1), (CPUS, 45)], ids=["other load", "no time"])
def test_a_starved_job_goes_to_the_leader_if_no_repeat_would_help(start_worker, runs, after_s):
    worker = start_worker(runs)
    worker.starve(after_s)
    assert [outcome.host_fault for outcome in worker.outcomes] == [HostFault.STARVED]


def test_a_crowded_job_that_was_not_starved_keeps_its_verdict(start_worker):
    worker = start_worker(CPUS)
    worker.ends[-1].callback(JobResult(Verdict.TIME_LIMIT))
    assert worker.outcomes == [JobResult(Verdict.TIME_LIMIT)]


def test_the_deadline_of_a_repeat_grows_by_the_first_run_and_the_wait(start_worker):
    worker = start_worker(CPUS)
    worker.starve(after_s=3)
    worker.clock.pump([0.1] * 20)
    crowded_s, first_run_s, wait_s = 3, 3, 2
    delay_s = sum(delay.seconds for delay in worker.delays)
    assert delay_s == pytest.approx(crowded_s + first_run_s + wait_s, abs=0.25)


def test_the_wait_after_a_yield_takes_no_time_from_a_repeat(start_worker):
    worker = start_worker(CPUS)
    worker.works[0].budget.book(Loss.YIELD, 180)
    worker.starve(after_s=190)
    worker.free_cpus()
    assert len(worker.works) == 2


def test_a_repeat_that_uncounted_load_has_starved_runs_again(start_worker):
    worker = start_worker(CPUS)
    worker.starve()
    worker.free_cpus()
    worker.starve()
    worker.ends[-1].callback(OK)
    assert (len(worker.works), worker.outcomes) == (3, [OK])


def test_slow_code_gets_its_verdict_although_every_repeat_is_crowded_later(start_worker):
    worker = start_worker(CPUS)
    for _ in range(3):
        worker.starve()
        worker.free_cpus()
        worker.neighbour.publish(Count.RUNS, CPUS)
    worker.clock.advance(0.1)
    assert [work.budget.is_crowded for work in worker.works] == [True, True, True, False]


def test_a_cancelled_repeat_stops_waiting_and_holds_back_no_other_run(start_worker):
    worker = start_worker(CPUS)
    worker.starve()
    assert worker.neighbour.sum_others(Count.WAITING_REPEATS) == 1
    worker.java.cancel(JOB.id)
    worker.clock.advance(0.1)
    assert (len(worker.works), len(worker.outcomes)) == (1, 1)
    assert [worker.neighbour.sum_others(table) for table in Count] == [0, 0, 0]
