"""Waits for single nodes of an embedded cluster after their start, whatever the other nodes do."""

from __future__ import annotations

from collections.abc import Callable

from cluster.core.membership.node_metadata import PREPARING
from cluster.errors import EnvironmentFault, Unavailable
from cluster.local.cluster import ASK_S, LOOK_S, LocalCluster
from cluster.local.processes import wait_until
from cluster.local.start_watch import StartWatch

PATIENCE_S = 15.0
"""How long a node may make no progress while it is at no step of its start."""


def wait_until_started(
    cluster: LocalCluster,
    nodes: tuple[int, ...],
    patience_s: float = PATIENCE_S,
    show: Callable[[StartWatch], None] = lambda _watch: None,
) -> dict[int, str]:
    """Wait until each of these nodes serves, or lacks only what its own start can't bring.

    That is a leader, if too few peers run or none is elected in time, or what its host must provide.

    Returns:
        what nodes lack that run and don't serve.

    Raises:
        EnvironmentFault: a node ended; the text has the last line that it printed.
        Unavailable: a node runs but does not get ready; the text says why.
    """
    watch = StartWatch({node: cluster.layout.name(node) for node in nodes}, patience_s)
    lacks: dict[int, str] = {}
    leaderless: dict[int, str] = {}

    def settled() -> bool:
        running = cluster.pids()
        for node in nodes:
            if node not in running:
                raise EnvironmentFault(f"{cluster.layout.name(node)} stopped: {cluster.last_words(node)}")
        peers = cluster.layout.peer_ids()
        quorum = len(running.keys() & peers) > len(peers) // 2
        done = [_settled(node, quorum=quorum) for node in nodes]  # a list, so that `watch` hears each node
        return all(done)

    def _settled(node: int, *, quorum: bool) -> bool:
        lacks.pop(node, None)
        leaderless.pop(node, None)
        if (own := cluster.look(node)) is None:
            watch.hear(node, None)
            return False
        row = own.node(node)
        trouble = row.trouble if row is not None else ""
        watch.hear(node, "" if own.ready else trouble or own.not_ready_reason)
        if own.ready:
            return True
        if trouble:
            lacks[node] = trouble
            return not trouble.startswith(PREPARING)
        if own.leader is None:
            leaderless[node] = own.not_ready_reason
            return not quorum
        return False

    while not wait_until(settled, min(LOOK_S, patience_s), ASK_S):
        show(watch)
        if watch.stalled_s():
            if all(node in leaderless for node, _said, _seconds in watch.waiting()):
                break
            raise Unavailable(f"started, but not serving: {watch.summary()}")
    return {**lacks, **leaderless}
