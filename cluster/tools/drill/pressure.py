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
import datetime as dt
import itertools
import json
import re
import time
from collections.abc import Callable, Iterator
from concurrent.futures import Future, ThreadPoolExecutor
from pathlib import Path
from threading import Event

from cluster import client
from cluster.errors import ClusterError
from cluster.limits import MIB
from cluster.local.cluster import GATEWAY, HOST, READY_S, Layout, LocalCluster
from cluster.local.processes import wait_until
from cluster.tools.bench import HTTP_ABOVE_BASE, Percentiles
from cluster.tools.drill import history
from cluster.tools.drill.pressure_report import Exchange, Phase, Pressure, phase_of
from cluster.tools.http_client import OK, Connection, parse_address, read_metric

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

REQUEST_TIMEOUT_S = 90.0
JOB_MS = 200
LIGHT_SHARE = 0.1
"""The light tenant's rate, as a part of the cluster's throughput: far less than half."""
DISCONNECTS = 20
LONG_MS = 20_000
LOGGED_S = 1.0
"""Time after which a node's log entries are in its file."""

_SOURCE = """public class P{number} {{
  public String run() throws Exception {{ Thread.sleep({milliseconds}); return "{number}"; }}
}}
"""
_CANCELLED = re.compile(r"^(\S+) \d+: job ([0-9a-f]{8}) cancelled by its client$", re.MULTILINE)


class _Client:
    """Sends programs that no other call sends, so that none is answered from the cache or shared."""

    def __init__(self, port: int) -> None:
        self._port = port
        self._numbers = itertools.count(1)

    def request(self, milliseconds: int = JOB_MS, tenant: str = "") -> Exchange:
        """Send one request, and wait until it is answered or refused."""
        begin = time.monotonic()
        connection, number = self.send(milliseconds, tenant)
        with contextlib.closing(connection):
            response = connection.receive()
        seconds = time.monotonic() - begin
        status = response.status
        headers = response.headers
        message = _value(response.text) if status == OK else response.text
        if status == OK and message != number:
            status = -1
            message = f"{message!r} instead of {number!r}"
        return Exchange(seconds, status, message, headers.get("Retry-After", ""), headers.get("X-Job-Id", ""))

    def send(self, milliseconds: int, tenant: str = "") -> tuple[Connection, str]:
        """Send a request without waiting; returns its connection, and the value that is to come back."""
        number = str(next(self._numbers))
        source = _SOURCE.format(number=number, milliseconds=milliseconds)
        connection = Connection((HOST, self._port), REQUEST_TIMEOUT_S)
        connection.send_json("/v1/run", {"source": source, "tenant": tenant})
        return connection, number


def _value(text: str) -> str:
    runs = json.loads(text).get("runs") or [{}]
    return str(runs[0].get("value"))


class OverloadTest:
    """One run of all measurements; call `run` only once."""

    def __init__(self, directory: Path, base_port: int, log: Callable[[str], None]) -> None:
        """Prepare the run; `run` makes the cluster in `directory`, and nothing starts before."""
        self._cluster = LocalCluster(directory)
        self._http_port = base_port + HTTP_ABOVE_BASE
        self._layout = Layout(PEERS, base_port, self._http_port, dict(SETTINGS))
        self._client = _Client(self._http_port)
        self._log = log

    def run(self, machine: str, factor: float, seconds: float) -> Pressure:
        """Make the five measurements; `factor` and `seconds` are the overload's rate and duration.

        Raises:
            ClusterError: the cluster did not start, or a client's disconnect had no effect.
        """
        try:
            self._cluster.make(self._layout)
            self._cluster.start()
            self._cluster.wait_until_serving(READY_S)
            return self._measure(machine, factor, seconds)
        finally:
            self._cluster.down()

    def _measure(self, machine: str, factor: float, seconds: float) -> Pressure:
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
            machine,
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

    def _closed(self, clients: int, seconds: float) -> Phase:
        """Run this many clients; each sends its next request after a response, and pauses after a refusal."""
        over = Event()

        def one_client(_number: int) -> list[Exchange]:
            found = []
            while not over.is_set():
                found.append(self._client.request())
                if found[-1].status != OK:
                    over.wait(1.0)
            return found

        with ThreadPoolExecutor(clients) as pool:
            begin = time.monotonic()
            futures = [pool.submit(one_client, number) for number in range(clients)]
            time.sleep(seconds)
            over.set()
            exchanges = [exchange for future in futures for exchange in future.result()]
        return phase_of(exchanges, time.monotonic() - begin)

    def _open(self, rate: float, seconds: float, tenant: str = "") -> Phase:
        """Send this many requests per second, without waiting for earlier responses."""
        futures: list[Future[Exchange]] = []
        with ThreadPoolExecutor(max(4, int(REQUEST_TIMEOUT_S * rate))) as pool:
            begin = time.monotonic()
            for number in range(int(rate * seconds)):
                time.sleep(max(0.0, begin + number / rate - time.monotonic()))
                futures.append(pool.submit(self._client.request, JOB_MS, tenant))
            elapsed = time.monotonic() - begin
            return phase_of([future.result() for future in futures], elapsed)

    # --- clients that disconnect ------------------------------------------------------------------------

    def _disconnect(self) -> tuple[list[float], list[float]]:
        """Let clients disconnect, some while their programs run and some while they wait.

        Returns the seconds until the slot has its next job, and until the place in the queue is free.
        """
        left_running: dict[str, float] = {}
        left_waiting: list[float] = []
        with self._occupied() as occupants, ThreadPoolExecutor(1) as pool:
            for _ in range(DISCONNECTS):
                next_one = pool.submit(self._client.request, 0)
                self._wait_for_queue(1)
                gone = occupants.pop(0)
                left = time.time()
                gone.close()
                left_running[next_one.result().job[:8]] = left
                occupants.append(self._client.send(LONG_MS)[0])
                self._wait_for_busy()
                waiting, _ = self._client.send(LONG_MS)
                self._wait_for_queue(1)
                left_waiting.append(time.time())
                waiting.close()
                self._wait_for_queue(0)
        time.sleep(LOGGED_S)
        nodes = [self._cluster.node_directory(node) for node in self._layout.ids()]
        assigned = {start.job: start.at for start in history.read(nodes).assigned}
        cancelled = sorted(_cancellations(nodes))
        slots = [assigned[job] - left for job, left in left_running.items() if job in assigned]
        places = [
            next(at for at in cancelled if at >= left - LOGGED_S / 1000) - left for left in left_waiting
        ]
        if len(slots) < DISCONNECTS:
            raise ClusterError(f"only {len(slots)} of {DISCONNECTS} slots were given to another job")
        return slots, places

    @contextlib.contextmanager
    def _occupied(self) -> Iterator[list[Connection]]:
        """Keep every slot busy with a long program; yields the connections of their clients."""
        occupants = [self._client.send(LONG_MS)[0] for _ in range(SLOTS)]
        try:
            self._wait_for_busy()
            yield occupants
        finally:
            for occupant in occupants:
                occupant.close()

    def _wait_for_busy(self) -> None:
        self._wait(lambda: sum(self._gauge(node, "slots_busy") for node in range(1, PEERS + 1)) == SLOTS)

    def _wait_for_queue(self, length: int) -> None:
        leader = client.look(self._cluster.http_url(GATEWAY)).leader
        self._wait(lambda: leader is not None and self._gauge(leader, "queue") == length)

    def _wait(self, condition: Callable[[], bool]) -> None:
        if not wait_until(condition, READY_S):
            raise ClusterError("a job did not arrive in time: repeat the command when the host has less load")

    def _gauge(self, node: int, name: str) -> float:
        return sum(read_metric(parse_address(self._cluster.http_url(node)), f"javacluster_{name}"))


def _cancellations(nodes: list[Path]) -> Iterator[float]:
    """Yield the times at which a leader cancelled a job because its client had left: Unix time."""
    for node in nodes:
        for file in (node / "log").glob("verbose.log*"):
            for found in _CANCELLED.finditer(file.read_text(encoding="utf-8", errors="replace")):
                yield dt.datetime.fromisoformat(found[1]).timestamp()
