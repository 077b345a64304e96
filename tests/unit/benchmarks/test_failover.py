"""The report that the benchmark `failover` makes of its measurements."""

from __future__ import annotations

from cluster.tools.reports import Percentiles
from tests.manual.benchmarks.failover import (
    Kind,
    Report,
    Result,
    format_page,
    merge_reports,
)


def result(kind: Kind, seconds: float) -> Result:
    return Result(kind, Percentiles.of([seconds]), None, 0)


def test_of_several_runs_the_newest_of_each_kind_counts() -> None:
    old = Report("m", 5, (result(Kind.KILL, 1.0), result(Kind.VANISH, 2.0)))
    new = Report("m", 5, (result(Kind.HAND_OVER, 3.0), result(Kind.KILL, 4.0)))
    both = merge_reports(old, new)
    assert [r.kind for r in both.results] == [Kind.KILL, Kind.VANISH, Kind.HAND_OVER]
    assert both.results[0].assigned.p50_ms == 4000


def test_page_has_a_row_per_fault_and_lists_skipped_ones() -> None:
    page = format_page(Report("m", 5, (result(Kind.KILL, 0.4),), "worker's host vanishes: it needs root"))
    assert "| leader killed | 1 | 400 | 400 | 0 |" in page
    assert "Skipped: worker's host vanishes: it needs root." in page
