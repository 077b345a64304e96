"""The faults that a node has found in others fit its metadata, and survive a relay by an earlier release."""

import msgspec

from cluster.core.health.reporter import FINDINGS_BYTES_MAX, HealthReporter
from cluster.core.membership.node_metadata import MetadataStore, encoded_size
from cluster.ids import Role
from cluster.wire.health import Cause
from cluster.wire.messages import NodeMetadata, ObservedFault


def test_findings_lose_their_details_before_any_node_is_omitted():
    reporter = HealthReporter(1)
    reporter.set_observed_faults(Cause.EJECTED, {2: "starved"})
    assert reporter.findings == (ObservedFault(2, "ejected", "starved"),)
    reporter.set_observed_faults(Cause.EJECTED, dict.fromkeys(range(10), "x" * 60))
    assert reporter.findings == tuple(ObservedFault(node, "ejected") for node in range(10))
    reporter.set_observed_faults(Cause.EJECTED, dict.fromkeys(range(1000), "starved"))
    assert encoded_size(reporter.findings) <= FINDINGS_BYTES_MAX + 3


def test_a_copy_without_findings_keeps_the_last_ones_until_a_whole_copy_arrives():
    store = MetadataStore(NodeMetadata(0, 1, 1, Role.GATEWAY))
    ejected = NodeMetadata(1, 7, 4, Role.PEER, findings=(ObservedFault(2, "ejected"),))
    readmitted = msgspec.structs.replace(ejected, version=5, running=1, findings=())
    store.accept(ejected)
    store.accept(msgspec.structs.replace(readmitted, findings=None))
    assert store.get(1).running == 1
    assert store.get(1).findings == ejected.findings
    assert store.lacks(1, 7, 5)
    store.accept(readmitted)
    assert store.get(1) == readmitted
