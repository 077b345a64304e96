"""Restore, recovery and rollback of a cluster whose peers have changed.

Each test begins with the peers that the last one left.
"""

from __future__ import annotations

from contextlib import ExitStack, suppress

import pytest

from tests.hosts.changing_fleet import change
from tests.hosts.fleet import HELLO, eventually
from tests.hosts.operations import JAVA
from tests.support.releases import RELEASES, source_of


@pytest.fixture(scope="module")
def cluster(changing_fleet):
    change(changing_fleet, "grow from three peers to five", changing_fleet.peers)
    return changing_fleet


def measure_common_restart(cluster, task):
    """Run site.yml. Clients may get 503, but the gateway's port stays open."""
    with suppress(AssertionError), cluster.load() as load:
        try:
            output = cluster.playbook("site")
        except AssertionError as error:
            pytest.fail(str(error))
    print(f"\nFAILED REQUESTS: {len(load.wrong)} of {load.sent}: {task}")
    assert "COMMON RESTART" in output
    assert [line for line in load.wrong if "status=503" not in line] == []
    cluster.healthy()


def test_a_damaged_backup_stops_no_gateway(cluster, tmp_path):
    path = cluster.store_job("in the backup")
    directory = ("-e", f"javacluster_backup_directory={tmp_path}")
    cluster.playbook("backup", *directory)
    damaged = tmp_path / "damaged.sqlite"
    backup = (tmp_path / f"{cluster.gateway}.sqlite").read_bytes()
    assert b"in the backup" in backup
    damaged.write_bytes(backup.replace(b"in the backup", b"in the bockup"))
    starts = cluster.read_starts()
    output = cluster.playbook("restore", "-e", f"javacluster_backup_file={damaged}", fails=True)
    assert "no gateway was stopped" in " ".join(output.split())
    assert cluster.find_restarted(starts) == []
    cluster.playbook("restore", *directory)
    assert "Hello world! in the backup" in cluster.get(path).text
    assert "javacluster-restore" not in cluster.run(cluster.gateway, "ls /var/tmp /var/lib/javacluster")


def test_a_lost_majority_of_stamped_peers_is_recovered(cluster):
    survivors = cluster.members[:1]
    lost = [host for host in cluster.members if host not in survivors]
    assert "voter_list" in cluster.read_record(survivors[0])
    cluster.edit_inventory(survivors, lost)
    with ExitStack() as stack:
        for host in lost:
            stack.enter_context(cluster.powered_off(host))
        eventually(lambda: cluster.info()["leader"] is None, "the quorum is lost")
        cluster.playbook("recover_majority")
        assert cluster.submit(HELLO.format("after the recovery")).status == 200
    cluster.assert_complete()
    change(cluster, "two lost peers rejoin after a recovery", survivors + lost[:2])
    cluster.edit_inventory(cluster.members, cluster.spare)
    cluster.playbook("site")
    cluster.edit_inventory(cluster.members)


def test_other_timings_keep_the_gateways_port_open_and_the_stamped_list(cluster):
    cluster.variables["javacluster_settings"] = {"java": JAVA, "gossip": {"fanout": 4}}
    measure_common_restart(cluster, "change the timings")
    assert all("voter_list" in cluster.read_record(host) for host in cluster.members)


def test_a_stamped_cluster_returns_to_0_6_0_and_changes_its_peers_there(cluster):
    cluster.variables["javacluster_source"] = str(source_of(RELEASES["0.6.0"]))
    measure_common_restart(cluster, "return to 0.6.0")
    assert "voters" not in cluster.info()
    cluster.edit_inventory(cluster.members[:2], cluster.members[2:])
    measure_common_restart(cluster, "remove a peer of 0.6.0")
