"""G8: the health of a replicated layout covers its database, its gateways and their virtual address."""

import pytest

from cluster.core.events import FaultChanged, LayoutObserved
from cluster.core.health.database import assess_hosts
from cluster.core.health.monitor import ADDRESS_GRACE_S
from cluster.wire.health import Cause, Condition
from cluster.wire.layout_health import Tolerances
from tests.support.core.world import World
from tests.support.deploy.database_reports import build_reports

HEALTHY = assess_hosts(build_reports())


def start_world(gateways=2):
    world = World(3, gateways=gateways)
    assert world.run_until(world.settled, 5)
    world.run(1.5)
    return world


def read_health(world, index=0):
    return world.core(world.gateways[index]).snapshot(world.now).health


def set_holders(world, *holders):
    for gateway in world.gateways:
        world.feed(gateway, LayoutObserved(None, holds_address=gateway in holders))


def test_g8_a_lost_database_host_degrades_the_cluster_until_it_returns():
    world = start_world()
    world.feed(world.gateways[0], LayoutObserved(assess_hosts(build_reports() | {"db-3": "it is down"})))
    assert read_health(world).condition is Condition.DEGRADED
    assert read_health(world).tolerated_failures == 0
    assert read_health(world).tolerances == Tolerances(peers_and_workers=1, gateways=1, database=0)
    world.feed(world.gateways[0], LayoutObserved(HEALTHY))
    assert read_health(world).condition is Condition.HEALTHY
    assert read_health(world).tolerated_failures == 1


@pytest.mark.exhaustive
@pytest.mark.parametrize(
    "damage",
    [World.crash, World.stop, lambda world, node: world.feed(node, FaultChanged(Cause.STORE, "it fails"))],
)
def test_g8_the_last_serving_gateway_limits_the_tolerated_failures(damage):
    world = start_world()
    world.feed(world.gateways[0], LayoutObserved(HEALTHY))
    damage(world, world.gateways[1])
    world.run(10)
    assert read_health(world).tolerances == Tolerances(peers_and_workers=1, gateways=0, database=1)
    assert read_health(world).tolerated_failures == 0


def test_g8_a_single_gateway_counts_only_beside_a_replicated_database():
    world = start_world(gateways=1)
    world.feed(world.gateways[0], LayoutObserved(None))
    assert read_health(world).tolerances is None
    assert read_health(world).tolerated_failures == 1
    world.feed(world.gateways[0], LayoutObserved(HEALTHY))
    assert read_health(world).tolerated_failures == 0


@pytest.mark.exhaustive
def test_g8_both_gateways_report_that_they_hold_the_address_together():
    world = start_world()
    set_holders(world, *world.gateways)
    world.run(ADDRESS_GRACE_S - 1)
    assert read_health(world).condition is Condition.HEALTHY
    world.run(3)
    for index in (0, 1):
        health = read_health(world, index)
        assert health.condition is Condition.DEGRADED
        assert [health.nodes[gateway].causes for gateway in world.gateways] == [{Cause.DUPLICATE_ADDRESS}] * 2
    set_holders(world, world.gateways[1])
    world.run(2)
    assert read_health(world, 1).condition is Condition.HEALTHY


@pytest.mark.exhaustive
def test_g8_a_crashed_holder_of_the_address_is_no_duplicate():
    world = start_world()
    survivor, crashed = world.gateways
    set_holders(world, crashed)
    world.run(2)
    world.crash(crashed)
    world.feed(survivor, LayoutObserved(None, holds_address=True))
    world.run(ADDRESS_GRACE_S + 2)
    assert read_health(world).nodes[survivor].faults == ()
