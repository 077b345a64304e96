"""The order of the leader's steps towards other voters, and its refusals (R4, R5)."""

from __future__ import annotations

import itertools

import attrs
import pytest

from cluster.core.consensus.voter_plan import LeaderView, ListState, VoterAction, plan_voter_step

PEERS = frozenset({1, 2, 3, 4, 5})
VIEW = LeaderView(3, frozenset({1, 2, 3}), ListState.CONFIRMED, peers=PEERS, acknowledging=PEERS)
WITHOUT_2 = {"acknowledging": PEERS - {2}, "silent": frozenset({2})}


@pytest.mark.parametrize(
    ("changes", "target", "action", "voters"),
    [
        ({}, {1, 2, 3}, VoterAction.DONE, set()),
        ({"list_state": ListState.UNSTAMPED}, {1, 3}, VoterAction.STAMP, {1, 2, 3}),
        ({"list_state": ListState.UNCONFIRMED}, {1, 3}, VoterAction.WAIT, set()),
        ({}, {3, 4, 5}, VoterAction.CHANGE, {1, 2, 3, 4}),
        ({"acknowledging": PEERS - {4}}, {3, 4}, VoterAction.WAIT, set()),
        (WITHOUT_2, {3}, VoterAction.CHANGE, {1, 3}),
        ({}, {1}, VoterAction.CHANGE, {1, 3}),
        ({}, {1, 2}, VoterAction.HAND_OVER, {1, 2}),
        ({"acknowledging": PEERS - {2}}, {2, 3}, VoterAction.WAIT, set()),
        (WITHOUT_2, {2, 3}, VoterAction.REFUSE, set()),
        (WITHOUT_2, {1, 2}, VoterAction.REFUSE, set()),
        ({}, {1, 2, 9}, VoterAction.REFUSE, set()),
        ({}, set(), VoterAction.REFUSE, set()),
    ],
)
def test_the_next_step_follows_from_the_list_and_the_live_peers(changes, target, action, voters):
    step = plan_voter_step(attrs.evolve(VIEW, **changes), frozenset(target))
    assert step.action is action
    assert step.voters == voters


def test_every_target_is_reached_in_single_steps_that_keep_the_leader():
    lists = [frozenset(ids) for count in range(1, 6) for ids in itertools.combinations(PEERS, count)]
    for first, target in itertools.product(lists, lists):
        view = attrs.evolve(VIEW, leader=min(first), voters=first)
        for _ in range(len(first ^ target) + 1):
            step = plan_voter_step(view, target)
            if step.action is VoterAction.HAND_OVER:
                view = attrs.evolve(view, leader=min(view.voters - {view.leader}))
            elif step.action is VoterAction.CHANGE:
                assert len(step.voters ^ view.voters) == 1
                assert view.leader in step.voters
                view = attrs.evolve(view, voters=step.voters)
        assert view.voters == target
