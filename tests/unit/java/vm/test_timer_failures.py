"""The failure of a test with a timer is the host's fault only if the test has mostly waited for a CPU."""

from __future__ import annotations

import json

import pytest

from cluster.core.shared.time_ledger import Loss
from cluster.java.vm.timer_failures import parse_timeout
from tests.support.engine.starved_host import MAIN_THREAD, STEP_S, TEST_THREAD, Host, Listener

SHORT = "test timed out after 100 milliseconds"
LONG = "timed out after 1 second"
OWN_TIMER = ""


class TimedRun(Host):
    """A unit test that has just begun, after JUnit has started with this share of a CPU."""

    def __init__(self, share):
        super().__init__(Listener())
        self.jvm.cpu_s = lambda: self.jvm.read_accounting().cpu_s
        self.jvm.measure_age = lambda nano_time: self.clock.seconds() - nano_time / 1e9
        self.compute(0.2, share)
        self.begin()

    def read_clock(self):
        return round(self.clock.seconds() * 1e9)

    def begin(self):
        self.send(b"began")
        self.began_ns = self.read_clock()

    def idle(self, seconds):
        self.clock.pump([STEP_S] * round(seconds / STEP_S))

    def fail(self, message, **fields):
        report = {"event": "timeout", "message": message, "accompanied": False}
        report |= {"began_ns": self.began_ns, "failed_ns": self.read_clock(), **fields}
        self.send(json.dumps(report, separators=(",", ":")).encode())

    @property
    def is_starved(self):
        return bool(self.one_shot.wall.starvation)


@pytest.mark.parametrize(
    ("message", "limit_s", "elapsed_s"),
    [
        ("test timed out after 500 milliseconds", 0.5, 0.5),
        ("t() timed out after 1 second", 1, 1),
        ("t() timed out after 2 minutes", 120, 120),
        ("slow ==> execution timed out after 700 ms", 0.7, 0.7),
        ("execution exceeded timeout of 700 ms by 12 ms", 0.7, 0.712),
    ],
)
def test_the_times_are_read_from_each_of_junits_messages(message, limit_s, elapsed_s):
    timeout = parse_timeout(message)
    assert timeout.limit_s == pytest.approx(limit_s)
    assert timeout.elapsed_s == pytest.approx(elapsed_s)


def test_an_unknown_unit_gives_no_timeout():
    assert parse_timeout("timed out after 3 fortnights") is None


@pytest.mark.parametrize(("message", "seconds"), [(SHORT, 0.1), (LONG, 1), (OWN_TIMER, 0.6)])
@pytest.mark.parametrize(("share", "is_starved"), [(0.2, True), (0.35, True), (0.55, False), (1, False)])
def test_a_failure_is_the_hosts_fault_if_the_test_mostly_waited(message, seconds, share, is_starved):
    run = TimedRun(share)
    run.compute(seconds, share)
    run.fail(message)
    assert run.is_starved is is_starved
    assert bool(run.jvm.kills) is is_starved


def test_a_test_with_its_own_timer_fails_on_a_merely_saturated_host():
    run = TimedRun(share=0.45)
    run.compute(1, 0.45)
    run.fail(OWN_TIMER)
    assert not run.is_starved


def test_load_that_begins_with_the_test_is_noticed():
    run = TimedRun(share=1)
    run.compute(1, 0.2)
    run.fail(LONG)
    assert run.is_starved


def test_load_that_ends_before_the_test_excuses_nothing():
    run = TimedRun(share=0.1)
    run.compute(0.1, 1)
    run.fail(SHORT)
    assert not run.is_starved


@pytest.mark.parametrize(("share", "is_starved"), [(0.2, True), (1, False)])
def test_a_late_node_judges_a_test_whose_thread_it_never_saw(share, is_starved):
    run = TimedRun(share)
    run.jvm.schedule(TEST_THREAD, 0.1 * share, 0.1 * (1 - share))
    run.jvm.end_thread(TEST_THREAD)
    run.clock.advance(0.4)
    run.send(b"began")
    run.fail(SHORT, failed_ns=run.began_ns + 100_000_000)
    assert run.is_starved is is_starved


@pytest.mark.parametrize("message", [LONG, OWN_TIMER])
def test_a_sleeping_test_fails_on_a_starved_host(message):
    run = TimedRun(share=0.2)
    run.compute(0.1, 0.2)
    run.idle(0.9)
    run.fail(message)
    assert not run.is_starved


def test_a_quick_wrong_result_fails_on_a_starved_host():
    run = TimedRun(share=0.2)
    run.compute(0.04, 0.2)
    run.fail(OWN_TIMER)
    assert not run.is_starved


@pytest.mark.parametrize(
    ("message", "may_overrun"), [(SHORT, True), ("exceeded timeout of 100 ms by 900 ms", False)]
)
def test_slow_code_that_has_used_up_junits_limit_fails_on_a_starved_host(message, may_overrun):
    run = TimedRun(share=0.2)
    run.compute(1, 0.2)
    run.fail(message, may_overrun=may_overrun)
    assert not run.is_starved


def test_a_long_setup_is_not_charged_to_a_short_timer():
    run = TimedRun(share=0.2)
    run.compute(1, 0.2)
    run.fail(SHORT)
    assert run.is_starved


@pytest.mark.parametrize("share", [1, 0.6])
def test_threads_that_compete_with_each_other_starve_no_test(share):
    run = TimedRun(share)
    for _step in range(6):
        for thread in range(TEST_THREAD, TEST_THREAD + 20):
            run.jvm.schedule(thread, 0.005 * share, 0.1 - 0.005 * share)
        run.clock.advance(0.1)
    run.idle(0.4)
    run.fail(LONG)
    assert not run.is_starved


def test_a_wait_that_the_jvm_has_caused_before_a_test_does_not_starve_it():
    run = TimedRun(share=1)
    run.compute(0.7, 1, TEST_THREAD)
    run.begin()
    run.jvm.schedule(MAIN_THREAD, 0.001, 0.7)  # the kernel counts its wait for the other thread only now
    run.idle(0.1)
    run.fail(SHORT)
    assert not run.is_starved


def test_a_forged_report_starves_no_test_on_a_calm_host():
    run = TimedRun(share=1)
    run.idle(1)
    run.fail(LONG, began_ns=0, failed_ns=2**62)
    assert not run.is_starved


def abandon_thread(message):
    run = TimedRun(share=0.2)
    run.compute(1, 0.2, TEST_THREAD)
    run.fail(message, accompanied=True)
    run.send(b"over")
    return run


@pytest.mark.parametrize("message", [LONG, OWN_TIMER])
def test_a_failure_stands_if_the_abandoned_thread_uses_up_its_time(message):
    run = abandon_thread(message)
    run.compute(60, 0.2, TEST_THREAD)
    run.jvm.end()
    assert not run.is_starved
    assert run.clock.seconds() == pytest.approx(5.2, abs=0.2)


def test_a_failure_is_the_hosts_fault_if_the_abandoned_thread_ends_in_time():
    run = abandon_thread(LONG)
    run.compute(1, 0.2, TEST_THREAD)
    assert not run.jvm.kills
    run.jvm.end_thread(TEST_THREAD)
    run.idle(0.15)
    assert "a unit test waited for a CPU" in run.one_shot.wall.starvation
    assert run.jvm.kills


def test_a_failure_is_the_hosts_fault_if_a_pools_thread_finishes_its_task_in_time():
    run = abandon_thread(OWN_TIMER)
    run.compute(1, 0.2, TEST_THREAD)
    run.jvm.is_runnable = lambda _thread: False
    run.idle(0.3)
    assert run.is_starved


@pytest.mark.parametrize(("message", "seconds"), [(SHORT, 0.1), (LONG, 1), (OWN_TIMER, 0.6)])
@pytest.mark.parametrize(("share", "is_starved"), [(0.5, True), (0.8, True), (1, False)])
def test_t6_beside_express_runs_a_short_wait_excuses_a_failure(message, seconds, share, is_starved):
    run = TimedRun(share)
    run.budget.is_crowded = True
    run.compute(seconds, share)
    run.fail(message)
    assert run.is_starved is is_starved


@pytest.mark.parametrize(("delay_s", "is_starved"), [(0, True), (10, False)])
def test_t5_an_abandoned_thread_gets_the_time_that_express_runs_took(delay_s, is_starved):
    run = TimedRun(share=0.25)
    run.budget.book(Loss.CROWDING, delay_s)
    run.compute(4, 0.25, TEST_THREAD)
    run.fail("timed out after 4 seconds", accompanied=True)
    run.send(b"over")
    run.compute(60, 0.25, TEST_THREAD)
    run.jvm.end()
    assert run.is_starved is is_starved


@pytest.mark.parametrize(("message", "seconds"), [(SHORT, 0.1), (LONG, 1), (OWN_TIMER, 0.6)])
@pytest.mark.parametrize("pattern", [Host.use_pool, Host.take_turns])
@pytest.mark.parametrize(("share", "is_starved"), [(0.45, True), (1, False)])
def test_t6_the_wait_of_threads_that_take_turns_excuses_a_failure(
    message, seconds, pattern, share, is_starved
):
    run = TimedRun(share=1)
    run.budget.is_crowded = True
    pattern(run, seconds, share)
    run.fail(message)
    assert run.is_starved is is_starved


def test_t6_the_wait_of_a_pool_excuses_a_test_that_mostly_sleeps():
    run = TimedRun(share=1)
    run.budget.is_crowded = True
    run.jvm.has_runnable_thread = lambda: False
    run.idle(1.4)
    run.jvm.has_runnable_thread = lambda: True
    run.use_pool(0.6, share=0.45)
    run.fail("timed out after 2 seconds")
    assert run.is_starved


def test_t6_a_deadlocked_test_fails_beside_express_runs():
    run = TimedRun(share=1)
    run.budget.is_crowded = True
    run.compute(0.1, 0.5)
    run.jvm.has_runnable_thread = lambda: False
    run.idle(1.9)
    run.fail("timed out after 2 seconds")
    assert not run.is_starved
