"""The benchmark of the README's workloads."""

import json
from types import SimpleNamespace

import pytest
from click.testing import CliRunner

from cluster.cli import main
from cluster.tools import load_driver
from cluster.tools.bench import workloads
from cluster.tools.bench.mistakes import TITLE, Comparison, Measurement
from cluster.tools.bench.plain import Tool
from cluster.tools.bench.workloads import CpuTime, Report, Throughput, Workload

CPU_TIMES = (CpuTime("a", False, 1.0, 2.0), CpuTime("b", False, 4.0, 8.0), CpuTime("input", True, 9.0, 1.0))
WITH_MISTAKES = Comparison(Measurement(200, 6.0, 0.5), Measurement(60, 1.5, 5.0), "java")


def report(java="17"):
    return Report("host", (0.0, 1.0), java, (Throughput("hello world", 45.0, 1.8),), CPU_TIMES, WITH_MISTAKES)


@pytest.fixture
def measured_homes(monkeypatch):
    homes = []
    monkeypatch.setattr(workloads, "measure", lambda home, *_rest: homes.append(home) or report())
    return homes


def test_table_has_ratios_and_a_mean_without_the_programs_that_read_input():
    assert workloads.format_table(report()).splitlines()[2:] == [
        "| hello world | 45.0 a second | 1.80 a second | 25.0 times as many |",
        f"| {TITLE} | 6.00 a second | 1.50 a second | 4.0 times as many |",
        "| the correct programs among these, 95th percentile | 0.50 s | 5.00 s | 0.10 of the time |",
        "| CPU-bound programs | 2.00 s | 4.00 s | 0.50 of the CPU time |",
    ]


def test_the_fastest_commands_count_and_a_workload_without_its_tool_is_skipped(monkeypatch):
    monkeypatch.setattr(workloads, "measure_rate", lambda perform, *_rest: perform())
    commands = {"slow": lambda: 1.0, "fast": lambda: 2.0}
    measured = Workload("a", 1, str, lambda: 8.0, commands)
    skipped = Workload("b", 1, str, lambda: 8.0, commands, [Tool("absent", ("no-such-jar",), ())])
    lines = []
    assert workloads.measure_throughputs([measured, skipped], 1, lines.append) == [
        Throughput("a", 8, 2, "fast")
    ]
    assert lines[1] == "skipping b: /usr/share/java/no-such-jar.jar is missing: install the package absent"


def test_page_has_a_section_for_each_jdk():
    first, second = workloads.format_page([report(), report("25")]).split("## JDK 25")
    assert workloads.format_table(report()) in first
    assert "| input | 9.00 | 1.00 | 9.00 |" in second


def test_bench_without_a_part_prints_and_stores_the_table(measured_homes, tmp_path):
    result = CliRunner().invoke(main, ["bench", "--output", str(tmp_path)])
    assert workloads.format_table(report()) in result.stdout
    assert [path.name for path in tmp_path.iterdir()] == ["workloads.md"]
    assert measured_homes == [""]


def test_the_workloads_are_measured_once_for_each_jdk(measured_homes, tmp_path):
    result = CliRunner().invoke(main, ["bench", "--part=workloads", "--part=workloads", f"--jdk={tmp_path}"])
    assert workloads.format_table(report()) in result.stdout
    assert measured_homes == ["", str(tmp_path)]


def test_json_has_the_reports_under_the_name_of_their_part(measured_homes):
    shown = json.loads(CliRunner().invoke(main, ["bench", "--json"]).stdout)
    assert [(name, len(reports)) for name, reports in shown.items()] == [("workloads", 1)]
    assert measured_homes == [""]


def test_a_class_is_sent_at_once_and_its_rate_counts_each_submission(monkeypatch):
    classes = []
    monkeypatch.setattr(load_driver, "time", SimpleNamespace(perf_counter=lambda: 2.0 * len(classes)))
    assert Workload("a", 1, str, classes.append, {}, is_class=True).measure_cluster(40) == 20
    assert classes == [[""] * 40]
