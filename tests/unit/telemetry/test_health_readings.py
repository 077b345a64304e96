"""A gateway's metrics show the model of health."""

from cluster.core.events import FaultChanged
from cluster.core.health.database import assess_hosts
from cluster.telemetry.metrics import Metrics
from cluster.telemetry.readings import database_readings, readings_of
from cluster.wire.health import Cause
from tests.support.core.world import World
from tests.support.deploy.database_reports import build_reports


def test_a_gateway_exposes_the_fault_and_the_lost_capacity_of_a_peer():
    world = World(3)
    assert world.run_until(world.settled, 5)
    peer = next(peer for peer in world.peers if peer != world.leader())
    world.feed(peer, FaultChanged(Cause.DISK, "full"))
    world.run(2)
    snapshot = world.core(world.gateways[0]).snapshot(world.now)
    lines = Metrics(lambda: readings_of(snapshot)).exposition().decode().splitlines()
    assert set(lines) >= {
        'javacluster_health{condition="degraded"} 1.0',
        "javacluster_usable_slots 2.0",
        "javacluster_tolerated_failures 0.0",
        'javacluster_faults{cause="disk"} 1.0',
        f'javacluster_member_usable_slots{{member="{peer}"}} 0.0',
        f'javacluster_member_degraded{{cause="disk",member="{peer}"}} 1.0',
    }


def test_a_gateway_exposes_each_database_host_and_no_figure_of_an_unreachable_one():
    database = assess_hosts(build_reports() | {"db-3": "it is down"})
    lines = Metrics(lambda: database_readings(database)).exposition().decode().splitlines()
    assert set(lines) >= {
        "javacluster_database_tolerated_failures 0.0",
        'javacluster_database_host_role{database_role="primary",host="db-1"} 1.0',
        'javacluster_database_host_lag_bytes{host="db-2"} 2000.0',
        'javacluster_database_host_degraded{cause="unreachable",host="db-3"} 1.0',
    }
    assert not [line for line in lines if "db-3" in line and "disk" in line]
