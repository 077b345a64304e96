"""Puts a new host in the place of one that is lost: nothing is left of the node's disk."""

from __future__ import annotations

import shutil

from cluster.config import load
from cluster.local.cluster import LocalCluster
from cluster.local.provision import provision

KEPT = frozenset({"node.yml", "log", "process.json"})
"""Settings come from elsewhere; logs and the identity of the process that was killed are the drill's own."""


def replace_host(cluster: LocalCluster, node: int) -> None:
    """Delete the files of a node that does not run, and make what a new host of that name gets."""
    for path in cluster.node_directory(node).iterdir():
        if path.name in KEPT:
            continue
        if path.is_dir():
            shutil.rmtree(path)
        else:
            path.unlink()
    provision(load(cluster.config_file(node)), cluster.directory / "authority")
