"""Killing a node's child processes from outside, at any moment, loses no job and is counted."""

from __future__ import annotations

import os
import signal
import time
from collections.abc import Iterator
from pathlib import Path

import pytest

from cluster.tools.bench.usage import tree
from cluster.wire.jobs import Verdict
from tests.support.engine.java_driver import JavaDriver, main_class, program
from tests.support.programs.holds import Hold
from tests.support.waiting import assert_eventually, eventually

COMPILERS, LAUNCHERS = b"internal.Compiler", b"internal.Launcher"
MOMENTS_S = (0.05, *(pytest.param(moment_s, marks=pytest.mark.lengthy) for moment_s in (0.0, 0.01, 0.2, 0.5)))
"""Seconds after a job was sent: while it compiles, while it is handed over, while it runs."""


@pytest.fixture(scope="module")
def driver(tmp_path_factory: pytest.TempPathFactory) -> Iterator[JavaDriver]:
    """Provide a node for this file alone, so that the kills affect no other tests."""
    made = JavaDriver(tmp_path_factory.mktemp("killed"), slots=1)
    assert made.start.started, made.start.text
    yield made
    assert made.stop() == 0


def _kill(driver: JavaDriver, name: str, role: bytes) -> int:
    """Kill every process of the node with this name and role; return how many."""
    killed = 0
    for process in tree([driver.pid]):
        try:
            if process.name == name and role in Path(f"/proc/{process.pid}/cmdline").read_bytes():
                os.kill(process.pid, signal.SIGKILL)
                killed += 1
        except (ProcessLookupError, FileNotFoundError):
            continue
    return killed


def _counted(driver: JavaDriver) -> int:
    told = driver.snapshot().snapshot
    assert told is not None
    return int(told["lost"] + told["struck"] + told["compilers_lost"])


def _rested(driver: JavaDriver) -> None:
    def check_ready() -> None:
        told = driver.snapshot().snapshot
        assert told["compiler_ready"]
        assert told["waiting"]

    assert_eventually(check_ready)


@pytest.mark.parametrize("name", ["java", "bwrap"])
@pytest.mark.parametrize("role", [COMPILERS, LAUNCHERS], ids=["compilers", "launchers"])
@pytest.mark.parametrize("moment_s", MOMENTS_S)
def test_a_killed_process_loses_no_job_and_is_counted(
    driver: JavaDriver, name: str, role: bytes, moment_s: float
) -> None:
    _rested(driver)
    before = _counted(driver)
    hold = Hold()
    text = main_class(hold.statement)
    job = driver.submit(program(text))
    time.sleep(moment_s)
    assert _kill(driver, name, role) > 0, "a resting node has one of each kind, whatever it does next"
    hold.release_until(driver.has_reply)
    answer = driver.read()
    assert answer.id == job
    assert answer.outcome is not None
    assert answer.outcome.verdict is Verdict.OK, answer.outcome
    eventually(lambda: _counted(driver) > before, "the kill is counted")


def test_what_a_terminal_sends_to_all_of_a_job_is_for_the_node_alone(driver: JavaDriver) -> None:
    """Ctrl-C, and a shell that kills a job, signal the node's children too, which must ignore it."""
    _rested(driver)
    before = _counted(driver)
    hold = Hold()
    job = driver.submit(program(main_class(f'{hold.statement} System.out.print("whole");')))
    hold.wait()
    asked = [process.pid for process in tree([driver.pid]) if process.name == "bwrap"]
    for pid in asked:
        for number in (signal.SIGINT, signal.SIGHUP, signal.SIGTERM):
            os.kill(pid, number)
    hold.release_until(driver.has_reply)
    answer = driver.read()
    assert asked
    assert answer.id == job
    assert answer.outcome is not None
    assert (answer.outcome.verdict, answer.outcome.runs[0].stdout) == (Verdict.OK, b"whole")
    assert _counted(driver) == before
