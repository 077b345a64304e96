"""Whole cores change their voters one at a time, and fail no request meanwhile (R1-R7)."""

from __future__ import annotations

import msgspec
import pytest

from cluster.core import events as ev
from cluster.core.consensus.voter_plan import VoterAction
from cluster.ids import NodeId
from cluster.wire.health import Condition
from cluster.wire.jobs import JobResult, Verdict
from cluster.wire.messages import Notification, Promise, Propose, Refuse
from cluster.wire.voters import VoterList
from tests.support.core.voter import ME, THREE, TWO, VOTERS, Voter
from tests.support.core.world import Disk, World


class ChangingWorld(World):
    """A world with an operator, and with a client that sends a request at each of the operator's steps."""

    def __init__(self, peers):
        super().__init__(peers)
        self.steps = []
        assert self.run_until(self.settled, 5)
        self.run(1)

    def set_members(self, peers, *, without=()):
        self.peers = list(map(NodeId, peers))
        roles = {node: self.role(node) for node in (*self.peers, *self.gateways)}
        for node in list(self.incarnations):
            if node in roles and node not in without:
                self.feed(node, ev.MembersChanged(roles))

    def start_new_peer(self, node):
        self.disks[node] = Disk(self.fresh_record(node, may_vote=False))
        self.start(node)

    def plan(self, target):
        leader = self.leader()
        return None if leader is None else self.core(leader).plan_voter_step(target, self.now)

    def set_voters(self, voters, *, within_s=30):
        """Repeat the request, and return the last step."""
        target = None if voters is None else frozenset(voters)
        for _ in range(within_s * 5):
            self.ask("sleep 0.05")
            step = self.plan(target)
            if step is not None and step.action in {VoterAction.DONE, VoterAction.REFUSE}:
                break
            if step is not None:
                self.steps.append(step)
                self.feed(self.leader(), ev.VotersRequested(target))
            self.run(0.2)
        return step

    def change_peers(self, peers):
        """Follow the manual: stamp, add to `members`, start, set the voters, stop, remove from `members`."""
        former = set(self.peers)
        assert self.set_voters(None).action is VoterAction.DONE
        self.set_members(sorted(former | set(peers)))
        for node in sorted(set(peers) - former):
            self.start_new_peer(NodeId(node))
        assert self.set_voters(peers).action is VoterAction.DONE
        for node in sorted(former - set(peers)):
            if node in self.incarnations:
                self.stop(node)
        self.run(1)
        self.set_members(peers)
        self.run(1)

    def list_changes(self):
        return [step.description for step in self.steps if step.action is VoterAction.CHANGE]

    def require_all_served(self):
        assert self.run_until(self.answered(*self.asked), 15)
        for response in self.answers.values():
            assert isinstance(response.result, JobResult), response.result
            assert response.result.verdict is Verdict.OK

    def snapshot(self, node=None):
        return self.core(node or self.gateways[0]).snapshot(self.now)


@pytest.mark.exhaustive
def test_r5_a_dead_peer_is_replaced_without_an_election():
    world = ChangingWorld(3)
    world.crash(1)
    world.run(3)
    world.change_peers((2, 3, 4))
    world.require_all_served()
    assert world.list_changes() == ["removing peer 1", "adding peer 4"]
    assert len(world.led) == 1
    assert world.snapshot().health.condition is Condition.HEALTHY
    assert world.snapshot().health.tolerated_failures == 1
    world.crash(world.leader())
    assert world.run_until(world.settled, 5)


@pytest.mark.exhaustive
@pytest.mark.parametrize("changes", [0, 1, 2])
def test_r5_the_failure_of_a_dead_peers_replacement_costs_no_majority_after_any_step(changes):
    world = ChangingWorld(3)
    world.crash(1)
    world.run(3)
    world.set_voters(None)
    world.set_members((1, 2, 3, 4))
    world.start_new_peer(NodeId(4))
    assert world.set_voters((2, 3, 4), within_s=5).action is VoterAction.WAIT
    assert world.list_changes() == []
    world.run(10)
    for _ in range(changes):
        world.feed(world.leader(), ev.VotersRequested(frozenset({2, 3, 4})))
        world.run(0.5)
    assert world.disks[3].record.voter_list.version == changes
    world.crash(4)
    world.run(5)
    assert world.leader() == 3


@pytest.mark.exhaustive
def test_r2_a_peer_that_missed_the_stamp_completes_a_majority_once_it_knows_the_new_peer():
    world = ChangingWorld(3)
    world.crash(1)
    world.change_peers((1, 3, 4))
    world.crash(3)
    world.peers = list(map(NodeId, (1, 2, 3)))
    world.start(NodeId(1))
    world.run(3)
    assert world.leader() is None
    world.set_members((1, 2, 3, 4), without=(4, *world.gateways))
    assert world.run_until(world.has_leader, 5)


@pytest.mark.exhaustive
def test_r5_the_leader_is_replaced_with_one_election():
    world = ChangingWorld(3)
    assert world.leader() == 3
    world.change_peers((1, 2, 4))
    world.require_all_served()
    assert world.list_changes() == ["adding peer 4", "removing peer 3"]
    assert len(world.led) == 2


@pytest.mark.exhaustive
def test_r5_a_cluster_grows_from_one_peer_to_five_and_shrinks_to_another_one():
    world = ChangingWorld(1)
    for peers in ((1, 2, 3), (1, 2, 3, 4, 5), (2,)):
        world.change_peers(peers)
        assert world.snapshot().voter_set.voters == peers
        assert world.snapshot().health.tolerated_failures == (len(peers) - 1) // 2
    world.require_all_served()


def test_r5_a_target_without_a_live_majority_is_refused_before_any_write():
    world = ChangingWorld(3)
    world.crash(1)
    world.run(3)
    step = world.set_voters((1, 3))
    assert step.action is VoterAction.REFUSE
    assert "does not hear peer 1" in step.description
    assert all(disk.record.voter_list is None for disk in world.disks.values())


def test_r1_a_request_for_the_present_voters_stamps_no_record():
    world = ChangingWorld(3)
    assert world.set_voters((1, 2, 3)).action is VoterAction.DONE
    assert all(disk.record.voter_list is None for disk in world.disks.values())


@pytest.mark.exhaustive
def test_r1_a_peer_is_not_added_while_a_gateway_does_not_know_it():
    world = ChangingWorld(3)
    gateway = world.gateways[0]
    world.set_members((1, 2, 3))
    world.set_voters(None)
    world.set_members((1, 2, 3, 4), without=(gateway,))
    world.start_new_peer(NodeId(4))
    step = world.set_voters((1, 2, 3, 4), within_s=13)
    assert step.action is VoterAction.WAIT
    assert f"node {gateway} " in step.description
    world.set_members((1, 2, 3, 4))
    assert world.set_voters((1, 2, 3, 4), within_s=2).action is VoterAction.DONE


@pytest.mark.exhaustive
def test_r2_a_peer_that_missed_two_changes_takes_the_list_and_votes_again():
    world = ChangingWorld(3)
    world.set_voters(None)
    world.crash(1)
    world.change_peers((1, 3, 4))
    world.start(NodeId(1))
    world.run(2)
    assert world.disks[1].record.voter_list.voters == (1, 3, 4)
    assert len(world.led) == 1
    world.crash(3)
    assert world.run_until(world.settled, 5)


@pytest.mark.exhaustive
def test_r3_removed_peers_with_a_majority_of_the_first_list_elect_no_leader():
    world = ChangingWorld(3)
    world.set_voters(None)
    world.crash(1)
    world.change_peers((3, 4, 5))
    world.peers = list(map(NodeId, (1, 2, 3)))  # their files are as they were
    world.start(NodeId(1))
    world.start(NodeId(2))
    world.run(10)
    assert len(world.led) == 1
    assert world.snapshot().health.tolerated_failures == 1


def test_r4_a_new_leader_changes_nothing_until_a_majority_has_its_own_stamp():
    world = ChangingWorld(3)
    world.set_voters(None)
    world.crash(3)
    assert world.run_until(world.has_leader, 5)
    world.disks[1].busy_until = world.now + 1
    world.run(0.8)
    assert world.disks[2].record.voter_list.epoch == 2
    assert world.plan(frozenset({1, 2})).action is VoterAction.WAIT
    assert world.set_voters((1, 2)).action is VoterAction.DONE


def test_r6_a_removed_peer_acknowledges_but_gives_no_lease():
    world = ChangingWorld(3)
    world.set_voters((2, 3))
    world.crash(2)
    world.run(0.5)
    assert world.core(3).consensus.leadership.list_acknowledging(world.now) == {1, 3}
    assert world.leader() is None


@pytest.mark.exhaustive
def test_r7_a_peer_with_a_lost_disk_stores_vote_and_list_in_one_write():
    world = ChangingWorld(3)
    world.change_peers((2, 3, 4))
    world.crash(2)
    world.start_new_peer(NodeId(2))
    disk = world.disks[2]
    assert world.run_until(lambda: disk.record.may_vote or disk.record.voter_list is not None, 15)
    assert disk.record.may_vote
    assert disk.record.voter_list == world.disks[3].record.voter_list


# --- one voter ---------------------------------------------------------------------------------------

LIST = VoterList(epoch=2, version=1, voters=(THREE, TWO, ME))


def test_r3_a_candidate_with_an_older_list_gets_a_refusal_with_the_newer_one():
    voter = Voter(accepted=2, voter_list=LIST)
    voter.run_until(1)
    voter.receive(TWO, Propose(5, 1, VOTERS.hash, VoterList(1, 1, LIST.voters)))
    assert not voter.list_sent(Promise)
    assert [refusal.voter_list for refusal in voter.list_sent(Refuse)] == [LIST]


def test_r2_a_promise_leaves_only_when_the_candidates_list_is_on_disk():
    voter = Voter()
    voter.run_until(1)
    voter.receive(TWO, Propose(5, 1, VOTERS.hash, LIST))
    assert voter.list_sent(Promise)
    assert voter.durable_state.durable.voter_list == LIST


def test_r2_a_leader_resigns_for_a_newer_list():
    voter = Voter()
    voter.become_leader()
    voter.receive(TWO, Refuse(0, 0, 1, -1, 0, LIST))
    assert voter.list_resignations()


def test_r2_a_notification_with_an_older_list_gets_the_newer_one():
    voter = Voter(accepted=2, voter_list=LIST)
    own = voter.list_sent(Notification)[-1]
    voter.receive(TWO, msgspec.structs.replace(own, voter_list=None, voters="former"))
    assert [refusal.voter_list for refusal in voter.list_sent(Refuse)] == [LIST]


@pytest.mark.parametrize(
    ("fence_epoch", "voter_list"),
    [(7, VoterList(2, 1, (TWO, ME))), (0, VoterList(2**60, 1, (TWO, ME)))],
    ids=["from before init --voters", "with an implausible epoch"],
)
def test_r2_a_list_that_no_present_leader_can_have_is_ignored(fence_epoch, voter_list):
    voter = Voter(accepted=fence_epoch, fence_epoch=fence_epoch)
    voter.receive(TWO, Refuse(0, 0, 0, -1, 0, voter_list))
    assert voter.durable_state.record.voter_list is None
