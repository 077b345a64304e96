"""Failures of ZooKeeper's election, replayed on this one. The numbers are those of ZooKeeper's issues."""

from __future__ import annotations

import itertools
import random
from collections import defaultdict

import msgspec
import pytest

from cluster.config import TimingSettings
from cluster.core.consensus.election import Election
from cluster.core.consensus.leadership import Leadership, LeadershipPhase
from cluster.core.durable_state import DurableState
from cluster.core.effects import ElectionDecided, Persist
from cluster.core.quorum import VoterSet
from cluster.core.record import Record
from cluster.errors import RemoteProtocolError
from cluster.ids import Boot, Epoch, NodeId, State
from cluster.wire.codec import decode_datagram, encode_datagram
from cluster.wire.messages import Heartbeat, Notification, Promise, Propose, Refuse
from tests.simulation.chance import Chance
from tests.simulation.disk import SimulatedDisk
from tests.simulation.host import Host, Incarnation
from tests.simulation.schedule import Crash, Fault, Schedule, ScheduledRequest, WallStep
from tests.simulation.simulation import Simulation
from tests.support.core.scenarios import (
    cut_both,
    epoch_of,
    followers_of,
    hash_of,
    keeps_leader,
    leader_of,
    list_nodes_except,
    serves_requests,
    settled,
)
from tests.support.core.world import World

ME = NodeId(1)
TWO = NodeId(2)
THREE = NodeId(3)
VOTER_SET = VoterSet.of("c", (ME, TWO, THREE))
TIMING = TimingSettings()


def start_election(fence: int = 0) -> Election:
    """Voter 1 of three, LOOKING since time 0."""
    record = Record("c", ME, VOTER_SET.hash, boot=1, may_vote=True, accepted=fence, fence_epoch=fence)
    election = Election(TIMING, ME, VOTER_SET, DurableState(record), random.Random(1))
    election.start(0.0)
    return election


def build_notification(vote: int, **more: object) -> Notification:
    """Return the notification of a healthy LOOKING voter."""
    fields: dict[str, object] = {
        "round": 1,
        "vote": vote,
        "state": State.LOOKING,
        "accepted": 0,
        "last_epoch": 0,
        "hears_quorum": True,
        "eligible": True,
        "leader": -1,
        "epoch": 0,
        "resend_s": 0.1,
        "voters": VOTER_SET.hash,
    }
    return Notification(**(fields | more))


def test_s01_vote_in_a_higher_round_goes_to_the_best_known_candidate() -> None:
    """ZOOKEEPER-275: the own vote was proposed again without comparing."""
    election = start_election(fence=5)
    election.on_notification(TWO, Boot(1), 1, build_notification(TWO, last_epoch=9), 0.0)
    election.on_notification(THREE, Boot(1), 1, build_notification(THREE, round=4, last_epoch=2), 0.01)
    assert election.round == 4
    assert election.vote == TWO
    election.on_notification(TWO, Boot(1), 2, build_notification(TWO, round=9, last_epoch=1), 0.02)
    assert election.round == 9
    assert election.vote == ME


@pytest.mark.exhaustive
def test_s02_the_order_of_votes_is_total_so_five_nodes_agree_in_one_round() -> None:
    """ZOOKEEPER-1419: ids were compared when only half of the order tied; five nodes never agreed."""
    for fences in itertools.islice(itertools.permutations((0, 1, 1, 2, 2)), 0, 120, 29):
        world = World(5)
        for node, fence in zip(world.peers, fences, strict=True):
            durable_state = world.core(node)._durable_state
            durable_state.record = durable_state.durable = Record(
                "world", node, hash_of(world), durable_state.record.boot, True, accepted=2, fence_epoch=fence
            )
            world.disks[node].record = durable_state.record
        assert world.run_until(world.has_leader, 2)
        assert world.core(leader_of(world)).consensus.election.decided_rounds == 1


def test_s03_reports_of_a_leader_do_not_end_the_election() -> None:
    """ZOOKEEPER-480, 3537: the check used another tally than the decision did."""
    election = start_election()
    steps: list[object] = []
    for sequence in range(1, 4):
        for voter in (TWO, THREE):
            notification = build_notification(THREE, state=State.FOLLOWING, leader=THREE, epoch=7)
            steps += election.on_notification(voter, Boot(1), sequence, notification, 0.01 * sequence)
    steps += election.tick(1.0)
    assert election.looking
    assert not any(isinstance(step, ElectionDecided) for step in steps)


@pytest.mark.exhaustive
@pytest.mark.parametrize("seed", range(3))
def test_s04_a_joiner_never_leads_while_a_majority_follows_another(seed: int) -> None:
    """ZOOKEEPER-975: the election ended as soon as all had been heard, and the joiner led."""
    world = World(5, seed=seed)
    world.crash(NodeId(5))
    assert world.run_until(world.has_leader, 5)
    leader = leader_of(world)
    world.start(NodeId(5))
    assert world.run_until(world.settled, 2)
    assert keeps_leader(world, 3)
    assert leader_of(world) == leader


def test_s05_stale_notifications_neither_lower_the_round_nor_elect_a_leader() -> None:
    """ZOOKEEPER-1514: stale followers of an earlier boot made a node leader and set its round back."""
    election = start_election()
    election.on_notification(TWO, Boot(1), 1, build_notification(TWO, round=20), 0.0)
    for sequence, voter in enumerate((TWO, THREE), start=2):
        stale = build_notification(ME, round=3, state=State.FOLLOWING, leader=ME, epoch=1)
        assert not any(
            isinstance(step, ElectionDecided)
            for step in election.on_notification(voter, Boot(1), sequence, stale, 0.01)
        )
    assert election.round == 20


@pytest.mark.exhaustive
@pytest.mark.parametrize("again", range(5))
def test_s06_any_follower_restarted_at_any_time_joins_within_a_second(again: int) -> None:
    """ZOOKEEPER-1732, 1805, 1818: members told different rounds of one leader, and nobody could join."""
    world, leader = settled(5, seed=again)
    for follower in followers_of(world):
        world.run(0.037 * again)
        world.crash(follower)
        world.run(0.1)
        world.start(follower)
        assert world.run_until(world.settled, 1.2)
        assert leader_of(world) == leader


def test_s07_a_handshake_that_nobody_answers_ends_in_a_second_and_another_tries() -> None:
    """ZOOKEEPER-3109: the winner waited 20 s for an epoch that others had refused to join."""
    world = World(4)
    best = NodeId(4)

    def proposed_at() -> list[float]:
        return [sent.at for sent in world.sent if sent.sender == best and isinstance(sent.message, Propose)]

    assert world.run_until(lambda: bool(proposed_at()), 3)
    cut_both(world, best, *list_nodes_except(world, best))
    began = world.now
    assert world.run_until(lambda: world.leader() not in {None, best}, TIMING.handshake_s)
    world.run(2)
    assert TIMING.handshake_s - 0.1 < proposed_at()[-1] - began < TIMING.handshake_s


def test_s08_a_leader_counts_itself_and_waits_for_each_phase_by_its_own_condition() -> None:
    """ZOOKEEPER-1270, 1192: the leader was not in its own quorum."""
    record = Record("c", ME, VOTER_SET.hash, boot=1, may_vote=True)
    durable_state = DurableState(record)
    leadership = Leadership(TIMING, ME, VOTER_SET, durable_state, (TWO, THREE), random.Random(1))
    (write,) = leadership.start_handshake(9.0, 9.0)
    assert isinstance(write, Persist)
    phases = [leadership.phase]
    durable_state.on_persisted(write.token)
    leadership.on_persisted(write.token, 9.0)
    phases.append(leadership.phase)
    assert leadership._promises == {ME}
    leadership.on_promise(TWO, Promise(1, leadership._nonce, VOTER_SET.hash), 9.1)
    phases.append(leadership.phase)
    assert phases == [LeadershipPhase.PERSISTING, LeadershipPhase.PROPOSING, LeadershipPhase.LEADING], (
        "two of three, itself included"
    )
    assert not leadership.may_act(9.1), "that a quorum acknowledges is another condition (L3)"


def test_s09_the_epoch_is_above_every_one_accepted_also_by_reports_that_come_late() -> None:
    """ZOOKEEPER-1343: an epoch was chosen that another node had accepted already."""
    world, leader = settled(3)
    late = followers_of(world)[0]
    world.crash(late)
    world.disks[late].record = Record(
        "world", late, hash_of(world), world.disks[late].record.boot, True, accepted=41, fence_epoch=1
    )
    world.start(late)
    assert world.run_until(world.settled, 3)
    assert leader_of(world) == leader
    assert epoch_of(world) > 41


def test_s10_nothing_is_announced_before_it_is_on_disk() -> None:
    """ZOOKEEPER-1291, 1282. `World` checks each promise against the disk, which is slow here."""
    world = World(5, disk_s=(0.05, 0.12))
    assert world.run_until(world.settled, 6)
    assert serves_requests(world, "one", "two")


def test_s11_a_crash_in_a_write_leaves_a_record_that_a_start_accepts() -> None:
    """ZOOKEEPER-2307, 1427, 1387, 4269. The crash may come before any system call, also as a power cut."""
    hashed = VOTER_SET.hash
    for draw in range(60):
        disk = SimulatedDisk(Record("c", 1, hashed, 0, may_vote=True), Chance(draw).stream("torn"))
        first = disk.start(1000)
        assert first is not None
        assert disk.write(_accept_epoch(first, 3))
        disk.crash(_accept_epoch(first, 4), power=draw % 2 == 0)
        again = disk.start(1000)
        assert again is not None
        assert again.accepted in {3, 4}
        assert again.boot == 1001
        assert disk.write(_accept_epoch(again, 5)), "a left-over of the crash is no obstacle"


def _accept_epoch(record: Record, epoch: int) -> Record:
    return DurableState(record).accept(Epoch(epoch), TWO, Boot(1)).record


def test_s12_a_voter_with_a_lost_disk_votes_for_nobody_until_it_is_admitted() -> None:
    """ZOOKEEPER-261: a wiped server voted as if its empty state were as good as any."""
    world, leader = settled(3)
    wiped = followers_of(world)[0]
    world.crash(wiped)
    world.disks[wiped].record = world.fresh_record(wiped, may_vote=False)
    world.run(1.1)
    world.start(wiped)
    world.crash(leader)
    world.run(4)
    assert world.leader() is None, "one voter and one without a vote are no quorum of three"
    assert world.core(wiped).consensus.state is State.OBSERVING
    request = world.ask("hello")
    assert world.run_until(world.answered(request), 10.5)
    assert f"node {wiped}: no_vote: it may not vote yet" in world.answers[request].result.message


def test_s13_observers_count_for_no_quorum_and_get_rate_limited_replies() -> None:
    """ZOOKEEPER-764, 2959, 1807."""
    world = World(3, gateways=3)
    world.crash(NodeId(1))
    world.crash(NodeId(2))
    world.run(5)
    assert world.leader() is None
    election = start_election()
    notification = build_notification(ME)
    answers = sum(
        len(election.reply_with_leader(NodeId(101), notification, build_notification(ME), 0.01 * i))
        for i in range(200)
    )
    assert answers <= 3, "at most one a second"


def test_s14_only_configured_voters_can_be_elected() -> None:
    """ZOOKEEPER-498, 491: servers without weight were considered, and elections never ended."""
    election = start_election()
    assert election.on_notification(TWO, Boot(1), 1, build_notification(77), 0.0) == ()
    assert election.on_notification(NodeId(77), Boot(1), 1, build_notification(77), 0.0) == ()
    assert election.dropped == 2
    assert election.vote == ME


def test_s15_any_bytes_are_dropped_and_the_node_goes_on() -> None:
    """ZOOKEEPER-3769, 2186, 2988: a broken notification ended the thread that reads them."""
    draw = random.Random(15)
    good = encode_datagram(build_notification(TWO))
    for length in range(200):
        for data in (draw.randbytes(length), good[:length], good[:length] + draw.randbytes(3)):
            try:
                decode_datagram(data)
            except RemoteProtocolError:
                continue
    world, _leader = settled(3)
    sender = followers_of(world)[0]
    for victim in world.peers:
        if victim != sender:
            world.forge(
                sender, victim, build_notification(-5, round=-1, resend_s=float("nan"), voters=hash_of(world))
            )
            world.forge(sender, victim, Heartbeat(epoch=2**62, seq=-1, lease_s=-1.0))
            world.forge(sender, victim, Refuse(2**61, 0, 2**61, 99, 2**61))
    assert keeps_leader(world, 1)


def test_s16_one_dead_peer_delays_nobody_elses_traffic() -> None:
    """ZOOKEEPER-512, 453, 2164 and others: one unreachable peer blocked the connections to the rest."""
    world, _leader = settled(5)
    dead = followers_of(world)[0]
    cut_both(world, dead, *list_nodes_except(world, dead))
    began = world.now
    assert serves_requests(world, "one", "two", "three")
    assert world.now - began < 0.5
    assert keeps_leader(world, 2)


def test_s17_isolated_voter_has_a_bounded_backoff_and_rejoins_quickly() -> None:
    """ZOOKEEPER-3218: the backoff grew to a minute."""
    world, _leader = settled(3)
    isolated = followers_of(world)[0]
    cut_both(world, isolated, *list_nodes_except(world, isolated))
    world.run(12)
    assert world.core(isolated).consensus.election._resend_period_s <= TIMING.resend_max_s
    world.heal()
    assert world.run_until(world.settled, 1.3)


def test_s18_a_voter_of_another_list_changes_nothing() -> None:
    """ZOOKEEPER-1699, 2212: configurations that change while an election runs."""
    world, leader = settled(3)
    misconfigured = followers_of(world)[0]
    other = VoterSet.of("world", [ME, TWO, NodeId(9)]).hash
    for victim in [peer for peer in world.peers if peer != misconfigured]:
        world.forge(
            misconfigured, victim, build_notification(misconfigured, round=50, accepted=50, voters=other)
        )
        world.forge(misconfigured, victim, Propose(51, 1, other))
    assert keeps_leader(world, 2)
    assert leader_of(world) == leader
    assert all(disk.record.accepted == 1 for disk in world.disks.values() if disk.record.may_vote)


def test_s19_leader_whose_disk_fails_resigns_and_reports_it() -> None:
    """ZOOKEEPER-2247: such a leader did not resign, and the service hung."""
    world, leader = settled(3)
    world.disks[leader].failing = True
    late = followers_of(world)[0]
    world.crash(late)
    disk = world.disks[late]
    disk.record = msgspec.structs.replace(disk.record, accepted=9)
    world.start(late)  # the leader must renew its epoch above that, which takes a write
    assert world.run_until(lambda: world.leader() not in {None, leader}, 2)
    assert not world.core(leader).snapshot(world.now).storage_ok
    assert not world.core(leader).consensus.election.is_eligible()


@pytest.mark.exhaustive
def test_s20_many_jobs_to_report_cause_no_second_election() -> None:
    """ZOOKEEPER-87, 1521, 1697: a large state sent at joining exceeded the limits of normal operation."""
    world, leader = settled(3, slots=60)
    requests = [world.ask(f"sleep 3 {i}") for i in range(150)]
    world.run(0.5)
    world.crash(leader)
    assert world.run_until(world.has_leader, 2)
    assert keeps_leader(world, 2)
    assert world.run_until(world.answered(*requests), 15)


def test_s21_a_stored_result_outlives_the_leader_that_ordered_it() -> None:
    """ZOOKEEPER-4643 and others: state handed over at joining must be stored before it is acknowledged."""
    world, leader = settled(5)
    requests = [world.ask(f"sleep 1 {i}") for i in range(3)]
    world.run(0.95)
    world.crash(leader)
    assert world.run_until(world.answered(*requests), 5)
    assert sum(world.runs.values()) <= 3 + 1, "only what ran on the dead leader's own slots may run again"


@pytest.mark.exhaustive
def test_s22_wall_clock_affects_only_the_next_boot(monkeypatch: pytest.MonkeyPatch) -> None:
    """ZOOKEEPER-1366. Two followers' clocks are set back and forth; the followers restart each time (N3)."""
    hours = {1: (1, -2, -2, 5), 2: (-3, 4, -1, -1)}
    faults: list[Fault] = []
    for node, steps in hours.items():
        for i, step in enumerate(steps):
            at = 800 * i + 400 * node
            faults += [WallStep(at, node, 3600 * step), Crash(at + 50, node, 100)]
    schedule = Schedule(
        seed=22, peers=3, faults=tuple(faults), requests=(ScheduledRequest(900, 101, 50),), chaos_ms=4000
    )
    simulation = Simulation(schedule, quiet_ns=2_000_000_000)
    checks = simulation.cluster.checks
    boots = defaultdict[int, list[int]](list)
    started = checks.on_node_started

    def note_boot(host: Host, incarnation: Incarnation) -> None:
        boots[host.id].append(incarnation.boot)
        started(host, incarnation)

    monkeypatch.setattr(checks, "on_node_started", note_boot)
    report = simulation.run()
    assert not report.violation
    assert report.epochs == 1
    for node in hours:
        assert len(boots[node]) == 5
        assert all(later > earlier for earlier, later in itertools.pairwise(boots[node]))
    assert boots[ME][1] >= boots[ME][0] + 3600, "forward with the clock"
    assert boots[ME][2] == boots[ME][1] + 1, "and never back"


def test_s23_failover_until_the_next_response_takes_little_more_than_the_guard() -> None:
    """ZOOKEEPER-3479: a metric began to count too late. Here the time until a job's answer is measured."""
    world, leader = settled(5)
    world.crash(leader)
    began = world.now
    assert serves_requests(world, "after the loss")
    assert world.now - began < TIMING.guard_s + 0.25


@pytest.mark.parametrize("delay", [0.0, 0.02, 0.1, 0.3, 0.5, 0.8])
def test_s24_node_stops_from_any_state(delay: float) -> None:
    """ZOOKEEPER-2687, 2380, 2080, 2778: deadlocks at shutdown."""
    world = World(3)
    world.run(delay)
    for node in [*world.peers, *world.gateways]:
        if node in world.incarnations:
            world.stop(node)
    assert world.run_until(lambda: len(world.stopped) == 4, 25)


def test_s25_request_is_answered_after_all_followers_restart() -> None:
    """QuorumPeerMainTest's early abandonment: the leader stops acting, and the answer still comes."""
    world, _leader = settled(5)
    request = world.ask("sleep 0.5 outstanding")
    world.run(0.05)
    gone = followers_of(world)
    for peer in gone:
        world.crash(peer)
    world.run(1.5)
    assert world.leader() is None
    for peer in gone:
        world.start(peer)
    assert world.run_until(world.answered(request), 8)


def test_s26_text_is_utf_8_and_nodes_with_low_ids_can_connect() -> None:
    """ZOOKEEPER-4787, 4886: the platform's charset was used; a server with a small id could not connect."""
    world = World(3)
    program = "sleep 0 \u00fc\u4e2d\U0001f600"
    assert world.run_until(world.settled, 5)
    request = world.ask(program)
    assert world.run_until(world.answered(request), 2)
    result = world.answers[request].result
    assert getattr(result, "runs")[0].value == program.encode("utf-8")  # noqa: B009  (the union has two kinds)
    for low in (ME, TWO):
        world.crash(low)
        world.run(0.2)
        world.start(low)
        assert world.run_until(world.settled, 3)
