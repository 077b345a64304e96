"""Compares the first start and the idle cost of a default cluster with a release's, on an idle host.

    python -m tests.manual.start_and_idle_cost [RELEASE]

Each side runs `javacluster up` with an empty cache, then some programs and unit tests, and is then left
alone. Only one cluster runs at a time. The whole run takes less than four minutes on two CPU cores.
"""

import compileall
import sys
import time
from pathlib import Path

import attrs

from cluster.java.compile.headroom import SPARE_AFTER_S, SPARE_IDLE_S
from cluster.local.cluster import PEERS, LocalCluster
from cluster.tools.bench import submissions
from cluster.tools.bench.temporary import temporary_directory
from cluster.tools.bench.usage import memory_mib, tree
from cluster.tools.bench.workloads import send_submission
from cluster.tools.reports import machine
from tests.integration.live import Live
from tests.releases.differential.release import Release
from tests.support.releases import LAST, RELEASES, ROOT, source_of

"""Releases whose memory does not shrink while they are idle, so waiting for that is useless."""
PROGRAMS = 12
SETTLE_S = SPARE_AFTER_S + 15
"""By then the spare compilers have warmed up."""
WINDOW_S = 30
"""Two periods of the gateway's link checks."""


@attrs.frozen
class Cost:
    first_response_s: float = attrs.field(metadata={"title": "`up` to the first response, s"})
    first_unit_tests_s: float = attrs.field(metadata={"title": "`up` to the first unit tests' result, s"})
    nodes_percent: float = attrs.field(metadata={"title": "idle nodes, % of a core"})
    jvms_percent: float = attrs.field(metadata={"title": "idle JVMs, % of a core"})
    memory_mib: float = attrs.field(metadata={"title": "idle memory after use (PSS), MiB"})


def read_cpu_s(pids):
    """Return the CPU time of the processes' threads; `/proc/PID/stat` has only hundredths of seconds."""
    files = [file for pid in pids for file in Path(f"/proc/{pid}/task").glob("*/schedstat")]
    return sum(int(file.read_text().split()[0]) for file in files) / 1e9


def measure(source):
    compileall.compile_dir(source / "cluster", quiet=1)  # as pip does at an installation
    with temporary_directory() as work:
        cluster = Live(work / "cluster", PEERS, {})
        release = Release(source, cluster)
        try:
            return measure_cluster(release, work / "cache")
        finally:
            release.operate("down")


def measure_cluster(release, cache):
    cluster = release.cluster
    options = [f"--base-port={cluster.base_port}", f"--http-port={cluster.http_port}"]
    options.append(f"--directory={cluster.directory}")
    began = time.perf_counter()
    up = release.run_python("-m", "cluster.cli", "up", *options, environment={"XDG_CACHE_HOME": str(cache)})
    assert up.returncode == 0, (up.stdout + up.stderr).decode()
    send_submission(release.url, submissions.make_hello())
    first_response_s = time.perf_counter() - began
    assert list(cache.glob("javacluster/prepared/entry-*")), "the nodes have used another cache"
    send_submission(release.url, submissions.make_bank(junit=5))
    first_unit_tests_s = time.perf_counter() - began
    for _ in range(PROGRAMS):
        send_submission(release.url, submissions.make_hello())

    time.sleep(SETTLE_S)
    nodes = [process.pid for process in LocalCluster(cluster.directory).processes()]
    jvms = [process.pid for process in tree(nodes) if process.pid not in nodes]
    nodes_before_s = read_cpu_s(nodes)
    jvms_before_s = read_cpu_s(jvms)
    time.sleep(WINDOW_S)
    nodes_percent = 100 * (read_cpu_s(nodes) - nodes_before_s) / WINDOW_S
    jvms_percent = 100 * (read_cpu_s(jvms) - jvms_before_s) / WINDOW_S
    time.sleep(SPARE_IDLE_S - WINDOW_S)
    return Cost(first_response_s, first_unit_tests_s, nodes_percent, jvms_percent, memory_mib(nodes))


def main(version):
    print(machine(), flush=True)
    old = measure(source_of(RELEASES[version]))
    today = measure(ROOT)
    print(f"| what | {version} | today | ratio |\n| --- | ---: | ---: | ---: |")
    for field in attrs.fields(Cost):
        before = getattr(old, field.name)
        after = getattr(today, field.name)
        print(f"| {field.metadata['title']} | {before:.1f} | {after:.1f} | {after / before:.2f} |")


if __name__ == "__main__":
    main(sys.argv[1] if sys.argv[1:] else LAST)
