"""A node's published health: its own faults, and those that it observes in other nodes (G8)."""

from __future__ import annotations

from collections.abc import Mapping

from cluster.core.effects import Level, Log, Steps
from cluster.core.health.faults import Fault, encode_trouble, sort_faults
from cluster.core.membership.node_metadata import encoded_size, take_fitting
from cluster.ids import NodeId
from cluster.wire.health import Cause
from cluster.wire.messages import ObservedFault

FINDINGS_BYTES_MAX = 240
"""Bytes of a node's metadata for observed faults. If they need more, details are omitted first."""

_BEGIN_LOG_LINES = {
    Cause.HOST: "this host can't run programs",
    Cause.JDK: "this host's JDK is damaged",
    Cause.DISK: "this host's disk fails",
    Cause.SLOW_DISK: "this host's disk stalls",
    Cause.DRAINED: "this node takes no new jobs",
    Cause.NO_CHANNEL: "broken link",
    Cause.NO_HEARTBEATS: "broken link",
}
_END_LOG_LINES = {
    Cause.HOST: "this host can run programs again",
    Cause.JDK: "this host's JDK is usable again",
    Cause.DISK: "this host's disk works again",
    Cause.SLOW_DISK: "this host's disk has finished the write",
    Cause.DRAINED: "this node is no longer drained",
    Cause.NO_CHANNEL: "connected to the leader again",
    Cause.NO_HEARTBEATS: "the leader's heartbeats arrive again",
}
"""Summary log lines at the beginning and the end of a fault. Other causes are logged where they are found."""


class HealthReporter:
    """Collects faults from the parts of a node. `NodeCore` publishes them after each event.

    Attributes:
        trouble: this node's own faults, encoded for the field of its metadata with this name.
        findings: the faults that it observes in other nodes, for the field with this name.
    """

    def __init__(self, me: NodeId) -> None:
        self._me = me
        self._own_faults: dict[Cause, str] = {}
        self._observed_faults: dict[Cause, dict[NodeId, str]] = {}
        self.trouble = ""
        self.findings: tuple[ObservedFault, ...] = ()

    @property
    def faults(self) -> tuple[Fault, ...]:
        """This node's own faults, with their whole details."""
        return sort_faults(Fault(cause, detail) for cause, detail in self._own_faults.items())

    def has_fault(self, cause: Cause) -> bool:
        """Whether this node has a fault with this cause."""
        return cause in self._own_faults

    def set_fault(self, cause: Cause, detail: str) -> Steps:
        """Set a fault of this node; an empty `detail` ends it. Cheap if nothing changes."""
        if self._own_faults.get(cause, "") == detail:
            return ()
        if detail:
            self._own_faults[cause] = detail
        else:
            del self._own_faults[cause]
        self.trouble = encode_trouble(self.faults)
        if cause not in _BEGIN_LOG_LINES:
            return ()
        text = f"{_BEGIN_LOG_LINES[cause]}: {detail}" if detail else _END_LOG_LINES[cause]
        return (Log(Level.SUMMARY, f"{self._me}: {text}"),)

    def set_observed_faults(self, cause: Cause, details: Mapping[NodeId, str]) -> None:
        """Replace the list of nodes in which this node sees a fault with this cause."""
        if self._observed_faults.get(cause, {}) == details:
            return
        self._observed_faults[cause] = dict(details)
        findings = [
            ObservedFault(node, observed_cause.value, detail)
            for observed_cause, nodes in sorted(self._observed_faults.items())
            for node, detail in sorted(nodes.items())
        ]
        if encoded_size(findings) > FINDINGS_BYTES_MAX:
            findings = [ObservedFault(finding.node, finding.cause) for finding in findings]
        self.findings = take_fitting(findings, FINDINGS_BYTES_MAX)
