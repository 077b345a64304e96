"""Limits and priority that the kernel applies to each JVM, read from outside (W12)."""

from __future__ import annotations

import os
from collections.abc import Callable
from pathlib import Path

from cluster.limits import MIB
from cluster.wire.jobs import Verdict
from tests.support.engine.java_driver import JavaDriver, main_class, program
from tests.support.programs.holds import Hold
from tests.support.waiting import eventually

_BEHIND = 5
"""Difference between the nice value of what the node starts and the node's own."""
_LAST = 19


def _limits(pid: int) -> dict[str, list[str]]:
    """Return the soft and hard limits of a process, by the kernel's names."""
    lines = Path(f"/proc/{pid}/limits").read_text().splitlines()[1:]
    return {line[:26].strip(): line[26:].split()[:2] for line in lines}


def _turns(pid: int) -> set[int]:
    """The priorities of a process's threads."""
    return {os.getpriority(os.PRIO_PROCESS, int(task.name)) for task in Path(f"/proc/{pid}/task").iterdir()}


def _until(java: JavaDriver, wanted: Callable[[list[int]], bool]) -> list[int]:
    """Return the process ids of the JVMs as soon as `wanted` accepts them."""
    return eventually(lambda: wanted(jvms := java.jvms()) and jvms, "the JVMs run", retry_on=(OSError,))


def test_each_jvm_has_its_limits_and_can_not_raise_them(java: JavaDriver) -> None:
    """The compiler's JVM has them too."""
    for pid in _until(java, lambda jvms: len(jvms) > 1):
        limits = _limits(pid)
        assert limits["Max open files"] == ["512", "512"]
        assert limits["Max file size"] == [str(64 * MIB)] * 2
        assert limits["Max core file size"] == ["0", "0"]


def test_every_thread_of_a_jvm_comes_after_the_node(java: JavaDriver) -> None:
    """Threads that a program starts have a lower priority too (W12)."""
    last = min(os.getpriority(os.PRIO_PROCESS, java.pid) + _BEHIND, _LAST)
    hold = Hold()
    text = main_class(
        "for (int n = 0; n < 40; n++) { var t = new Thread(() -> { try { Thread.sleep(99999); }"
        " catch (Exception e) { } }); t.setDaemon(true); t.start(); } " + hold.statement
    )
    job = java.submit(program(text))
    hold.wait()
    found = eventually(lambda: {pid: _turns(pid) for pid in java.jvms()}, "the threads", retry_on=(OSError,))
    hold.release_until(java.has_reply)
    answer = java.read()
    assert answer.id == job
    assert answer.outcome is not None
    assert answer.outcome.verdict is Verdict.OK
    assert set().union(*found.values()) == {last}, found
