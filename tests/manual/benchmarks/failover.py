"""Measures how soon work resumes after the loss of a node, many times, by the nodes' own logs.

The lost node is the leader, or a worker with a job: killed, asked to stop, or cut off without a sign, like a
host that vanishes. Measured are the time from the fault to the first job that is assigned because of it, and
how many responses were wrong or never came. All nodes are processes of this machine, so their logs share a
clock.
"""

from __future__ import annotations

import contextlib
import enum
import signal
import time
from collections.abc import Iterator, Sequence
from concurrent.futures import Future, ThreadPoolExecutor
from pathlib import Path

import click
import msgspec

from cluster import client
from cluster.errors import ClusterError, Unavailable
from cluster.limits import MIB
from cluster.local import namespaces
from cluster.local.cluster import PEERS_MAX, LocalCluster
from cluster.local.processes import wait_until
from cluster.tools.bench.temporary import temporary_cluster
from cluster.tools.drill import history, schedule
from cluster.tools.drill.hosts import cut_links
from cluster.tools.load_driver import Log
from cluster.tools.reports import Percentiles, format_json, join_page, machine, table
from tests.manual.benchmarks.load import SLEEPER
from tests.manual.benchmarks.options import (
    command,
    log,
    report_options,
    write_report,
)

RECOVERY_S = 30.0
"""How long work may take to resume before that is an error."""

RETURN_S = 120.0
"""How long a node may take after a fault until it is ready again: it warms up its JVMs."""

SETTINGS = {"work.slots": 2, "log.rotate_bytes": 512 * MIB, "gateway.allow_anonymous": True}


class Kind(enum.StrEnum):
    """Kinds of faults, each with the node that it hits."""

    KILL = "leader killed"
    VANISH = "leader's host vanishes"
    HAND_OVER = "leader asked to stop"
    KILL_WORKER = "worker killed"
    VANISH_WORKER = "worker's host vanishes"


CUT = (Kind.VANISH, Kind.VANISH_WORKER)
WORKER = (Kind.KILL_WORKER, Kind.VANISH_WORKER)
SLEEP_MS = {Kind.KILL_WORKER: 1500, Kind.VANISH_WORKER: 5000}
"""How long the job of the lost worker runs: longer than it takes to notice the loss."""


class Result(msgspec.Struct, frozen=True):
    """Measurements of one kind of fault.

    Attributes:
        assigned: time from the fault to the first job assigned by the next leader, or to another worker.
        noticed: (workers) time from when the leader notices the loss to that assignment.
        wrong: responses that were wrong or never came.
    """

    kind: Kind
    assigned: Percentiles
    noticed: Percentiles | None
    wrong: int


class Report(msgspec.Struct, frozen=True):
    """Results of one run; `left_out`: kinds of faults that this machine can't produce, and why."""

    machine: str
    peers: int
    results: tuple[Result, ...]
    left_out: str = ""


def measure(kinds: Sequence[Kind], times: int, peers: int, base_port: int, log: Log) -> Report:
    lacking = namespaces.missing()
    injected = [kind for kind in kinds if not (lacking and kind in CUT)]
    log(f"starting a cluster of one gateway and {peers} peers")
    with temporary_cluster(base_port, SETTINGS, peers, isolated=not lacking) as cluster:
        failover = _Failover(cluster, log)
        results = tuple(failover.measure(kind, times) for kind in injected)
    left = ", ".join(kind for kind in kinds if kind not in injected)
    return Report(machine(), peers, results, f"{left}: {lacking}" if left else "")


class _Failover:
    """Causes faults in one cluster, and measures their effects."""

    def __init__(self, cluster: LocalCluster, log: Log) -> None:
        self._cluster = cluster
        self._log = log
        self._directories = [cluster.node_directory(node) for node in cluster.layout.ids()]
        self._sizes: dict[Path, int] = {}
        """The logs' lengths before the last fault: most of these logs is gossip."""

    def measure(self, kind: Kind, times: int) -> Result:
        """Cause the same fault many times; before each the cluster has recovered completely."""
        assigned: list[float] = []
        noticed: list[float] = []
        wrong = 0
        for number in range(times):
            tag = f"{kind.name.lower()} {number}"
            self._sizes = {file: file.stat().st_size for file in history.list_logs(self._directories)}
            fail = self._fail_worker if kind in WORKER else self._fail_leader
            took, seen, correct = fail(kind, tag)
            assigned.append(took)
            noticed += seen
            wrong += not correct
            self._log(
                f"{kind}, {number + 1} of {times}: the next job was assigned after {took * 1000:.0f} ms"
            )
        return Result(kind, Percentiles.of(assigned), Percentiles.of_any(noticed), wrong)

    def _fail_leader(self, kind: Kind, tag: str) -> tuple[float, list[float], bool]:
        view = self._cluster.wait_until_serving(RETURN_S)
        assert view.leader is not None
        with self._inject(kind, view.leader) as begin, self._submit(tag, 0) as response:
            first = self._await_assignment(begin, view.epoch + 1)
            return first.at - begin, [], response.result() == tag

    def _fail_worker(self, kind: Kind, tag: str) -> tuple[float, list[float], bool]:
        self._cluster.wait_until_serving(RETURN_S)
        asked_at = time.time()
        with self._submit(tag, SLEEP_MS[kind]) as response:
            worker = self._await_assignment(asked_at).worker
            with self._inject(kind, worker) as begin:
                again = self._await_assignment(begin)
                noticed = history.read(self._directories, self._sizes, begin).worker_losses[:1]
                correct = response.result() == tag
        return again.at - begin, [again.at - at for at in noticed], correct

    # --- faults ----------------------------------------------------------------------------------------

    @contextlib.contextmanager
    def _inject(self, kind: Kind, node: int) -> Iterator[float]:
        """Cause a fault at a node, and yield its time; afterwards the node is back."""
        if kind in CUT:
            links = schedule.select_links(schedule.Kind.CUT_LEADER, [node], self._cluster.layout.ids())
            with cut_links(self._cluster, links):
                yield time.time()  # the last firewall rule is in force now, the first a few ms longer
        else:
            begin = time.time()
            self._cluster.kill(node, signal.SIGTERM if kind is Kind.HAND_OVER else signal.SIGKILL)
            yield begin
            wait_until(lambda: node not in self._cluster.pids(), RECOVERY_S)
            self._cluster.start(node)
        if not wait_until(lambda: self._is_back(node), RETURN_S):
            raise Unavailable(f"node {node} did not come back within {RETURN_S:g} s")

    def _is_back(self, node: int) -> bool:
        """Return whether the node follows the same leader as the gateway; it may be the leader itself."""
        view, own = self._cluster.look(), self._cluster.look(node)
        if view is None or own is None:
            return False
        return own.ready and own.leader is not None and (own.leader, own.epoch) == (view.leader, view.epoch)

    @contextlib.contextmanager
    def _submit(self, tag: str, milliseconds: int) -> Iterator[Future[str]]:
        """Send a program as a client does, and yield the future of its response."""
        source = (SLEEPER % (milliseconds, tag)).encode()

        def ask() -> str:
            try:
                return client.run(self._cluster.gateway_url, source).text
            except ClusterError as error:
                return f"{type(error).__name__}: {error}"

        with ThreadPoolExecutor(1) as pool:
            yield pool.submit(ask)

    # --- logs ------------------------------------------------------------------------------------------

    def _await_assignment(self, since: float, epoch: int = 0) -> history.Start:
        """Return the first assignment from then on, in this epoch or a later one."""

        def find() -> list[history.Start]:
            assigned = history.read(self._directories, self._sizes, since).assigned
            return [start for start in assigned if start.assignment[0] >= epoch]

        if not wait_until(lambda: bool(find()), RECOVERY_S):
            raise Unavailable(f"no job was assigned within {RECOVERY_S:g} s")
        return find()[0]


def merge_reports(old: Report, new: Report) -> Report:
    """Merge the reports of two runs; of a kind that is in both, the newer result is used."""
    results = {result.kind: result for result in (*old.results, *new.results)}
    return msgspec.structs.replace(new, results=tuple(results[kind] for kind in Kind if kind in results))


def format_page(report: Report) -> str:
    rows = []
    for result in report.results:
        spread = result.assigned
        times = (f"{ms:.0f}" for ms in (spread.p50_ms, spread.max_ms))
        rows.append((result.kind, spread.count, *times, result.wrong))
    return join_page(
        "Failover time",
        "Milliseconds from the loss of a node until the new leader assigns a job, or until another worker\n"
        "gets the job.",
        "Command: `python -m tests.manual.benchmarks.failover --kills TIMES`",
        f"Machine: {report.machine}; one gateway and {report.peers} peers, each in a network namespace of "
        "its own. No network delay.",
        table(("loss", "times", "p50", "worst", "responses wrong or lost"), rows),
        report.left_out and f"Skipped: {report.left_out}.",
    )


def _store(output: Path, measured: Report) -> Report:
    """Add a report to those in `output`, and return the report of all kinds of loss measured so far.

    Measuring all of them in one run takes half an hour.
    """
    output.mkdir(parents=True, exist_ok=True)
    file = output / "failover.json"
    if file.exists():
        measured = merge_reports(msgspec.json.decode(file.read_bytes(), type=Report), measured)
    file.write_text(format_json(measured) + "\n", encoding="utf-8")
    return measured


@command
@click.option("--kills", type=click.IntRange(1, 1000), default=20, help="Number of losses of each kind.")
@click.option(
    "--loss",
    "losses",
    type=click.Choice([kind.name.lower() for kind in Kind]),
    multiple=True,
    help="Only these kinds of loss.  [default: all]",
)
@click.option("--peers", type=click.IntRange(3, PEERS_MAX), default=5)
@report_options
def main(kills, losses, peers, base_port, output, as_json):
    """Measure how soon work resumes after each kind of loss."""
    kinds = [Kind[name.upper()] for name in losses] or list(Kind)
    report = measure(kinds, kills, peers, base_port, log)
    page = format_page(_store(output, report) if output else report)
    write_report("failover", report, page, output, as_json)


if __name__ == "__main__":
    main()
