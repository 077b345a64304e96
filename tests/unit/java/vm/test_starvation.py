"""An expired time limit is the host's fault only if the kernel's accounting proves a long CPU wait."""

from __future__ import annotations

import os
import random
import threading

import pytest

from cluster.java.vm.accounting import is_runnable, read_accounting, read_thread
from cluster.java.vm.process import ProcessUsage
from cluster.java.vm.starvation import (
    Accounting,
    Expiry,
    ThreadTimes,
    Timing,
    decide_expiry,
    measure_wait,
)
from cluster.wire.jobs import Verdict
from tests.support.engine.starved_host import MAIN_THREAD, STEP_S, TEST_THREAD, Host, Listener


@pytest.mark.parametrize(
    ("elapsed_s", "waited_s", "spare_s", "expiry"),
    [
        (10, 0, 15, Expiry.EXCEEDED),
        (10, 0.005, 15, Expiry.EXCEEDED),
        (10, 3, 15, Expiry.EXTENDED),
        (25, 15, 15, Expiry.EXCEEDED),
        (21, 20, 15, Expiry.STARVED),
        (10, 6, 0, Expiry.STARVED),
        (10, 4, 0, Expiry.EXCEEDED),
    ],
)
def test_an_expired_limit_is_extended_by_the_wait_and_then_blames_the_larger_share(
    elapsed_s, waited_s, spare_s, expiry
):
    assert decide_expiry(10, Timing(elapsed_s, waited_s), spare_s) is expiry


def test_a_short_wait_starves_no_job():
    assert decide_expiry(0.1, Timing(0.1, 0.09)) is Expiry.EXCEEDED


@pytest.mark.parametrize(
    ("threads", "waited_s"),
    [
        pytest.param([ThreadTimes(0.2, 9.8, 60)], 9.8, id="starved"),
        pytest.param([ThreadTimes(10, 0, 1)], 0, id="loop"),
        pytest.param([ThreadTimes(0.01, 0, 2)], 0, id="sleep"),
        pytest.param([ThreadTimes(0.1, 9.9, 30)] * 100, 0, id="threads on one CPU"),
        pytest.param([ThreadTimes(0.01, 0.99, 3)] * 100, 0, id="burst of threads, then sleep"),
        pytest.param([ThreadTimes(1.25, 8.75, 400)] * 8, 0, id="throttled by its own cgroup"),
        pytest.param([ThreadTimes(0.01, 9.99, 2500)], 0, id="yields"),
        pytest.param([ThreadTimes(0.3, 7, 3000, 3000)], 0, id="polls"),
        pytest.param([ThreadTimes(1, 9, 10_000)], 9, id="preempted often"),
        pytest.param([ThreadTimes(0.5, 9.5, 100)] * 2, 9, id="two starved threads"),
    ],
)
def test_only_the_time_without_any_running_thread_is_a_wait(threads, waited_s):
    after = Accounting(sum(thread.run_s for thread in threads), dict(enumerate(threads)))
    assert measure_wait(Accounting(0, {}), after, 10) == pytest.approx(waited_s, abs=1e-9)


def test_steal_time_is_a_wait_in_proportion_to_the_cpu_time():
    after = Accounting(2, {1: ThreadTimes(2, 0, 1)}, host_busy=400, host_stolen=1600)
    assert measure_wait(Accounting(0, {}), after, 10) == pytest.approx(8)


def test_the_kernels_counters_of_this_process_are_read():
    accounting = read_accounting(os.getpid(), lambda: 1.0)
    assert accounting.threads[threading.get_native_id()].slices > 0
    assert accounting.host_busy > 0
    assert is_runnable(os.getpid(), threading.get_native_id())


def test_the_status_of_a_thread_is_read_again_only_if_it_has_run(monkeypatch):
    files = {"schedstat": b"5 6 7", "status": b"\nvoluntary_ctxt_switches: 3"}
    monkeypatch.setattr(
        "cluster.java.vm.accounting.read_kernel_file", lambda path: files[path.rpartition("/")[2]]
    )
    earlier = read_thread(1, 1)
    files["status"] = b"\nvoluntary_ctxt_switches: 4"
    assert read_thread(1, 1, earlier).sleeps == 3
    files["schedstat"] = b"6 6 7"
    assert read_thread(1, 1, earlier).sleeps == 4


def test_a_short_run_reads_no_accounting():
    host = Host()
    host.compute(0.05, 1)
    host.jvm.end(0)
    assert host.jvm.readings == 0


def test_a_long_run_reads_the_accounting_rarely():
    host = Host()
    host.compute(2.5, 1)
    assert host.jvm.readings < 10


@pytest.mark.parametrize("share", [1, 0.5, 0.2])
def test_an_endless_loop_has_its_time_limit_after_the_time_that_it_waited(share):
    host = Host()
    host.compute(60, share)
    host.jvm.end()
    assert host.runs[0].verdict is Verdict.TIME_LIMIT
    assert not host.one_shot.wall.starvation
    assert host.clock.seconds() * share == pytest.approx(2, abs=0.15)


def test_the_time_until_a_starved_node_takes_its_first_reading_is_not_charged():
    host = Host()
    host.clock.advance(2.5)
    host.compute(1.5, 1)
    assert not host.jvm.kills


@pytest.mark.parametrize("thread", [MAIN_THREAD, TEST_THREAD], ids=["process", "thread"])
def test_a_program_that_ends_shortly_before_its_extension_does_has_no_time_limit(thread):
    host = Host()
    host.compute(3.4, 0.2, thread)  # the first extension ends after 3.5 s
    host.jvm.end_thread(thread)
    host.clock.pump([STEP_S] * round(0.3 / STEP_S))
    assert not host.jvm.kills


def test_a_wait_that_the_kernel_has_not_counted_yet_is_not_charged():
    host = Host()
    host.compute(2.1, 0.2)
    host.clock.pump([STEP_S] * round(2 / STEP_S))
    assert not host.jvm.kills


def test_the_waits_of_successive_threads_add_up():
    host = Host()
    host.compute(4, 0.2, TEST_THREAD)
    host.jvm.end_thread(TEST_THREAD)
    host.compute(60, 0.2)
    assert not host.one_shot.wall.starvation
    assert host.clock.seconds() * 0.2 == pytest.approx(2, abs=0.15)


def test_a_program_that_sleeps_after_a_starved_thread_has_its_time_limit():
    host = Host()
    host.compute(1, 0.2, TEST_THREAD)
    host.jvm.end_thread(TEST_THREAD)
    host.clock.pump([STEP_S] * round(4 / STEP_S))
    host.jvm.end()
    assert host.runs[0].verdict is Verdict.TIME_LIMIT
    assert not host.one_shot.wall.starvation


def test_a_run_that_waits_beyond_the_extension_is_starved():
    host = Host()
    host.compute(60, 0.06)
    assert "waited for a CPU for 10.0 s" in host.one_shot.wall.starvation


def test_extensions_use_only_the_jobs_budget():
    host = Host(remaining_s=8)
    host.compute(60, 0.06)
    host.jvm.end()
    assert host.one_shot.wall.starvation
    assert host.clock.seconds() == pytest.approx(4, abs=0.05)
    assert host.budget.spare_s == pytest.approx(0, abs=0.05)


@pytest.mark.parametrize("pattern", [Host.use_pool, Host.take_turns])
@pytest.mark.parametrize("share", [1, 0.45, 0.2])
def test_threads_that_take_turns_have_their_time_limit_after_the_time_that_they_waited(pattern, share):
    host = Host()
    pattern(host, 12, share)
    assert not host.one_shot.wall.starvation
    assert host.clock.seconds() * share == pytest.approx(2, abs=0.15)


def alternate(seed, share, *, is_crowded):
    """Return the time that a pool was given, whose steps are tasks or sleeps at random."""
    host = Host()
    host.budget.is_crowded = is_crowded
    dice = random.Random(seed)
    given_s = 0.0
    while not host.jvm.kills:
        is_task = dice.random() < 0.5
        host.jvm.has_runnable_thread = lambda is_task=is_task: is_task
        if is_task:
            host.compute(STEP_S, share, dice.randrange(8))
            host.jvm.used = ProcessUsage(cpu_s=sum(times.run_s for times in host.jvm.threads.values()))
        else:
            host.clock.advance(STEP_S)
        given_s += share * STEP_S if is_task else STEP_S
    return given_s


@pytest.mark.parametrize("seed", range(8))
def test_a_pool_that_also_sleeps_gets_its_time_beside_express_runs(seed):
    assert alternate(seed, share=0.45, is_crowded=True) == pytest.approx(2, abs=0.1)


@pytest.mark.parametrize("seed", range(8))
def test_chance_extends_no_limit_on_an_idle_host(seed):
    assert alternate(seed, share=1, is_crowded=False) == pytest.approx(2, abs=0.02)


def test_a_program_that_sleeps_has_its_time_limit_at_once_beside_express_runs():
    host = Host()
    host.budget.is_crowded = True
    host.sleep(60)
    assert host.clock.seconds() == pytest.approx(2, abs=0.02)


def begin_shutdown(after_s):
    host = Host()
    host.sleep(after_s)
    host.send(b"", kind=b"D")
    return host


def test_a_wait_during_the_shutdown_is_not_charged():
    host = begin_shutdown(after_s=1.7)
    host.take_turns(3, share=0.05)
    assert not host.jvm.kills
    host.jvm.end(0)
    assert host.runs[0].verdict is Verdict.OK


def test_the_time_between_the_exit_and_its_report_is_not_charged():
    host = begin_shutdown(after_s=1.7)
    host.jvm.killed = True
    host.sleep(1)
    assert not host.jvm.kills


def test_a_pause_for_input_after_the_end_of_main_is_no_wait():
    host = begin_shutdown(after_s=1)
    host.one_shot.pause_wall_clock(paused=True)
    host.one_shot.pause_watchdog(paused=True)
    host.sleep(5)
    host.take_turns(STEP_S, share=1)
    host.one_shot.pause_wall_clock(paused=False)
    host.one_shot.pause_watchdog(paused=False)
    host.sleep(60)
    assert host.clock.seconds() == pytest.approx(7, abs=0.05)


def test_a_shutdown_hook_that_sleeps_is_charged():
    host = begin_shutdown(after_s=1.7)
    host.sleep(60)
    assert host.clock.seconds() == pytest.approx(2, abs=0.02)


@pytest.mark.parametrize("share", [1, 0.25])
def test_a_shutdown_hook_that_computes_is_charged_its_cpu_time(share):
    host = begin_shutdown(after_s=1)
    host.take_turns(20, share)
    assert (host.clock.seconds() - 1) * share == pytest.approx(1, abs=0.05)


def test_a_shutdown_hook_that_is_always_runnable_can_not_starve_its_job():
    host = begin_shutdown(after_s=1.7)
    host.take_turns(60, share=0.001)
    host.jvm.end()
    assert host.runs[0].verdict is Verdict.TIME_LIMIT
    assert not host.one_shot.wall.starvation


def test_the_wait_of_one_unit_test_does_not_extend_the_next():
    host = Host(Listener())
    host.send(b"began")
    host.compute(3, 0.2)
    host.send(b"began")
    host.compute(60, 1)
    assert host.clock.seconds() == pytest.approx(5, abs=0.15)
