"""The audit of partial failures: service goes on or returns, and status names the fault (pure).

`audit` finds wrong responses, which no kind of fault excuses.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence

import msgspec

from cluster.client import ClusterView
from cluster.tools.drill.load import Request
from cluster.tools.drill.schedule import Kind
from cluster.wire.health import Cause, Condition

NAMED_S = 30.0
"""How long status may take to name a fault."""

SERVICE_S = 10.0
"""How long a client may wait while no client at all gets a correct response."""

_NETWORK = frozenset({Cause.UNREACHED, Cause.NO_CHANNEL, Cause.NO_HEARTBEATS})
CAUSES = {
    "starvation": frozenset({Cause.EJECTED}),
    "disk": frozenset({Cause.DISK}),
    "jdk": frozenset({Cause.JDK}),
    "gateway-link": _NETWORK,
    "peer-link": _NETWORK,
}
"""For each family of faults, the causes of which status must show one, at a node that the fault hits."""


class Degradation(msgspec.Struct, frozen=True):
    """A partial failure, and what the gateways showed while it lasted; monotonic seconds.

    Attributes:
        nodes: the node that it hit, or both ends of a link.
        named: when status first named it; None if it never did.
        leaders: the nodes that led meanwhile, in order, beginning with the leader before the fault.
    """

    number: int
    kind: Kind
    nodes: tuple[int, ...]
    begin: float
    end: float
    named: float | None
    leaders: tuple[int, ...]


class PartialResult(msgspec.Struct, frozen=True):
    """The effects of a partial failure.

    Attributes:
        named_s: from the fault until status named it; None if it never did.
        silence_s: the longest time for which a client waited, and no client got a correct response.
        requests: those that were sent while it lasted; `failed` of them got no correct response in the end.
    """

    number: int
    kind: Kind
    nodes: tuple[int, ...]
    named_s: float | None
    silence_s: float
    leader_changes: int
    requests: int
    failed: int

    def list_violations(self) -> Iterator[str]:
        """Yield the guarantees that did not hold."""
        subject = f"fault {self.number}, {self.kind}"
        if self.named_s is None or self.named_s > NAMED_S:
            causes = " or ".join(sorted(CAUSES[self.kind.family]))
            yield f"{subject}: status did not show the cause {causes} within {NAMED_S:g} s"
        if self.silence_s > SERVICE_S:
            yield f"{subject}: no correct response for {self.silence_s:g} s"
        if self.failed:
            yield f"{subject}: {self.failed} requests failed, although a quorum and a worker were healthy"
        if self.leader_changes > 1:
            yield f"{subject}: the leader changed {self.leader_changes} times"

    def __str__(self) -> str:
        named = "not named" if self.named_s is None else f"named after {self.named_s:g} s"
        return (
            f"fault {self.number}, {self.kind}: {named}, longest silence {self.silence_s:g} s, "
            f"{self.leader_changes} changes of the leader, {self.requests} requests"
        )


def names_fault(view: ClusterView, kind: Kind, nodes: Sequence[int]) -> bool:
    """Whether a gateway's status is not healthy, and shows a cause of this kind at one of these nodes."""
    shown = {fault.cause for node in view.nodes if node.id in nodes for fault in node.faults}
    return view.health != Condition.HEALTHY and not shown.isdisjoint(CAUSES[kind.family])


def audit_degradation(degradation: Degradation, requests: Sequence[Request]) -> PartialResult:
    """Judge one partial failure by all requests of the drill."""
    begin = degradation.begin
    sent = [request for request in requests if begin <= request.begin <= degradation.end]
    return PartialResult(
        degradation.number,
        degradation.kind,
        degradation.nodes,
        named_s=None if degradation.named is None else round(degradation.named - begin, 1),
        silence_s=round(_measure_silence(degradation, requests), 1),
        leader_changes=len(degradation.leaders) - 1,
        requests=len(sent),
        failed=sum(not request.is_correct for request in sent),
    )


def _measure_silence(degradation: Degradation, requests: Sequence[Request]) -> float:
    """Measure only while a request is pending, so that a low rate of requests is no silence."""
    overlapping = [each for each in requests if each.end > degradation.begin and each.begin < degradation.end]
    responses = sorted(each.end for each in requests if each.is_correct and each.end > degradation.begin)
    longest = 0.0
    for request in overlapping:
        since = max(request.begin, degradation.begin)
        for moment in (*(at for at in responses if since < at < request.end), request.end):
            longest = max(longest, moment - since)
            since = moment
    return longest
