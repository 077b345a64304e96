"""Compares JDKs on the hello world and JUnit workloads of `make bench`, in alternating rounds.

    python -m tests.manual.jdk_rates DIRECTORY ... [--rounds 6]

Each JDK is the default of one cluster. All clusters stay up, as a host's speed changes within minutes.
"""

import argparse
import statistics
from contextlib import ExitStack

from cluster.java.jdk.find import find
from cluster.tools.bench import workloads
from cluster.tools.bench.temporary import temporary_cluster
from cluster.tools.reports import machine, table

BASE_PORT = 22000
PORTS_PER_CLUSTER = 200
PROGRAMS = 50
"""The size of a round, as `--programs` of `javacluster bench`."""
WARM_UP_ROUNDS = 4


def start_workloads(stack, jdk, base_port):
    settings = {"java.home": str(jdk.home), **workloads.PATIENCE}
    cluster = stack.enter_context(temporary_cluster(base_port, settings))
    hello, _io_tests, junit_5, junit_4 = workloads.list_workloads(cluster.gateway_url, jdk)
    return hello, junit_5, junit_4


def measure_round(workload):
    count = round(PROGRAMS * workload.share)
    return workloads.measure_rate(workload.send, workload.make, count, workloads.CLIENTS)


def compare(sides, rounds):
    """Return a row with the median rate of each side, and its ratio to the best."""
    rates = [[measure_round(side) for side in sides] for _round in range(WARM_UP_ROUNDS + rounds)]
    medians = [statistics.median(column) for column in zip(*rates[WARM_UP_ROUNDS:], strict=True)]
    return sides[0].name, *(f"{median:.1f} ({median / max(medians):.2f})" for median in medians)


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawTextHelpFormatter)
    parser.add_argument("jdks", nargs="+", type=find, metavar="DIRECTORY")
    parser.add_argument("--rounds", type=int, default=6)
    options = parser.parse_args()
    with ExitStack() as stack:
        clusters = [
            start_workloads(stack, jdk, BASE_PORT + index * PORTS_PER_CLUSTER)
            for index, jdk in enumerate(options.jdks)
        ]
        rows = [compare(sides, options.rounds) for sides in zip(*clusters, strict=True)]
    print(machine())
    print(table(("submissions a second", *(f"JDK {jdk.version}" for jdk in options.jdks)), rows))


if __name__ == "__main__":
    main()
