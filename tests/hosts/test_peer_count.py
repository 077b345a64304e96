"""site.yml changes the number of peers while three clients, which do not retry, send programs.

Each test begins with the peers that the last one left.
"""

from __future__ import annotations

import pytest

from tests.hosts.changing_fleet import MACHINES, change, choose_follower


@pytest.fixture(scope="module")
def cluster(changing_fleet):
    return changing_fleet


def test_a_peer_that_was_down_during_two_changes_returns(cluster):
    down = choose_follower(cluster)
    with cluster.powered_off(down):
        cluster.dead = [down]
        change(cluster, "grow from three peers to five", cluster.peers)
    cluster.dead = []
    with cluster.measure("a peer that missed two changes returns"):
        cluster.wait_until_running(down)
        cluster.playbook("site")
    cluster.assert_complete()
    assert cluster.read_record(down)["voter_list"][2] == list(range(1, MACHINES + 1))


def test_five_peers_shrink_to_three(cluster):
    change(cluster, "shrink from five peers to three", cluster.members[:3])


def test_one_peer_grows_to_three_and_to_five(cluster):
    change(cluster, "shrink to one peer", cluster.members[:1])
    change(cluster, "grow from one peer to three", cluster.peers[:3])
    change(cluster, "grow from three peers to five", cluster.peers)
