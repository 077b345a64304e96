"""The drill replaces the host of a gateway that is lost."""

from __future__ import annotations

from pathlib import Path

from cluster.local.cluster import Layout, LocalCluster
from cluster.tools.drill.hosts import replace_host


def test_nothing_is_left_of_the_lost_disk_but_the_node_may_start(tmp_path: Path) -> None:
    cluster = LocalCluster(tmp_path / "c")
    cluster.make(Layout(peers=1))
    node = cluster.node_directory(0)
    before = {path.name: path.read_bytes() for path in node.iterdir() if path.is_file()}
    jobs = node / "state" / "jobs.sqlite"
    jobs.write_text("accepted jobs")
    replace_host(cluster, 0)
    after = {path.name: path.read_bytes() for path in node.iterdir() if path.is_file()}
    assert not jobs.exists()
    assert (node / "state").is_dir()
    assert after.keys() == before.keys()
    assert after["node.yml"] == before["node.yml"]
    assert after["node.key"] != before["node.key"]
