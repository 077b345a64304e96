"""Causes partial failures, after which all nodes still run, and observes what status shows meanwhile."""

from __future__ import annotations

import contextlib
import time
from collections.abc import Collection, Iterator, Sequence

from cluster import client
from cluster.errors import Unavailable
from cluster.local.cluster import LocalCluster
from cluster.tools import busy_core
from cluster.tools.drill import private_disk, private_jdk
from cluster.tools.drill.hosts import cut_links
from cluster.tools.drill.partial_audit import NAMED_S, SERVICE_S, Degradation, names_fault
from cluster.tools.drill.schedule import Fault, Kind, select_links

POLL_S = 0.5

JDK_NODE = 1
"""The peer with the private JDK, whatever its role is. Each further copy would have to be prepared too."""

LASTING_S = 2 * SERVICE_S
"""How long a fault lasts at least, so that service can't return in time only because the fault has ended."""


def list_impossible(kinds: Collection[Kind], without_cuts: str) -> dict[Kind, str]:
    """Return those of these partial failures that this host can't cause, with the reasons."""
    reasons = {
        "starvation": busy_core.describe_missing(),
        "disk": private_disk.describe_missing(),
        "gateway-link": without_cuts,
        "peer-link": without_cuts,
    }
    return {kind: reasons[kind.family] for kind in Kind if kind in kinds and reasons.get(kind.family)}


class PartialFailures:
    def __init__(self, cluster: LocalCluster) -> None:
        self._cluster = cluster
        self._jdk: private_jdk.PrivateJdk | None = None

    @contextlib.contextmanager
    def prepare(self, kinds: Collection[Kind]) -> Iterator[None]:
        """Give the peers the private disks and JDK that these kinds need, while no node runs."""
        families = {kind.family for kind in kinds}
        if "jdk" in families:
            self._jdk = private_jdk.PrivateJdk(self._cluster, JDK_NODE)
        with contextlib.ExitStack() as stack:
            if "disk" in families:
                for peer in range(1, self._cluster.layout.peers + 1):
                    stack.enter_context(private_disk.mount_disk(self._cluster.node_directory(peer)))
            yield

    def inject(self, fault: Fault, nodes: tuple[int, ...], leader: int) -> Degradation:
        """Cause a fault, keep it until each gateway has named it or is overdue, and repair it."""
        leaders = [leader]
        named: dict[int, float] = {}
        gateways = self._cluster.layout.gateway_ids()
        with self._cause(fault.kind, nodes):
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

    def _cause(self, kind: Kind, nodes: Sequence[int]) -> contextlib.AbstractContextManager[None]:
        if kind.family == "starvation":
            return self._starve(nodes[0])
        if kind.family == "disk":
            return private_disk.fill_disk(self._cluster.node_directory(nodes[0]))
        if kind.family == "jdk":
            assert self._jdk is not None  # noqa: S101  (`prepare` has made it)
            is_fatal = kind is Kind.REMOVE_LIBJVM
            return self._jdk.remove_file(private_jdk.LIBJVM if is_fatal else private_jdk.TIME_ZONES)
        return cut_links(self._cluster, select_links(kind, nodes, ()))

    @contextlib.contextmanager
    def _starve(self, node: int) -> Iterator[None]:
        pids = self._cluster.pids()
        if node not in pids:
            raise Unavailable(f"node {node} does not run")
        with busy_core.occupy_core(pids.values()) as starve:
            starve(pids[node])
            yield
