"""Compares shared JVMs with a plain JVM by CPU time, and with a JVM for each test by their results.

    python -m tests.manual.shared_jvm cost [RELEASE]

starts a cluster with three peers, and divides the CPU time of all its processes for a submission with 50
small tests by that of one plain JVM that runs these tests. The plain JVM's classes are compiled beforehand.

    python -m tests.manual.shared_jvm GATEWAY_URL FOLDER [PID...]

runs contest solutions with and without a shared JVM, and compares the results test by test. FOLDER has a
directory for each problem, with `data/**/*.in`, an `.ans` file beside each, and `submissions/**/*.java`. With
the process ids of the nodes, their CPU time and that of their JVMs is measured. On a busy machine, raise
`work.deadline_s`.

`cost` fails above a ratio of 1.3. A busy host raises the ratio.
"""

from __future__ import annotations

import json
import statistics
import sys
import time
import urllib.request
from collections import Counter
from concurrent.futures import ThreadPoolExecutor
from functools import partial
from pathlib import Path
from typing import Any

from cluster.config import JavaSettings
from cluster.java.jdk.find import find
from cluster.local.cluster import LocalCluster
from cluster.tools.bench import SETTLE_S, plain
from cluster.tools.bench.submissions import make_sorting
from cluster.tools.bench.temporary import temporary_directory
from cluster.tools.bench.usage import children_cpu_seconds, cpu_seconds
from cluster.tools.bench.workloads import CLIENTS as BUSY_CLIENTS
from cluster.tools.bench.workloads import measure_rate, send_submission
from cluster.tools.reports import machine
from tests.integration.live import eventually
from tests.releases.differential.release import TODAY, start_release

TESTS_MAX = 8
CLIENTS = 4
LIMITS = {"cpu_s": 2, "wall_s": 30}
DIFFERENT = "shared tests that differ"
COMPARED = ("verdict", "detail", "message", "value", "stdout", "stderr", "exit_code")

COST_RATIO_MAX = 1.3
DEFAULTS = {"work.slots": 0, "java.compiler_warmup_rounds": JavaSettings().compiler_warmup_rounds}
ROUNDS = 5
SUBMISSIONS = 3 * BUSY_CLIENTS
PLAIN_RUNS = 4
IDLE_CPU_S = 0.15
"""CPU time in two seconds below which a cluster only exchanges heartbeats."""
ALL_TESTS = """import java.io.ByteArrayInputStream;
import java.io.File;
import java.net.URL;
import java.net.URLClassLoader;

public class AllTests {
    public static void main(String[] args) throws Exception {
        URL[] path = {new File(".").toURI().toURL()};
        for (String input : new String(System.in.readAllBytes()).split("\\0")) {
            System.setIn(new ByteArrayInputStream(input.getBytes()));
            Class<?> main = new URLClassLoader(path, null).loadClass("Main");
            main.getMethod("main", String[].class).invoke(null, (Object) args);
        }
    }
}
"""
"""Runs each test with a new class loader, as static fields must not outlive a test."""


def measure_plain_jvm(jdk, directory, submission) -> float:
    """Return the CPU time of one JVM that runs a submission's tests; `directory` has its classes."""
    inputs = "\0".join(stdin for stdin, _ in submission.tests)
    before = children_cpu_seconds()
    output = plain.run_command(directory, jdk.java, "-XX:+UseSerialGC", "-cp", ".", "AllTests", stdin=inputs)
    assert output == "".join(expected for _, expected in submission.tests)
    return children_cpu_seconds() - before


def measure_cluster(url: str, pids: list[int]) -> float:
    """Return the CPU time of a cluster's processes for one submission, while all its slots are busy."""
    before = cpu_seconds(pids)
    measure_rate(partial(send_submission, url), make_sorting, SUBMISSIONS, BUSY_CLIENTS)
    return (cpu_seconds(pids) - before) / SUBMISSIONS


def compare_cost(version: str = TODAY) -> int:
    jdk = find("")
    submission = make_sorting()
    ratios = []
    print(machine())
    with (
        temporary_directory() as work,
        start_release(version, work / "c", DEFAULTS, peers=3) as release,
        plain.compile_files(jdk, {**submission.files, "AllTests.java": ALL_TESTS}) as directory,
    ):
        pids = [process.pid for process in LocalCluster(work / "c").processes()]
        measure_cluster(release.url, pids)
        wait_for_spare_compilers(pids)
        for _ in range(ROUNDS):
            ours = measure_cluster(release.url, pids)
            theirs = statistics.mean(measure_plain_jvm(jdk, directory, submission) for _ in range(PLAIN_RUNS))
            ratios.append(ours / theirs)
            print(f"cluster {ours:.3f} s, plain JVM {theirs:.3f} s, ratio {ratios[-1]:.2f}", flush=True)
    ratio = statistics.median(ratios)
    print(f"{version}: {ratio:.2f} times the CPU time of one plain JVM (goal: at most {COST_RATIO_MAX})")
    return int(ratio > COST_RATIO_MAX)


def wait_for_spare_compilers(pids: list[int]) -> None:
    """Wait until the spare compilers are warm, which is no cost of a submission."""
    time.sleep(SETTLE_S)

    def is_idle() -> bool:
        before = cpu_seconds(pids)
        time.sleep(2)
        return cpu_seconds(pids) - before < IDLE_CPU_S

    eventually(is_idle, "the cluster is idle", 300)


def read_tests(problem: Path) -> list[dict[str, str]]:
    inputs = sorted(problem.glob("data/**/*.in"))[:TESTS_MAX]
    return [{"stdin": _read(path), "expected": _read(path.with_suffix(".ans"))} for path in inputs]


def _read(path: Path) -> str:
    return path.read_text(encoding="utf-8", errors="replace")


def submit(gateway: str, body: dict[str, Any]) -> dict[str, Any]:
    headers = {"Content-Type": "application/json", "Cache-Control": "no-cache"}
    request = urllib.request.Request(f"{gateway}/v1/run", json.dumps(body).encode(), headers)
    with urllib.request.urlopen(request, timeout=600) as response:
        result: dict[str, Any] = json.load(response)
    return result


def observe(run: dict[str, Any]) -> dict[str, Any]:
    """Return what must be equal. The output of a run that was killed depends on the moment."""
    return {name: run[name] for name in (("verdict",) if run["signal"] else COMPARED)}


def run_solution(gateway: str, folder: Path, share_jvm: bool, source: Path) -> dict[str, Any]:
    body = {
        "source": f"{_read(source)}\n// {share_jvm}",  # so that both ways have to compile
        "tests": read_tests(folder / source.relative_to(folder).parts[0]),
        "compare": {"mode": "tokens", "absolute": 1e-4, "relative": 1e-4},
    }
    return submit(gateway, {**body, "limits": LIMITS, "share_jvm": share_jvm})


def compare_results(gateway: str, folder: str, *pids: str) -> int:
    sources = sorted(Path(folder).glob("*/submissions/**/*.java"))
    results = []
    for share_jvm in (True, False):
        before = cpu_seconds(map(int, pids))
        with ThreadPoolExecutor(CLIENTS) as clients:
            results.append(
                list(clients.map(partial(run_solution, gateway, Path(folder), share_jvm), sources))
            )
        print(f"share_jvm={share_jvm}: {cpu_seconds(map(int, pids)) - before:.1f} s of CPU time", flush=True)
    counts = Counter[str]()
    for source, first, second in zip(sources, *results, strict=True):
        counts[second["verdict"]] += 1
        pairs = list(zip(first["runs"], second["runs"], strict=True))
        shared = [(one["cpu_s"], other["cpu_s"]) for one, other in pairs if one.get("shared_jvm")]
        different = [(one, other) for one, other in pairs if observe(one) != observe(other)]
        counts.update({"solutions": 1, "that shared": bool(shared)})
        counts.update(
            DIFFERENT if one.get("shared_jvm") else "unshared tests that differ" for one, _ in different
        )
        counts.update({"tests": len(pairs), "shared tests": len(shared)})
        row = {"name": str(source), "verdict": second["verdict"], "tests": len(pairs)}
        print(json.dumps({**row, "shared": shared, "different": different}))
    print(dict(counts))
    return int(counts[DIFFERENT] > 0)


if __name__ == "__main__":
    sys.exit(compare_cost(*sys.argv[2:]) if sys.argv[1:2] == ["cost"] else compare_results(*sys.argv[1:]))
