"""Compares unit tests in the engine with `javac` and then JUnit's console launcher."""

from __future__ import annotations

import contextlib
import secrets
import subprocess
import tempfile
import time
from collections.abc import Callable
from pathlib import Path

import attrs

from cluster.errors import Unavailable
from cluster.java.jdk.find import find
from cluster.tools.bench import SETTLE_S, Percentiles, machine, markdown
from cluster.tools.bench.driver import RunnerProcess
from cluster.tools.bench.temporary import temporary_directory
from cluster.tools.bench.usage import children_cpu_seconds, cpu_seconds, load
from cluster.wire.jobs import Options, Program, Source, UnitTests, Verdict

CONSOLE = Path("/usr/share/java/junit-platform-console-standalone.jar")
TESTS = 10
COLD_DIVISOR = 5
"""Commands are measured this many times less often: each is some ten times slower, and as steady."""
CALL_S = 120.0
WARM_UP_S = 10.0
"""How long a program waits for a JVM warmed up for unit tests: on a busy host there may be none."""

_BANK = """public class Bank {
    private int balance;
    void pay(int n) { if (n < 0) throw new IllegalArgumentException("TAG " + n); balance += n; }
    int balance() { return balance; }
}
"""
_TEST = """    @Test void pays%d() {
        Bank bank = new Bank();
        bank.pay(%d);
        assertEquals(%d, bank.balance());
        assertThrows(IllegalArgumentException.class, () -> bank.pay(-1));
    }
"""
_TESTS = f"""import static org.junit.jupiter.api.Assertions.*;
import org.junit.jupiter.api.Test;
class BankTest {{
{"".join(_TEST % (number, number, number) for number in range(TESTS))}}}
"""


@attrs.define
class Row:
    """One way to run the tests: its times, and its CPU time in all."""

    way: str
    seconds: list[float] = attrs.Factory(list)
    cpu_s: float = 0.0


@attrs.frozen
class Report:
    """The measurements, the machine, and how many programs found a warm JVM."""

    machine: str
    load: tuple[float, float]
    rehearsed: int
    rows: tuple[Row, ...]


def measure(count: int, log: Callable[[str], None]) -> Report:
    """Measure each backend; commands get fewer programs.

    Args:
        count: programs for the engine, in each of its rows.
        log: called with a line of text for each backend.

    Raises:
        ClusterError: the engine does not start, or a test fails.
    """
    before = load()
    paced, steady, commands = Row("engine, with pauses"), Row("engine, one after another"), Row("commands")
    rehearsed = 0
    with contextlib.ExitStack() as stack:
        directory = stack.enter_context(temporary_directory())
        runner = RunnerProcess(directory / "engine", slots=2)
        stack.callback(runner.stop)
        if not runner.start.started:
            raise Unavailable(runner.start.text)
        for _ in range(4):  # from then on, the warm pool has JVMs for unit tests
            _engine(runner, Row(""))
        time.sleep(SETTLE_S)
        for _ in range(count):
            rehearsed += _wait_until_warm(runner)
            _engine(runner, paced)
        log(paced.way)
        for _ in range(count):
            _engine(runner, steady)
        log(steady.way)
    for _ in range(max(count // COLD_DIVISOR, 1)):
        _commands(commands)
    log(commands.way)
    return Report(machine(), (before, load()), rehearsed, (paced, steady, commands))


def _wait_until_warm(runner: RunnerProcess) -> bool:
    """Wait until all JVMs of the pool are warm; return whether they are."""
    deadline = time.monotonic() + WARM_UP_S
    while time.monotonic() < deadline:
        counters = runner.snapshot().snapshot or {}
        if counters.get("waiting") == counters.get("rehearsed") == 2:
            return True
        time.sleep(0.1)
    return False


def _engine(runner: RunnerProcess, row: Row) -> None:
    tests = UnitTests((Source("BankTest.java", _TESTS),))
    program = Program(
        (Source("Bank.java", _BANK.replace("TAG", secrets.token_hex(6))),),
        options=Options(libraries=("junit5",)),
        unit_tests=tests,
    )
    cpu, begin = cpu_seconds([runner.pid]), time.perf_counter()
    outcome = runner.outcome(program)
    row.seconds.append(time.perf_counter() - begin)
    row.cpu_s += cpu_seconds([runner.pid]) - cpu
    if outcome.verdict is not Verdict.OK or len(outcome.unit_tests) != TESTS:
        raise Unavailable(f"unit tests: {outcome.verdict}: {outcome.message}")


def _commands(row: Row) -> None:
    jdk = find("")
    with tempfile.TemporaryDirectory(prefix="javacluster-bench-") as directory:
        files = {"Bank.java": _BANK, "BankTest.java": _TESTS}
        for name, text in files.items():
            (Path(directory) / name).write_text(text)
        before, begin = children_cpu_seconds(), time.perf_counter()
        for argv in (
            (jdk.javac, "-cp", CONSOLE, "-d", ".", *files),
            (jdk.java, "-jar", CONSOLE, "-cp", ".", "-c", "BankTest"),
        ):
            subprocess.run(
                list(map(str, argv)), cwd=directory, capture_output=True, timeout=CALL_S, check=True
            )
        row.seconds.append(time.perf_counter() - begin)
        row.cpu_s += children_cpu_seconds() - before


def format_page(report: Report) -> str:
    """Format the report as a Markdown page."""
    spreads = [Percentiles.of(row.seconds) for row in report.rows]
    rows = []
    for row, spread in zip(report.rows, spreads, strict=True):
        times = (f"{ms:.0f}" for ms in (spread.p50_ms, spread.p90_ms, 1000 * row.cpu_s / spread.count))
        rows.append((row.way, *times, f"{spreads[-1].p50_ms / spread.p50_ms:.1f}"))
    return markdown.page(
        "Unit tests, measured",
        f"Each program has a class with {TESTS} tests of JUnit 5. The *engine* is a worker without a "
        "cluster. The *commands* are `javac` and JUnit's console launcher.",
        "Command: `javacluster bench --part tests --output docs/benchmarks`",
        markdown.machine_line(report.machine, report.load),
        markdown.table(("method", "p50 ms", "p90 ms", "CPU ms", "times faster"), rows),
    )
