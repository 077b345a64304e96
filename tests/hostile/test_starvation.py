"""Real JVMs beside busy loops: only a program that the host has slowed down is excused."""

from __future__ import annotations

import os
import subprocess
from contextlib import ExitStack, contextmanager, suppress
from pathlib import Path

import pytest

from cluster.java.host.libraries import install_advice
from cluster.limits import Limits
from cluster.tools.bench.usage import tree
from cluster.wire.jobs import HostFault, Options, Program, Source, UnitTests, Verdict
from tests.support.engine.java_driver import main_class, program
from tests.support.engine.junit_runs import verdicts

COMPUTE = """
    static void compute(long milliseconds) {
        var threads = java.lang.management.ManagementFactory.getThreadMXBean();
        long end = threads.getCurrentThreadCpuTime() + 1_000_000 * milliseconds;
        while (threads.getCurrentThreadCpuTime() < end) { }
    }"""
BUSY_LOOP = ("timeout", "120", "nice", "-n5", "sh", "-c", "while :; do :; done")
"""The process has the priority of a program, and ends by itself if pytest is killed."""


def pin(root, cpus):
    for process in tree([root]):
        with suppress(OSError):
            for thread in Path(f"/proc/{process.pid}/task").iterdir():
                with suppress(OSError):
                    os.sched_setaffinity(int(thread.name), cpus)


@contextmanager
def share_cpu(java, loops):
    """Let the runner and its JVMs share one CPU with busy loops."""
    cpus = os.sched_getaffinity(0)
    with ExitStack() as stack:
        stack.callback(pin, java.pid, cpus)
        pin(java.pid, {max(cpus)})
        for _each in range(loops):
            command = ("taskset", "-c", str(max(cpus)), *BUSY_LOOP)
            loop = stack.enter_context(subprocess.Popen(command, start_new_session=True))
            stack.callback(loop.terminate)
        yield


def build_junit4(body, timeout_ms):
    if advice := install_advice():
        pytest.skip(advice)
    test = f"@org.junit.Test(timeout = {timeout_ms}) public void t() throws Exception {{ {body} }}"
    text = f"public class T {{ static {{ compute(1); }} {COMPUTE} {test} }}"
    return Program(
        (Source("", "class Nothing { }"),),
        limits=Limits(compile_s=30),
        options=Options(libraries=("junit-vintage", "junit4", "junit5")),
        unit_tests=UnitTests((Source("T.java", text),), protected=False),
    )


def test_a_correct_program_beside_busy_loops_gets_no_time_limit(java):
    correct = program(main_class("compute(700);", COMPUTE), wall_s=1.5)
    assert java.outcome(correct).verdict is Verdict.OK
    with share_cpu(java, 3):
        outcome = java.run_once(correct)
    assert outcome.verdict is Verdict.OK or outcome.host_fault == HostFault.STARVED


@pytest.mark.parametrize(
    "step",
    [
        "pool.submit(() -> compute(10)).get();",
        "var thread = new Thread(() -> compute(10)); thread.start(); thread.join();",
    ],
    ids=["pool", "thread for each task"],
)
def test_threads_that_take_turns_beside_busy_loops_get_no_time_limit(java, step):
    pool = "var pool = java.util.concurrent.Executors.newFixedThreadPool(8);"
    body = f"{pool} for (int i = 0; i < 70; i++) {{ {step} }} pool.shutdown();"
    correct = program(main_class(body, COMPUTE), wall_s=1.5)
    assert java.outcome(correct).verdict is Verdict.OK
    with share_cpu(java, 3):
        outcome = java.run_once(correct)
    assert outcome.verdict is Verdict.OK or outcome.host_fault == HostFault.STARVED


@pytest.mark.parametrize(
    "body",
    [
        "while (true) { }",
        "while (true) Thread.sleep(1);",
        "for (int i = 0; i < 50; i++) new Thread(() -> { while (true) { } }).start();",
    ],
    ids=["loop", "polling", "threads"],
)
def test_a_program_that_never_ends_has_its_time_limit_beside_a_busy_loop(java, body):
    with share_cpu(java, 1):
        run = java.run(main_class(body), wall_s=0.3, cpu_s=5)
    assert (run.verdict, run.detail) == (Verdict.TIME_LIMIT, "wall")


@pytest.mark.lengthy
def test_junits_timeout_of_a_correct_test_beside_busy_loops_is_the_hosts_fault(java):
    correct = build_junit4("compute(500);", 1000)
    java.outcome(correct)  # compiles the driver before the host is busy
    with share_cpu(java, 3):
        outcome = java.run_once(correct, 120)
    assert outcome.host_fault == HostFault.STARVED
    assert not outcome.unit_tests


@pytest.mark.lengthy
def test_junits_timeout_of_an_endless_loop_stands_beside_busy_loops(java):
    with share_cpu(java, 2):
        outcome = java.outcome(build_junit4("while (true) { }", 400), 120)
    assert verdicts(outcome) == {"t": "time_limit"}


STOPWATCH = """
    long start = System.nanoTime();
    compute(100);
    org.junit.Assert.assertTrue(System.nanoTime() - start < 300_000_000);"""
FUTURE = """
    var pool = java.util.concurrent.Executors.newSingleThreadExecutor();
    pool.submit(() -> compute(100)).get(300, java.util.concurrent.TimeUnit.MILLISECONDS);"""


@pytest.mark.parametrize(
    ("body", "timeout_ms"),
    [
        pytest.param(STOPWATCH, 0, id="stopwatch"),
        pytest.param(FUTURE, 0, id="future", marks=pytest.mark.lengthy),
        pytest.param("compute(25);", 100, id="short timeout", marks=pytest.mark.lengthy),
    ],
)
def test_a_correct_test_with_a_short_timer_does_not_fail_beside_busy_loops(java, body, timeout_ms):
    correct = build_junit4(body, timeout_ms)
    java.run_once(correct)  # compiles it before the host is busy
    with share_cpu(java, 4):
        outcome = java.run_once(correct, 120)
    assert outcome.host_fault == HostFault.STARVED or verdicts(outcome) == {"t": "passed"}


@pytest.mark.lengthy
def test_a_wrong_result_without_a_timer_stands_beside_busy_loops(java):
    with share_cpu(java, 3):
        outcome = java.run_once(build_junit4("compute(100); org.junit.Assert.fail();", 0), 120)
    assert verdicts(outcome) == {"t": "failed"}


@pytest.mark.lengthy
@pytest.mark.usefixtures("alone")
def test_a_test_that_its_own_threads_slow_down_fails(java):
    threads = "for (int i = 0; i < 8; i++) new Thread(() -> compute(100)).start();"
    with share_cpu(java, 0):
        outcome = java.outcome(build_junit4(threads + STOPWATCH, 0), 120)
    assert verdicts(outcome) == {"t": "failed"}
