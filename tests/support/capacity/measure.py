"""Measures no-op jobs through one leader: how many per second, and each role's CPU time per job."""

from __future__ import annotations

import contextlib
import os
import sys
import time
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import msgspec

from cluster import client
from cluster.errors import ClusterError, RemoteProtocolError, Unavailable
from cluster.local.node_files import make_node
from cluster.local.processes import Port, Process, require_free, spawn, stop, wait_until
from cluster.tools import http_client
from cluster.tools.bench.temporary import temporary_directory
from cluster.tools.bench.usage import cpu_seconds
from cluster.tools.load_driver import Clients, Log
from tests.support.capacity import PROGRAM, WINDOW

HOST = "127.0.0.1"
GATEWAY = 0
LEADER = 1

READY_S = 60.0
STOP_S = 10.0
WARM_UP_S = 2.0
"""Time before counting begins, in which sockets open and the code warms up."""

CONCURRENT_JOBS = 200


class Figures(msgspec.Struct, frozen=True):
    """Results of one run; `_us` fields are microseconds of CPU time per job.

    Attributes:
        per_s: jobs that ended per second, while all roles share this machine.
        http: the jobs come from clients over HTTP; else the gateway makes them itself.
        workers_us: all simulated workers together.
        busy: the share of one CPU core that the leader used.
        leader_alone_per_s: jobs per second that the leader could pass on with a CPU core of its own.
    """

    workers: int
    http: bool
    slots: int
    seconds: float
    jobs: int
    per_s: float
    leader_us: float
    gateway_us: float
    workers_us: float
    busy: float
    leader_alone_per_s: float


def measure(workers: int, seconds: float, base_port: int, log: Log, *, http: bool) -> Figures:
    """Measure one leader and one gateway with `workers` simulated workers, for `seconds`."""
    slots = max(1, 2 * CONCURRENT_JOBS // workers)
    numbers = range(base_port, base_port + workers + 4)
    require_free(Port(HOST, kind, number) for number in numbers for kind in ("udp", "tcp"))
    with temporary_directory("capacity") as directory:
        log(f"{workers} simulated workers of {slots} slots each")
        files = make_nodes(directory, workers, slots, base_port)
        started: list[Process] = []
        try:
            started.append(start_nodes(directory, "leader", files[LEADER : LEADER + 1]))
            started.append(start_nodes(directory, "workers", files[LEADER + 1 :]))
            wait_for_workers(base_port, workers, directory)
            started.append(start_nodes(directory, "gateway", files[:1], 0 if http else CONCURRENT_JOBS))
            with _send_over_http(base_port + 1) if http else contextlib.nullcontext():
                return _count(started, workers, slots, seconds, base_port, http=http)
        finally:
            stop(reversed(started), STOP_S)


def _members(workers: int, base_port: int, gateways: int) -> list[dict[str, Any]]:
    gateway = {"id": GATEWAY, "role": "gateway", "host": HOST, "udp": base_port, "http": base_port + 1}
    port = base_port + 2
    leader = {"id": LEADER, "role": "peer", "host": HOST, "udp": port, "tcp": port, "http": port + 1}
    group = [
        {"id": 2 + number, "role": "worker", "host": HOST, "udp": base_port + 4 + number}
        for number in range(workers)
    ]
    members = [gateway, leader, *group]
    for _further in range(gateways - 1):
        port = base_port + 2 + len(members)
        members.append(gateway | {"id": len(members), "udp": port, "http": port})
    return members


def make_nodes(directory: Path, workers: int, slots: int, base_port: int, gateways: int = 1) -> list[Path]:
    """Make every node's directory; returns the configuration files, by node. Further gateways are last."""
    members = _members(workers, base_port, gateways)
    files = []
    for member in members:
        document = {
            "cluster": "capacity",
            "node": member["id"],
            "members": members,
            "key_file": "../cluster.key",
            "tls": {"authority": "authority.pem", "certificate": "node.pem", "key": "node.key"},
            "profile": "slow",
            "work": {"slots": slots},
        }
        files.append(directory / f"node-{member['id']}" / "node.yml")
        make_node(files[-1], document, directory / "authority")
    return files


@contextlib.contextmanager
def _send_over_http(port: int) -> Iterator[None]:
    if not wait_until(lambda: serves(port), READY_S):
        raise ClusterError("the gateway does not serve")
    headers = {"Content-Type": "text/x-java-source", "Cache-Control": "no-cache"}
    source = PROGRAM.sources[0].text.encode()
    responses = http_client.repeat_post(
        f"http://{HOST}:{port}/compileandrun", headers, source, CONCURRENT_JOBS
    )
    with contextlib.closing(responses), Clients(1, lambda *_turn: bool(next(responses))).running():
        yield


def serves(port: int) -> bool:
    """Whether the gateway at this port follows the leader."""
    return _look(port).leader == LEADER


def _look(port: int) -> client.ClusterView:
    try:
        return client.look(f"http://{HOST}:{port}")
    except (Unavailable, RemoteProtocolError):
        return client.ClusterView()


def start_nodes(directory: Path, name: str, files: list[Path], window: int = 0) -> Process:
    """Start nodes in one process; a gateway keeps `window` jobs of its own in flight."""
    command = [sys.executable, "-m", "tests.support.capacity.nodes", *map(str, files)]
    os.environ[WINDOW] = str(window)
    return spawn(command, directory, directory / f"{name}.log")


def wait_for_workers(base_port: int, workers: int, directory: Path) -> None:
    """Wait until the leader leads and knows every worker's slots."""

    def is_ready() -> bool:
        view = _look(base_port + 3)
        return view.leader == LEADER and sum(node.slots > 0 for node in view.nodes) == workers

    if not wait_until(is_ready, READY_S):
        output = (directory / "workers.log").read_text(errors="replace")[-500:]
        raise ClusterError(f"{workers} workers were not there after {READY_S:g} s: {output}")


def _count(
    started: list[Process], workers: int, slots: int, seconds: float, base_port: int, *, http: bool
) -> Figures:
    """Count jobs and CPU time; `started` are the leader, the workers, the gateway."""
    if not wait_until(lambda: _finished(base_port) > 0, READY_S):
        raise ClusterError("no job finished")
    time.sleep(WARM_UP_S)
    begin = time.monotonic()
    jobs = _finished(base_port)
    used = [cpu_seconds([process.pid]) for process in started]
    time.sleep(seconds)
    elapsed = time.monotonic() - begin
    jobs = _finished(base_port) - jobs
    leader_s, workers_s, gateway_s = (
        cpu_seconds([process.pid]) - before for process, before in zip(started, used, strict=True)
    )
    if jobs <= 0:
        raise ClusterError("no job finished")
    return Figures(
        workers=workers,
        http=http,
        slots=slots,
        seconds=round(elapsed, 2),
        jobs=jobs,
        per_s=round(jobs / elapsed, 1),
        leader_us=round(leader_s / jobs * 1e6, 1),
        gateway_us=round(gateway_s / jobs * 1e6, 1),
        workers_us=round(workers_s / jobs * 1e6, 1),
        busy=round(leader_s / elapsed, 2),
        leader_alone_per_s=round(jobs / leader_s, 1),
    )


def _finished(base_port: int) -> int:
    """Return the number of jobs that ended under this leader, from its own metrics."""
    leader = f"http://{HOST}:{base_port + 3}"
    return int(sum(http_client.read_metric(leader, "javacluster_dispatch_events_total", 'event="finished"')))


def format_line(figures: Figures) -> str:
    load = f"{figures.workers:>4} workers{', over HTTP' if figures.http else ''}"
    return (
        f"{load}: {figures.per_s:.0f} jobs/s; a job costs the leader "
        f"{figures.leader_us:.0f} us, the gateway {figures.gateway_us:.0f} us and the workers "
        f"{figures.workers_us:.0f} us; the leader used {figures.busy:.0%} of a CPU core: "
        f"{figures.leader_alone_per_s:.0f} jobs/s with one of its own"
    )
