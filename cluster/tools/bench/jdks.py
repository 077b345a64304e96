"""Compares JDKs: short programs, with and without a library, in the engine and by each JDK's commands."""

from __future__ import annotations

import contextlib
import time
from collections.abc import Sequence

import attrs

from cluster.errors import Unavailable
from cluster.java.host import libraries
from cluster.java.jdk.discover import list_standard_homes, newest_by_release
from cluster.java.jdk.find import find
from cluster.tools.bench import SETTLE_S
from cluster.tools.bench.temporary import temporary_directory
from cluster.tools.bench.usage import load
from cluster.tools.load_driver import Log
from cluster.tools.reports import Measured, Percentiles, describe_run, join_page, machine, table
from cluster.wire.runtimes import feature_release
from tests.manual.benchmarks.backends import Backend, use_commands, use_engine
from tests.manual.benchmarks.programs import WORKLOADS, Workload
from tests.support.engine.runner_process import start_engine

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
_WITH_LIBRARY = Workload("hello with JUnit 5", _ASSERTING, "hello TAG")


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
    """Measure `count` programs of each kind on each JDK. An empty home stands for the JDK of `javac`."""
    before = load()
    rows: list[tuple[Row, Workload, Backend, Backend]] = []
    with contextlib.ExitStack() as stack:
        found = libraries.prepare({}, stack.enter_context(temporary_directory()))
        stack.callback(found.release)
        jars = sorted((found.path / LIBRARY).glob("*.jar")) if found.path else []
        for home in homes:
            jdk = find(home)
            engine = stack.enter_context(start_engine(java={"home": home}))
            backends = use_engine(engine), use_commands(jdk)
            backends[0].measure(WORKLOADS[0], 1)
            rows += [(Row(jdk.version, each.name), each, *backends) for each in WORKLOADS[:2]]
            if jars:
                backends = use_engine(engine, [LIBRARY]), use_commands(jdk, ":".join((".", *map(str, jars))))
                rows.append((Row(jdk.version, _WITH_LIBRARY.name), _WITH_LIBRARY, *backends))
        time.sleep(SETTLE_S)
        for turn in range(ROUNDS):
            for row, workload, warm, cold in rows:
                ours = warm.measure(workload, max(1, count // ROUNDS))
                theirs = cold.measure(workload, max(1, count // ROUNDS // COLD_DIVISOR))
                if any(ours.results + theirs.results):
                    raise Unavailable(f"{row.program} has a wrong output on JDK {row.java}")
                row.engine_s += ours.durations
                row.engine_cpu_s += ours.cpu_s
                row.commands_s += theirs.durations
                row.commands_cpu_s += theirs.cpu_s
            log(f"round {turn + 1} of {ROUNDS}")
    return Report(machine(), (before, load()), tuple(row for row, *_rest in rows))


def format_page(report: Report) -> str:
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
