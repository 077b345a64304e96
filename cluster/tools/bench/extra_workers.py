"""Real workers that join an embedded cluster, whose layout has only peers and gateways."""

from __future__ import annotations

from typing import Any

from cluster.errors import EnvironmentFault, Unavailable
from cluster.ids import Role
from cluster.local import node_files
from cluster.local.cluster import AUTHORITY, HOST, Layout, LocalCluster
from cluster.local.forks import forked
from cluster.local.processes import Port, Process, require_free, stop, wait_until

READY_S = 600.0
STOP_S = 30.0
POLL_S = 0.5


def describe_worker(layout: Layout, node: int) -> dict[str, Any]:
    """Return a worker's `node.yml`: that of a peer, with itself as a further member."""
    udp = layout.base_port + 10 * node
    member = {"id": node, "role": Role.WORKER.value, "host": HOST, "udp": udp, "http": udp + 3}
    return {**layout.document(node), "members": [*layout.members(), member]}


class ExtraWorkers:
    """The workers of a running cluster.

    Attributes:
        processes: the running workers, by node id.
    """

    def __init__(self, cluster: LocalCluster) -> None:
        self._cluster = cluster
        self.processes: dict[int, Process] = {}

    def start(self, count: int) -> None:
        """Start the workers, and wait until all have slots.

        Raises:
            ClusterError: a port is taken, or a worker does not join.
        """
        if not count:
            return
        cluster = self._cluster
        layout = cluster.layout
        nodes = range(max(layout.ids()) + 1, max(layout.ids()) + 1 + count)
        for node in nodes:
            document = describe_worker(layout, node)
            member = document["members"][-1]
            require_free([Port(HOST, "udp", member["udp"]), Port(HOST, "tcp", member["http"])])
            node_files.make_node(cluster.config_file(node), document, cluster.directory / AUTHORITY)
        with forked([cluster.config_file(node) for node in nodes]) as processes:
            self.processes = dict(zip(nodes, processes, strict=True))
        if not wait_until(self._have_joined, READY_S, POLL_S):
            raise Unavailable(f"{count} workers were not ready after {READY_S:g} s")

    def shrink(self, count: int) -> None:
        """Stop all but this number of workers."""
        surplus = list(self.processes)[count:]
        stop([self.processes.pop(node) for node in surplus], STOP_S)

    def close(self) -> None:
        """Stop all workers."""
        self.shrink(0)

    def _have_joined(self) -> bool:
        for node, process in self.processes.items():
            if not process.alive():
                raise EnvironmentFault(f"worker {node} stopped: {self._cluster.last_words(node)}")
        view = self._cluster.look()
        return view is not None and self.processes.keys() <= {node.id for node in view.nodes if node.slots}
