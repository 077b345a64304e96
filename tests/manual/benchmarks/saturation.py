"""Measures whether a healthy cluster ejects, elects or warns when all its slots are busy for a long time."""

from __future__ import annotations

import re
import time
from collections import Counter
from collections.abc import Callable
from functools import partial

import click
import msgspec

from cluster import client
from cluster.tools import http_client
from cluster.tools.bench import submissions
from cluster.tools.bench.plain import JUNIT_5
from cluster.tools.bench.temporary import temporary_cluster
from cluster.tools.bench.usage import load
from cluster.tools.load_driver import Clients, Log
from cluster.tools.reports import Measured, join_page, machine, table
from tests.manual.benchmarks.ejection_watch import POLL_S, EjectionWatch
from tests.manual.benchmarks.load import make_busy
from tests.manual.benchmarks.options import (
    command,
    describe_run,
    log,
    report_options,
    write_report,
)

PEERS = 4
"""A leader and three workers."""
CLIENTS_PER_SLOT = 2
"""One client's job runs in the slot, and the other's waits for it."""
BUSY_STEPS = 200_000_000
RETRY_S = 0.5
"""A client's pause after a refusal, which would otherwise be repeated at once."""

_KINDS: list[Callable[[], submissions.Submission]] = [
    submissions.make_hello,
    submissions.make_sorting,
    partial(make_busy, BUSY_STEPS),
    partial(submissions.make_bank, 5),
]


class Report(Measured, frozen=True):
    """The results of one run.

    Attributes:
        results: how often each verdict occurred, and each HTTP status and cause of a response without one.
        ejected: the nodes that status showed as ejected in one of its `readings`; it `missed` others.
        warnings: how often status showed each warning about a node.
    """

    minutes: float
    slots: int
    results: dict[str, int]
    ejected: tuple[int, ...]
    readings: int
    missed: int
    elections: int = 0
    warnings: dict[str, int] = msgspec.field(default_factory=dict)


def measure(minutes: float, base_port: int, log: Log) -> Report:
    """Keep all slots of a temporary cluster with default settings busy."""
    before = load()
    log(f"starting a cluster with {PEERS} peers")
    with temporary_cluster(base_port, peers=PEERS) as cluster:
        gateway = cluster.gateway_url
        view = client.look(gateway)
        slots = sum(node.slots for node in view.nodes if node.id != view.leader)
        clients = CLIENTS_PER_SLOT * slots
        log(f"{clients} clients for {minutes:g} minutes")
        watch = EjectionWatch(gateway)
        kinds = _KINDS[:-1] if JUNIT_5.describe_missing() else _KINDS
        with watch.observe(), Clients(clients, partial(_send, gateway, kinds)).running() as results:
            time.sleep(60 * minutes)
    return Report(
        machine=machine(),
        load=(before, load()),
        minutes=minutes,
        slots=slots,
        results=dict(Counter(results)),
        ejected=tuple(sorted(watch.ejected)),
        readings=watch.readings,
        missed=watch.missed,
        elections=len(watch.epochs - {view.epoch}),
        warnings=dict(watch.warnings),
    )


def _send(gateway: str, kinds: list[Callable[[], submissions.Submission]], _client: int, turn: int) -> str:
    response = http_client.post_json(f"{gateway}/v1/run", kinds[turn % len(kinds)]().request)
    if result := response.read_result():
        return str(result["verdict"])
    time.sleep(RETRY_S)
    detail = problem.detail if (problem := http_client.read_problem(response.text)) else response.text.strip()
    return f"HTTP {response.status}: {re.sub('[0-9]+', 'N', detail)}"  # equal causes differ in their numbers


def format_page(report: Report) -> str:
    warnings = "Status showed no warning."
    if report.warnings:
        warnings = table(("warning", "times shown"), sorted(report.warnings.items()))
    return join_page(
        "A saturated cluster, measured",
        f"{CLIENTS_PER_SLOT * report.slots} clients keep the {report.slots} slots of three workers busy for "
        f"{report.minutes:g} minutes, with default settings. They send correct programs in turn: hello "
        "world, tests by input and output, a CPU-bound program, and JUnit tests if JUnit is installed.",
        describe_run(report, f"saturation --minutes {report.minutes:g}"),
        table(("result", "programs"), sorted(report.results.items())),
        f"Workers ejected: {len(report.ejected)}. Elections: {report.elections}. Status was read "
        f"{report.readings} times, {POLL_S:g} s apart, and {report.missed} further requests for it failed.",
        warnings,
    )


@command
@click.option("--minutes", type=click.FloatRange(0.1, 24 * 60), default=10.0, help="Duration of the load.")
@report_options
def main(minutes, base_port, output, as_json):
    """Measure whether full load ejects healthy workers."""
    report = measure(minutes, base_port, log)
    write_report("saturation", report, format_page(report), output, as_json)


if __name__ == "__main__":
    main()
