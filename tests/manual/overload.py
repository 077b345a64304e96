"""Overloads a temporary cluster of three peers, and prints what its defences do. Run it on an idle host.

python -m tests.manual.overload equal      all workers are starved alike, so retries and ejections can't help
python -m tests.manual.overload follower   one follower is stopped and the other starved; the leader is idle
"""

import argparse
import contextlib
import json
import os
import secrets
import subprocess
import sys
import time
from collections import Counter
from concurrent.futures import ThreadPoolExecutor

from cluster import client
from cluster.tools import busy_core, http_client
from cluster.tools.bench.temporary import temporary_cluster
from tests.integration.live import free_base_port
from tests.manual.benchmarks.load import make_busy

TIMEOUT_S = 180
CALIBRATION_STEPS = 200_000_000

BUSY_PROCESSES_PER_CORE = 3
CLIENTS = 6
SETTLE_S = 30
MEASURE_S = 90
TEST_CPU_S = 0.5

PROGRAMS = 11
INTERVAL_S = 4
PROGRAM_CPU_S = 3.0

TIMED_TEST = """import org.junit.jupiter.api.*;
class MainTest { // %s
    @Test @Timeout(1) void computes() {
        long x = 1;
        for (long i = 0; i < %dL; i++) x = x * 31 + (x >> 7) + i;
        Assertions.assertNotEquals(0, x);
    }
}"""


def send(cluster, request):
    """Return a request's verdict or HTTP status, and its response."""
    response = http_client.post_json(f"{cluster.gateway_url}/v1/run", request, TIMEOUT_S)
    document = json.loads(response.text)
    if response.status == http_client.OK:
        return document["verdict"], document
    return f"HTTP {response.status} {document.get('host_fault') or document.get('verdict')}", document


def calibrate(cluster):
    """Return the steps of the busy program that take one second of CPU time."""
    _verdict, result = send(cluster, make_busy(CALIBRATION_STEPS).request)
    return CALIBRATION_STEPS / result["runs"][0]["cpu_s"]


def read_events(cluster):
    """Return the leader's counters."""
    leader = cluster.http_url(cluster.look().leader)
    return Counter(
        {
            event: int(
                sum(http_client.read_metric(leader, "javacluster_dispatch_events_total", f'"{event}"'))
            )
            for event in ("finished", "retried", "throttled", "probes", "ejected", "overflowed")
        }
    )


@contextlib.contextmanager
def occupy_all_cores():
    loop = (
        f"import time\nend = time.time() + {SETTLE_S + MEASURE_S + TIMEOUT_S}\nwhile time.time() < end: pass"
    )
    with contextlib.ExitStack() as stack:
        for _ in range(BUSY_PROCESSES_PER_CORE * len(os.sched_getaffinity(0))):
            process = subprocess.Popen([sys.executable, "-c", loop], start_new_session=True)
            stack.enter_context(process)
            stack.callback(process.kill)
        yield


def overload_equally(cluster):
    steps = round(TEST_CPU_S * calibrate(cluster))

    def send_timed_test():
        test = TIMED_TEST % (secrets.token_hex(8), steps)
        return send(cluster, {"source": "class Main {}", "unit_tests": {"files": {"MainTest.java": test}}})[0]

    def send_until(end):
        results = Counter()
        while time.perf_counter() < end:
            results[send_timed_test()] += 1
        return results

    print(f"before the overload: {dict(Counter(send_timed_test() for _ in range(4)))}")
    with occupy_all_cores(), ThreadPoolExecutor(CLIENTS) as threads:
        clients = threads.map(send_until, [time.perf_counter() + SETTLE_S + MEASURE_S] * CLIENTS)
        time.sleep(SETTLE_S)
        settled = read_events(cluster)
        results = sum(clients, Counter())
    total = read_events(cluster)
    later = total - settled
    print(f"during the overload: {dict(results)}; the leader counted {dict(total)}")
    print(f"retries for each job after {SETTLE_S} s: {later['retried'] / max(later['finished'], 1):.2f}")
    print(f"after the overload: {dict(Counter(send_timed_test() for _ in range(4)))}")


def starve_only_follower(cluster):
    steps = round(PROGRAM_CPU_S * calibrate(cluster))
    leader = client.look(cluster.gateway_url).leader
    stopped, starved = sorted({1, 2, 3} - {leader})
    cluster.stop(stopped)
    pids = {process.id: process.pid for process in cluster.processes() if process.id != stopped}

    def send_program(number):
        time.sleep(number * INTERVAL_S)
        request = {**make_busy(steps).request, "limits": {"wall_s": 60, "cpu_s": 30}}
        verdict, result = send(cluster, request)
        return f"{verdict} on the leader" if result.get("worker") == leader else verdict

    with busy_core.occupy_core(pids.values()) as starve, ThreadPoolExecutor(PROGRAMS) as threads:
        starve(pids[starved])
        results = Counter(threads.map(send_program, range(PROGRAMS)))
    print(f"{dict(results)}; the leader counted {dict(read_events(cluster))}")


SCENARIOS = {"equal": overload_equally, "follower": starve_only_follower}


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawTextHelpFormatter)
    parser.add_argument("scenario", choices=SCENARIOS)
    scenario = SCENARIOS[parser.parse_args().scenario]
    with temporary_cluster(free_base_port(), peers=3) as cluster:
        scenario(cluster)


if __name__ == "__main__":
    main()
