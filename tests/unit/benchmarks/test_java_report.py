"""The page of the benchmark `java`: its tables, and the CPU-bound maximum."""

from __future__ import annotations

from cluster.tools.reports import Percentiles
from tests.manual.benchmarks.java import CLIENTS, Cell, JavaReport, format_page

WAYS = {"javac, java": 500.0, "java File.java": 400.0, "engine alone": 20.0, "cluster, HTTP": 25.0}


def report() -> JavaReport:
    cells = [
        Cell(way, "hello", clients, Percentiles(ms, ms, ms, ms, 10), 1000 / ms * clients, ms * 2, 0)
        for way, ms in WAYS.items()
        for clients in (1, CLIENTS)
    ]
    cells.append(Cell("cluster, HTTP", "hello", 1, Percentiles(16, 17, 18, 19, 10), 9.0, 60.0, 0, 0.1))
    first = Cell("cluster, HTTP", "hello", 1, Percentiles(29, 30, 31, 32, 10), 33.0, 61.0, 0)
    return JavaReport("a machine", (0.1, 1.5), 2, tuple(cells), {"cluster, HTTP": 180.4}, (first,))


def rows(title: str) -> list[str]:
    """Return the rows of the table in a section."""
    section = format_page(report()).partition(f"## {title}\n")[2].partition("\n## ")[0]
    return [line for line in section.splitlines() if line.startswith("| ")]


def test_every_backend_is_compared_with_plain_jdk_commands() -> None:
    ways = "javac, java | java File.java | engine alone | cluster, HTTP"
    head, _line, hello = rows("One after another")
    assert head == f"| program | {ways} | with pauses | times faster |"
    assert hello == "| hello | 500.0 (500) | 400.0 (400) | 20.0 (20) | 25.0 (25) | 16.0 (18) | 20.0 |"
    assert rows("CPU time")[-1] == "| hello | 1000 | 800 | 40 | 50 |"


def test_the_page_says_what_was_measured() -> None:
    page = format_page(report())
    assert "Wrong responses: 0" in page
    assert "takes 180 MiB" in page
    assert "Load 0.10 before, 1.50 after" in page


def test_the_first_programs_after_the_start_are_not_mixed_with_the_others() -> None:
    assert "29.0 (31)" not in format_page(report())


def test_page_shows_the_cpu_bound_throughput() -> None:
    """A job that takes 50 ms of CPU time allows at most 40 jobs a second on two CPU cores."""
    head, _line, hello = rows(f"{CLIENTS} clients")
    assert head.endswith("| cluster, HTTP | CPU-bound maximum |")
    assert hello.endswith("| 320.0 (25) | 40.0 |")
