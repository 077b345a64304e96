"""Processes that a killed bubblewrap or node has orphaned are ended."""

from __future__ import annotations

import select
import subprocess
from collections.abc import Iterator
from pathlib import Path

import pytest

from twisted.internet.error import ProcessTerminated
from twisted.python.failure import Failure

from cluster.java.sandbox.orphans import end_abandoned, end_holders
from cluster.java.sandbox.sandbox import INFO
from cluster.java.vm.process import Jvm
from tests.support.engine.orphan import OrphanedSandbox


@pytest.fixture
def made(tmp_path: Path) -> Iterator[OrphanedSandbox]:
    half = OrphanedSandbox(tmp_path)
    yield half
    half.end()


@pytest.mark.parametrize("first", ["its end is told", "its number is not"])
def test_what_a_killed_bubblewrap_has_orphaned_is_ended(made: OrphanedSandbox, first: str) -> None:
    """The orphaned process would wait for ever and hold the pipes open, so its job would wait as well."""
    jvm = Jvm(confined=True)
    jvm.transport = made
    made.kill_bubblewrap()
    assert made.outer.stdout is not None
    assert select.select([made.outer.stdout], [], [], 0.05)[0] == [], "a child is left that holds the pipe"
    if first == "its end is told":
        jvm.processExited(Failure(ProcessTerminated(signal=9)))
        jvm.childConnectionLost(INFO)
    else:
        jvm.childConnectionLost(INFO)
        jvm.processExited(Failure(ProcessTerminated(signal=9)))
    assert select.select([made.outer.stdout], [], [], 10)[0]
    assert made.outer.stdout.read() == b""


def test_nobody_else_that_holds_a_pipe_is_ended(made: OrphanedSandbox) -> None:
    """A node that is starting another JVM holds the pipes for a moment, in a child process of its own."""
    other = subprocess.Popen(["sleep", "60"], stdin=made.outer.stdout)
    try:
        assert made.outer.stdout is not None
        made.kill_bubblewrap()
        assert end_holders([made.outer.stdout.fileno()]) == 1
        assert other.poll() is None
    finally:
        other.kill()
        other.wait(10)


def test_what_a_killed_node_has_orphaned_is_ended(made: OrphanedSandbox, tmp_path: Path) -> None:
    """Such an orphan is known by the directory in its arguments, and by a parent that is not bubblewrap."""
    assert end_abandoned(tmp_path) == 0, "its bubblewrap lives, and so may its node"
    made.kill_bubblewrap()
    assert end_abandoned(tmp_path / "harness") == 0
    assert end_abandoned(tmp_path.with_name(tmp_path.name[:-1])) == 0
    assert made.alive(), "another's, of a directory with nearly the same name"
    assert end_abandoned(tmp_path) == 1
    assert made.gone()
