"""Metric readings of the machine and of the core."""

from __future__ import annotations

import attrs

from cluster.ids import NodeId
from cluster.telemetry.readings import machine_readings, readings_of
from cluster.wire.load import Load
from cluster.wire.messages import Probe
from tests.support.core.world import World


def test_the_certificate_and_the_sandbox_are_reported_once_known() -> None:
    before = {reading.name: reading.value for reading in machine_readings(5.0, None)}
    after = {reading.name: reading.value for reading in machine_readings(5.0, weak_sandbox=True)}
    assert before == {"javacluster_certificate_ends_timestamp_seconds": 5.0}
    assert after == before | {"javacluster_sandbox_degraded": 1}


def test_a_leader_reports_long_jobs_and_waits() -> None:
    world = World(1)
    assert world.run_until(world.settled, 5)
    snapshot = world.core(world.leader()).snapshot(world.now)
    load = Load(long_running=4, long_waiting=3, long_wait_s=9, short_wait_s=1)
    work = attrs.evolve(snapshot.work, scheduler=attrs.evolve(snapshot.work.scheduler, load=load))
    readings = readings_of(attrs.evolve(snapshot, work=work))
    values = {(reading.name, *reading.labels.values()): reading.value for reading in readings}
    assert values["javacluster_long_jobs", "running"] == 4
    assert values["javacluster_long_jobs", "waiting"] == 3
    assert values["javacluster_queue_oldest_seconds", "long"] == 9
    assert values["javacluster_queue_oldest_seconds", "short"] == 1
    assert values["javacluster_dispatch_events", "no_slot"] == 0


def test_datagrams_of_another_voter_list_are_told() -> None:
    """N1: the metrics show how many datagrams were dropped because of another voter list."""
    world = World(3)
    one, two = NodeId(1), NodeId(2)
    for _ in range(2):
        world.forge(two, one, Probe(1, "another"))
    world.run(0.1)
    told = {reading.name: reading.value for reading in readings_of(world.core(one).snapshot(world.now))}
    assert told["javacluster_other_voter_lists"] == 2
