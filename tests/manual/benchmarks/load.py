"""Programs, pacing and measurements that several benchmarks share."""

import secrets
import time
from collections.abc import Collection, Iterator

from cluster.tools.bench.submissions import Submission
from cluster.tools.bench.usage import cpu_seconds
from cluster.tools.load_driver import drive

SLEEPER = 'public class Main { public String run() throws Exception { Thread.sleep(%d); return "%s"; } }'
"""The source of a program that returns a text, given its milliseconds of sleep and that text."""

_BUSY = """public class Main { public static void main(String[] a) {
    long odd = 1;
    for (long i = 0; i < %dL; i++) odd = odd * 31 + 2 * (odd >> 7);
    System.out.println(odd == 0 ? "" : "TAG");
} }"""


def make_busy(steps: int) -> Submission:
    """Return a program whose CPU time is proportional to `steps`."""
    tag = secrets.token_hex(8)
    return Submission(_BUSY.replace("TAG", tag) % steps, [("", f"{tag}\n")])


def pace(count: int, per_s: float) -> Iterator[int]:
    """Yield the numbers below `count` at a fixed rate, as items that do not wait for earlier responses."""
    began = time.monotonic()
    for number in range(count):
        time.sleep(max(0.0, began + number / per_s - time.monotonic()))
        yield number


def measure_cores(roots: Collection[int], seconds: float) -> float:
    """Return the CPU cores that a tree uses during the next seconds."""
    waited = drive(time.sleep, [seconds], cpu_s=lambda: cpu_seconds(roots))
    return waited.cpu_s / waited.seconds
