"""Ten thousand jobs sent in one go to two slots: `pytest -s -m lengthy tests/integration/test_many_jobs.py`.

The workers are stand-ins that run nothing (`tests/support/capacity`); gateway and leader are whole.
"""

from __future__ import annotations

import http.client
import json
import time
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from statistics import fmean

import pytest

from cluster.local.processes import Process, stop, wait_until
from tests.integration.live import free_base_port
from tests.support.capacity import launch

pytestmark = pytest.mark.lengthy

JOBS = 10_000
CLIENTS = 16
GROWTH_MIB = 30
"""More than the gateway's memory may grow: the jobs themselves are 20 MB."""
NO_BACKLOG_S = 0.5
"""With shorter waits, the workers have kept up with the clients, and no tenant had to take turns."""


@pytest.fixture
def base_port() -> int:
    return free_base_port()


@pytest.fixture
def gateway(tmp_path: Path, base_port: int) -> Iterator[Process]:
    """A gateway, a leader, and two stand-in workers of one slot each."""
    files = launch.make_nodes(tmp_path, 2, 1, base_port)
    started: list[Process] = []
    try:
        started.append(launch.start_nodes(tmp_path, "leader", files[1:2]))
        started.append(launch.start_nodes(tmp_path, "workers", files[2:]))
        launch.wait_for_workers(base_port, 2, tmp_path)
        started.append(launch.start_nodes(tmp_path, "gateway", files[:1]))
        assert wait_until(lambda: launch.serves(base_port + 1), 60)
        yield started[-1]
    finally:
        stop(reversed(started), 20)


def memory_of(process: Process) -> int:
    """Resident memory, in MiB."""
    lines = Path(f"/proc/{process.pid}/status").read_text().splitlines()
    return next(int(line.split()[1]) for line in lines if line.startswith("VmRSS")) // 1024


def each(base_port: int, work: Callable[[http.client.HTTPConnection, int], None]) -> None:
    """Do some work for each job, by several clients at once."""

    def some(first: int) -> None:
        connection = http.client.HTTPConnection("127.0.0.1", base_port + 1, timeout=90)
        for number in range(first, JOBS, CLIENTS):
            work(connection, number)

    with ThreadPoolExecutor(CLIENTS) as clients:
        list(clients.map(some, range(CLIENTS)))


def test_ten_thousand_jobs_finish_and_take_no_memory(gateway: Process, base_port: int) -> None:
    """The second tenant comes when the first one has sent everything, and takes turns with it."""
    jobs, ages, before = [""] * JOBS, [0.0] * JOBS, memory_of(gateway)

    def send(connection: http.client.HTTPConnection, number: int) -> None:
        tenant = "first" if number < JOBS * 0.9 else "second"
        body = {"source": f"class A{number} {{ {' ' * 2000} }}", "tenant": tenant}
        connection.request("POST", "/v1/jobs", json.dumps(body), {"Content-Type": "application/json"})
        answer = connection.getresponse()
        told = json.loads(answer.read())
        assert answer.status == 202, told
        jobs[number] = told["job"]

    def wait(connection: http.client.HTTPConnection, number: int) -> None:
        while True:
            connection.request("GET", f"/v1/jobs/{jobs[number]}?wait=30")
            told = json.loads(connection.getresponse().read())
            if told["status"] != "pending":
                break
        assert told["status"] == "finished", told
        ages[number] = told["result"]["queue_s"]

    began = time.monotonic()
    each(base_port, send)
    accepted, most = time.monotonic() - began, memory_of(gateway)
    each(base_port, wait)
    answered, most = time.monotonic() - began, max(most, memory_of(gateway))
    print(f"\naccepted in {accepted:.0f} s, answered in {answered:.0f} s, {before} to {most} MiB")
    assert most - before < GROWTH_MIB
    assert len(set(jobs)) == JOBS
    first_s, second_s = fmean(ages[-JOBS // 10 - 100 : -JOBS // 10]), fmean(ages[-100:])
    assert second_s < max(first_s, NO_BACKLOG_S), "tenants take turns"
