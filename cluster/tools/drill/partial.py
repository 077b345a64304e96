"""Causes partial failures, after which all nodes still run, and observes what status shows meanwhile."""

from __future__ import annotations

import contextlib
import time
from collections.abc import Collection, Iterator

from cluster import client
from cluster.errors import Unavailable
from cluster.local import namespaces
from cluster.local.cluster import LocalCluster
from cluster.tools import busy_core
from cluster.tools.drill import private_disk, private_jdk
from cluster.tools.drill.partial_audit import NAMED_S, SERVICE_S, Degradation, names_fault
from cluster.tools.drill.schedule import (
    DISKS,
    GATEWAY_LINKS,
    JDKS,
    PEER_LINKS,
    Fault,
    Kind,
    Targets,
    select_links,
)

POLL_S = 0.5

JDK_NODE = 1
"""The peer with the private JDK, whatever its role is. Each further copy would have to be prepared too."""

LASTING_S = 2 * SERVICE_S
"""How long a fault lasts at least, so that service can't return in time only because the fault has ended."""


def list_impossible(kinds: Collection[Kind], without_cuts: str) -> dict[Kind, str]:
    """Return those of these partial failures that this host can't cause, with the reasons."""
    reasons = {
        Kind.STARVE: busy_core.describe_missing(),
        **dict.fromkeys(DISKS, private_disk.describe_missing()),
        **dict.fromkeys(GATEWAY_LINKS | PEER_LINKS, without_cuts),
    }
    return {kind: reasons[kind] for kind in Kind if kind in kinds and reasons.get(kind)}


class PartialFailures:
    """The partial failures of one drill."""

    def __init__(self, cluster: LocalCluster) -> None:
        self._cluster = cluster
        self._jdk: private_jdk.PrivateJdk | None = None

    @contextlib.contextmanager
    def prepare(self, kinds: Collection[Kind]) -> Iterator[None]:
        """Give the peers the private disks and JDK that these kinds need, while no node runs."""
        if not JDKS.isdisjoint(kinds):
            self._jdk = private_jdk.PrivateJdk(self._cluster, JDK_NODE)
        with contextlib.ExitStack() as stack:
            if not DISKS.isdisjoint(kinds):
                for peer in range(1, self._cluster.layout.peers + 1):
                    stack.enter_context(private_disk.mount_disk(self._cluster.node_directory(peer)))
            yield

    def inject(self, fault: Fault, targets: Targets) -> Degradation:
        """Cause a fault, keep it until each gateway has named it or is overdue, and repair it."""
        nodes = select_nodes(fault.kind, targets)
        leaders = [targets.leader]
        named: dict[int, float] = {}
        gateways = self._cluster.layout.gateway_ids()
        with self._cause(fault.kind, targets, nodes[0]):
            begin = time.monotonic()
            while True:
                views = {gateway: view for gateway in gateways if (view := self._cluster.look(gateway))}
                now = time.monotonic()
                for gateway, view in views.items():
                    if names_fault(view, fault.kind, nodes):
                        named.setdefault(gateway, now)
                newest = max(views.values(), key=lambda view: view.epoch, default=client.ClusterView())
                if newest.leader is not None and newest.leader != leaders[-1]:
                    leaders.append(newest.leader)
                is_named = len(named) == len(gateways)
                if now - begin > (LASTING_S + fault.outage_s if is_named else NAMED_S):
                    break
                time.sleep(POLL_S)
        named_at = max(named.values()) if is_named else None
        return Degradation(fault.number, fault.kind, nodes, begin, now, named_at, tuple(leaders))

    def _cause(self, kind: Kind, targets: Targets, node: int) -> contextlib.AbstractContextManager[None]:
        if kind is Kind.STARVE:
            return self._starve(node)
        if kind in DISKS:
            return private_disk.fill_disk(self._cluster.node_directory(node))
        if kind in JDKS:
            assert self._jdk is not None  # noqa: S101  (`prepare` has made it)
            is_fatal = kind is Kind.REMOVE_LIBJVM
            return self._jdk.remove_file(private_jdk.LIBJVM if is_fatal else private_jdk.TIME_ZONES)
        return self._cut(select_links(kind, targets))

    @contextlib.contextmanager
    def _starve(self, node: int) -> Iterator[None]:
        pids = self._cluster.pids()
        if node not in pids:
            raise Unavailable(f"node {node} does not run")
        core = busy_core.BusyCore()
        with core.occupy(pids.values()):
            core.starve(pids[node])
            yield

    @contextlib.contextmanager
    def _cut(self, links: Collection[namespaces.Link]) -> Iterator[None]:
        network = self._cluster.layout.network
        assert network is not None  # noqa: S101  (without a network the schedule has no broken links)
        namespaces.cut(network, links)
        try:
            yield
        finally:
            namespaces.heal(network, {receiver for _sender, receiver in links})


def select_nodes(kind: Kind, targets: Targets) -> tuple[int, ...]:
    """Return the node that a partial failure hits, or both ends of its link."""
    if kind in GATEWAY_LINKS:
        return targets.gateway, targets.leader
    if kind in PEER_LINKS:
        return targets.follower, targets.leader
    if kind in JDKS:
        return (JDK_NODE,)
    return (targets.leader if kind is Kind.FILL_LEADERS_DISK else targets.follower,)
