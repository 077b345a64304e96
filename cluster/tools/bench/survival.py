"""Measures how long a leader's death interrupts work, and also the time to the first response and the cache.

The cluster is made for the measurement, on ports of its own and in a temporary directory, and removed
afterwards.
"""

from __future__ import annotations

import signal
import time
from contextlib import closing
from functools import partial
from itertools import islice

import msgspec

from cluster import client
from cluster.errors import RemoteProtocolError, Unavailable
from cluster.local.cluster import GATEWAY, LocalCluster
from cluster.local.processes import wait_until
from cluster.tools.bench import SETTLE_S
from cluster.tools.bench.temporary import temporary_cluster
from cluster.tools.bench.usage import cpu_seconds
from cluster.tools.http_client import repeat_post
from cluster.tools.load_driver import Log, drive
from cluster.tools.reports import Percentiles, machine

CACHED_REQUESTS = 200
HITS = 10_000
WARM_UP_HITS = 500
"""Responses before the measured ones: a process that has just started is slower."""
CONNECTIONS = (1, 4)
"""Numbers of open connections over which the same request is sent concurrently."""

RECOVERY_S = 30.0
"""How long the next response, or a killed peer's return, may take before that is an error."""

RETRY_S = 0.01

PROGRAM = 'public class Hello {{ public String run() {{ return "hello {tag}"; }} }}'


class Hits(msgspec.Struct, frozen=True):
    """Measurements of one request that is sent again and again.

    Attributes:
        per_s: responses per second, over all connections.
        connections: how many requests were in flight at any time.
        waited: from sending a request to its response's last byte.
        cpu_ms: CPU time of the gateway for one response.
        wrong: responses that were not cached, or not correct.
    """

    path: str
    connections: int
    per_s: float
    waited: Percentiles
    cpu_ms: float
    wrong: int


class Report(msgspec.Struct, frozen=True):
    """Results of one run.

    Attributes:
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
    hits: tuple[Hits, ...]
    leader_killed: Percentiles | None
    lost: int


def measure(kills: int, programs: int, base_port: int, log: Log) -> Report:
    log("starting a cluster of one gateway and three peers, twice")
    begin = time.perf_counter()
    with temporary_cluster(base_port) as cluster:
        gateway = cluster.gateway_url
        run = partial(_run_and_check, gateway)
        correct = [run("first")]
        first = time.perf_counter() - begin
        cluster.down()
        begin = time.perf_counter()
        cluster.start()
        cluster.wait_until_serving()
        correct.append(run("first"))
        later = time.perf_counter() - begin
        correct += map(run, ["settle", "too"])  # a program for each worker
        time.sleep(SETTLE_S)
        log(f"{programs} distinct programs")
        hello = drive(run, [f"n{number}" for number in range(programs)])
        log(f"the same program {CACHED_REQUESTS} times, on new connections, {HITS} on open ones")
        cached = drive(run, ["n0"] * CACHED_REQUESTS)

        source = PROGRAM.format(tag="n0")
        requests = (
            ("/compileandrun", "text/x-java-source", source.encode()),
            ("/v1/run", "application/json", msgspec.json.encode({"source": source})),
        )
        cache_results = tuple(
            _repeat(cluster, *request, count) for request in requests for count in CONNECTIONS
        )
        lost = [*correct, *hello.results, *cached.results].count(False) + sum(
            one.wrong for one in cache_results
        )

        killed = []
        for number in range(kills):
            killed.append(_kill_leader(cluster, f"k{number}"))
            log(f"leader killed, {number + 1} of {kills}: answered after {killed[-1] * 1000:.0f} ms")
    return Report(
        machine(),
        round(first, 2),
        round(later, 2),
        hello.times,
        cached.times,
        round(cached.per_s, 1),
        cache_results,
        Percentiles.of_any(killed),
        lost,
    )


def _repeat(cluster: LocalCluster, path: str, content_type: str, body: bytes, connections: int) -> Hits:
    """Post a request whose response is in the cache, again and again."""
    post = partial(repeat_post, cluster.gateway_url + path, {"Content-Type": content_type}, body, connections)

    def send(times: int) -> list[tuple[bytes, float]]:
        with closing(post()) as responses:
            return list(islice(responses, times))

    send(WARM_UP_HITS)
    done = drive(send, [HITS], cpu_s=partial(cpu_seconds, [cluster.pids()[GATEWAY]]))
    [responses] = done.results
    return Hits(
        path,
        connections,
        per_s=round(HITS / done.seconds, 1),
        waited=Percentiles.of([seconds for _, seconds in responses]),
        cpu_ms=round(done.cpu_s / HITS * 1000, 3),
        wrong=sum(not is_correct(response, b"hello n0") for response, _ in responses),
    )


def is_correct(response: bytes, expected: bytes) -> bool:
    """Return whether the response contains `expected`, and came from the cache."""
    head, _end, body = response.partition(b"\r\n\r\n")
    is_cached = b"Cached-Response: true" in head.split(b"\r\n")
    return head.startswith(b"HTTP/1.1 200 ") and is_cached and expected in body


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
    if not wait_until(lambda: _run_and_check(cluster.gateway_url, tag), RECOVERY_S, RETRY_S):
        raise Unavailable(f"no correct response within {RECOVERY_S:g} s of the leader's death")
    seconds = time.perf_counter() - begin
    # Wait first until the gateway follows another leader. Otherwise the check below could pass on old data,
    # which still shows the killed peer as alive.
    wait_until(lambda: client.look(cluster.gateway_url).leader not in {None, leader}, RECOVERY_S)
    cluster.start(leader)
    cluster.wait_until_serving(RECOVERY_S)
    return seconds


def format_lines(report: Report) -> str:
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
    return "\n".join(lines)


def _format_times(spread: Percentiles) -> str:
    return f"p50 {spread.p50_ms:g} ms, p99 {spread.p99_ms:g} ms, max {spread.max_ms:g} ms (n={spread.count})"
