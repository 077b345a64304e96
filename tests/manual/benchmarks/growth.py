"""Measures how the throughput grows with the number of workers, and with `work.leader_slots`.

The programs sleep, so that one small host can stand for many: only the slots limit the throughput.
"""

from __future__ import annotations

import contextlib
import secrets
import time
from collections.abc import Iterator, Sequence
from itertools import chain
from typing import Any

import attrs
import click
import msgspec

from cluster import client
from cluster.errors import EnvironmentFault, Unavailable
from cluster.ids import Role
from cluster.local import node_files
from cluster.local.cluster import AUTHORITY, PEERS, Layout, LocalCluster
from cluster.local.forks import forked
from cluster.local.processes import Process, require_free, stop, wait_until
from cluster.tools.bench import SETTLE_S
from cluster.tools.bench.temporary import temporary_cluster
from cluster.tools.bench.usage import cpu_seconds, load
from cluster.tools.bench.workloads import PATIENCE
from cluster.tools.http_client import run_program
from cluster.tools.load_driver import Log, Round, drive
from cluster.tools.reports import Measured, join_page, machine, table
from tests.manual.benchmarks.load import measure_cores, pace
from tests.manual.benchmarks.options import (
    command,
    describe_run,
    log,
    report_options,
    write_report,
)

FOLLOWERS = PEERS - 1
"""The peers that are workers. A single peer would not do as a leader, because it runs programs itself."""
WORKERS = 16
WORKERS_MAX = 64
"""The ports of further workers would reach the gateway's."""
SLEEP_S = 2.0
WARM_UP_SLEEP_S = 0.5
CLIENTS_PER_SLOT = 2
"""One client's job runs in the slot, and the other's waits for it."""
ROUNDS = 4
"""Measured programs for each slot. One more precedes them."""
QUIET_CORES = 1.0
"""The CPU use below which no compiler is starting any more."""
QUIET_PATIENCE_S = 60.0
READY_S = 600.0
STOP_S = 30.0
POLL_S = 0.5

SETTINGS = {**PATIENCE, "work.slots": 1, "work.quantum_s": 0, "java.compiler_warmup_rounds": 1}
"""Without express slots: a sleeper that begins in one (T3) would raise the rate above that of the slots."""
SOURCE = """public class Main { public static void main(String[] args) throws Exception {
    Thread.sleep(Long.parseLong(args[0]));
    System.out.print(args[1]);
} }"""


@attrs.frozen
class Completion:
    """The time of a response, and the node that ran its program."""

    at: float
    node: int


class Step(msgspec.Struct, frozen=True):
    """The throughput of one layout.

    Attributes:
        slots: the slots that should run programs.
        nodes_used: the nodes that did.
        cores: the CPU time of all nodes and their JVMs, for each second.
    """

    slots: int
    nodes_used: int
    per_s: float
    cores: float


class Report(Measured, frozen=True):
    """The results of one run; `workers` begins with one worker, and its second step is the peers alone."""

    workers: tuple[Step, ...]
    peers_with_leader_slots: Step


def list_sizes(workers: int) -> list[int]:
    """Return the powers of two below a number of workers, and this number."""
    return [*(1 << power for power in range((workers - 1).bit_length())), workers]


def measure(workers: int, base_port: int, log: Log) -> Report:
    """Measure temporary clusters with up to this number of workers."""
    before = load()
    steps = _measure_workers(workers, base_port, log)
    with_leader = _measure_leader_slots(base_port, log)
    return Report(machine(), (before, load()), steps, with_leader)


def _measure_workers(count: int, base_port: int, log: Log) -> tuple[Step, ...]:
    """Start with the largest size, so that the compilers of all workers warm up in one pause."""
    log(f"starting {PEERS} peers and {count - FOLLOWERS} further workers")
    steps: list[Step] = []
    with (
        temporary_cluster(base_port, SETTINGS) as cluster,
        _start_workers(cluster, count - FOLLOWERS) as workers,
    ):

        def list_pids() -> list[int]:
            return [*cluster.pids().values(), *(process.pid for process in workers if process.alive())]

        _send_rounds(cluster.gateway_url, count, 2, WARM_UP_SLEEP_S)
        time.sleep(SETTLE_S)
        wait_until(lambda: measure_cores(list_pids(), 1) < QUIET_CORES, QUIET_PATIENCE_S)
        for size in reversed(list_sizes(count)):
            stop(workers[max(size - FOLLOWERS, 0) :], STOP_S)
            if size < FOLLOWERS:
                _stop_follower(cluster)
            log(f"workers: {size}")
            steps.append(_measure_step(cluster.gateway_url, size, list_pids()))
    return tuple(reversed(steps))


def describe_worker(layout: Layout, node: int) -> dict[str, Any]:
    """Return a worker's `node.yml`: that of a peer, with itself as a further member."""
    member = {**layout.member(node), "role": Role.WORKER.value}
    del member["tcp"]
    return {**layout.document(node), "members": [*layout.members(), member]}


@contextlib.contextmanager
def _start_workers(cluster: LocalCluster, count: int) -> Iterator[list[Process]]:
    """Yield further workers that have joined with their slots. A `Layout` has only peers and gateways."""
    nodes = range(PEERS + 1, PEERS + 1 + count)
    for node in nodes:
        require_free(cluster.layout.ports(node))
        document = describe_worker(cluster.layout, node)
        node_files.make_node(cluster.config_file(node), document, cluster.directory / AUTHORITY)
    workers: list[Process] = []

    def have_joined() -> bool:
        for node, process in zip(nodes, workers, strict=True):
            if not process.alive():
                raise EnvironmentFault(f"worker {node} stopped: {cluster.last_words(node)}")
        view = cluster.look()
        return view is not None and {*nodes} <= {node.id for node in view.nodes if node.slots}

    try:
        if nodes:
            with forked([cluster.config_file(node) for node in nodes]) as processes:
                workers += processes
        if not wait_until(have_joined, READY_S, POLL_S):
            raise Unavailable(f"{count} workers were not ready after {READY_S:g} s")
        yield workers
    finally:
        stop(workers, STOP_S)


def _stop_follower(cluster: LocalCluster) -> None:
    leader = client.look(cluster.gateway_url).leader
    cluster.stop(next(node for node in range(1, PEERS + 1) if node != leader))


def _measure_leader_slots(base_port: int, log: Log) -> Step:
    log(f"{PEERS} peers with work.leader_slots=1")
    with temporary_cluster(base_port, {**SETTINGS, "work.leader_slots": 1}) as cluster:
        _send_rounds(cluster.gateway_url, PEERS, 2, WARM_UP_SLEEP_S)
        return _measure_step(cluster.gateway_url, PEERS, list(cluster.pids().values()))


def _measure_step(gateway: str, slots: int, pids: Sequence[int]) -> Step:
    done = _send_rounds(gateway, slots, ROUNDS + 1, SLEEP_S, pids)
    rate = compute_rate([each.at for each in done.results], slots)
    cores = done.cpu_s / done.seconds
    return Step(slots, len({each.node for each in done.results}), round(rate, 4), round(cores, 2))


def compute_rate(times: Sequence[float], slots: int) -> float:
    """Return the responses a second after the first round, in which the slots fill.

    Both ends of the interval are the last response of a round, so no program counts in part.
    """
    ordered = sorted(times)
    return (len(ordered) - slots) / (ordered[-1] - ordered[slots - 1])


def _send_rounds(
    gateway: str, slots: int, rounds: int, sleep_s: float, pids: Sequence[int] = ()
) -> Round[Completion]:
    """Keep the slots busy. They begin in turn: real hosts would not compete to start their JVMs."""
    turns = chain(pace(slots, slots / sleep_s), range(slots, rounds * slots))
    clients = CLIENTS_PER_SLOT * slots
    return drive(lambda _turn: _send(gateway, sleep_s), turns, clients, cpu_s=lambda: cpu_seconds(pids))


def _send(gateway: str, sleep_s: float) -> Completion:
    tag = secrets.token_hex(8)
    request = {"source": SOURCE, "args": [str(round(1000 * sleep_s)), tag]}
    result = run_program(gateway, request)
    if [run["stdout"] for run in result.get("runs", ())] != [tag]:
        raise Unavailable(f"a sleeping program failed: {result}")
    return Completion(time.monotonic(), result["worker"])


def format_page(report: Report) -> str:
    single = report.workers[0].per_s
    steps = {f"{step.slots} worker{'s' if step.slots > 1 else ''}": step for step in report.workers}
    peers = report.workers[1]
    steps[f"{FOLLOWERS} workers and `work.leader_slots: 1`"] = report.peers_with_leader_slots
    rows = (
        (
            title,
            step.nodes_used,
            f"{step.per_s:.2f}",
            f"{100 * step.per_s / (step.slots * single):.0f} %",
            f"{step.cores:.2f}",
        )
        for title, step in steps.items()
    )
    header = ("layout", "nodes that ran programs", "programs a second", "of linear", "CPU cores used")
    return join_page(
        "Growth, measured",
        "Each node is a process with one slot, no express slot, its own compiler and sandboxed JVMs. "
        "The cluster has a "
        f"gateway and {PEERS} peers. Their followers are the first {FOLLOWERS} workers, and further workers "
        "join them; for one worker, a follower is stopped. "
        f"{CLIENTS_PER_SLOT} clients for each slot send a program "
        f"that sleeps for {SLEEP_S:g} s, so that the host's cores are no limit. Its arguments differ, and "
        f"the workers cache its compilation. Each rate is that of {ROUNDS} programs for each slot, after a "
        "warm-up. *Linear* is the rate of one worker times the slots that may run programs.",
        describe_run(report, f"growth --workers {report.workers[-1].slots}"),
        table(header, rows),
        f"With `work.leader_slots`, {PEERS} peers run "
        f"{report.peers_with_leader_slots.per_s / peers.per_s:.2f} times as many programs.",
        "The table shows whether the leader keeps all slots busy. It omits the network between hosts, and "
        "the leader's highest rate, which short programs can reach.",
    )


@command
@click.option(
    "--workers",
    type=click.IntRange(FOLLOWERS, WORKERS_MAX),
    default=WORKERS,
    help="Largest number of workers.",
)
@report_options
def main(workers, base_port, output, as_json):
    """Measure the throughput by number of workers."""
    report = measure(workers, base_port, log)
    write_report("growth", report, format_page(report), output, as_json)


if __name__ == "__main__":
    main()
