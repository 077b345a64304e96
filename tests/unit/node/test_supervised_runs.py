"""A pause of the host decides no verdict, and a program can't earn repeats."""

import time

import pytest

from twisted.internet.defer import Deferred
from twisted.internet.task import Clock

from cluster.node.host_pauses import TICK_S, HostPauses, read_runnable_s
from cluster.node.self_checks import JdkChanged
from cluster.node.supervised_runs import SupervisedRuns
from cluster.wire.jobs import HostFault, Job, JobResult, Program, Run, Source, Verdict

OK = JobResult(Verdict.OK)
TOO_SLOW = JobResult(Verdict.TIME_LIMIT, runs=(Run(Verdict.TIME_LIMIT, "wall"),))
JOB = "0" * 32


class Worker:
    """Has one job with 60 s, whose runs the test ends."""

    def __init__(self, **fields):
        self.clock = Clock()
        self.runnable_s = 0.0
        self.runs = []
        self.results = []
        self.job = Job(JOB, 1, Program((Source("", "class A {}"),)), **fields)
        pauses = HostPauses(self.clock, lambda: self.runnable_s)
        self.supervised = SupervisedRuns(self.clock, self.begin_run, pauses)
        self.dispatch()

    def dispatch(self):
        Deferred.fromCoroutine(self.supervised.run(self.job, 60)).addBoth(self.results.append)

    def begin_run(self, _job, _remaining_s):
        self.runs.append(Deferred())
        return self.runs[-1]

    def end_run(self, result, *, ran_s=10, paused_s=0):
        self.clock.pump([TICK_S] * round(ran_s / TICK_S))
        self.clock.rightNow += paused_s  # the result comes before the overdue timers
        self.runs[-1].callback(result)


@pytest.mark.parametrize("verdict", [Verdict.TIME_LIMIT, Verdict.TESTS_FAILED, Verdict.WRONG_ANSWER])
@pytest.mark.parametrize("paused_s", [0.5, 15])
def test_a_job_that_fails_after_a_pause_runs_again(verdict, paused_s):
    worker = Worker()
    worker.end_run(JobResult(verdict), paused_s=paused_s)
    worker.end_run(OK)
    assert worker.results == [OK]


@pytest.mark.parametrize(
    ("result", "paused_s"), [(TOO_SLOW, 0), (OK, 15), (JobResult(Verdict.CANCELLED), 15)]
)
def test_a_result_that_no_pause_has_caused_stands(result, paused_s):
    worker = Worker()
    worker.end_run(result, paused_s=paused_s)
    worker.clock.advance(TICK_S)
    assert worker.results == [result]
    assert worker.clock.getDelayedCalls() == []


def test_a_program_that_keeps_the_node_busy_earns_no_repeat():
    worker = Worker()
    worker.runnable_s += 5
    worker.clock.advance(5)
    worker.end_run(TOO_SLOW)
    assert worker.results == [TOO_SLOW]


def test_an_endless_loop_gets_its_verdict_on_a_host_that_pauses_in_every_run():
    worker = Worker()
    worker.end_run(TOO_SLOW, paused_s=1)
    worker.end_run(TOO_SLOW, paused_s=1)
    assert worker.results == [TOO_SLOW]


def test_a_long_job_keeps_its_verdict_after_a_short_pause():
    worker = Worker()
    worker.end_run(TOO_SLOW, ran_s=40, paused_s=1)
    assert worker.results == [TOO_SLOW]


@pytest.mark.parametrize(
    "runs",
    [
        [(TOO_SLOW, 45)],
        [(JobResult(Verdict.CANCELLED), 130)],
        [(TOO_SLOW, 15), (TOO_SLOW, 15)],
        [(TOO_SLOW, 39.5), (JobResult(Verdict.EXPIRED), 1)],
    ],
)
def test_a_long_pause_that_no_repeat_makes_up_for_is_a_host_fault(runs):
    worker = Worker()
    for result, paused_s in runs:
        worker.end_run(result, paused_s=paused_s)
    assert [result.host_fault for result in worker.results] == [HostFault.STARVED]


def test_a_job_runs_again_as_long_as_its_jdk_changes_and_it_has_time():
    worker = Worker()
    for _ in range(3):
        worker.clock.pump([TICK_S] * 180)
        worker.runs[-1].errback(JdkChanged())
    assert [result.host_fault for result in worker.results] == [HostFault.DAMAGED]


def test_a_stopped_job_is_not_repeated():
    worker = Worker()
    worker.supervised.stop(JOB)
    worker.end_run(TOO_SLOW, paused_s=15)
    assert worker.results == [None]


def test_an_interactive_job_is_handed_back_once():
    worker = Worker(interactive=True)
    worker.end_run(TOO_SLOW, paused_s=1)
    worker.dispatch()
    worker.end_run(TOO_SLOW, paused_s=1)
    assert worker.results == [None, TOO_SLOW]


def test_an_interactive_job_is_repeated_only_for_a_time_limit():
    worker = Worker(interactive=True)
    worker.end_run(JobResult(Verdict.RUNTIME_ERROR), paused_s=15)
    assert worker.results == [JobResult(Verdict.RUNTIME_ERROR)]


def test_the_runnable_time_includes_the_cpu_time():
    assert time.process_time() <= read_runnable_s()
