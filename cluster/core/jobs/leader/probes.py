"""Probes: jobs of the leader itself, which measure the share of a CPU that a program gets on a worker (W17).

A probe is an ordinary job, and no client depends on its result.
"""

from __future__ import annotations

import hashlib

import attrs

from cluster.core.shared.retries import ERROR, classify_failure
from cluster.ids import Epoch, NodeId
from cluster.wire.jobs import HostFault, Job, JobResult, Program, Source, Verdict

PROBE_TENANT = "@probe"
"""`Job.tenant` of probes; no tenant's name has an `@`."""

SPIN_S = 0.2
"""Seconds for which a probe computes, by the clock: so it takes as long on slow hardware as on fast."""

PROBE_S = 5.0
"""The deadline of a probe."""

SHARE_MIN = 0.02
"""The share of a probe that gave no result. Lower shares count as this one, because they are mostly noise."""

_SOURCE = """
public class Probe {
    public static void main(String[] args) {
        long start = System.nanoTime();
        while (System.nanoTime() - start < %dL) {}
    }
}
// The id prevents a hit in the compilation cache: %s
"""


@attrs.frozen
class ProbeResult:
    """The result of a probe.

    Attributes:
        cpu_share: its CPU time divided by its wall-clock time, from `SHARE_MIN` to 1.
        cause: what a low share shows, as in `JobRetry`.
    """

    cpu_share: float = SHARE_MIN
    cause: str = HostFault.STARVED.value


def build_probe(leader: NodeId, epoch: Epoch, number: int) -> Job:
    """Return a leadership's probe with this number. Its id is a hash, as logs show only its first digits."""
    job = hashlib.sha256(f"probe {epoch} {number}".encode()).hexdigest()[:32]
    source = Source("Probe.java", _SOURCE % (SPIN_S * 1e9, job))
    return Job(job, leader, Program((source,)), tenant=PROBE_TENANT)


def evaluate_probe(result: JobResult) -> ProbeResult:
    """Return what the result of a probe says about its worker."""
    if result.verdict is Verdict.OK and result.runs:
        run = result.runs[0]
        return ProbeResult(min(1.0, max(SHARE_MIN, run.cpu_s / max(SPIN_S, run.wall_s))))
    if result.verdict in {Verdict.EXPIRED, Verdict.TIME_LIMIT}:
        return ProbeResult()
    return ProbeResult(cause=classify_failure(result) or ERROR)
