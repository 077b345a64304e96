"""Rules E1-E6: who should lead. Nothing here gives authority; that is `test_leadership.py`."""

from __future__ import annotations

import random

import msgspec
import pytest
from hypothesis import given
from hypothesis import strategies as st

from cluster.config import TimingSettings
from cluster.core.consensus.election import Election
from cluster.core.durable_state import DurableState
from cluster.core.effects import ElectionDecided, SendDatagram, Steps
from cluster.core.quorum import VoterSet
from cluster.core.record import Record
from cluster.ids import Boot, Epoch, NodeId, State
from cluster.wire.messages import Datagram, Notification, Propose
from tests.support.core.scenarios import cut_both, followers_of, hash_of, list_nodes_except, settled
from tests.support.core.world import World

ME = NodeId(1)
TWO = NodeId(2)
THREE = NodeId(3)
VOTERS = (ME, TWO, THREE)
VOTER_SET = VoterSet.of("c", VOTERS)
FIVE_VOTERS = VoterSet.of("c", (*VOTERS, NodeId(4), NodeId(5)))
HASH = VOTER_SET.hash
TIMING = TimingSettings()


def start_election(voters: VoterSet = VOTER_SET, seed: int = 1, **record: object) -> Election:
    """Return voter 1 of these voters (three by default), LOOKING at time 0."""
    base = Record("c", ME, voters.hash, boot=1, may_vote=True)
    durable_state = DurableState(msgspec.structs.replace(base, **record))
    election = Election(TIMING, ME, voters, durable_state, random.Random(seed))
    election.start(0.0)
    return election


def build_notification(vote: int, **changes: object) -> Notification:
    """Return the notification of a healthy LOOKING voter in round 1."""
    base = Notification(
        round=1,
        vote=vote,
        state=State.LOOKING,
        accepted=0,
        last_epoch=0,
        hears_quorum=True,
        eligible=True,
        leader=-1,
        epoch=0,
        resend_s=0.1,
        voters=HASH,
    )
    return msgspec.structs.replace(base, **changes)


def list_notifications(steps: Steps) -> list[tuple[NodeId, Notification]]:
    return [
        (s.to, s.message)
        for s in steps
        if isinstance(s, SendDatagram) and isinstance(s.message, Notification)
    ]


def list_winners(steps: Steps) -> list[NodeId]:
    return [s.candidate for s in steps if isinstance(s, ElectionDecided)]


def get_deadline(election: Election) -> float:
    """Return the time at which the election next has something to do."""
    deadline = election.next_deadline()
    assert deadline is not None
    return deadline


def test_e1_looking_voter_starts_a_round_votes_for_itself_and_notifies_all_voters() -> None:
    base = Record("c", ME, HASH, boot=1, may_vote=True, accepted=9, fence_epoch=7)
    election = Election(TIMING, ME, VoterSet.of("c", VOTERS), DurableState(base), random.Random(1))
    messages = list_notifications(election.start(0.0))
    assert [to for to, _ in messages] == [TWO, THREE]
    first = messages[0][1]
    assert first.round == 1
    assert first.vote == ME
    assert first.state == State.LOOKING
    assert first.accepted == 9
    assert first.last_epoch == 7
    assert not first.hears_quorum


@given(st.lists(st.tuples(st.integers(0, 9), st.sampled_from(VOTERS[1:])), min_size=1, max_size=6))
def test_e1_the_vote_goes_to_the_highest_epoch_then_the_highest_id(seen: list[tuple[int, NodeId]]) -> None:
    """The order is lexicographic and total, whatever the order of arrival."""
    election = start_election(fence_epoch=4, accepted=4)
    newest: dict[NodeId, int] = {}
    for sequence, (epoch, voter) in enumerate(seen, start=1):
        election.on_notification(voter, Boot(1), sequence, build_notification(voter, last_epoch=epoch), 0.0)
        newest[voter] = epoch
    best = max([(4, ME), *((epoch, voter) for voter, epoch in newest.items())])
    assert election.vote == best[1]


def test_n4_e1_epoch_that_is_not_on_disk_is_neither_sent_nor_ranked() -> None:
    """All voters compare the same epoch of each voter: the one that it announces."""
    durable_state = DurableState(Record("c", ME, HASH, boot=1, may_vote=True))
    election = Election(TIMING, ME, VOTER_SET, durable_state, random.Random(1))
    fence = durable_state.fence(Epoch(9), THREE, Boot(1))
    election.start(0.0)
    assert election.build_notification().accepted == 0
    assert election.build_notification().last_epoch == 0
    election.on_notification(TWO, Boot(1), 1, build_notification(TWO, last_epoch=5), 0.0)
    assert election.vote == TWO
    durable_state.on_persisted(fence.token)
    election.tick(0.01)
    assert election.build_notification().accepted == 9
    assert election.build_notification().last_epoch == 9
    assert election.vote == ME


def test_e2_higher_round_is_adopted_and_clears_the_votes() -> None:
    """The vote then goes to the best of the candidates heard and this voter itself, not to the stale one."""
    election = start_election(fence_epoch=5, accepted=5)
    election.on_notification(TWO, Boot(1), 1, build_notification(TWO, last_epoch=6), 0.0)
    assert election.vote == TWO
    steps = election.on_notification(TWO, Boot(1), 2, build_notification(TWO, round=7, last_epoch=2), 0.01)
    assert election.round == 7
    assert election.vote == ME
    assert {message.round for _, message in list_notifications(steps)} == {7}


def test_e2_vote_of_the_previous_round_does_not_count() -> None:
    """Only two of five voters vote for 3 in the new round; the third vote is of the old round."""
    election = start_election(FIVE_VOTERS)
    election.on_notification(TWO, Boot(1), 1, build_notification(THREE, voters=FIVE_VOTERS.hash), 0.0)
    election.on_notification(
        THREE, Boot(1), 1, build_notification(THREE, voters=FIVE_VOTERS.hash, round=2), 0.01
    )
    assert election.round == 2
    assert election.vote == THREE
    assert not list_winners(election.tick(0.01 + TIMING.finalize_s))
    election.on_notification(
        TWO, Boot(1), 2, build_notification(THREE, voters=FIVE_VOTERS.hash, round=2), 0.1
    )
    assert list_winners(election.tick(0.1 + TIMING.finalize_s)) == [THREE]


def test_e2_lower_round_is_answered_with_the_current_one_and_not_counted() -> None:
    election = start_election()
    election.on_notification(TWO, Boot(1), 1, build_notification(TWO, round=5), 0.0)
    steps = election.on_notification(THREE, Boot(1), 1, build_notification(THREE, round=3), 0.0)
    assert (THREE, 5) in [(to, message.round) for to, message in list_notifications(steps)]
    assert THREE not in election._votes


def test_e2_only_the_voter_in_a_lower_round_gets_a_reply_each_time() -> None:
    """The answer is sent even if nothing changes here; a change would be announced to all voters (E3)."""
    election = start_election()
    election.on_notification(TWO, Boot(1), 1, build_notification(TWO, round=5), 0.0)
    election.on_notification(THREE, Boot(1), 1, build_notification(THREE, round=3), 0.0)
    for sequence in (2, 3):
        steps = election.on_notification(THREE, Boot(1), sequence, build_notification(THREE, round=3), 0.01)
        assert [(to, message.round) for to, message in list_notifications(steps)] == [(THREE, 5)]


def test_e2_only_the_newest_notification_of_a_voter_counts() -> None:
    """A reordered old vote does not overwrite a newer one: (boot, sequence) decides."""
    election = start_election()
    election.on_notification(TWO, Boot(1), 9, build_notification(TWO), 0.0)
    election.on_notification(TWO, Boot(1), 8, build_notification(THREE), 0.0)
    assert election._votes[TWO] == TWO
    election.on_notification(TWO, Boot(2), 1, build_notification(THREE), 0.0)
    assert election._votes[TWO] == THREE


def test_e3_resend_period_backs_off_to_its_limit_while_nobody_answers() -> None:
    election = start_election()
    now = 0.0
    gaps = []
    for _ in range(20):
        gaps.append(get_deadline(election) - now)
        now = get_deadline(election)
        election.tick(now)
    assert gaps[0] <= TIMING.resend_s * 1.2
    assert max(gaps) <= TIMING.resend_max_s * 1.2
    assert gaps[-1] >= TIMING.resend_max_s * 0.8


def test_e3_resend_periods_have_jitter() -> None:
    """Each gap is up to 20 % above or below its period, and differs from voter to voter.

    No gap is longer than announced, as the announced one sets when the notification expires (E4).
    """
    shares: list[list[float]] = []
    for seed in range(20):
        election = start_election(FIVE_VOTERS, seed)
        shares.append([])
        while len(shares[-1]) < 10:
            now = get_deadline(election)
            longest = list_notifications(election.tick(now))[0][1].resend_s
            shares[-1].append((get_deadline(election) - now) * 1.2 / longest)
    of_all = [share for voter in shares for share in voter]
    assert 0.8 <= min(of_all) < 0.85
    assert 1.15 < max(of_all) <= 1.2
    for at_once in zip(*shares, strict=True):
        assert len(set(at_once)) == len(shares)


def test_e3_notification_resets_the_resend_backoff() -> None:
    election = start_election()
    for moment in range(1, 20):
        election.tick(float(moment))
    election.on_notification(TWO, Boot(1), 1, build_notification(TWO), 20.0)
    assert get_deadline(election) - 20.0 <= TIMING.resend_s * 1.2


def test_e3_notification_brings_a_delayed_resend_forward() -> None:
    """Even a notification that changes nothing does so: of five voters, one more heard is no quorum."""
    election = start_election(FIVE_VOTERS)
    moment = 0.0
    while election._resend_period_s < TIMING.resend_max_s:
        election.tick(moment := get_deadline(election))
    election.tick(moment := get_deadline(election))
    notification = build_notification(TWO, voters=FIVE_VOTERS.hash, hears_quorum=False)
    assert not list_notifications(election.on_notification(TWO, Boot(1), 1, notification, moment))
    assert TIMING.resend_s * 0.8 <= get_deadline(election) - moment <= TIMING.resend_s * 1.2
    assert list_notifications(election.tick(get_deadline(election)))


def test_e3_new_election_resets_the_resend_backoff() -> None:
    """The resend period starts short again, however long it was when the last election ended."""
    election = start_election()
    for _ in range(20):
        election.tick(get_deadline(election))
    election.stop()
    election.start(100.0)
    assert TIMING.resend_s * 0.8 <= get_deadline(election) - 100.0 <= TIMING.resend_s * 1.2


def test_e3_change_is_broadcast_at_once() -> None:
    """Hearing a quorum is told when it happens, not at the next resend."""
    election = start_election()
    steps = election.on_notification(TWO, Boot(1), 1, build_notification(TWO), 0.01)
    assert {message.hears_quorum for _, message in list_notifications(steps)} == {True}


def test_e3_gaining_or_losing_a_quorum_is_broadcast_even_if_the_vote_stays() -> None:
    """The others may vote for a node that hears a quorum, and withdraw their vote when it hears none (E4)."""
    election = start_election()
    steps = election.on_notification(TWO, Boot(1), 1, build_notification(TWO, eligible=False), 0.01)
    assert [(to, message.vote, message.hears_quorum) for to, message in list_notifications(steps)] == [
        (TWO, ME, True),
        (THREE, ME, True),
    ]
    silent = 0.01 + 3 * 0.1
    while get_deadline(election) < silent:
        election.tick(get_deadline(election))
    steps = election.tick(silent)
    assert [(to, message.vote, message.hears_quorum) for to, message in list_notifications(steps)] == [
        (TWO, ME, False),
        (THREE, ME, False),
    ]


def test_e3_non_voters_get_rate_limited_replies_and_are_never_counted() -> None:
    election = start_election()
    non_voter = NodeId(100)
    reply = election.build_notification(State.FOLLOWING, TWO, 3)
    assert list_notifications(election.reply_with_leader(non_voter, build_notification(TWO), reply, 1.0))
    assert not list_notifications(election.reply_with_leader(non_voter, build_notification(TWO), reply, 1.1))
    election.on_notification(non_voter, Boot(1), 1, build_notification(TWO), 1.2)
    assert non_voter not in election._received


def test_e4_only_a_healthy_candidate_that_hears_a_quorum_gets_a_vote() -> None:
    for fault in ({"hears_quorum": False}, {"eligible": False}, {"state": State.FOLLOWING}):
        election = start_election()
        election.on_notification(THREE, Boot(1), 1, build_notification(THREE, **fault), 0.0)
        assert election.vote == ME, fault


def test_e4_a_vote_is_withdrawn_in_the_same_round_when_the_candidate_falls_silent() -> None:
    """A dead candidate must not win again and again (M9)."""
    election = start_election()
    election.on_notification(THREE, Boot(1), 1, build_notification(THREE), 0.0)
    election.on_notification(TWO, Boot(1), 1, build_notification(THREE), 0.25)
    assert election.vote == THREE
    steps = election.tick(0.31)
    assert election.vote == TWO
    assert election.round == 1
    assert {message.vote for _, message in list_notifications(steps)} == {TWO}


@pytest.mark.parametrize("announced", [1e9, float("inf")])
def test_e4_notification_expires_whatever_period_it_announces(announced: float) -> None:
    """A voter sends a notification at least once a second (E3), whatever period it announces."""
    election = start_election()
    election.on_notification(THREE, Boot(1), 1, build_notification(THREE, resend_s=announced), 0.0)
    assert election.vote == THREE
    election.tick(3 * 1.2 * TIMING.resend_max_s + 0.001)
    assert election.vote == ME
    assert not election.hears_quorum()


def test_e4_failed_handshake_starts_a_cooldown() -> None:
    """Nobody answers node 3, which then announces for one to two seconds that it is no candidate."""
    world = World(3)

    def list_sent(*kinds: type[Datagram]) -> list[tuple[float, Datagram]]:
        return [(s.at, s.message) for s in world.sent if s.sender == THREE and isinstance(s.message, kinds)]

    assert world.run_until(lambda: bool(list_sent(Propose)), 3)
    cut_both(world, THREE, *list_nodes_except(world, THREE))
    began = world.now
    world.run(4)
    eligibility = [(at, m.eligible) for at, m in list_sent(Notification) if isinstance(m, Notification)]
    cooldown_at = next(at for at, eligible in eligibility if not eligible)
    again_at = next(at for at, eligible in eligibility if eligible and at > cooldown_at)
    assert cooldown_at - began == pytest.approx(TIMING.handshake_s, abs=0.05)
    assert TIMING.cool_down_min_s <= again_at - cooldown_at <= TIMING.cool_down_max_s


def test_e4_candidate_is_ineligible_until_its_cooldown_ends() -> None:
    election = start_election()
    election.on_notification(TWO, Boot(1), 1, build_notification(ME, last_epoch=0, eligible=False), 0.0)
    steps = election.start_cooldown(0.0)
    assert all(not message.eligible for _, message in list_notifications(steps))
    election.tick(0.9)
    assert not election.is_eligible()
    election.tick(2.1)
    assert election.is_eligible()


def test_e4_cooldowns_have_random_lengths() -> None:
    """Otherwise two candidates that failed together would return together, and collide for ever."""
    ends = set()
    for seed in range(20):
        election = start_election(seed=seed)
        election.start_cooldown(0.0)
        assert TIMING.cool_down_min_s <= election._cooldown_until <= TIMING.cool_down_max_s
        ends.add(election._cooldown_until)
    assert len(ends) == 20


def test_e4_voter_that_stops_or_has_no_vote_is_ineligible() -> None:
    stopping = start_election()
    stopping.stopping = True
    assert not stopping.build_notification().eligible
    assert not start_election(may_vote=False).build_notification().eligible


def test_e5_a_quorum_waits_for_a_fixed_deadline_and_counts_again() -> None:
    election = start_election()
    assert not list_winners(election.on_notification(TWO, Boot(1), 1, build_notification(TWO), 0.0))
    # A steady stream of notifications does not put the decision off, and none of them is dropped.
    for sequence in range(2, 6):
        assert not list_winners(
            election.on_notification(TWO, Boot(1), sequence, build_notification(TWO), sequence * 0.009)
        )
    assert list_winners(election.tick(0.051)) == [TWO]


def test_e5_better_candidate_restarts_the_wait() -> None:
    election = start_election()
    election.on_notification(TWO, Boot(1), 1, build_notification(TWO), 0.0)
    election.on_notification(THREE, Boot(1), 1, build_notification(THREE), 0.04)
    assert not list_winners(election.tick(0.06))
    assert list_winners(election.tick(0.091)) == [THREE]


def test_e5_voter_stops_waiting_for_the_winner_when_its_vote_changes() -> None:
    election = start_election()
    election.on_notification(TWO, Boot(1), 1, build_notification(TWO), 0.0)
    assert list_winners(election.tick(0.051)) == [TWO]
    election.on_notification(THREE, Boot(1), 1, build_notification(THREE), 0.1)
    assert election.vote == THREE
    assert list_winners(election.tick(0.151)) == [THREE]


def test_e5_interrupted_quorum_restarts_the_wait() -> None:
    election = start_election(accepted=5, fence_epoch=5)
    election.on_notification(TWO, Boot(1), 1, build_notification(ME), 0.0)
    election.on_notification(TWO, Boot(1), 2, build_notification(TWO), 0.02)
    election.on_notification(TWO, Boot(1), 3, build_notification(ME), 0.04)
    assert not list_winners(election.tick(0.06))
    assert list_winners(election.tick(0.091)) == [ME]


def test_e5_a_quorum_that_is_gone_at_the_deadline_decides_nothing() -> None:
    election = start_election()
    election.on_notification(TWO, Boot(1), 1, build_notification(ME), 0.0)
    election.on_notification(TWO, Boot(1), 2, build_notification(TWO, eligible=False), 0.04)
    assert not list_winners(election.tick(0.06))


def test_e5_vote_is_dropped_when_its_voter_follows_a_leader() -> None:
    election = start_election(accepted=5, fence_epoch=5)
    election.on_notification(TWO, Boot(1), 1, build_notification(ME), 0.0)
    election.on_notification(TWO, Boot(1), 2, build_notification(ME, state=State.FOLLOWING), 0.01)
    assert not list_winners(election.tick(TIMING.finalize_s + 0.01))


def test_e5_vote_is_dropped_when_its_notification_expires() -> None:
    """The vote is dropped even if another voter is heard, so that a quorum still is (E1)."""
    election = start_election(accepted=5, fence_epoch=5)
    election.on_notification(THREE, Boot(1), 1, build_notification(THREE, eligible=False), 0.0)
    election.on_notification(TWO, Boot(1), 1, build_notification(ME, resend_s=0.001), 0.0)
    assert not list_winners(election.tick(TIMING.finalize_s + 0.01))


def test_e5_ineligible_voter_does_not_win_despite_a_quorum_of_votes() -> None:
    election = start_election(accepted=5, fence_epoch=5)
    election.start_cooldown(0.0)
    election.on_notification(
        TWO, Boot(1), 1, build_notification(ME, round=election.round, eligible=False), 0.0
    )
    moment = TIMING.finalize_s + 0.001
    assert moment < TIMING.cool_down_min_s
    assert not list_winners(election.tick(moment))


def test_e4_ineligibility_is_broadcast_at_once() -> None:
    election = start_election()
    election.stopping = True
    assert [message.eligible for _, message in list_notifications(election.tick(0.001))] == [False, False]


def test_e5_without_a_proposal_within_a_second_the_next_round_begins() -> None:
    election = start_election()
    election.on_notification(TWO, Boot(1), 1, build_notification(TWO), 0.0)
    assert list_winners(election.tick(0.051)) == [TWO]
    election.on_notification(TWO, Boot(1), 2, build_notification(TWO), 1.0)
    election.tick(1.052)
    assert election.round == 2


def test_e6_a_looking_node_follows_a_leaders_own_heartbeat_without_an_election() -> None:
    """A late starter joins the live leader even with a higher id (in the original program it never did)."""
    world = World(5)
    world.crash(NodeId(5))
    assert world.run_until(world.settled, 5)
    leader = world.leader()
    epoch = world.core(NodeId(4)).consensus.leadership.epoch
    world.start(NodeId(5))
    assert world.run_until(world.settled, 1)
    assert world.leader() == leader == NodeId(4)
    assert world.core(NodeId(4)).consensus.leadership.epoch == epoch


def test_e6_a_restarted_voter_of_any_id_joins_within_a_second() -> None:
    world = World(5)
    assert world.run_until(world.settled, 5)
    for peer in [p for p in world.peers if p != world.leader()]:
        world.crash(peer)
        world.run(0.5)
        world.start(peer)
        assert world.run_until(world.settled, 1), peer


def test_e6_leader_and_followers_tell_a_looking_voter_who_leads() -> None:
    """Only LOOKING voters get a reply, or two followers would answer each other for ever."""
    world, leader = settled(3)
    asking, follower = followers_of(world)
    world.sent.clear()
    for node in (leader, follower):
        world.forge(asking, node, build_notification(asking, voters=hash_of(world)))
        world.forge(asking, node, build_notification(asking, state=State.FOLLOWING, voters=hash_of(world)))
    world.run(0.005)
    answers = [(s.sender, s.to, s.message) for s in world.sent if isinstance(s.message, Notification)]
    assert {(node, to, m.state, m.leader, m.epoch) for node, to, m in answers} == {
        (leader, asking, State.LEADING, leader, 1),
        (follower, asking, State.FOLLOWING, leader, 1),
    }
    assert len(answers) == 2


def test_e6_voter_follows_no_leader_that_another_node_reports() -> None:
    """Another node's report of a leader changes nothing."""
    world = World(3)
    world.crash(THREE)
    world.crash(TWO)
    world.run(0.1)
    core = world.core(ME)
    for _ in range(5):
        world.start(TWO)
        world.forge(
            TWO,
            ME,
            build_notification(THREE, state=State.FOLLOWING, leader=3, epoch=5, voters=hash_of(world)),
        )
        world.crash(TWO)
        world.run(0.05)
    assert core.consensus.follower.leader is None
