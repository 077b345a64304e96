"""Grows and shrinks a running embedded cluster, in the order that an operator follows on real hosts.

All nodes get the old and the new peers in `members`, the new ones start, the leader changes the voters, and
the former peers stop. Each step may be repeated, so the next call completes an interrupted one.
"""

from __future__ import annotations

import signal
from collections.abc import Callable, Collection
from functools import partial

from cryptography.hazmat.primitives.asymmetric.ec import EllipticCurvePrivateKey

from cluster.api.voters import VotersInfo
from cluster.client.voters import change_voters, fetch_voters
from cluster.config import load
from cluster.errors import ConfigError, Unavailable
from cluster.local.cluster import PEERS_MAX, LocalCluster
from cluster.local.processes import wait_until
from cluster.local.provision import store_missed_stamp
from cluster.wire.voters import VoterList

RELOAD_S = 20.0
"""How long a node may take to use its new `members`."""

RELOAD_RETRY_S = 0.2


def find_running_node(cluster: LocalCluster) -> str:
    """Return the URL of a node that runs: a gateway, if there is one.

    Raises:
        Unavailable: no node runs.
    """
    running = list(cluster.pids())
    if not running:
        raise Unavailable("no node runs: `javacluster up` starts them")
    return cluster.http_url(running[0])


def change_peers(
    cluster: LocalCluster,
    key: EllipticCurvePrivateKey,
    ids: Collection[int],
    *,
    wait_s: float,
    report: Callable[[str], object],
) -> VotersInfo:
    """Make exactly these ids the cluster's peers and voters; `change_voters` describes the errors."""
    _check_ids(cluster, ids)
    url = find_running_node(cluster)
    present = set(cluster.layout.peer_ids())
    added = sorted(set(ids) - present)
    removed = sorted(present - set(ids))
    if added:
        voters = change_voters(url, key, None, wait_s=wait_s, report=report)
        cluster.set_peers(present | set(ids))
    else:
        voters = fetch_voters(url)
    _reload_members(cluster, voters, leaving=removed)
    future_voters = set(ids) - set(fetch_voters(url).ids)
    for peer in cluster.start(*sorted(future_voters)) if future_voters else ():
        report(f"started peer {peer}")
    result = change_voters(url, key, ids, wait_s=wait_s, report=report)
    if removed:
        cluster.stop(*removed)
        report(f"stopped peer {', '.join(map(str, removed))}")
        cluster.set_peers(ids)
        _reload_members(cluster, result)
    return result


def _check_ids(cluster: LocalCluster, ids: Collection[int]) -> None:
    for node in sorted(ids):
        if node in cluster.layout.gateway_ids():
            raise ConfigError(f"node {node} is a gateway: choose another id")
        if node > PEERS_MAX:
            raise ConfigError(f"the peers of a local cluster have the ids 1 to {PEERS_MAX}")


def _reload_members(cluster: LocalCluster, voters: VotersInfo, leaving: Collection[int] = ()) -> None:
    """Let the running nodes use the layout's peers, and prepare the stopped ones for them.

    A peer that is `leaving` may be hung, so nothing waits for it.
    """
    running = list(cluster.pids())
    for node in cluster.layout.ids():
        if node not in running:
            if voters.stamped and cluster.config_file(node).exists():
                voter_list = VoterList(voters.epoch, voters.version, voters.ids)
                store_missed_stamp(load(cluster.config_file(node)), voter_list)
        elif node in leaving:
            cluster.kill(node, signal.SIGHUP)
        elif not wait_until(partial(_has_reloaded, cluster, node), RELOAD_S, RELOAD_RETRY_S):
            raise Unavailable(f"node {node} has not taken the new peers: `javacluster logs {node}` says why")


def _has_reloaded(cluster: LocalCluster, node: int) -> bool:
    """Return whether a node has the layout's peers; if not, send it SIGHUP."""
    try:
        peers = fetch_voters(cluster.http_url(node)).peers
    except Unavailable:
        return False  # it is starting, and the signal would end it
    if peers == cluster.layout.peer_ids():
        return True
    cluster.kill(node, signal.SIGHUP)
    return False
