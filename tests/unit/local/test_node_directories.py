"""A change of an embedded cluster's layout keeps the data, also if it is interrupted."""

import itertools
import os
import shutil
from pathlib import Path

import msgspec
import pytest

from cluster.config import load
from cluster.errors import ConfigError, EnvironmentFault
from cluster.local.cluster import Layout, Life, LocalCluster
from cluster.local.lost_layout import restore_layout
from cluster.local.processes import Process
from cluster.local.provision import provision
from cluster.net.disk.atomic_write import Disk
from tests.support.folders import read_files

pytestmark = pytest.mark.exhaustive

FIRST = Layout(peers=1, gateways=3)
STORE = ("jobs.sqlite", "jobs.sqlite-wal")


@pytest.fixture
def cluster(tmp_path):
    cluster = LocalCluster(tmp_path / "c")
    cluster.make(FIRST)
    for file, text in list_data(cluster):
        file.write_text(text)
    return cluster


def list_data(cluster):
    for number, node in enumerate(cluster.layout.gateway_ids(), 1):
        state = Path(load(cluster.config_file(node)).state_directory)
        for file in (cluster.node_directory(node) / "tokens.yml", *(state / name for name in STORE)):
            yield file, f"{file.name} {number}"


def assert_complete(cluster):
    for file, text in list_data(cluster):
        assert file.read_text() == text
    for node in cluster.layout.ids():
        config = load(cluster.config_file(node))
        assert (config.node, config.voters) == (node, cluster.layout.peer_ids())
        assert provision(config, cluster.directory / "authority") == []


@pytest.mark.parametrize(
    "change",
    [
        {"peers": 2},
        {"gateways": 1},
        {"peers": 3, "gateways": 2},
        {"settings": {"cluster": "renamed"}},
        {"settings": {"state_directory": "state/inner"}},
    ],
    ids=str,
)
def test_each_gateway_keeps_its_data_in_another_layout_and_back(cluster, change):
    for layout in (msgspec.structs.replace(FIRST, **change), FIRST):
        cluster.make(layout)
        assert_complete(cluster)


def test_other_ports_change_only_the_configuration(cluster):
    (cluster.node_directory(1) / "state/drained.json").touch()
    shutil.copytree(cluster.node_directory(0), cluster.directory / "node-0.old")
    before = read_files(cluster.directory)
    cluster.make(msgspec.structs.replace(FIRST, base_port=9000, http_port=9888), pytest.fail)
    changed = before.items() ^ read_files(cluster.directory).items()
    assert {file.name for file, _data in changed} == {"node.yml", "cluster.json"}


def test_unused_data_is_named_in_one_line_and_replaces_nothing(cluster):
    unused = cluster.directory / "unused"
    (unused / "gateway-3").mkdir(parents=True)
    (unused / "gateway-3/earlier").touch()
    lines = []
    cluster.make(Layout(peers=2, gateways=2), lines.append)
    assert lines == [f"moved the files that these options do not use to {unused}: gateway-3"]
    assert (unused / "gateway-3/state/jobs.sqlite").read_text() == "jobs.sqlite 3"
    assert (unused / "gateway-3.1/earlier").exists()


def test_a_store_in_the_new_state_directory_is_not_replaced(cluster):
    gateway = cluster.node_directory(0)
    (gateway / "data").mkdir()
    (gateway / "data/jobs.sqlite").write_text("another")
    lines = []
    cluster.make(msgspec.structs.replace(FIRST, settings={"state_directory": "data"}), lines.append)
    assert (gateway / "data/jobs.sqlite").read_text() == "another"
    assert all((gateway / "state" / name).exists() for name in STORE)
    assert f"stays in {gateway / 'state'}" in lines[0]


@pytest.mark.parametrize("settings", [{"state_directory": "../all"}, {"node": 1}])
def test_a_setting_that_nodes_can_not_share_changes_nothing(cluster, settings):
    before = read_files(cluster.directory)
    with pytest.raises(ConfigError, match="each node needs its own"):
        cluster.make(Layout(settings=settings))
    assert read_files(cluster.directory) == before


def make_until(cluster, layout, renames):
    """Interrupt `make` after so many renames, by which it also writes files; return whether it ended."""
    counter = itertools.count()

    def rename(_disk, source, target):
        source.replace(target)
        if next(counter) == renames:
            raise KeyboardInterrupt

    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(Disk, "rename", rename)
        try:
            cluster.make(layout)
        except KeyboardInterrupt:
            return False
    return True


@pytest.mark.parametrize("is_repeated", [False, pytest.param(True, marks=pytest.mark.lengthy)])
def test_an_interruption_at_any_point_loses_nothing(cluster, tmp_path, monkeypatch, is_repeated):
    monkeypatch.setattr(os, "fsync", lambda _fd: None)
    other = Layout(peers=2, gateways=2, settings={"state_directory": "data", "cluster": "renamed"})
    for renames in itertools.count():
        copy = LocalCluster(shutil.copytree(cluster.directory, tmp_path / str(renames)))
        if make_until(copy, other, renames):
            break
        with pytest.raises(EnvironmentFault, match="interrupted: run `javacluster up`"):
            copy.start()
        for layout in (other, FIRST) if is_repeated else (FIRST,):
            copy.make(layout)
            assert_complete(copy)
    assert renames > 20


def test_stores_survive_the_loss_of_all_configuration(cluster):
    (cluster.directory / "cluster.json").unlink()
    for file in cluster.directory.glob("*/node.yml"):
        file.write_text("{")
    assert not restore_layout(cluster, 0)
    cluster.make(Layout(peers=2))
    assert_complete(cluster)
    assert len(list(cluster.directory.glob("unused/*/state/jobs.sqlite"))) == 2


def test_the_directory_of_a_running_node_is_not_moved_without_a_layout(cluster):
    (cluster.directory / "cluster.json").unlink()
    life = Life(Process.of(os.getpid()))
    (cluster.node_directory(3) / "process.json").write_bytes(msgspec.json.encode(life))
    with pytest.raises(ConfigError, match=f"kill {os.getpid()}"):
        cluster.make(Layout(peers=1))


@pytest.mark.parametrize("nodes", [{"peers": 2}, {"peers": 3, "gateways": 2, "changed_peers": (1, 5)}])
def test_a_missing_layout_is_restored_with_its_settings(tmp_path, nodes):
    settings = {"gateway.tokens_file": "tokens.yml", "state_directory": "data"}
    layout = Layout(
        base_port=9000, http_port=9888, settings=settings, serve_early=True, shares_cpus=True, **nodes
    )
    cluster = LocalCluster(tmp_path / "c")
    cluster.make(layout)
    assert not restore_layout(cluster, 0)
    (cluster.directory / "cluster.json").unlink()
    assert restore_layout(cluster, 0)
    assert cluster.layout == layout
    assert cluster.can_follow(layout)


@pytest.mark.parametrize("lost", ["node-1", "node-1/state/record.json", "node-2/node.pem", "cluster.key"])
def test_files_that_are_missing_with_the_layout_are_made_again(cluster, tmp_path, lost):
    (cluster.directory / "cluster.json").unlink()
    (cluster.directory / lost).rename(tmp_path / "lost")
    assert restore_layout(cluster, 0)
    cluster.make(cluster.layout)
    assert_complete(cluster)


def test_a_peer_that_is_added_again_keeps_its_files_but_not_its_record(cluster):
    cluster.set_peers([1, 4])
    cluster.set_peers([1])
    (cluster.node_directory(4) / "notes").touch()
    (cluster.node_directory(4) / "state/record.json").write_text("former")
    cluster.set_peers([1, 4])
    assert (cluster.node_directory(4) / "notes").exists()
    assert_complete(cluster)
