"""Measures interactive programs: the memory of many that wait, and the latencies meanwhile."""

from __future__ import annotations

import contextlib
import secrets
import time
from collections.abc import Sequence

import click
import msgspec

from cluster.client import Client
from cluster.client.dialogue import Dialogue
from cluster.errors import ClusterError
from cluster.tools.bench import SETTLE_S
from cluster.tools.bench.submissions import make_hello
from cluster.tools.bench.temporary import temporary_cluster
from cluster.tools.bench.usage import load, memory_mib
from cluster.tools.load_driver import Log, drive
from cluster.tools.reports import Measured, Percentiles, join_page, machine, table
from tests.manual.benchmarks.load import measure_cores
from tests.manual.benchmarks.options import (
    command,
    describe_run,
    log,
    programs_option,
    report_options,
    write_report,
)

PAUSE_S = 0.5
"""Seconds between two hello worlds, in which the worker replaces its JVM."""
WARM_UP_FACTOR = 2
"""Programs before the first measurement, as a multiple of those in it: a new compiler is slower."""
IDLE_S = 5.0
"""Seconds over which the CPU time of the idle cluster is measured."""

_ECHO = """import java.util.Scanner;

public class Main {
    public static void main(String[] args) {
        Scanner in = new Scanner(System.in);
        for (System.out.print("TAG? "); in.hasNextLine(); System.out.print("TAG? ")) {
            System.out.println("read " + in.nextLine());
        }
    }
}
"""


class Phase(msgspec.Struct, frozen=True):
    """Measurements with a number of waiting programs.

    Attributes:
        hello: latency of a new hello world, compilation included.
        memory_mib: proportional set size of all nodes and JVMs.
        idle_cores: CPU cores that the cluster uses without requests.
    """

    waiting: int
    hello: Percentiles
    memory_mib: float
    idle_cores: float


class Report(Measured, frozen=True):
    """Results of one run; `line` is the latency from a typed line to the next prompt."""

    before: Phase
    during: Phase
    line: Percentiles


def measure(waiting: int, samples: int, base_port: int, log: Log) -> Report:
    """Measure a cluster without and with `waiting` programs."""
    load_before = load()
    limits = {f"work.dialogues.{name}": waiting for name in ("gateway_max", "tenant_max", "waiting_max")}
    settings = {**limits, "work.dialogues.idle_s": 3600, "work.dialogues.total_s": 3600}
    with temporary_cluster(base_port, settings) as cluster, contextlib.ExitStack() as stack:
        client = Client(cluster.gateway_url)
        nodes = list(cluster.pids().values())
        for _ in range(WARM_UP_FACTOR * samples):
            _run_hello(client)
        time.sleep(SETTLE_S)
        before = _measure_phase(client, nodes, 0, samples)
        log(f"hello world alone: {before.hello}")
        crowd = [_start_echo(client, stack) for _ in range(waiting)]
        log(f"{waiting} programs wait")
        during = _measure_phase(client, nodes, waiting, samples)
        line = drive(lambda program: _type_line(*program), crowd).times
    return Report(machine(), (load_before, load()), before, during, line)


def _start_echo(client: Client, stack: contextlib.ExitStack) -> tuple[Dialogue, str]:
    """Return a new program that waits for input, and its prompt."""
    tag = secrets.token_hex(8)
    dialogue = stack.enter_context(client.connect(_ECHO.replace("TAG", tag)))
    _expect(dialogue.read(), f"{tag}? ")
    return dialogue, f"{tag}? "


def _type_line(dialogue: Dialogue, prompt: str) -> None:
    dialogue.send("42\n")
    _expect(dialogue.read(), f"read 42\n{prompt}")


def _measure_phase(client: Client, nodes: Sequence[int], waiting: int, samples: int) -> Phase:
    hello = drive(_run_hello, [client] * samples, pause_s=PAUSE_S)
    time.sleep(IDLE_S)
    cores = measure_cores(nodes, IDLE_S)
    return Phase(waiting, hello.times, memory_mib(nodes), cores)


def _run_hello(client: Client) -> None:
    hello = make_hello()
    result = client.run(hello.source)
    _expect(result.runs[0].stdout if result.runs else result.message, hello.tests[0][1])


def _expect(output: object, expected: str) -> None:
    if output != expected:
        raise ClusterError(f"a program responded with {output!r}, not with {expected!r}")


def format_page(report: Report) -> str:
    before = report.before
    during = report.during
    line = report.line
    header = (
        "waiting programs",
        "memory, MiB",
        "idle CPU cores",
        "hello world, median ms",
        "90th percentile",
    )
    rows = [
        (
            one.waiting,
            f"{one.memory_mib:.0f}",
            f"{one.idle_cores:.2f}",
            f"{one.hello.p50_ms:.0f}",
            f"{one.hello.p90_ms:.0f}",
        )
        for one in (before, during)
    ]
    return join_page(
        "Interactive programs, measured",
        "Different programs wait in a `Scanner`, on a cluster of one gateway and three peers on one host. "
        f"Memory is the proportional set size of all its processes. Hello world is a new program, each of "
        f"{during.hello.count} times.",
        describe_run(report, "dialogues"),
        table(header, rows, text_columns=0),
        f"A waiting program takes {(during.memory_mib - before.memory_mib) / during.waiting:.1f} MiB. Beside "
        f"the waiting programs, hello world takes {during.hello.p50_ms / before.hello.p50_ms:.2f} times as "
        f"long. The time from a typed line to the next prompt is {line.p50_ms:.1f} ms "
        f"(90th percentile: {line.p90_ms:.1f} ms).",
    )


@command
@click.option("--waiting", type=click.IntRange(1, 4000), default=200, help="Number of programs that wait.")
@programs_option
@report_options
def main(waiting, programs, base_port, output, as_json):
    """Measure programs that wait for input."""
    report = measure(waiting, programs, base_port, log)
    write_report("dialogues", report, format_page(report), output, as_json)


if __name__ == "__main__":
    main()
