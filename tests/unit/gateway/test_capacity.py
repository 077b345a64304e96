"""A gateway counts the CPU cores behind the cluster's slots."""

import attrs
import pytest

from cluster.gateway.capacity import count_cores
from cluster.gateway.cluster_view import view_of
from tests.support.core.world import World


@pytest.mark.exhaustive
@pytest.mark.parametrize(
    ("gateway_host", "follower_hosts", "own_cores", "cores"),
    [
        ("127.0.0.1", ("127.0.0.1", "127.0.0.2"), 4, 4),
        ("127.0.0.1", ("127.0.0.1", "127.0.0.1"), 64, 8),
        ("10.0.0.9", ("10.0.0.1", "10.0.0.2"), 1, 8),
        ("10.0.0.9", ("10.0.0.9", "10.0.0.2"), 1, 5),
    ],
    ids=["local cluster", "fewer slots than cores", "separate hosts", "a worker beside the gateway"],
)
def test_workers_on_the_gateways_host_share_its_cores(gateway_host, follower_hosts, own_cores, cores):
    world = World(3, slots=4)
    world.run(5.0)
    view = view_of(world.core(world.gateways[0]).snapshot(world.now), "world", [])
    followers = [node.id for node in view.nodes if node.id not in {view.me, view.leader}]
    hosts = {
        view.me: gateway_host,
        view.leader: gateway_host,
        **dict(zip(followers, follower_hosts, strict=True)),
    }
    view = attrs.evolve(view, nodes=tuple(attrs.evolve(node, host=hosts[node.id]) for node in view.nodes))
    assert view.slots == 8
    assert count_cores(view, own_cores) == cores
