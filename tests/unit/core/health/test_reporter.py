"""The faults that a node has found in others fit its metadata."""

from cluster.core.health.reporter import FINDINGS_BYTES_MAX, HealthReporter
from cluster.core.membership.node_metadata import encoded_size
from cluster.wire.health import Cause
from cluster.wire.messages import ObservedFault


def test_findings_lose_their_details_before_any_node_is_omitted():
    reporter = HealthReporter(1)
    reporter.set_observed_faults(Cause.EJECTED, {2: "starved"})
    assert reporter.findings == (ObservedFault(2, "ejected", "starved"),)
    reporter.set_observed_faults(Cause.EJECTED, dict.fromkeys(range(10), "x" * 60))
    assert reporter.findings == tuple(ObservedFault(node, "ejected") for node in range(10))
    reporter.set_observed_faults(Cause.EJECTED, dict.fromkeys(range(1000), "starved"))
    assert encoded_size(reporter.findings) <= FINDINGS_BYTES_MAX + 3
