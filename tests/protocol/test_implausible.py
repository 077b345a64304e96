"""One broken or hostile number sent by a member neither shuts out nor loses any node (N6)."""

from __future__ import annotations

import pytest
from msgspec.structs import replace

from cluster.config import PROFILES, TimingSettings, WorkSettings
from cluster.core.consensus.election import JITTER
from cluster.core.consensus.epoch_validator import EPOCH_DISTANCE_MAX, GAP_SHARE, EpochValidator
from cluster.core.durable_state import DurableState
from cluster.ids import EPOCH_STEP, MAX_EPOCH_JUMP, Epoch, NodeId, State
from cluster.wire.jobs import JobResult, Refusal, Verdict
from cluster.wire.messages import (
    Heartbeat,
    Notification,
    Resign,
)
from tests.support.core.scenarios import epoch_of, followers_of, leader_of, settled
from tests.support.core.voter import TWO, Voter
from tests.support.core.world import Disk, World

HUGE = 2**60


def build_notification_of(world: World, voter: NodeId) -> Notification:
    """Return the notification that this voter would send in an election now."""
    notification = world.core(voter).consensus.election.build_notification(State.LOOKING)
    return replace(notification, state=State.LOOKING, leader=-1, epoch=0)


def is_served(world: World, within: float = 15.0) -> bool:
    """Return whether a program runs successfully within this time."""
    request = world.ask("hello")
    world.run_until(world.answered(request), within)
    answer = world.answers.get(request)
    found = answer.result if answer else None
    return isinstance(found, JobResult) and found.verdict is Verdict.OK


def build_world_with_far_epoch() -> World:
    """Return a cluster whose epoch was raised above 2^20 by two bad numbers."""
    world, _ = settled(3)
    for _ in range(2):
        voter = followers_of(world)[0]
        leader = leader_of(world)
        world.forge(voter, leader, replace(build_notification_of(world, voter), accepted=HUGE))
        world.run(21)
    assert world.settled()
    assert epoch_of(world) > MAX_EPOCH_JUMP
    return world


@pytest.mark.exhaustive
@pytest.mark.parametrize("above", [1, MAX_EPOCH_JUMP // 2, MAX_EPOCH_JUMP - 1, MAX_EPOCH_JUMP, HUGE])
def test_n6_an_accepted_epoch_of_any_size_shuts_no_gateway_out(above: int) -> None:
    """The leader raises its own epoch in steps that all of its followers still accept."""
    world, leader = settled(3)
    voter = followers_of(world)[0]
    before = epoch_of(world)
    world.forge(voter, leader, replace(build_notification_of(world, voter), accepted=before + above))
    world.run(3)
    assert world.settled()
    assert epoch_of(world) <= before + MAX_EPOCH_JUMP // 2 + 1
    world.crash(world.gateways[0])
    world.start(world.gateways[0])
    assert is_served(world)


@pytest.mark.parametrize("profile", sorted(PROFILES))
def test_n6_longest_resend_period_causes_no_gap_in_far_reports(profile: str) -> None:
    """This holds in an election that does not end, even when two of three notifications are lost."""
    timing = replace(TimingSettings(), **PROFILES[profile].get("timing", {}))
    assert 3 * timing.resend_max_s * (1 + JITTER) <= GAP_SHARE * timing.rejoin_s


@pytest.mark.exhaustive
def test_n6_a_voter_that_is_far_ahead_is_reached_in_steps() -> None:
    """The voter's record holds a bad number; it announces that again and again, and follows in the end."""
    world, _ = settled(3)
    voter = followers_of(world)[0]
    world.crash(voter)
    record = world.disks[voter].record
    world.disks[voter] = Disk(replace(record, accepted=Epoch(record.accepted + 2 * MAX_EPOCH_JUMP)))
    world.start(voter)
    assert world.run_until(world.settled, 100)
    assert epoch_of(world) > 2 * MAX_EPOCH_JUMP
    assert is_served(world)


@pytest.mark.exhaustive
@pytest.mark.parametrize("ahead", [2**40, 2**50, 2**60])
def test_n6_l5_a_record_that_is_out_of_reach_disturbs_nobody(ahead: int) -> None:
    """The voter announces its epoch for ever; the others work on, and a wiped one votes again (N5)."""
    world, _ = settled(5)
    far, lost = followers_of(world)[:2]
    for voter in (far, lost):
        world.crash(voter)
    record = world.disks[far].record
    world.disks[far] = Disk(replace(record, accepted=Epoch(record.accepted + ahead)))
    world.disks[lost] = Disk(world.fresh_record(lost, may_vote=False))
    world.start(far)
    world.start(lost)
    world.run(5)
    before = epoch_of(world)
    world.run(35)
    assert epoch_of(world) <= before + 2 * EPOCH_STEP + 2, "two renewals at most"
    assert world.disks[lost].record.may_vote
    assert is_served(world)


def build_validator() -> EpochValidator:
    """Return the epoch validator of a voter that has accepted nothing."""
    world, leader = settled(3)
    return EpochValidator(10.0, DurableState(replace(world.disks[leader].record, accepted=Epoch(0))))


def test_n6_epoch_near_the_end_of_64_bits_is_never_admitted() -> None:
    epoch_validator = build_validator()
    for moment in range(100):
        for voter, epoch in (
            (2, 2**64 - 1),
            (3, 2**62),
            (4, EPOCH_DISTANCE_MAX + 1),
            (5, EPOCH_DISTANCE_MAX),
        ):
            is_admitted = epoch_validator.admit(NodeId(voter), epoch, float(moment))
            assert is_admitted == (voter == 5 and moment >= 10)


def test_n6_gap_restarts_the_wait_for_a_far_epoch() -> None:
    epoch_validator = build_validator()
    for moment in (0.0, 3.0, 6.0, 10.5, 13.0, 16.0, 19.0):
        assert not epoch_validator.admit(NodeId(2), HUGE // 2**20, moment)
    assert epoch_validator.admit(NodeId(2), HUGE // 2**20, 20.5)


def test_n6_far_reports_of_different_voters_do_not_add_up() -> None:
    epoch_validator = build_validator()
    for moment in range(20):
        assert not epoch_validator.admit(NodeId(2 + moment // 9), HUGE // 2**20, float(moment))


def test_n6_near_epoch_restarts_that_voters_wait_for_a_far_one() -> None:
    """Only that voter's earlier claims are void; another voter's long-standing claim is admitted."""
    epoch_validator = build_validator()
    far = HUGE // 2**20
    for moment in range(20):
        for voter in (2, 3):
            near = (voter, moment) == (2, 8)
            is_admitted = epoch_validator.admit(NodeId(voter), 1 if near else far, float(moment))
            assert is_admitted == (near or moment >= (19 if voter == 2 else 10))


@pytest.mark.exhaustive
def test_n5_n6_voter_with_a_lost_disk_regains_its_vote_at_a_far_epoch() -> None:
    world = build_world_with_far_epoch()
    voter = followers_of(world)[0]
    world.crash(voter)
    world.disks[voter] = Disk(world.fresh_record(voter, may_vote=False))
    world.start(voter)
    world.run(40)
    assert world.disks[voter].record.may_vote
    assert world.disks[voter].record.accepted == epoch_of(world)
    assert world.settled()


@pytest.mark.exhaustive
def test_n6_new_node_follows_a_far_epoch_after_the_wait() -> None:
    world = build_world_with_far_epoch()
    gateway = world.gateways[0]
    worker = NodeId(500)
    world.crash(gateway)
    world.disks[gateway] = Disk(world.fresh_record(gateway, may_vote=False))
    world.start(gateway)
    world.join(worker)
    world.run(5)
    assert world.core(gateway).consensus.follower.leader is None, "one number is not admitted"
    world.run(10)
    for node in (gateway, worker):
        assert world.core(node).consensus.follower.leader == leader_of(world)
    assert is_served(world)


@pytest.mark.exhaustive
def test_gateway_explains_that_it_has_accepted_a_higher_epoch_than_its_cluster() -> None:
    """The peers were set up anew and the gateway was not: its clients are told why it waits (W11)."""
    world, _ = settled(3)
    gateway = world.gateways[0]
    world.crash(gateway)
    world.disks[gateway] = Disk(replace(world.disks[gateway].record, accepted=Epoch(50)))
    world.start(gateway)
    world.run(2)
    request = world.ask("hello")
    assert world.run_until(world.answered(request), 15)
    result = world.answers[request].result
    assert isinstance(result, Refusal)
    assert f"leads epoch {epoch_of(world)}" in result.message
    assert "50" in result.message


@pytest.mark.exhaustive
def test_n6_occasional_far_heartbeat_is_not_admitted() -> None:
    """A far heartbeat is not admitted either from a voter that has named a nearer epoch in between."""
    world, leader = settled(3)
    follower, other = followers_of(world)
    before = epoch_of(world)
    for _ in range(30):
        world.forge(other, follower, Heartbeat(HUGE, 1, 0.4))
        world.forge(leader, follower, Heartbeat(HUGE, 1, 0.4))
        world.run(0.5)
        world.forge(other, follower, build_notification_of(world, other))
        world.run(0.5)
    assert world.leader() == leader
    assert epoch_of(world) == before


@pytest.mark.exhaustive
def test_n6_l5_resignation_of_a_far_epoch_does_not_affect_the_current_one() -> None:
    """A RESIGN concerns its own epoch only, and counts only when a voter sends it."""
    world, leader = settled(3)
    first, other = followers_of(world)
    for sender in world.peers:
        for to in world.peers:
            if sender != to:
                world.forge(sender, to, Resign(HUGE))
    world.join(NodeId(500))
    world.forge(NodeId(500), first, Resign(1))
    epoch_before = epoch_of(world)
    world.run(5)
    assert world.leader() == leader, "it is followed"
    assert epoch_of(world) == epoch_before, "it is followed"
    world.crash(other)
    world.run(5)
    assert world.leader() == leader
    assert epoch_of(world) == epoch_before
    for epoch in range(epoch_before + 1, epoch_before + 100):
        world.forge(leader, first, Resign(epoch))
    world.run(1)
    assert NodeId(500) not in world.core(first).consensus.follower._resigned_epochs
    assert all(len(kept) < 10 for kept in world.core(first).consensus.follower._resigned_epochs.values())


@pytest.mark.exhaustive
@pytest.mark.parametrize("above", [MAX_EPOCH_JUMP - 1, MAX_EPOCH_JUMP, 3 * MAX_EPOCH_JUMP])
def test_n6_election_ends_despite_a_high_round(above: int) -> None:
    """Rounds are kept in memory only: a restarted voter has many to catch up, and is heard meanwhile."""
    world, leader = settled(3)
    first, other = followers_of(world)
    world.partition([first], [leader, other, *world.gateways])
    world.run(1)
    election = world.core(first).consensus.election
    election.round = type(election.round)(election.round + above)
    world.heal()
    world.run(2)
    world.crash(other)
    world.start(other)
    world.run(2)
    world.crash(leader_of(world))
    assert world.run_until(world.has_leader, 10)


@pytest.mark.exhaustive
@pytest.mark.parametrize("above", [3 * MAX_EPOCH_JUMP, 1000 * MAX_EPOCH_JUMP, HUGE])
def test_n6_majority_elects_a_leader_despite_an_unreachable_round(above: int) -> None:
    """Voters with rounds near each other finish their election between two steps towards the far one (E5)."""
    world, leader = settled(5)
    world.run(1)
    election = world.core(followers_of(world)[0]).consensus.election
    election.round = type(election.round)(election.round + above)
    world.crash(leader)
    assert world.run_until(world.has_leader, 3)


def test_n6_single_far_round_raises_the_others_by_one_step() -> None:
    world, leader = settled(3)
    first, other = followers_of(world)
    world.crash(leader)
    assert world.run_until(lambda: world.core(first).consensus.state is State.LOOKING, 2)
    for _ in range(3):  # one of them may arrive after a newer notification, and be ignored
        world.forge(other, first, replace(build_notification_of(world, other), round=HUGE))
    assert world.run_until(world.has_leader, 10)
    reached = max(world.core(node).consensus.election.round for node in (first, other))
    assert MAX_EPOCH_JUMP <= reached < 4 * MAX_EPOCH_JUMP


def test_n6_round_rises_by_at_most_one_step_per_second() -> None:
    """A round that is at most one step above is adopted at any time (E2)."""
    step = 2**20
    voter = Voter()
    election = voter.core.election
    first = election.round

    def receive_round(number: int) -> int:
        notification = replace(election.build_notification(State.LOOKING), round=number, vote=TWO)
        voter.receive(TWO, notification)
        return election.round - first

    assert receive_round(first + step) == step
    assert receive_round(HUGE) == 2 * step
    assert receive_round(HUGE) == 2 * step
    assert receive_round(election.round + step + 1) == 2 * step
    assert receive_round(election.round + step) == 3 * step
    voter.now = 0.99
    assert receive_round(HUGE) == 3 * step
    voter.now = 1.01
    assert receive_round(HUGE) == 4 * step
    assert receive_round(HUGE) == 4 * step


def test_l3_leaders_own_results_are_held_beyond_the_limit() -> None:
    """Gateways and workers repeat frames that were not taken; the leader's own frames have no other copy."""
    world, leader = settled(3, work=replace(WorkSettings(), held_max=6), slots=4)
    world.run(1)
    requests = [world.ask(f"sleep 2.2 {number}") for number in range(2)]
    began = world.now
    world.run(0.1)
    world.crash(leader)
    assert world.run_until(world.has_leader, 3)
    new = leader_of(world)
    world.start(leader)
    world.run(began + 2.2 - 0.44 - world.now)
    executor = world.core(new).work.executor
    assert executor is not None
    assert executor._runs, "it runs something itself"
    world.cut_datagrams = {(peer, new) for peer in world.peers if peer != new}
    assert world.run_until(lambda: world.leader() is None, 0.6)
    requests += [world.ask(f"more {number}") for number in range(6)]
    world.run(began + 2.215 - world.now)
    assert len(world.core(new).work._lease_gate) > 6
    world.cut_datagrams = set()
    assert world.run_until(world.answered(*requests), 10)
    for request in requests:
        result = world.answers[request].result
        assert isinstance(result, JobResult)
        assert result.verdict is Verdict.OK
