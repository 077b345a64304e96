"""Measures how long a leader's death interrupts work, and also the time to the first response and the cache.

The cluster is made for the measurement, on ports of its own and in a temporary directory, and removed
afterwards.
"""

from __future__ import annotations

import signal
import tempfile
import time
from collections.abc import Callable
from pathlib import Path

import msgspec

from cluster import client
from cluster.errors import RemoteProtocolError, Unavailable
from cluster.local.cluster import GATEWAY, Layout, LocalCluster
from cluster.local.processes import wait_until
from cluster.tools import http_client
from cluster.tools.bench import HTTP_ABOVE_BASE, SETTLE_S, Percentiles, cache_hits, machine
from cluster.tools.bench.usage import cpu_seconds

CACHED_REQUESTS = 200
CONNECTIONS = (1, 4)
"""Numbers of open connections over which the same request is sent concurrently."""

RECOVERY_S = 30.0
"""How long the next response, or a killed peer's return, may take before that is an error."""

RETRY_S = 0.01

PROGRAM = 'public class Hello {{ public String run() {{ return "hello {tag}"; }} }}'


class Report(msgspec.Struct, frozen=True):
    """Results of one run.

    Attributes:
        machine: the machine that was measured.
        first_answer_s: from a first `up`, which prepares the JDK unless that is cached, to the first
            response.
        later_answer_s: the same time when the cluster is started again.
        hello: response times of distinct programs, sequentially.
        cached: response times of the same program, sent again and again.
        cached_per_s: rate of these responses, for one client that opens a connection for each request.
        hits: the same over connections that stay open.
        leader_killed: from the leader's SIGKILL to the response to a program sent immediately; None if not
            tried.
        lost: responses that were wrong or never came.
    """

    machine: str
    first_answer_s: float
    later_answer_s: float
    hello: Percentiles
    cached: Percentiles
    cached_per_s: float
    hits: tuple[cache_hits.Hits, ...]
    leader_killed: Percentiles | None
    lost: int


def measure(kills: int, programs: int, base_port: int, log: Callable[[str], None]) -> Report:
    """Make a cluster, measure it, and remove it completely.

    Raises:
        ClusterError: the cluster did not start, or did not recover.
    """
    with tempfile.TemporaryDirectory(prefix="javacluster-bench-") as directory:
        cluster = LocalCluster(Path(directory) / "cluster")
        try:
            return _measure(cluster, kills, programs, base_port, log)
        finally:
            cluster.down()


def _start_and_check(cluster: LocalCluster) -> int:
    """Start the cluster and run one program; returns 1 if its response is wrong, else 0."""
    cluster.start()
    cluster.wait_until_serving()
    return 0 if _run_and_check(cluster.gateway_url, "first") else 1


def _measure(
    cluster: LocalCluster, kills: int, programs: int, base_port: int, log: Callable[[str], None]
) -> Report:
    log("starting a cluster of one gateway and three peers, twice")
    begin = time.perf_counter()
    cluster.make(Layout(base_port=base_port, http_port=base_port + HTTP_ABOVE_BASE))
    lost = _start_and_check(cluster)
    first = time.perf_counter() - begin
    cluster.down()
    begin = time.perf_counter()
    lost += _start_and_check(cluster)
    later = time.perf_counter() - begin

    gateway = cluster.gateway_url
    lost += _timed(gateway, ["settle", "too"])[1]  # a program for each worker
    time.sleep(SETTLE_S)
    log(f"{programs} distinct programs")
    hello, wrong = _timed(gateway, [f"n{number}" for number in range(programs)])
    lost += wrong
    log(f"the same program {CACHED_REQUESTS} times, on new connections, {cache_hits.REQUESTS} on open ones")
    cached, wrong = _timed(gateway, ["n0"] * CACHED_REQUESTS)
    lost += wrong

    cache_results = _hits(cluster)
    lost += sum(one.wrong for one in cache_results)

    killed = []
    for number in range(kills):
        killed.append(_kill_leader(cluster, f"k{number}"))
        log(f"leader killed, {number + 1} of {kills}: answered after {killed[-1] * 1000:.0f} ms")
    return Report(
        machine(),
        round(first, 2),
        round(later, 2),
        Percentiles.of(hello),
        Percentiles.of(cached),
        round(len(cached) / sum(cached), 1),
        cache_results,
        Percentiles.of(killed) if killed else None,
        lost,
    )


def _hits(cluster: LocalCluster) -> tuple[cache_hits.Hits, ...]:
    """Send the first program again and again, to both interfaces, over one connection and over a few."""
    address = http_client.parse_address(cluster.gateway_url)
    gateway = [process.pid for process in cluster.processes() if process.id == GATEWAY]
    source = PROGRAM.format(tag="n0")
    bodies = {
        "/compileandrun": cache_hits.build_post("/compileandrun", "text/x-java-source", source.encode()),
        "/v1/run": cache_hits.build_post(
            "/v1/run", "application/json", msgspec.json.encode({"source": source})
        ),
    }
    return tuple(
        cache_hits.measure(address, connections, path, request, b"hello n0", lambda: cpu_seconds(gateway))
        for path, request in bodies.items()
        for connections in CONNECTIONS
    )


def _timed(gateway: str, tags: list[str]) -> tuple[list[float], int]:
    """Run a program for each tag; returns the seconds of each response, and how many were wrong."""
    seconds = []
    wrong = 0
    for tag in tags:
        begin = time.perf_counter()
        if not _run_and_check(gateway, tag):
            wrong += 1
        seconds.append(time.perf_counter() - begin)
    return seconds, wrong


def _run_and_check(gateway: str, tag: str) -> bool:
    """Run a program; returns whether the correct response came."""
    try:
        return client.run(gateway, PROGRAM.format(tag=tag).encode()).text == f"hello {tag}"
    except (Unavailable, RemoteProtocolError):
        return False


def _kill_leader(cluster: LocalCluster, tag: str) -> float:
    """Kill the leader, and start it again later; returns the seconds until the next correct response."""
    leader = cluster.wait_until_serving(RECOVERY_S).leader
    assert leader is not None  # noqa: S101 - what `wait_until_serving` waits for
    begin = time.perf_counter()
    cluster.kill(leader, signal.SIGKILL)
    while not _run_and_check(cluster.gateway_url, tag):
        if time.perf_counter() - begin > RECOVERY_S:
            raise Unavailable(f"no correct response within {RECOVERY_S:g} s of the leader's death")
        time.sleep(RETRY_S)
    seconds = time.perf_counter() - begin
    # Wait first until the gateway follows another leader. Otherwise the check below could pass on old data,
    # which still shows the killed peer as alive.
    wait_until(lambda: client.look(cluster.gateway_url).leader not in {None, leader}, RECOVERY_S)
    cluster.start(leader)
    cluster.wait_until_serving(RECOVERY_S)
    return seconds


def format_lines(report: Report) -> list[str]:
    """Format the report as lines."""
    lines = [
        report.machine,
        f"first response after `up`    {report.first_answer_s:.2f} s",
        f"the same after the next      {report.later_answer_s:.2f} s",
        f"hello, sequential            {_format_times(report.hello)}",
        f"cache hits                   {_format_times(report.cached)}, {report.cached_per_s:g}/s",
    ]
    for one in report.hits:
        who = "1 open connection" if one.connections == 1 else f"{one.connections} open connections"
        lines.append(
            f"  {one.path}, {who}: {one.per_s:,.0f}/s, {one.cpu_ms:.2f} ms of gateway CPU time each, "
            f"{_format_times(one.waited)}"
        )
    if report.leader_killed:
        lines.append(f"leader killed to response    {_format_times(report.leader_killed)}")
    lines.append(f"responses wrong or lost      {report.lost}")
    return lines


def _format_times(spread: Percentiles) -> str:
    return f"p50 {spread.p50_ms:g} ms, p99 {spread.p99_ms:g} ms, max {spread.max_ms:g} ms (n={spread.count})"
