"""Compares JDKs: short programs, with and without a library, in the engine and by each JDK's commands."""

from __future__ import annotations

import contextlib
import secrets
import time
from collections.abc import Sequence
from pathlib import Path

import attrs

from cluster.errors import Unavailable
from cluster.java.host import libraries
from cluster.java.jdk.discover import list_standard_homes, newest_by_release
from cluster.java.jdk.find import Jdk, find
from cluster.tools.bench import SETTLE_S, plain
from cluster.tools.bench.driver import RunnerProcess, start_engine
from cluster.tools.bench.programs import WORKLOADS, Workload
from cluster.tools.bench.temporary import temporary_directory
from cluster.tools.bench.usage import children_cpu_seconds, cpu_seconds, load
from cluster.tools.load_driver import Log, drive
from cluster.tools.reports import Measured, Percentiles, describe_run, join_page, machine, table
from cluster.wire.jobs import Options, Program, Source, Verdict
from cluster.wire.runtimes import feature_release

LIBRARY = "junit5"
ROUNDS = 4
"""Each JDK has its turn this many times, so that other work on the machine meets all alike."""
COLD_DIVISOR = 5
"""Commands are measured this many times less often: each is some twenty times slower, and as steady."""

_ASSERTING = """import static org.junit.jupiter.api.Assertions.assertEquals;
public class NAME {
    public String run() { assertEquals(4, 2 + 2); return "hello TAG"; }
    public static void main(String[] a) { System.out.println(new NAME().run()); }
}
"""


@attrs.define
class Row:
    """One program on one JDK: the engine's times, those of `javac` and `java`, and their CPU time."""

    java: str
    program: str
    engine_s: list[float] = attrs.Factory(list)
    engine_cpu_s: float = 0.0
    commands_s: list[float] = attrs.Factory(list)
    commands_cpu_s: float = 0.0


class Report(Measured, frozen=True):
    """The measurements of each program on each JDK."""

    rows: tuple[Row, ...]


def find_other_homes() -> tuple[str, ...]:
    """Return the directory of an installed JDK for each feature release but that of the default JDK."""
    homes = newest_by_release(list_standard_homes())
    homes.pop(feature_release(find("").version), None)
    return tuple(str(home) for _, home in sorted(homes.items()))


def measure(homes: Sequence[str], count: int, log: Log) -> Report:
    """Measure every JDK in turn.

    Args:
        homes: directories of JDKs; an empty one stands for the JDK of `javac`.
        count: programs of each kind on each JDK.
        log: called with a line of text for each round.

    Raises:
        ClusterError: a JDK is not usable, or the engine does not start.
    """
    before = load()
    programs = [(workload, False) for workload in WORKLOADS[:2]]
    with contextlib.ExitStack() as stack:
        directory = stack.enter_context(temporary_directory())
        found = libraries.prepare({}, directory)
        stack.callback(found.release)
        jars = sorted((found.path / LIBRARY).glob("*.jar")) if found.path else []
        if jars:
            programs.append((Workload("hello with JUnit 5", _ASSERTING, "hello TAG"), True))
        engines = [(find(home), stack.enter_context(start_engine(java={"home": home}))) for home in homes]
        rows = {
            (jdk.version, each.name): Row(jdk.version, each.name)
            for jdk, _ in engines
            for each, _ in programs
        }
        for jdk, runner in engines:
            _engine(runner, programs[0][0], Row(jdk.version, ""), 1, ())
        time.sleep(SETTLE_S)
        for turn in range(ROUNDS):
            for jdk, runner in engines:
                for workload, asserting in programs:
                    row = rows[jdk.version, workload.name]
                    _engine(runner, workload, row, max(1, count // ROUNDS), (LIBRARY,) if asserting else ())
                    cold = max(1, count // ROUNDS // COLD_DIVISOR)
                    _commands(jdk, workload, row, cold, jars if asserting else [])
            log(f"round {turn + 1} of {ROUNDS}")
    return Report(machine(), (before, load()), tuple(rows.values()))


def _engine(runner: RunnerProcess, workload: Workload, row: Row, count: int, wanted: tuple[str, ...]) -> None:
    def run(tag: str) -> None:
        program = Program((Source("", workload.source(tag)),), options=Options(libraries=wanted))
        if (outcome := runner.outcome(program)).verdict is not Verdict.OK:
            raise Unavailable(f"{workload.name} on {row.java}: {outcome.message}")

    done = drive(run, [secrets.token_hex(6) for _ in range(count)], cpu_s=lambda: cpu_seconds([runner.pid]))
    row.engine_s += done.durations
    row.engine_cpu_s += done.cpu_s


def _commands(jdk: Jdk, workload: Workload, row: Row, count: int, jars: Sequence[Path]) -> None:
    path = ":".join((".", *map(str, jars)))

    def run(tag: str) -> None:
        with plain.compile_files(jdk, {f"P{tag}.java": workload.source(tag)}, "-cp", path) as directory:
            plain.run_command(directory, jdk.java, "-cp", path, f"P{tag}")

    done = drive(run, [secrets.token_hex(6) for _ in range(count)], cpu_s=children_cpu_seconds)
    row.commands_s += done.durations
    row.commands_cpu_s += done.cpu_s


def format_page(report: Report) -> str:
    """Format the report as a Markdown page."""
    rows = []
    for row in report.rows:
        engine = Percentiles.of(row.engine_s)
        commands = Percentiles.of(row.commands_s)
        ours = f"{engine.p50_ms:.1f}", f"{1000 * row.engine_cpu_s / engine.count:.0f}"
        theirs = f"{commands.p50_ms:.0f}", f"{1000 * row.commands_cpu_s / commands.count:.0f}"
        rows.append((row.java, row.program, *ours, *theirs, f"{commands.p50_ms / engine.p50_ms:.1f}"))
    header = ("JDK", "program", "engine p50 ms", "CPU ms", "`javac`, `java` p50 ms", "CPU ms", "times faster")
    return join_page(
        "JDKs and libraries, measured",
        "The *engine* is a worker without a cluster. It runs different programs, one after another.",
        describe_run(report, "jdks"),
        table(header, rows, text_columns=2),
    )
