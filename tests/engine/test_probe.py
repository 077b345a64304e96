"""The leader's probe in a real JVM (W17)."""

from cluster.core.jobs.leader.probes import SPIN_S, build_probe
from cluster.ids import Epoch, NodeId
from cluster.wire.jobs import Verdict


def test_w17_a_probe_runs_for_its_time_and_reports_cpu_time(java):
    outcome = java.outcome(build_probe(NodeId(1), Epoch(1), 1).program)
    assert outcome.verdict is Verdict.OK
    (run,) = outcome.runs
    assert run.wall_s >= 0.9 * SPIN_S
    assert run.cpu_s > 0
