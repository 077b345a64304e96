"""Measures how the tests of one program spread over a cluster: `python -m cluster.tools.capacity.spread`.

The workers are simulated, with one slot each; a run takes as long as a small program's.
"""

from __future__ import annotations

import os
import tempfile
import time
from collections.abc import Callable
from pathlib import Path

import msgspec

from cluster.errors import ClusterError
from cluster.local.processes import Port, Process, require_free, stop, wait_until
from cluster.tools.bench.submission import TESTS, send_tests
from cluster.tools.capacity import RUN_S
from cluster.tools.capacity.measure import (
    HOST,
    LEADER,
    READY_S,
    STOP_S,
    make_nodes,
    serves,
    start_nodes,
    wait_for_workers,
)

TEST_S = 0.05
"""Seconds that one test takes."""
WORKERS = (1, 2, 5, 10, 25)
REPETITIONS = 5

_SOURCE = "public class A {} // "


class Speedup(msgspec.Struct, frozen=True):
    """The response's time, the best of some, and how many times faster than one worker that is."""

    workers: int
    seconds: float
    times: float


def measure_spread(base_port: int, log: Callable[[str], None]) -> list[Speedup]:
    """Measure a program with `TESTS` tests on clusters of different sizes.

    Raises:
        ClusterError: the nodes did not start, or a wrong response came.
    """
    found: list[Speedup] = []
    for workers in WORKERS:
        seconds = _measure(workers, base_port)
        times = (found[0].seconds if found else seconds) / seconds
        found.append(Speedup(workers, round(seconds, 3), round(times, 1)))
        log(f"{workers:>3} workers: {TESTS} tests of {TEST_S:g} s in {seconds:.2f} s, as fast as {times:.1f}")
    return found


def _measure(workers: int, base_port: int) -> float:
    numbers = range(base_port, base_port + workers + 4)
    require_free(Port(HOST, kind, number) for number in numbers for kind in ("udp", "tcp"))
    with tempfile.TemporaryDirectory(prefix="javacluster-spread-") as directory:
        home, started = Path(directory), list[Process]()
        files = make_nodes(home, workers, 1, base_port)
        os.environ[RUN_S] = str(TEST_S)
        try:
            started.append(start_nodes(home, "leader", files[LEADER : LEADER + 1]))
            started.append(start_nodes(home, "workers", files[LEADER + 1 :]))
            wait_for_workers(base_port, workers, home)
            started.append(start_nodes(home, "gateway", files[:1]))
            url = f"http://{HOST}:{base_port + 1}"
            if not wait_until(lambda: serves(base_port + 1), READY_S):
                raise ClusterError("the gateway does not serve")
            time.sleep(2)  # until it knows all workers' slots
            return min(send_tests(url, f"{_SOURCE}{number}") for number in range(REPETITIONS))
        finally:
            del os.environ[RUN_S]
            stop(reversed(started), STOP_S)


if __name__ == "__main__":
    measure_spread(24100, print)
