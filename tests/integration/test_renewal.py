"""`up` renews the certificates of a running cluster."""

import pytest

from cluster.local.cluster import LocalCluster
from tests.integration.live import HELLO, eventually, live_cluster
from tests.support.network.old_certificates import age_certificates


@pytest.mark.parametrize(
    ("days", "warning", "restart"),
    [
        (30, "expires on", "restarting the gateway with the renewed certificates"),
        pytest.param(-4, "expired on", "restarting the gateway, peer 1 together", marks=pytest.mark.lengthy),
    ],
    ids=["expiring", "expired"],
)
@pytest.mark.lengthy
def test_up_renews_nodes_and_authority_and_ends_the_warning(tmp_path, days, warning, restart):
    with live_cluster(tmp_path / "c", peers=1, work__slots=1) as cluster:
        local = LocalCluster(cluster.directory)
        local.down()
        age_certificates(local, authority_days=days, node_days=days)
        local.start()
        eventually(lambda: warning in cluster.command("status").out, "status warns")
        assert restart in cluster.up().out
        assert cluster.run(HELLO.format("renewed")).text == "Hello world! renewed"
        eventually(lambda: warning not in cluster.command("status").out, "the warning ends")
        assert local.outdated() == {}
