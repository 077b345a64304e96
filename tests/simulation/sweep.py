"""Runs many seeds on all CPU cores, and sums up failures, rare situations reached, and speed."""

from __future__ import annotations

import gc
import hashlib
import os
import subprocess
import time
from collections.abc import Iterable, Iterator
from concurrent.futures import ProcessPoolExecutor
from pathlib import Path
from typing import TypeVar

import msgspec

from tests.simulation.generate import generate
from tests.simulation.probes import MUST_REACH, RARE
from tests.simulation.simulation import SimulationReport, run

CHUNK = 8
"""Seeds that a process takes at once."""

PART = 200
"""Seeds for each line of a progress file."""

K = TypeVar("K")

ENOUGH = 2000
MANY = 20_000

ROOT = Path(__file__).parent.parent.parent


_CODE = (
    "cluster/*.py",
    *(
        f"cluster/{folder}/**/*.py"
        for folder in ("api", "config", "core", "gateway", "net", "source", "wire")
    ),
    "tests/simulation/*.py",
    "tests/support/__init__.py",
    "tests/support/core/__init__.py",
    "tests/support/core/work.py",
)
"""Patterns for all files that a run loads; simulated nodes use the product's record store and submitter."""


class Summary(msgspec.Struct):
    """The results of a sweep, which can be written to a file.

    Attributes:
        cpu_s: CPU time of the runs; `seconds`: wall time, in which other processes may have run too.
        settled_ms: number of seeds, by how long after the healing they settled.
    """

    seeds: int = 0
    events: int = 0
    epochs: int = 0
    cpu_s: float = 0.0
    seconds: float = 0.0
    failed: list[SimulationReport] = []
    probes: dict[str, int] = {}
    settled_ms: dict[int, int] = {}

    def add(self, report: SimulationReport) -> None:
        """Add the report of one more seed."""
        self.seeds += 1
        self.events += report.events
        self.epochs += report.epochs
        self.cpu_s += report.cpu_s
        _count(self.probes, report.probes)
        if report.violation:
            self.failed.append(report)
        else:
            _count(self.settled_ms, {report.settled_ms: 1})

    def join(self, other: Summary) -> None:
        """Add another part of the same sweep."""
        self.seeds += other.seeds
        self.events += other.events
        self.epochs += other.epochs
        self.cpu_s += other.cpu_s
        self.seconds += other.seconds
        self.failed += other.failed
        _count(self.probes, other.probes)
        _count(self.settled_ms, other.settled_ms)

    @property
    def missed(self) -> list[str]:
        """Situations that had to be reached and were not."""
        wanted = (MUST_REACH if self.seeds >= ENOUGH else ()) + (RARE if self.seeds >= MANY else ())
        return [probe for probe in wanted if not self.probes.get(probe)]


def _count(into: dict[K, int], more: dict[K, int]) -> None:
    for key, count in more.items():
        into[key] = into.get(key, 0) + count


def run_seed(seed: int) -> SimulationReport:
    """Run one seed, from its number alone."""
    return run(generate(seed))


def run_seeds(seeds: list[int]) -> list[SimulationReport]:
    """Run several seeds in one process; collecting garbage only after them saves a tenth of the time."""
    gc.disable()
    try:
        return [run_seed(seed) for seed in seeds]
    finally:
        gc.enable()
        gc.collect()


def sweep(seeds: Iterable[int], *, processes: int = 0) -> Iterator[SimulationReport]:
    """Run them all; reports come in the order of the seeds."""
    todo = list(seeds)
    chunks = [todo[start : start + CHUNK] for start in range(0, len(todo), CHUNK)]
    count = min(processes or os.cpu_count() or 1, len(chunks))
    if count <= 1:
        for chunk in chunks:
            yield from run_seeds(chunk)
        return
    with ProcessPoolExecutor(count) as pool:
        for reports in pool.map(run_seeds, chunks):
            yield from reports


class Part(msgspec.Struct):
    """A line of a progress file: `count` seeds from `first` on, of this code, and what they showed."""

    first: int
    count: int
    code: str
    summary: Summary


def list_sources() -> list[Path]:
    """The files of cores, store and simulator: all that the result of a run may depend on."""
    return sorted(path for pattern in _CODE for path in ROOT.glob(pattern))


def hash_sources() -> str:
    """A hash of these files: results hold only for the files that they came from."""
    digest = hashlib.sha256()
    for path in list_sources():
        digest.update(path.read_bytes())
    return digest.hexdigest()[:16]


def read_commit() -> str:
    """Return the commit of this code."""
    process = subprocess.run(
        ["git", "rev-parse", "--short", "HEAD"], cwd=ROOT, capture_output=True, text=True, check=False
    )
    return process.stdout.strip() or "unknown"


def resume_sweep(first: int, seeds: int, progress: Path, *, processes: int = 0) -> Iterator[Summary]:
    """Run a sweep that can be broken off at any time and goes on where it was.

    Each part of `PART` seeds is a line in the file; the parts that are there already come first.
    """
    sources_hash = hash_sources()
    done = read_parts(progress, sources_hash)
    for start in range(first, first + seeds, PART):
        count = min(PART, first + seeds - start)
        if (start, count) in done:
            yield done[start, count]
            continue
        part = Summary()
        began = time.perf_counter()
        for report in sweep(range(start, start + count), processes=processes):
            part.add(report)
        part.seconds = time.perf_counter() - began
        with progress.open("ab") as file:
            file.write(msgspec.json.encode(Part(start, count, sources_hash, part)) + b"\n")
        yield part


def read_parts(progress: Path, sources_hash: str) -> dict[tuple[int, int], Summary]:
    """The parts that are done, by first seed and count; a last line that is torn is cut off.

    Raises:
        ValueError: the file is no progress file, or one of other code.
    """
    text = progress.read_bytes() if progress.exists() else b""
    whole = text[: text.rfind(b"\n") + 1]
    try:
        parts = [msgspec.json.decode(line, type=Part) for line in whole.splitlines()]
    except msgspec.MsgspecError as error:
        raise ValueError(f"{progress} is no progress file of this sweep ({error}): name another") from error
    if any(part.code != sources_hash for part in parts):
        raise ValueError(f"{progress} is of other code than this: name another file, or delete it")
    if whole != text:
        progress.write_bytes(whole)
    return {(part.first, part.count): part.summary for part in parts}


def percentile(values: dict[int, int], share: float) -> int:
    """Return the value that this share of the values does not exceed; 0 when there are none."""
    left = share * sum(values.values())
    for value in sorted(values):
        left -= values[value]
        if left <= 0:
            return value
    return 0


def format_page(summary: Summary, title: str) -> str:
    """A summary for people, in Markdown."""
    settled = summary.settled_ms
    lines = [
        f"# {title}",
        "",
        "| what | figure |",
        "| --- | --- |",
        f"| code | {read_commit()} |",
        f"| seeds | {summary.seeds} |",
        f"| violations | {len(summary.failed)} |",
        f"| events of nodes | {summary.events} |",
        f"| epochs established | {summary.epochs} |",
        f"| healed until settled: median | {percentile(settled, 0.5)} ms |",
        f"| healed until settled: 99 % | {percentile(settled, 0.99)} ms |",
        f"| healed until settled: worst | {max(settled, default=0)} ms |",
        f"| wall time | {summary.seconds:.0f} s |",
        f"| CPU time | {summary.cpu_s:.0f} s, {1000 * summary.cpu_s / summary.seeds:.0f} ms a seed |",
        f"| seeds an hour of two processors | {7200 * summary.seeds / max(summary.cpu_s, 0.001):.0f} |",
        "",
        "| situation | times |",
        "| --- | --- |",
        *(f"| {probe} | {count} |" for probe, count in sorted(summary.probes.items())),
    ]
    return "\n".join(lines) + "\n"
