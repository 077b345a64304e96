"""G8: a gateway names each fault of a node, the slots that remain, and the cause of a refusal."""

import msgspec
import pytest

from cluster.core import events
from cluster.core.membership import membership
from cluster.ids import NodeId
from cluster.wire.health import Cause, Condition
from cluster.wire.jobs import JobResult, RefusalReason
from cluster.wire.runtimes import Offer
from tests.support.core.world import Disk, World

WORKER = NodeId(50)
DISK_FULL = events.FaultChanged(Cause.DISK, "No space left on device")


def start_world(peers=3):
    world = World(peers, slots=1)
    assert world.run_until(world.settled, 5)
    world.run(1.5)
    return world


def join_worker(world):
    world.join(WORKER)
    world.run(2)
    assert read_health(world).nodes[WORKER].usable_slots == 1


def read_health(world):
    return world.core(world.gateways[0]).snapshot(world.now).health


def read_causes(world):
    return {node.node: node.causes for node in read_health(world).nodes.values() if node.faults}


def list_followers(world):
    return [peer for peer in world.peers if peer != world.leader()]


def run_job(world):
    request = world.ask("hello")
    while request not in world.answers:
        world.run(0.5)
    return world.answers[request].result


@pytest.mark.parametrize(("peers", "slots", "failures"), [(1, 1, 0), (2, 1, 0), (3, 2, 1), (5, 4, 2)])
def test_g8_a_healthy_cluster_reports_its_slots_and_tolerated_failures(peers, slots, failures):
    health = read_health(start_world(peers))
    assert health.condition is Condition.HEALTHY
    assert health.usable_slots == slots
    assert health.tolerated_failures == failures


@pytest.mark.exhaustive
@pytest.mark.parametrize("cause", [Cause.DISK, Cause.JDK])
def test_g8_a_damaged_worker_gets_no_jobs_until_it_recovers(cause):
    world = start_world()
    damaged, healthy = list_followers(world)
    world.feed(damaged, events.FaultChanged(cause, "broken"))
    assert {run_job(world).worker for _ in range(3)} == {healthy}
    assert read_causes(world) == {damaged: {cause}}
    assert read_health(world).condition is Condition.DEGRADED
    assert read_health(world).usable_slots == 1
    assert read_health(world).tolerated_failures == (0 if cause is Cause.DISK else 1)
    assert world.core(damaged).snapshot(world.now).storage_ok is (cause is not Cause.DISK)
    world.feed(damaged, events.FaultChanged(cause, ""))
    assert {run_job(world).worker for _ in range(3)} == {damaged, healthy}
    assert read_health(world).condition is Condition.HEALTHY


@pytest.mark.parametrize("peers", [1, 3])
def test_g8_the_cluster_still_runs_jobs_if_all_disks_are_full(peers):
    world = start_world(peers)
    slots = read_health(world).usable_slots
    for peer in world.peers:
        world.feed(peer, DISK_FULL)
    world.run(2)
    assert isinstance(run_job(world), JobResult)
    assert read_health(world).condition is Condition.DEGRADED
    assert read_health(world).usable_slots == slots


def test_g8_the_only_worker_with_a_jdk_keeps_its_slots_on_a_full_disk():
    world = start_world()
    damaged = list_followers(world)[0]
    for peer in world.peers:
        versions = ("17.0.1", "25") if peer == damaged else ("17.0.2",)
        world.feed(peer, events.RunnerOfferChanged(versions[0], "full", Offer(versions)))
    world.run(1.5)
    world.feed(damaged, DISK_FULL)
    world.run(1.5)
    assert read_health(world).nodes[damaged].usable_slots == 1


@pytest.mark.exhaustive
def test_g8_a_refusal_names_the_disk_that_prevents_an_election():
    world = start_world()
    damaged = list_followers(world)[0]
    world.disks[damaged].failing = True
    world.feed(damaged, DISK_FULL)
    world.crash(world.leader())
    refusal = run_job(world)
    assert refusal.reason is RefusalReason.NO_LEADER
    assert f"1 can vote and 2 must (node {damaged}: disk: No space left on device)" in refusal.message
    assert read_health(world).condition is Condition.UNAVAILABLE


@pytest.mark.exhaustive
def test_g8_a_refusal_names_the_peers_that_may_not_vote():
    world = start_world()
    for peer in (2, 3):
        world.crash(peer)
        world.disks[peer] = Disk(msgspec.structs.replace(world.fresh_record(peer, may_vote=False), boot=100))
    world.run(1)
    for peer in (2, 3):
        world.start(peer)
    assert "(nodes 2, 3: no_vote: it may not vote yet, as its state file is new)" in run_job(world).message


@pytest.mark.exhaustive
def test_g8_a_refusal_names_the_leader_that_the_gateway_does_not_reach():
    world = start_world()
    leader = world.leader()
    world.cut.update((world.gateways[0], peer) for peer in world.peers)  # so a handover would not help
    assert f"this gateway is not connected to leader {leader}: " in run_job(world).message


@pytest.mark.exhaustive
def test_g8_a_refusal_names_why_no_worker_has_slots():
    world = start_world()
    for peer in world.peers:
        world.feed(peer, events.CapacityChanged(0))
        world.feed(peer, events.HostFaultChanged("no memory"))
    refusal = run_job(world)
    assert refusal.reason is RefusalReason.NO_WORKER
    assert refusal.message.endswith("(nodes 1, 2, 3: no memory)")
    assert read_health(world).outage == "no node has a usable slot (nodes 1, 2, 3: no memory)"


@pytest.mark.exhaustive
@pytest.mark.parametrize("direction", ["to the leader", "from the leader", "both"])
@pytest.mark.parametrize("role", ["peer", "worker"])
def test_g8_a_broken_link_to_the_leader_is_named_and_forgotten_after_its_repair(role, direction):
    world = start_world()
    join_worker(world)
    leader = world.leader()
    node = WORKER if role == "worker" else list_followers(world)[0]
    if direction != "from the leader":
        world.cut.add((node, leader))
    if direction != "to the leader":
        world.cut.add((leader, node))
    world.run(20)
    expected = {Cause.NO_CHANNEL} if role == "worker" else {Cause.NO_CHANNEL, Cause.NO_HEARTBEATS}
    assert read_causes(world) == {node: expected}
    assert read_health(world).usable_slots == 2
    assert read_health(world).tolerated_failures == (1 if role == "worker" else 0)
    world.heal()
    world.run(3)
    assert read_causes(world) == {}


def test_g8_a_failover_leaves_only_the_fault_of_the_dead_leader():
    world = start_world()
    leader = world.leader()
    world.crash(leader)
    faulty_nodes = set()
    for _ in range(32):
        world.run(0.25)
        faulty_nodes.update(read_causes(world))
    assert faulty_nodes == {leader}


def test_g8_a_crashed_worker_is_listed_until_its_retention_ends(monkeypatch):
    monkeypatch.setattr(membership, "CRASHED_LISTED_S", 12)
    world = start_world(1)
    join_worker(world)
    world.crash(WORKER)
    world.run(10)
    assert read_causes(world) == {WORKER: {Cause.FAILED}}
    assert read_health(world).condition is Condition.DEGRADED
    world.run(3)
    assert WORKER not in read_health(world).nodes
    assert read_health(world).condition is Condition.HEALTHY


@pytest.mark.exhaustive
def test_g8_a_stopped_worker_does_not_degrade_the_cluster_but_a_stopped_peer_does():
    world = start_world()
    join_worker(world)
    world.stop(WORKER)
    for _ in range(8):
        world.run(1)
        assert read_health(world).condition is Condition.HEALTHY
    peer = list_followers(world)[0]
    world.stop(peer)
    world.run(4)
    assert read_causes(world) == {peer: {Cause.STOPPED}}
    assert read_health(world).condition is Condition.DEGRADED
