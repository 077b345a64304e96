"""An embedded cluster renews its certificates, and knows which running nodes have the former ones."""

import os

import msgspec
import pytest

from cluster.config import load
from cluster.errors import EnvironmentFault
from cluster.local.certificates import read_validity
from cluster.local.cluster import Layout, Life, LocalCluster
from cluster.local.processes import Process
from cluster.local.settings import EXPIRED, RENEWED
from cluster.net.clock import utc
from cluster.net.tls.identity import load_tls_options
from tests.support.folders import read_files
from tests.support.network.old_certificates import age_certificates

pytestmark = pytest.mark.exhaustive


@pytest.fixture
def cluster(tmp_path):
    cluster = LocalCluster(tmp_path / "c")
    cluster.make(Layout(peers=1))
    return cluster


@pytest.mark.parametrize(
    ("authority_days", "node_days", "reason"),
    [
        (3000, 430, RENEWED),
        (430, 700, RENEWED),
        (3000, -4, EXPIRED),
        (-4, 700, EXPIRED),
        (4000, 900, EXPIRED),
    ],
)
def test_a_renewal_lasts_beyond_the_warning_before_next_years_run(cluster, authority_days, node_days, reason):
    age_certificates(cluster, authority_days=authority_days, node_days=node_days)
    life = Life(Process.of(os.getpid()), "", cluster.layout.digests(1), read_validity(cluster.config_file(1)))
    (cluster.node_directory(1) / "process.json").write_bytes(msgspec.json.encode(life))
    key = (cluster.directory / "authority/authority.key").read_bytes()
    for node in (0, 1):
        assert cluster.renew_certificates(node)
        assert not cluster.renew_certificates(node)
        beginning, end = read_validity(cluster.config_file(node))
        assert beginning < utc().timestamp() < end - (366 + 60) * 86400
        load_tls_options(load(cluster.config_file(node)).tls)
    assert cluster.outdated() == {1: {reason}}
    assert (cluster.directory / "authority/authority.key").read_bytes() == key


def test_certificates_that_last_are_kept(cluster):
    age_certificates(cluster, authority_days=460, node_days=460)
    before = read_files(cluster.directory)
    assert not cluster.renew_certificates(1)
    assert read_files(cluster.directory) == before


@pytest.mark.parametrize("missing", ["authority.key", "authority.pem"])
def test_a_missing_authority_is_not_replaced(cluster, missing):
    age_certificates(cluster, authority_days=3000, node_days=100)
    (cluster.directory / "authority" / missing).unlink()
    with pytest.raises(EnvironmentFault, match="its authority is not in"):
        cluster.renew_certificates(1)
    assert cluster.outdated() == {}
