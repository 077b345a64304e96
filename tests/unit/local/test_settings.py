"""The settings of an embedded cluster: they stay, and restart the nodes that read them."""

from __future__ import annotations

import os
import re
import socket
import subprocess
from pathlib import Path
from typing import Any

import msgspec
import pytest

from cluster.config import load
from cluster.config.node import config_of
from cluster.errors import ConfigError, EnvironmentFault
from cluster.local.cluster import Layout, Life, LocalCluster, cluster_of
from cluster.local.processes import Process, first_outgoing_port
from cluster.local.settings import choose_memory_max, merged, shown


@pytest.mark.parametrize(
    ("old", "new", "result"),
    [
        ({"work.slots": 1}, {"cache.bytes_max": 0}, {"work.slots": 1, "cache.bytes_max": 0}),
        ({"work.slots": 1}, {"work.slots": 2}, {"work.slots": 2}),
        ({"work.slots": 1, "work.drain_s": 2}, {"work.slots": None}, {"work.drain_s": 2}),
        ({"work.slots": 1, "workers": 2}, {"work": None}, {"workers": 2}),
        (
            {"gateway": {"compat": {"cache": True}}},
            {"gateway.jobs_s": 1},
            {"gateway.compat.cache": True, "gateway.jobs_s": 1},
        ),
        (
            {"gateway.compat.cache": True},
            {"gateway.compat": {"callback_tries": 2}},
            {"gateway.compat.callback_tries": 2},
        ),
        ({}, {"work.slots": None}, {}),
    ],
)
def test_earlier_settings_stay_until_taken_back(
    old: dict[str, Any], new: dict[str, Any], result: dict[str, Any]
) -> None:
    assert merged(old, new) == result


def test_settings_are_shown_as_they_are_given() -> None:
    shown_now = shown({"gateway.compat.interfaces": ["jobe"], "java.home": "/jdk", "work.slots": 2})
    assert shown_now == 'gateway.compat.interfaces=["jobe"], java.home="/jdk", work.slots=2'


def _running(directory: Path, layout: Layout) -> LocalCluster:
    """Return a cluster all of whose nodes are this process."""
    cluster = LocalCluster(directory)
    cluster.make(layout)
    me = Process.of(os.getpid())
    assert me is not None
    for node in layout.ids():
        life = Life(me, settings=layout.digests(node))
        (cluster.node_directory(node) / "process.json").write_bytes(msgspec.json.encode(life))
    return cluster


@pytest.mark.exhaustive
@pytest.mark.parametrize(
    ("setting", "nodes"),
    [
        ({"gateway.compat.interfaces": ["jobe"]}, [0]),
        ({"gateway.idle_timeout_s": 5}, [0, 1, 2, 3]),
        ({"work.slots": 2}, [0, 1, 2, 3]),
        ({"gossip.interval_s": 0.5}, [0, 1, 2, 3]),
        ({}, []),
    ],
)
def test_a_running_cluster_takes_settings_and_names_the_nodes_that_read_them(
    tmp_path: Path, setting: dict[str, Any], nodes: list[int]
) -> None:
    cluster = _running(tmp_path / "c", Layout())
    log = cluster.node_directory(1) / "output.log"
    log.write_text("kept")
    assert cluster.outdated() == {}
    cluster.make(Layout(settings=setting))
    assert sorted(cluster.outdated()) == nodes
    assert log.read_text() == "kept"
    cluster.make(Layout())
    assert cluster.outdated() == {}


def test_a_stopped_cluster_keeps_its_records_when_a_setting_changes(tmp_path: Path) -> None:
    cluster = LocalCluster(tmp_path / "c")
    cluster.make(Layout(peers=1))
    before = (cluster.directory / "cluster.key").read_bytes()
    cluster.make(Layout(peers=1, settings={"work.slots": 3}))
    assert load(cluster.config_file(1)).work.slots == 3
    assert (cluster.directory / "cluster.key").read_bytes() == before


@pytest.mark.parametrize("layout", [Layout(peers=5), Layout(settings={"cluster": "mine"})])
def test_what_makes_another_cluster_needs_a_stopped_one(tmp_path: Path, layout: Layout) -> None:
    cluster = _running(tmp_path / "c", Layout())
    with pytest.raises(ConfigError, match="javacluster down"):
        cluster.make(layout)
    assert cluster.layout == Layout()


def test_the_process_of_a_node_tells_its_cluster(tmp_path: Path) -> None:
    cluster = LocalCluster(tmp_path / "c")
    cluster.make(Layout(peers=1))
    for config, found in ((cluster.config_file(1), cluster.directory), (tmp_path / "etc/node.yml", None)):
        command = ["sh", "-c", "echo; read x", "node", "--config", str(config)]
        with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE) as process:
            assert process.stdout is not None
            process.stdout.readline()
            assert cluster_of(process.pid) == found
            process.communicate(b"\n")
    assert cluster_of(0) is None


def test_a_taken_port_names_its_process_and_ports_that_are_free(tmp_path: Path) -> None:
    with socket.socket() as taken:
        taken.bind(("127.0.0.1", 0))
        taken.listen()
        port = taken.getsockname()[1]
        cluster = LocalCluster(tmp_path / "c")
        cluster.make(Layout(peers=1, base_port=port - 12, http_port=port - 5))
        with pytest.raises(EnvironmentFault) as caught:
            cluster.start(1)
    assert f"tcp port {port} of 127.0.0.1 is taken by pid {os.getpid()}" in str(caught.value)
    others = re.search(
        r"`javacluster up --directory (\S+) --base-port (\d+) --http-port (\d+)`", str(caught.value)
    )
    assert others
    assert others[1] == str(tmp_path / "c")
    base, http = int(others[2]), int(others[3])
    assert base != port - 12 and http != port - 5
    assert max(base + 13, http) < first_outgoing_port(), "no outgoing connection can take them meanwhile"


@pytest.mark.parametrize(
    ("host_gib", "settings", "heap_mib"),
    [
        (7.6, {}, 2048),
        (3.8, {}, 1024),
        (2, {}, 512),
        (16, {"limits_max.memory_bytes": 300 << 20}, 300),
        (16, {"limits.memory_bytes": 100 << 20}, 100),
    ],
)
def test_a_large_host_allows_the_heap_of_contest_problems(host_gib, settings, heap_mib):
    layout = Layout(settings=settings, memory_max=choose_memory_max(int(host_gib * 2**30)))
    assert config_of(layout.document(0)).limits_max.memory_bytes == heap_mib << 20


@pytest.mark.parametrize(
    ("settings", "expected"),
    [
        ({}, True),
        ({"java.serve_early": False}, False),
        ({"java.compiler_warmup_rounds": 1}, False),
        ({"java.compiler_warmup_rounds": 1, "java.serve_early": True}, True),
    ],
)
def test_up_serves_early_unless_a_setting_asks_for_a_complete_start(settings, expected):
    document = Layout(settings=settings, serve_early=True).document(1)
    assert document["java"].get("serve_early", False) is expected


def test_serving_early_restarts_no_node(tmp_path):
    cluster = _running(tmp_path / "c", Layout())
    cluster.make(Layout(serve_early=True))
    assert cluster.outdated() == {}
