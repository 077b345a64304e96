"""Measures a cluster under too much load: refusals, a tenant's flood, clients that disconnect (W4, W9).

The cluster has real processes, two slots and a short queue; its clients are on the same machine. One run has
five measurements:

- *alone*: how long a job takes when nothing waits;
- *full*: how many jobs the cluster completes, and how long one takes, when the queue is always full and none
  is refused: there is one client for each slot and each place in the queue;
- *overload*: many times that rate, whatever the responses are; a refusal must come immediately, and an
  accepted job must take no longer than when the queue was merely full;
- *flood*: one tenant floods the cluster, another sends a request occasionally;
- *leaving*: a client disconnects; how long until the slot of its run is given to the next job, and until its
  place in the queue is free. Client and leader are on one machine, so the leader's log has the exact time.
"""

from __future__ import annotations

import contextlib
import itertools
import json
import sys
import time
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from http.client import HTTPConnection
from urllib.parse import urlsplit

import click
import msgspec

from cluster import client
from cluster.errors import ClusterError
from cluster.limits import MIB
from cluster.local.cluster import GATEWAY, READY_S, LocalCluster
from cluster.local.processes import wait_until
from cluster.tools.bench.temporary import exit_on_sigterm, temporary_cluster
from cluster.tools.drill import history
from cluster.tools.drill.load import REQUEST_TIMEOUT_S, Attempt, exchange
from cluster.tools.http_client import JSON, OK, read_metric
from cluster.tools.load_driver import Clients, Log, drive
from cluster.tools.reports import Percentiles, format_json, machine
from tests.manual.benchmarks.load import SLEEPER, pace
from tests.manual.benchmarks.options import (
    base_port_option,
    command,
    json_option,
    log,
)
from tests.manual.benchmarks.pressure_report import Phase, Pressure, format_lines, phase_of

PEERS = 3
SLOTS = 2
QUEUE = 8
"""Two followers of one slot each work; the leader does not."""

SETTINGS = {
    "work.slots": 1,
    "work.queue_max": QUEUE,
    "work.quantum_s": 30,
    "limits.wall_s": 30,
    "log.rotate_bytes": 512 * MIB,
}
"""The quantum exceeds `LONG_MS`, so jobs wait for the slots' occupants instead of passing them (T2). All
other bounds of the cluster have their default values. The verbose logs are read at the end."""

JOB_MS = 200
LIGHT_SHARE = 0.1
"""The light tenant's rate, as a part of the cluster's throughput: far less than half."""
DISCONNECTS = 20
LONG_MS = 20_000
LOGGED_S = 1.0
"""Time after which a node's log entries are in its file."""


def measure_pressure(factor: float, seconds: float, base_port: int, log: Log) -> Pressure:
    """Make the five measurements; `factor` and `seconds` are the overload's rate and duration.

    Raises:
        ClusterError: the cluster did not start, or a client's disconnect had no effect.
    """
    with temporary_cluster(base_port, SETTINGS, PEERS) as cluster:
        return _OverloadTest(cluster, log).measure(factor, seconds)


class _OverloadTest:
    """Sends programs that no other call sends, so that none is answered from the cache or shared."""

    def __init__(self, cluster: LocalCluster, log: Log) -> None:
        self._cluster = cluster
        self._gateway = cluster.gateway_url
        self._numbers = itertools.count(1)
        self._log = log

    def measure(self, factor: float, seconds: float) -> Pressure:
        short = min(10.0, seconds)
        self._closed(SLOTS, short)  # until everything is warm
        self._log("one client alone")
        alone = self._closed(1, short)
        self._log(f"{SLOTS + QUEUE} clients: every slot and every place in the queue is taken")
        full = self._closed(SLOTS + QUEUE, 2 * short)
        rate = factor * full.accepted_per_s
        self._log(f"{factor:g} times the cluster's throughput, {rate:.0f} requests per second: {seconds:g} s")
        overload = self._open(rate, seconds)
        self._log("a tenant that sends requests occasionally, alone")
        calm = LIGHT_SHARE * full.accepted_per_s
        calm_alone = self._open(calm, 2 * short, "calm")
        self._log("the same while another floods")
        with ThreadPoolExecutor(1) as other:
            flooding = other.submit(self._open, rate, 3 * short, "flood")
            calm_in_flood = self._open(calm, 3 * short, "calm")
            flood = flooding.result()
        self._log(f"{DISCONNECTS} clients leave while their programs run, {DISCONNECTS} while they wait")
        slots, places = self._disconnect()
        return Pressure(
            machine(),
            alone,
            full,
            overload,
            calm_alone,
            calm_in_flood,
            flood,
            Percentiles.of(slots),
            Percentiles.of(places),
        )

    # --- loads -------------------------------------------------------------------------------------

    def _request(self, milliseconds: int = JOB_MS, tenant: str = "") -> Attempt:
        """Send one request, and wait until it is answered or refused."""
        number, body = self._build_request(milliseconds, tenant)
        attempt, text = exchange(GATEWAY, self._gateway, "POST", "/v1/run", body, JSON)
        if attempt.status != OK:
            return attempt
        if (value := (json.loads(text).get("runs") or [{}])[0].get("value")) != number:
            return msgspec.structs.replace(attempt, status=-1, message=f"{value!r} instead of {number!r}")
        return attempt

    def _send_long(self) -> HTTPConnection:
        """Send a long program without waiting; closing the connection cancels it."""
        _number, body = self._build_request(LONG_MS, "")
        connection = HTTPConnection(urlsplit(self._gateway).netloc, timeout=REQUEST_TIMEOUT_S)
        connection.request("POST", "/v1/run", body, JSON)
        return connection

    def _build_request(self, milliseconds: int, tenant: str) -> tuple[str, str]:
        """Return the value that is to come back, and the body."""
        number = str(next(self._numbers))
        return number, json.dumps({"source": SLEEPER % (milliseconds, number), "tenant": tenant})

    def _closed(self, clients: int, seconds: float) -> Phase:
        """Run this many clients; each sends its next request after a response, and pauses after a refusal."""

        def take_turn(_client: int, _turn: int) -> Attempt:
            if (attempt := self._request()).status != OK:
                time.sleep(1.0)
            return attempt

        begin = time.monotonic()
        with Clients(clients, take_turn).running() as attempts:
            time.sleep(seconds)
        return phase_of(attempts, time.monotonic() - begin)

    def _open(self, rate: float, seconds: float, tenant: str = "") -> Phase:
        """Send this many requests per second, without waiting for earlier responses."""
        turns = pace(int(rate * seconds), rate)
        done = drive(
            lambda _turn: self._request(JOB_MS, tenant), turns, max(4, int(REQUEST_TIMEOUT_S * rate))
        )
        return phase_of(done.results, seconds)

    # --- clients that disconnect ------------------------------------------------------------------------

    def _disconnect(self) -> tuple[list[float], list[float]]:
        """Let clients disconnect, some while their programs run and some while they wait.

        Returns the seconds until the slot has its next job, and until the place in the queue is free.
        """
        left_running: dict[str, float] = {}
        left_waiting: list[float] = []
        with self._occupied() as occupants, ThreadPoolExecutor(1) as pool:
            for _ in range(DISCONNECTS):
                next_one = pool.submit(self._request, 0)
                self._wait_for_queue(1)
                gone = occupants.pop(0)
                left = time.time()
                gone.close()
                left_running[next_one.result().job[:8]] = left
                occupants.append(self._send_long())
                self._wait_for_busy()
                waiting = self._send_long()
                self._wait_for_queue(1)
                left_waiting.append(time.time())
                waiting.close()
                self._wait_for_queue(0)
        time.sleep(LOGGED_S)
        logs = history.read(map(self._cluster.node_directory, self._cluster.layout.ids()))
        assigned = {start.job: start.at for start in logs.assigned}
        slots = [assigned[job] - left for job, left in left_running.items() if job in assigned]
        places = [
            next(at for at in logs.cancellations if at >= left - history.TICK_S) - left
            for left in left_waiting
        ]
        if len(slots) < DISCONNECTS:
            raise ClusterError(f"only {len(slots)} of {DISCONNECTS} slots were given to another job")
        return slots, places

    @contextlib.contextmanager
    def _occupied(self) -> Iterator[list[HTTPConnection]]:
        """Keep every slot busy with a long program; yields the connections of their clients."""
        occupants = [self._send_long() for _ in range(SLOTS)]
        try:
            self._wait_for_busy()
            yield occupants
        finally:
            for occupant in occupants:
                occupant.close()

    def _wait_for_busy(self) -> None:
        self._wait(lambda: sum(self._gauge(node, "slots_busy") for node in range(1, PEERS + 1)) == SLOTS)

    def _wait_for_queue(self, length: int) -> None:
        leader = client.look(self._gateway).leader
        self._wait(lambda: leader is not None and self._gauge(leader, "queue") == length)

    def _wait(self, condition: Callable[[], bool]) -> None:
        if not wait_until(condition, READY_S):
            raise ClusterError("a job did not arrive in time: repeat the command when the host has less load")

    def _gauge(self, node: int, name: str) -> float:
        return sum(read_metric(self._cluster.http_url(node), f"javacluster_{name}"))


@command
@click.option(
    "--factor",
    type=click.FloatRange(1.5, 100),
    default=10.0,
    help="Load, as a multiple of the cluster's capacity.",
)
@click.option("--seconds", type=click.FloatRange(5, 3600), default=60.0, help="Duration of the overload.")
@base_port_option
@json_option
def main(factor, seconds, base_port, as_json):
    """Measure a cluster under overload. Exits with 1 if it broke a guarantee of its documentation."""
    exit_on_sigterm()
    measured = measure_pressure(factor, seconds, base_port, log)
    click.echo(format_json(measured) if as_json else "\n".join(format_lines(measured)))
    if measured.broken():
        sys.exit(1)


if __name__ == "__main__":
    main()
