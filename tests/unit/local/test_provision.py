"""Provisioning a node's record, keys and certificate: once, and only what is missing."""

from __future__ import annotations

from pathlib import Path

import msgspec
import pytest

from cluster.config import load
from cluster.errors import EnvironmentFault
from cluster.ids import voters_hash
from cluster.local.cluster import Layout, LocalCluster
from cluster.local.provision import accept_voters, make_record, provision
from cluster.net.disk.state_file import RecordStore
from tests.support.folders import read_files


def test_provisioning_again_makes_nothing(tmp_path: Path) -> None:
    cluster = LocalCluster(tmp_path / "c")
    cluster.make(Layout(peers=1))
    config = load(cluster.config_file(1))
    assert provision(config, cluster.directory / "authority") == []


def test_the_record_alone_needs_neither_key_nor_authority(tmp_path: Path) -> None:
    cluster = LocalCluster(tmp_path / "c")
    cluster.make(Layout(peers=1))
    config = msgspec.structs.replace(
        load(cluster.config_file(1)), key_file="/none", state_directory=str(tmp_path / "elsewhere")
    )
    assert make_record(config) == [str(tmp_path / "elsewhere" / "record.json")]
    assert make_record(config) == []


def test_a_certificate_of_an_authority_elsewhere_is_left_alone(tmp_path: Path) -> None:
    """The authority's key is on one machine only; a new authority would shut this node out."""
    cluster = LocalCluster(tmp_path / "c")
    cluster.make(Layout(peers=1))
    config = load(cluster.config_file(1))
    record = Path(config.state_directory) / "record.json"
    record.unlink()
    before = read_files(cluster.directory)
    elsewhere = tmp_path / "authority"
    assert provision(config, elsewhere, named=False) == [str(record)]
    assert not elsewhere.exists()
    assert {file: data for file, data in read_files(cluster.directory).items() if file != record} == before
    Path(config.tls.certificate).unlink()
    with pytest.raises(EnvironmentFault, match="--authority"):
        provision(config, elsewhere, named=False)
    assert not elsewhere.exists()


def test_a_replaced_certificate_is_told(tmp_path: Path) -> None:
    cluster = LocalCluster(tmp_path / "c")
    cluster.make(Layout(peers=1))
    config = load(cluster.config_file(1))
    other = tmp_path / "authority"
    made = provision(config, other)
    assert made == [str(other / "authority.pem"), config.tls.certificate, config.tls.authority]


def test_another_list_of_peers_must_be_accepted_first(tmp_path: Path) -> None:
    """N1: a record with a vote keeps the voters that it was made for."""
    cluster = LocalCluster(tmp_path / "c")
    cluster.make(Layout(peers=1))
    file = cluster.config_file(1)
    store = RecordStore(Path(load(file).state_directory))
    record = store.load("local", 1, voters_hash("local", load(file).voters))
    store._replace(msgspec.structs.replace(record, may_vote=True))
    store.close()
    file.write_text(
        file.read_text().replace(
            "key_file:", "- {id: 2, role: peer, host: h, udp: 8020, tcp: 8022}\nkey_file:", 1
        )
    )
    config = load(file)
    with pytest.raises(EnvironmentFault, match="init --voters"):
        provision(config, cluster.directory / "authority")
    assert "1, 2" in accept_voters(config)
    assert provision(config, cluster.directory / "authority") == []
