"""Compares the speed of the working tree with that of a release, in alternating rounds.

    python -m tests.manual.release_ratios RELEASE [PART ...] [--rounds 8]

A host's speed can change by a third within minutes, which hides a regression in two runs, or feigns one.
So both clusters stay up, and take turns.
"""

import argparse
import asyncio
import statistics
import time
from collections.abc import Callable
from contextlib import ExitStack
from functools import partial
from typing import NamedTuple

from cluster.java.jdk.find import find
from cluster.local.cluster import LocalCluster
from cluster.teaching.workloads import exercise
from cluster.tools.bench import workloads
from cluster.tools.bench.temporary import temporary_directory
from cluster.tools.bench.usage import cpu_seconds
from cluster.tools.reports import machine
from tests.manual import request_rates
from tests.releases.differential.release import TODAY, start_release
from tests.support.core.simulated_cluster import simulated_cluster
from tests.support.releases import RELEASES, ROOT, source_of
from tests.support.store import postgres
from tests.support.store.database_proxy import proxied

WARM_UP_ROUNDS = 3
PROGRAMS = 40
"""The size of a round, as `--programs` of `javacluster bench`."""
STORE_ROUND_S = 2.0
DATABASE_DELAY_S = 0.002
PORTS_PER_CLUSTER = 200


class Side(NamedTuple):
    """One release's processes, and a function that performs a round and returns its number of jobs."""

    pids: list[int]
    perform: Callable[[], int]


def compare(title, sides, rounds):
    """Print the ratios of the first side to the second. CPU times include the work after a round."""
    for side in sides * WARM_UP_ROUNDS:
        side.perform()
    before_s = [cpu_seconds(side.pids) for side in sides]
    counts = [0, 0]
    ratios = []
    for _round in range(rounds):
        rates = []
        for index, side in enumerate(sides):
            began = time.perf_counter()
            count = side.perform()
            rates.append(count / (time.perf_counter() - began))
            counts[index] += count
        ratios.append(rates[0] / rates[1])
    job_s = [(cpu_seconds(side.pids) - before_s[index]) / counts[index] for index, side in enumerate(sides)]
    low, median, high = statistics.quantiles(ratios)
    print(f"| {title} | {median:.2f} | {low:.2f} to {high:.2f} | {job_s[0] / job_s[1]:.2f} |", flush=True)


def send_submissions(workload, count):
    workloads.measure_rate(workload.send, workload.make, count, workloads.CLIENTS)
    return count


def compare_workloads(release, rounds):
    with ExitStack() as stack:
        work = stack.enter_context(temporary_directory())
        sides = {}
        for version in (TODAY, release):
            cluster = stack.enter_context(start_release(version, work / version, workloads.PATIENCE)).cluster
            pids = [process.pid for process in LocalCluster(cluster.directory).processes()]
            gateway, jdk = f"http://127.0.0.1:{cluster.http_port}", find("")
            for workload in (*workloads.list_workloads(gateway, jdk), exercise.make_workload(gateway, jdk)):
                count = max(round(PROGRAMS * workload.share), workloads.CLIENTS)
                workload.prepare(count * (WARM_UP_ROUNDS + rounds))
                side = Side(pids, partial(send_submissions, workload, count))
                sides.setdefault(workload.name, []).append(side)
        for title, pair in sides.items():
            compare(title, pair, rounds)


def send_jobs(run, gateway):
    routes = [(gateway, gateway)] * request_rates.CLIENTS
    return len(asyncio.run(request_rates.time_jobs(run, routes, STORE_ROUND_S)))


def start_database(stack):
    server = stack.enter_context(postgres.running())
    server.stop()
    server.start(*request_rates.DURABLE)
    return stack.enter_context(proxied(server, DATABASE_DELAY_S)).address


def compare_gateways(release, rounds, *, is_shared):
    runs = {"`/v1/run`": request_rates.run_directly, "`/v1/jobs`, SQLite": request_rates.run_stored}
    if is_shared:
        runs = {"`/v1/jobs`, PostgreSQL": request_rates.run_stored}
    with ExitStack() as stack:
        gateways = []
        for index, tree in enumerate((ROOT, source_of(RELEASES[release]))):
            database = start_database(stack) if is_shared else ""
            base_port = request_rates.BASE_PORT + index * PORTS_PER_CLUSTER
            gateways += stack.enter_context(simulated_cluster(base_port, [tree], database))
        for title, run in runs.items():
            sides = [Side([gateway.pid], partial(send_jobs, run, gateway)) for gateway in gateways]
            compare(title, sides, rounds)


PARTS = {
    "workloads": compare_workloads,
    "sqlite": partial(compare_gateways, is_shared=False),
    "postgres": partial(compare_gateways, is_shared=True),
}


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawTextHelpFormatter)
    parser.add_argument("release", choices=RELEASES)
    parser.add_argument("parts", nargs="*", metavar="PART", help=f"{', '.join(PARTS)}; by default all")
    parser.add_argument("--rounds", type=int, default=8)
    options = parser.parse_args()
    if unknown := set(options.parts) - PARTS.keys():
        parser.error(f"unknown parts: {', '.join(unknown)}")
    if options.rounds < 3:
        parser.error("--rounds: at least 3, for the quartiles")
    print(machine())
    print(f"| relative to {options.release} | rate, median | its quartiles | CPU time of a job |")
    print("| --- | ---: | ---: | ---: |")
    for part in options.parts or PARTS:
        PARTS[part](options.release, options.rounds)


if __name__ == "__main__":
    main()
