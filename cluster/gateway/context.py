"""The context of the pages that every node serves: interfaces to the node, its core, logs and metrics."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from typing import Protocol

import attrs

from twisted.internet.defer import Deferred
from twisted.internet.interfaces import IReactorTime

from cluster.core.consensus.voter_plan import VoterStep
from cluster.gateway.cluster_view import ClusterView
from cluster.gateway.logs import Logs
from cluster.ids import NodeId
from cluster.wire.jobs import JobResult, Refusal


class Observer(Protocol):
    """Counts requests and responses for the metrics."""

    def answered(self, result: JobResult | Refusal, cached: bool, seconds: float) -> None:
        """A job's response went out, `seconds` after its request came in."""

    def responded(self, endpoint: str, status: int) -> None:
        """Any response went out, or has begun if it is a stream."""

    def opened(self, endpoint: str) -> None:
        """A request has reached its endpoint."""

    def closed(self, endpoint: str, seconds: float) -> None:
        """A request was answered completely, or its client has left, `seconds` after `opened`."""


class DrainMark(Protocol):
    """The stored order of an operator that the node takes no jobs."""

    is_set: bool

    def change(self, *, drained: bool) -> Deferred[None]:
        """Set or remove the mark durably, and apply it; fails with `StorageError`."""


@attrs.frozen
class NodeContext:
    """The context of the pages that every node serves.

    Attributes:
        exposition: the metrics, in Prometheus's text format; with True they may name the tenants.
        node_credentials: the values of `Authorization` by which nodes know each other, the newest last.
        receipt_keys: sign the receipts of students' work. Unlike those credentials, they are never sent.
        require_operator: given a request's `Authorization`, method and target, raises `HttpProblem` unless
            an operator has signed it.
        request_voters: takes and returns the leader's next step towards these voters, or with None towards a
            stamp of the present ones; returns None unless this node may act.
    """

    view: Callable[[], ClusterView]
    logs: Logs
    exposition: Callable[[bool], bytes]
    observer: Observer
    clock: IReactorTime
    require_operator: Callable[[str | None, str, str], None]
    drain_mark: DrainMark
    request_voters: Callable[[frozenset[NodeId] | None], VoterStep | None]
    node_credentials: Callable[[], Sequence[str]]
    receipt_keys: Callable[[], Sequence[str]]
