"""Measures diagnostics and completion for a file of 100 lines, in turn with hello-world runs."""

from __future__ import annotations

import json
import secrets
import time

import urllib3

from cluster.api.assist import COMPLETIONS, DIAGNOSTICS
from cluster.errors import ClusterError
from cluster.tools import http_client
from cluster.tools.bench import SETTLE_S
from cluster.tools.bench.temporary import temporary_cluster
from cluster.tools.bench.usage import load
from cluster.tools.load_driver import Log, drive
from cluster.tools.reports import Measured, Percentiles, join_page, machine, table
from tests.manual.benchmarks.java import PAUSE_S
from tests.manual.benchmarks.options import (
    command,
    describe_run,
    log,
    programs_option,
    report_options,
    write_report,
)

WARM_UP_ROUNDS = 20
RUN = "hello-world run"

_HELLO = 'public class Hello { public static void main(String[] a) { System.out.print("TAG"); } }'
_METHOD = """
    static double average#(List<Integer> marks, Map<String, Integer> counts) {
        int sum = 0;
        for (int mark : marks) {
            sum += Math.max(mark, #);
            counts.merge(String.format("mark %d", mark), 1, Integer::sum);
        }
        System.out.println("passed: " + marks.stream().filter(mark -> mark > #).count());
        return marks.isEmpty() ? 0 : (double) sum / marks.size();
    }
"""
_MAIN = """
    public static void main(String[] args) {
        Scanner in = new Scanner(System.in);
        List<Integer> marks = new ArrayList<>(List.of(in.nextInt(), "TAG".length()));
        LINE
    }
}
"""
SOURCE = "import java.util.*;\n\npublic class Marks {\n" + "".join(
    [*(_METHOD.replace("#", str(number)) for number in range(9)), _MAIN]
)
_LINE = SOURCE[: SOURCE.index("LINE")].count("\n") + 1
_INDENT = 8


class AssistReport(Measured, frozen=True):
    """Times by kind of request."""

    times: dict[str, Percentiles]


def measure(rounds: int, base_port: int, log: Log) -> AssistReport:
    log(f"diagnostics and completion beside hello-world runs, {rounds} times")
    with temporary_cluster(base_port) as cluster:
        time_requests(cluster.gateway_url, WARM_UP_ROUNDS)
        time.sleep(SETTLE_S)
        before = load()
        times = time_requests(cluster.gateway_url, rounds)
        return AssistReport(machine(), (before, load()), times)


def time_requests(gateway: str, rounds: int) -> dict[str, Percentiles]:
    """Send each kind of request in turn, with sources that differ each time."""
    requests = [each for _ in range(rounds) for each in _build_requests(secrets.token_hex(8)).items()]

    def send(request: tuple[str, tuple[str, object, str]]) -> str:
        kind, (path, document, expected) = request
        response = http_client.post_json(gateway + path, document, pool=pool)
        if response.status != http_client.OK or expected not in response.text:
            raise ClusterError(f"wrong response to {kind}: {response.status} {response.text[:300]}")
        return kind

    with urllib3.PoolManager() as pool:
        done = drive(send, requests, pause_s=PAUSE_S)
    durations: dict[str, list[float]] = {}
    for kind, seconds in zip(done.results, done.durations, strict=True):
        durations.setdefault(kind, []).append(seconds)
    return {kind: Percentiles.of(each) for kind, each in durations.items()}


def _build_requests(tag: str) -> dict[str, tuple[str, object, str]]:
    """Return path, body and a part of the right response for each kind of request."""

    def project(line: str) -> dict[str, object]:
        return {"files": {"Marks.java": SOURCE.replace("TAG", tag).replace("LINE", line)}}

    def cursor(line: str) -> dict[str, object]:
        return project(line) | {"file": "Marks.java", "line": _LINE, "column": _INDENT + len(line) + 1}

    return {
        RUN: ("/v1/run", {"source": _HELLO.replace("TAG", tag)}, f'"stdout":{json.dumps(tag)}'),
        "diagnostics, no error": (DIAGNOSTICS, project("marks.clear();"), '"diagnostics":[]'),
        "diagnostics, missing import": (DIAGNOSTICS, project("LocalDate day;"), "java.time.LocalDate"),
        "completion of a member": (COMPLETIONS, cursor("marks."), '"isEmpty"'),
        "completion of a name": (COMPLETIONS, cursor("Lo"), "java.time.LocalDate"),
    }


def format_page(report: AssistReport) -> str:
    rows = (
        (kind, f"{times.p50_ms:.0f}", f"{times.p90_ms:.0f}", f"{times.p50_ms / report.times[RUN].p50_ms:.2f}")
        for kind, times in report.times.items()
    )
    return join_page(
        "Diagnostics and completion",
        f"Times over HTTP for a file of {len(SOURCE.splitlines())} lines, "
        f"with pauses of {1000 * PAUSE_S:.0f} ms. All sources are different.",
        describe_run(report, "assist"),
        table(("request", "median, ms", "90th percentile, ms", "ratio of medians"), rows),
    )


@command
@programs_option
@report_options
def main(programs, base_port, output, as_json):
    """Measure diagnostics and completion beside hello-world runs."""
    report = measure(programs, base_port, log)
    write_report("assist", report, format_page(report), output, as_json)


if __name__ == "__main__":
    main()
