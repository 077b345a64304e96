"""No node of the embedded cluster starts beside one of a distant release."""

import os

import msgspec
import pytest

from cluster.errors import ConfigError, Unavailable
from cluster.local import update_check
from cluster.local.cluster import Layout, Life, LocalCluster
from cluster.local.processes import Process
from cluster.version import LEVEL


def test_only_a_running_node_of_a_distant_release_is_refused(tmp_path, monkeypatch):
    cluster = LocalCluster(tmp_path / "c")
    cluster.make(Layout(peers=2))
    levels = {0: LEVEL, 1: LEVEL - 1, 2: LEVEL - 2}

    def look_raw(url):
        if url == cluster.gateway_url:
            raise Unavailable("it hangs")
        rows = [{"id": node, "software": f"0.{level}.0"} for node, level in levels.items()]
        return msgspec.json.encode({"nodes": rows})

    def mark_running(node):
        life = Life(Process.of(os.getpid()))
        (cluster.node_directory(node) / "process.json").write_bytes(msgspec.json.encode(life))

    monkeypatch.setattr(update_check, "look_raw", look_raw)
    mark_running(0)
    mark_running(1)
    update_check.require_adjacent_release(cluster)
    mark_running(2)
    with pytest.raises(ConfigError, match=r"peer 2 runs release .* `javacluster down` first"):
        update_check.require_adjacent_release(cluster)
