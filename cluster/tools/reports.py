"""Writes the reports of all benchmarks and drills: statistics, Markdown pages, JSON and SVG."""

from __future__ import annotations

import contextlib
import math
import platform
import subprocess
from collections.abc import Iterable, Sequence
from pathlib import Path
from xml.sax.saxutils import escape

import msgspec

from cluster.errors import ClusterError
from cluster.host_resources import count_cpus
from cluster.version import __version__

INK = "#243b53"


class Measured(msgspec.Struct, frozen=True):
    """The base of a benchmark's report: the machine, and its load average before and after the benchmark."""

    machine: str
    load: tuple[float, float]


class Percentiles(msgspec.Struct, frozen=True):
    """Statistics of measured times, in milliseconds.

    Median, 90th and 99th percentile (nearest rank), maximum, and the number of samples.
    """

    p50_ms: float
    p90_ms: float
    p99_ms: float
    max_ms: float
    count: int

    @classmethod
    def of(cls, seconds: list[float]) -> Percentiles:
        """Compute the statistics of a list that is not empty."""

        def rank(share: float) -> float:
            return round(find_percentile(seconds, share) * 1000, 2)

        return cls(rank(0.5), rank(0.9), rank(0.99), rank(1.0), len(seconds))

    @classmethod
    def of_any(cls, seconds: list[float]) -> Percentiles | None:
        """Compute the statistics, if there are any times."""
        return cls.of(seconds) if seconds else None

    def __str__(self) -> str:
        """Format the statistics in whole milliseconds."""
        return (
            f"p50 {self.p50_ms:.0f} ms, p99 {self.p99_ms:.0f} ms, max {self.max_ms:.0f} ms (n={self.count})"
        )


def find_percentile(values: list[float], share: float) -> float:
    """Return the smallest value that this share of the values does not exceed."""
    rank = math.ceil(share * len(values))
    return sorted(values)[rank - 1]


def machine() -> str:
    """Describe this machine: CPU, Python, JDK and the release of javacluster."""
    try:
        output = subprocess.run(["java", "-version"], capture_output=True, text=True, check=False).stderr
    except OSError as error:
        raise ClusterError("no java on the PATH: install a JDK, 17 or newer") from error
    jdk = output.partition("\n")[0]
    cpu = f"{count_cpus()} CPU cores ({_read_cpu_model()})"
    return f"{cpu}, Python {platform.python_version()}, {jdk}, javacluster {__version__}"


def _read_cpu_model() -> str:
    """Return the CPU's model, or its architecture where Linux names no model, as on Arm."""
    with contextlib.suppress(OSError):
        for line in Path("/proc/cpuinfo").read_text(encoding="utf-8").splitlines():
            key, _, value = line.partition(":")
            if key.strip() == "model name":
                return value.strip()
    return platform.machine()


def join_page(title: str, *blocks: str) -> str:
    """Join a title and paragraphs or tables; empty ones are omitted."""
    return "\n\n".join(filter(None, (f"# {title}", *blocks))) + "\n"


def table(header: Sequence[str], rows: Iterable[Sequence[object]], text_columns: int = 1) -> str:
    """Format a table; the columns after the first `text_columns` are right-aligned."""
    alignment = ["---"] * text_columns + ["---:"] * (len(header) - text_columns)
    return "\n".join(f"| {' | '.join(map(str, row))} |" for row in (header, alignment, *rows))


def describe_machine(report: Measured) -> str:
    """Describe the machine, with its load average before and after the benchmark."""
    before, after = report.load
    return f"Machine: {report.machine}. No network delay. Load {before:.2f} before, {after:.2f} after."


def format_json(report: object) -> str:
    return msgspec.json.format(msgspec.json.encode(report)).decode()


class Canvas:
    """Collects the elements of an SVG document; a `tip` appears under the pointer."""

    def __init__(self) -> None:
        self._parts: list[str] = []

    def rectangle(self, x: float, y: float, width: float, height: float, colour: str, tip: str = "") -> None:
        shape = f'x="{x:.1f}" y="{y:.1f}" width="{width:.1f}" height="{height:.1f}"'
        self._parts.append(f'<rect {shape} fill="{colour}">{_tip(tip)}</rect>')

    def line(
        self, x1: float, y1: float, x2: float, y2: float, colour: str, width: float, tip: str = ""
    ) -> None:
        ends = f'x1="{x1:.1f}" y1="{y1:.1f}" x2="{x2:.1f}" y2="{y2:.1f}"'
        self._parts.append(f'<line {ends} stroke="{colour}" stroke-width="{width}">{_tip(tip)}</line>')

    def text(
        self, x: float, y: float, text: str, *, size: int = 11, anchor: str = "start", colour: str = INK
    ) -> None:
        place = f'x="{x:.1f}" y="{y:.1f}" font-size="{size}" text-anchor="{anchor}" fill="{colour}"'
        self._parts.append(f"<text {place}>{escape(text)}</text>")

    def render(self, width: int, height: float) -> str:
        size = f'width="{width}" height="{height:.0f}" viewBox="0 0 {width} {height:.0f}"'
        body = "\n".join(self._parts)
        return (
            f'<svg xmlns="http://www.w3.org/2000/svg" {size} font-family="sans-serif">\n'
            f'<rect width="100%" height="100%" fill="white"/>\n{body}\n</svg>\n'
        )


def _tip(text: str) -> str:
    return f"<title>{escape(text)}</title>" if text else ""
