"""Measures what a 5 MB jar adds to the latency of a small program, from the second request on.

A JVM indexes the whole jar when it first loads a class from it. JVMs warm up for this only during pauses.
"""

from __future__ import annotations

import random
import time
import zipfile
from pathlib import Path

from cluster.client import Client
from cluster.errors import Unavailable
from cluster.java.jdk.find import find
from cluster.tools.bench import SETTLE_S
from cluster.tools.bench.plain import compile_files
from cluster.tools.bench.temporary import temporary_cluster
from cluster.tools.bench.usage import load
from cluster.tools.load_driver import Log, drive
from cluster.tools.reports import Measured, Percentiles, describe_run, join_page, machine, table

ENTRIES = 3400
ENTRY_BYTES = 1350
PAUSES_S = (0.5, 0.0)
"""Pauses between programs: JVMs warm up only while a worker is idle."""

_LIBRARY = (
    "package library; public class Text { public static String of(long n) { return Long.toString(n); } }"
)
_PROGRAM = "public class Main {{ public static void main(String[] a) {{ System.out.print({}({}L)); }} }}"
_KINDS = (
    ("no jar", "Long.toString", False),
    ("jar attached", "Long.toString", True),
    ("class loaded from the jar", "library.Text.of", True),
)


class Report(Measured, frozen=True):
    """The latencies by pause and kind of program."""

    latencies: tuple[tuple[float, dict[str, Percentiles]], ...]


def measure(count: int, base_port: int, log: Log) -> Report:
    """Run `count` different programs of each kind through a cluster, in random order."""
    before = load()
    latencies = []
    with (
        compile_files(find(""), {"library/Text.java": _LIBRARY}) as directory,
        temporary_cluster(base_port) as cluster,
    ):
        client = Client(cluster.gateway_url)
        jar = _build_jar(directory)
        _time_programs(client, jar, 5, 0.0)
        time.sleep(SETTLE_S)
        for pause_s in PAUSES_S:
            log(f"jars: {count} programs of each kind, {pause_s} s apart")
            _time_programs(client, jar, 2, pause_s)
            latencies.append((pause_s, _time_programs(client, jar, count, pause_s)))
    return Report(machine(), (before, load()), tuple(latencies))


def _build_jar(directory: Path) -> Path:
    with zipfile.ZipFile(directory / "library.jar", "w", zipfile.ZIP_DEFLATED) as jar:
        jar.writestr("META-INF/MANIFEST.MF", "Manifest-Version: 1.0\r\n\r\n")
        jar.write(directory / "library/Text.class", "library/Text.class")
        for number in range(ENTRIES):
            name = f"org/example/library/package{number % 100}/UnusedClass{number}.class"
            jar.writestr(name, random.randbytes(ENTRY_BYTES))  # noqa: S311
    return directory / "library.jar"


def _time_programs(client: Client, jar: Path, count: int, pause_s: float) -> dict[str, Percentiles]:
    def run(kind: tuple[str, str, bool]) -> str:
        name, method, has_jar = kind
        number = time.time_ns()
        result = client.run(_PROGRAM.format(method, number), jars=[jar] if has_jar else [])
        if not result.runs or result.runs[0].stdout != str(number):
            raise Unavailable(f"{name}: {result.verdict}: {result.message}")
        return name

    times = drive(run, random.sample(_KINDS * count, len(_KINDS) * count), pause_s=pause_s).group_times()
    return {name: times[name] for name, _, _ in _KINDS}


def format_page(report: Report) -> str:
    rows = [
        (f"{pause_s:g} s", name, f"{each.p50_ms:.1f}", f"{each.p50_ms / kinds[_KINDS[0][0]].p50_ms:.2f}")
        for pause_s, kinds in report.latencies
        for name, each in kinds.items()
    ]
    return join_page(
        "Jars in requests, measured",
        f"One client sends different small programs to a cluster. The jar has 5 MB in {ENTRIES:,} entries, "
        "and the workers have cached it. Each program runs in a new JVM, which indexes all entries when it "
        "first loads a class from the jar. JVMs warm up for this only during pauses.",
        describe_run(report, "jars"),
        table(("pause", "program", "p50 ms", "ratio"), rows, text_columns=2),
    )
