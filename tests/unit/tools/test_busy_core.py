"""The core on which one node is starved."""

import os
import subprocess

import psutil
import pytest

from cluster.tools import busy_core


@pytest.mark.skipif(bool(busy_core.describe_missing()), reason="it needs two CPU cores")
def test_only_the_victim_shares_the_busy_core_and_only_within_the_block(monkeypatch):
    monkeypatch.setattr(busy_core, "BUSY_PROCESSES", 1)
    cores = os.sched_getaffinity(0)
    with (
        subprocess.Popen(["cat"], stdin=subprocess.PIPE) as victim,
        subprocess.Popen(["cat"], stdin=subprocess.PIPE) as other,
    ):
        children = set(psutil.Process().children())
        with busy_core.occupy_core([victim.pid, other.pid]) as starve:
            starve(victim.pid)
            (busy,) = set(psutil.Process().children()) - children
            assert os.sched_getaffinity(victim.pid) == os.sched_getaffinity(busy.pid) == {max(cores)}
            assert os.sched_getaffinity(other.pid) == os.sched_getaffinity(0) == cores - {max(cores)}
        assert not busy.is_running()
        assert os.sched_getaffinity(victim.pid) == os.sched_getaffinity(0) == cores
