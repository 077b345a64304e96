"""Compares the CPU time of CPU-bound programs in the engine and with plain `java`, as judges start it."""

from __future__ import annotations

import subprocess
import tempfile
from collections.abc import Callable, Sequence
from pathlib import Path

import attrs

from cluster.errors import Unavailable
from cluster.java.jdk.find import Jdk
from cluster.tools.bench import machine
from cluster.tools.bench.compute_programs import PROGRAMS, ComputeProgram, make_input
from cluster.tools.bench.driver import RunnerProcess
from cluster.tools.bench.engines import start_engines
from cluster.tools.bench.usage import children_cpu_seconds, load
from cluster.tools.bench.workloads import JUDGE_FLAGS
from cluster.wire.jobs import Input, Program, Source, Verdict

REPETITIONS = 3
CALL_S = 120.0


@attrs.frozen
class Row:
    """The lowest CPU times of one program on one JDK, in seconds."""

    java: str
    program: str
    reads: bool
    engine_s: float
    plain_s: float

    @property
    def ratio(self) -> float:
        """The engine's CPU time divided by that of plain `java`."""
        return self.engine_s / self.plain_s


@attrs.frozen
class Report:
    """The measurements, and the machine."""

    machine: str
    load: tuple[float, float]
    rows: tuple[Row, ...]


def measure(homes: Sequence[str], log: Callable[[str], None]) -> Report:
    """Measure each program on each JDK; see `start_engines`.

    Raises:
        ClusterError: an engine does not start, or its output differs from that of plain `java`.
    """
    before = load()
    numbers = make_input()
    rows = []
    with start_engines(homes, slots=1) as engines:
        for jdk, runner in engines:
            for program in PROGRAMS:
                rows.append(_measure_program(jdk, runner, program, numbers if program.reads else b""))
                log(f"{program.name} on {jdk.version}: {rows[-1].ratio:.2f} times the CPU time of plain java")
    return Report(machine(), (before, load()), tuple(rows))


def _measure_program(jdk: Jdk, runner: RunnerProcess, program: ComputeProgram, stdin: bytes) -> Row:
    engine_s = []
    plain_s = []
    with tempfile.TemporaryDirectory(prefix="javacluster-bench-") as name:
        directory = Path(name)
        (directory / "Main.java").write_text(program.source)
        (directory / "input").write_bytes(stdin)
        subprocess.run([str(jdk.javac), "Main.java"], cwd=directory, timeout=CALL_S, check=True)
        for _ in range(REPETITIONS):
            seconds, expected = _run_plain(jdk, directory)
            plain_s.append(seconds)
            outcome = runner.outcome(Program((Source("", program.source),), inputs=(Input(stdin=stdin),)))
            if outcome.verdict is not Verdict.OK or outcome.runs[0].stdout != expected:
                raise Unavailable(f"{program.name} on {jdk.version}: {outcome.message or 'wrong output'}")
            engine_s.append(outcome.runs[0].cpu_s)
    return Row(jdk.version, program.name, program.reads, min(engine_s), min(plain_s))


def _run_plain(jdk: Jdk, directory: Path) -> tuple[float, bytes]:
    """Return the CPU time and the output of the class `Main`."""
    before = children_cpu_seconds()
    with (directory / "input").open("rb") as stdin:
        argv = [str(jdk.java), *JUDGE_FLAGS, "-cp", str(directory), "Main"]
        done = subprocess.run(argv, stdin=stdin, capture_output=True, timeout=CALL_S, check=True)
    return children_cpu_seconds() - before, done.stdout
