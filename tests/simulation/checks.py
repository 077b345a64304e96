"""The invariants that must hold after every event, checked from outside the cores, and coverage probes.

Each check keeps its own history (who led which epoch, who was promised what, which orders a worker took),
so that a core with wrong state can't hide a violation.
"""

from __future__ import annotations

import re
from collections import Counter
from collections.abc import Callable
from typing import TYPE_CHECKING, Any

import msgspec

from cluster.core import effects as fx
from cluster.core.consensus.leadership import LeadershipPhase
from cluster.core.record import Record
from cluster.ids import Boot, State
from cluster.wire.messages import (
    Assign,
    CancelRun,
    Feed,
    Fenced,
    Finished,
    Frame,
    Heartbeat,
    HeartbeatAck,
    LossCounted,
    Notification,
    Offers,
    Ping,
    Placed,
    Pong,
    Probe,
    ProbeReply,
    Progressed,
    Prolonged,
    Promise,
    Propose,
    Recount,
    Refuse,
    Refused,
    Release,
    Resign,
    Result,
    Resume,
    Submit,
    Welcome,
)
from tests.simulation.channels import Link
from tests.simulation.clients import Clients
from tests.simulation.clock import SECOND
from tests.simulation.gossip_watch import GossipWatch
from tests.simulation.host import Host, Incarnation
from tests.simulation.probes import LOGGED
from tests.simulation.violation import Violation, require
from tests.simulation.vote_watch import Ballot
from tests.simulation.voter_watch import VoterWatch

if TYPE_CHECKING:
    from tests.simulation.cluster import Cluster

LOST_WORKER = re.compile(r"lost worker (\d+), loss")

FRAMES_THAT_NEED_LEASE = (
    Welcome,
    Assign,
    Result,
    Refused,
    CancelRun,
    Recount,
    Resume,
    Progressed,
    LossCounted,
    Prolonged,
    Placed,
    Offers,
)
"""Frames that a leader sends only while it holds its lease (L3)."""

FROM_BOTH_ENDS = (Release, Ping, Pong)
"""Frames without an epoch that both ends send; on a channel that another node dialled they need the lease."""

REJOIN_S = 9.999
"""N5: after it lost its disk, a voter hears a leader for 10 s of its own clock before it votes again."""


class Checks:
    """Checks the invariants of a whole cluster, and changes nothing in it."""

    def __init__(self, cluster: Cluster) -> None:
        self._cluster = cluster
        self.probes: Counter[str] = cluster.network.probes
        self.leader_by_epoch: dict[int, tuple[int, Boot]] = {}
        self.established_at: dict[int, int] = {}
        self.promised: dict[tuple[int, int], tuple[int, int]] = {}
        self.clients = Clients(cluster)
        self.requests = self.clients.requests
        self.quiet = False
        self.strict = False
        self.proposals: set[tuple[int, int]] = set()
        self._promises_sent: set[tuple[int, int, int]] = set()
        self._on_disk: dict[int, tuple[int, int, int]] = {}
        self._last_order: dict[int, tuple[int, int]] = {}
        self._leading: dict[int, tuple[Host, Incarnation]] = {}
        self._rounds: dict[int, tuple[Boot, int]] = {}
        self._lease_lost: set[int] = set()
        self._boots: dict[int, Boot] = {}
        self._started_in_new_cluster: dict[int, bool] = {}
        self._gossip = GossipWatch()
        self.voter_watch = VoterWatch(cluster) if cluster.schedule.voter_changes else None
        self._requested_promises: dict[tuple[int, int], tuple[int, int]] = {}
        self._wiped: set[int] = set()
        self._faulted: set[int] = set()
        self._datagram_checks: dict[type[Any], Callable[[Host, Incarnation, int, Any], None]] = {
            Promise: self._check_promise,
            Propose: self._check_proposal,
            Refuse: self._check_refusal,
            HeartbeatAck: self._check_heartbeat_ack,
            Heartbeat: self._check_heartbeat,
            Notification: self._check_notification,
            Probe: self._on_probe_sent,
            ProbeReply: self._check_probe_reply,
            Resign: self._on_resign_sent,
        }

    # --- incarnations -----------------------------------------------------------------------------------

    def on_node_started(self, host: Host, incarnation: Incarnation) -> None:
        """Check a new incarnation: its record is not behind what was durable, its boot is new (I3, N3)."""
        require(
            incarnation.boot > self._boots.get(host.id, 0),
            f"I3 node {host.id} starts again as boot {incarnation.boot}",
        )
        self._boots[host.id] = incarnation.boot
        untouched = all(other.disk.durable.accepted <= 0 for other in self._cluster.hosts.values())
        self._started_in_new_cluster[host.id] = untouched
        self._gossip.on_start(host.id)
        if self.voter_watch is not None:
            self.voter_watch.on_node_started(host, incarnation)
        self.check_durable_record(host)
        self._rounds[host.id] = (incarnation.boot, 0)

    def on_node_ended(self, host: Host, incarnation: Incarnation) -> None:
        """An incarnation ended; if it was a gateway's, its clients are gone too."""
        self._leading.pop(host.id, None)
        self._gossip.on_death(host.id, self._cluster.now)
        phase = incarnation.core.consensus.leadership.phase
        if phase in (LeadershipPhase.PERSISTING, LeadershipPhase.PROPOSING):
            self.probes["candidate died in its handshake"] += 1
        self.clients.on_node_ended(host, incarnation)

    def on_disk_wiped(self, host: Host) -> None:
        """A node's disk is lost: its record may begin anew, but it must not promise an epoch twice (I8)."""
        self._on_disk.pop(host.id, None)
        self._last_order.pop(host.id, None)
        self._wiped.add(host.id)
        if self.voter_watch is not None:
            self.voter_watch.on_disk_wiped(host)
        # Promises of the node to itself ended with that incarnation. Any other candidate had accepted the
        # epoch before it asked for promises, so this node can't gain its vote as in a new cluster (N5 a).
        own = [key for key, (candidate, _boot) in self.promised.items() if key[0] == candidate == host.id]
        for key in own:
            del self.promised[key]

    def record_fault(self, *nodes: int) -> None:
        """Note nodes hit by a fault: from now on a worker among them may be counted as lost (W6)."""
        self._faulted.update(nodes)

    def has_had_fault(self) -> bool:
        """Return whether a fault has hit any node, so that a probe may have been late."""
        return bool(self._faulted)

    def on_write_requested(self, host: Host, record: Record) -> None:
        """A core asked for a record to be made durable; this one, or a later one, will be."""
        self._requested_promises[host.id, record.accepted] = record.promised_node, record.promised_boot
        if self.voter_watch is not None:
            self.voter_watch.on_write_requested(host, record)

    def check_durable_record(self, host: Host) -> None:
        """A record is on disk: nothing in it went back (I3)."""
        record = host.disk.durable
        now = (record.boot, record.accepted, record.fence_epoch)
        before = self._on_disk.get(host.id, (0, 0, 0))
        require(
            all(a <= b for a, b in zip(before, now, strict=True)), f"I3 node {host.id}: {before} -> {now}"
        )
        self._on_disk[host.id] = now
        if host.id in self._wiped and record.may_vote:
            self._wiped.discard(host.id)
            # N5 (a): if no node had accepted an epoch when this one started, it has forgotten no promise.
            heard = host.incarnation.rejoin_watch.stable_leader_s if host.incarnation else 0.0
            new = self._started_in_new_cluster[host.id] or heard > REJOIN_S
            require(new, f"I8 node {host.id} votes without its disk, and heard a leader for {heard:.3f} s")
        if record.promised_node >= 0 and record.accepted > before[1] and record.promised_node != host.id:
            return
        if record.accepted > before[1] and record.promised_node == host.id:
            self._record_promise(host.id, record.accepted, host.id, record.promised_boot)

    def _record_promise(self, voter: int, epoch: int, candidate: int, boot: int) -> None:
        held = self.promised.setdefault((voter, epoch), (candidate, boot))
        require(
            held == (candidate, boot),
            f"I3 voter {voter} promised epoch {epoch} to {held} and {candidate, boot}",
        )

    # --- messages ---------------------------------------------------------------------------------------

    def check_datagram(self, host: Host, incarnation: Incarnation, effect: fx.SendDatagram) -> None:
        """Check that no message leaves before the record that it depends on is durable (I2)."""
        check = self._datagram_checks.get(type(effect.message))
        if check is not None:
            check(host, incarnation, effect.to, effect.message)
        if self.voter_watch is not None:
            self.voter_watch.check_datagram(host, incarnation, effect.message)

    def _check_promise(self, host: Host, incarnation: Incarnation, to: int, message: Promise) -> None:
        me = host.id
        disk = host.disk.durable
        require(disk.accepted >= message.epoch, f"I2 node {me} promises {message.epoch}, on disk {disk}")
        require(disk.may_vote, f"I8 node {me} promises {message.epoch} without its vote")
        if disk.accepted == message.epoch:
            candidate = disk.promised_node
            boot = disk.promised_boot
        else:  # its record waited for the disk together with that of a later epoch (N4)
            candidate, boot = self._requested_promises.get((me, message.epoch), (-1, -1))
        self._record_promise(me, message.epoch, to, boot if candidate == to else -1)
        again = (me, message.epoch, message.nonce)
        if again in self._promises_sent:
            self.probes["promise repeated"] += 1
        self._promises_sent.add(again)
        incarnation.lease.promised = max(incarnation.lease.promised, message.epoch)

    def _check_proposal(self, host: Host, incarnation: Incarnation, _to: int, message: Propose) -> None:
        me = host.id
        disk = host.disk.durable
        require(disk.accepted >= message.epoch, f"I2 node {me} proposes {message.epoch}, on disk {disk}")
        self.proposals.add((me, message.epoch))
        incarnation.lease.promised = max(incarnation.lease.promised, message.epoch)

    def _check_refusal(self, host: Host, _incarnation: Incarnation, _to: int, message: Refuse) -> None:
        """Check that a refusal's accepted epoch is on disk, and that its leader did lead `leader_epoch`."""
        me = host.id
        disk = host.disk.durable
        leader = message.leader
        require(
            message.accepted <= disk.accepted, f"I2 node {me} refuses for {message.accepted}, on disk {disk}"
        )
        led = self.leader_by_epoch.get(message.leader_epoch, (-1, 0))[0]
        require(
            leader in {-1, led}, f"E6 node {me} hears {leader} lead {message.leader_epoch}, which {led} led"
        )

    def _check_heartbeat_ack(
        self, host: Host, incarnation: Incarnation, _to: int, message: HeartbeatAck
    ) -> None:
        disk = host.disk.durable
        incarnation.lease.check_ack(host, message.epoch)
        if disk.fence_epoch < message.epoch:
            raise Violation(f"I2 node {host.id} acknowledges epoch {message.epoch}")
        if not disk.may_vote:
            raise Violation(f"I8 node {host.id} acknowledges without the vote")

    def _check_heartbeat(self, host: Host, incarnation: Incarnation, _to: int, message: Heartbeat) -> None:
        if host.disk.durable.accepted < message.epoch:
            raise Violation(f"I2 node {host.id} leads epoch {message.epoch}")
        incarnation.lease.check_leadership(host, message.epoch)
        incarnation.lease.on_heartbeat_sent(message, host.now(self._cluster.now))

    def _check_notification(
        self, host: Host, incarnation: Incarnation, _to: int, message: Notification
    ) -> None:
        me = host.id
        consensus = incarnation.core.consensus
        require(message.accepted <= host.disk.durable.accepted, f"I2 node {me} shows {message.accepted}")
        looking = message.state is State.LOOKING
        if looking and not message.eligible and consensus.state is State.LOOKING:
            self.probes["voter not eligible"] += 1
        if message.state is State.LEADING and message.leader == me:
            require(consensus.may_act(host.now(self._cluster.now)), f"I11 node {me} claims to lead")

    def _on_probe_sent(self, host: Host, incarnation: Incarnation, _to: int, message: Probe) -> None:
        incarnation.rejoin_watch.on_probe_sent(message, host.now(self._cluster.now))

    def _check_probe_reply(
        self, host: Host, _incarnation: Incarnation, _to: int, message: ProbeReply
    ) -> None:
        reported_epoch = message.accepted
        require(reported_epoch <= host.disk.durable.accepted, f"I2 node {host.id} tells {reported_epoch}")

    def _on_resign_sent(self, _host: Host, _incarnation: Incarnation, _to: int, _message: Resign) -> None:
        self.probes["resignation sent"] += 1

    def check_frame(
        self, host: Host, incarnation: Incarnation, effect: fx.SendFrame, link: Link | None
    ) -> None:
        """A leader acts only with its lease, and never long after another was established (I7)."""
        frame = effect.frame
        if isinstance(frame, FRAMES_THAT_NEED_LEASE):
            self._require_lease(host, incarnation, frame, frame.epoch)
        elif isinstance(frame, Feed) and link is not None:
            if link.ends[1].node == host.id:
                self._require_lease(host, incarnation, frame, frame.epoch)
        elif isinstance(frame, FROM_BOTH_ENDS):
            if link is not None and link.ends[1].node == host.id:
                self._require_lease(host, incarnation, frame, incarnation.lease.epoch)
            return
        if isinstance(frame, Assign):
            self.clients.on_assign(host, incarnation, frame, link)
            self.probes["job assigned again"] += frame.attempt > 1
        elif isinstance(frame, Placed):
            self.clients.on_placed(host, incarnation, frame)
        elif isinstance(frame, Result):
            self.clients.check_result(host, incarnation, frame)
            self._cluster.degraded.check_delivery(host, incarnation, frame.job, frame.outcome)
        elif isinstance(frame, LossCounted):
            self.clients.check_loss_count(host, incarnation, frame)
        elif isinstance(frame, CancelRun):
            self.probes["run cancelled by the leader"] += 1
        elif isinstance(frame, Submit):
            self.clients.on_submit(frame)
            self.probes["job sent again to a new leader"] += frame.again
            client_requests = incarnation.core.work.client_requests
            full = client_requests is not None and not client_requests._sender._window.admits(large=False)
            self.probes["a gateway's window was full"] += full
        elif isinstance(frame, Finished):
            late = frame.key.epoch < incarnation.core._durable_state.record.fence_epoch
            self.probes["result of an earlier epoch offered"] += late
        elif isinstance(frame, Fenced):
            disk = host.disk.durable
            # A leader may name its own epoch before its fence is durable: it rests on durable promises (I4).
            leads = self.leader_by_epoch.get(frame.epoch) == (host.id, incarnation.boot)
            reported_epoch = frame.epoch if leads else disk.fence_epoch
            require(
                frame.epoch <= reported_epoch, f"I2 node {host.id} fences with {frame.epoch}, on disk {disk}"
            )
            worker = link is not None and link.ends[0].node == host.id
            self.probes["worker fenced a stale leader" if worker else "leader fenced a stale HELLO"] += 1

    def _require_lease(self, host: Host, incarnation: Incarnation, frame: Frame, epoch: int) -> None:
        cluster = self._cluster
        if not cluster.schedule.bounded:
            return
        require(
            incarnation.core.consensus.may_act(host.now(cluster.now)),
            f"I7 node {host.id} says {type(frame).__name__} without its lease",
        )
        later = [at for e, at in self.established_at.items() if e > epoch]
        require(
            not later or cluster.now - min(later) <= SECOND,
            f"I7 node {host.id} acts in epoch {epoch} long after a higher one",
        )

    def on_assign_received(self, host: Host, incarnation: Incarnation, channel: int, frame: Assign) -> None:
        """An `Assign` reached a worker: note its leader, and whether it came too late to be taken (L6)."""
        if frame.epoch < host.disk.durable.fence_epoch:
            incarnation.stale.add((frame.job.id, frame.epoch, frame.attempt))
        if channel in incarnation.peers:
            incarnation.orders[frame.job.id, frame.epoch] = (frame.attempt, incarnation.peers[channel])

    def check_run_start(self, host: Host, incarnation: Incarnation, job: str) -> None:
        """Check that a worker's epochs never go back, each has one leader (I5), a sending runs once (W5)."""
        executor = incarnation.core.work.executor
        require(executor is not None, "gateways run nothing")
        assert executor is not None
        require(job not in incarnation.running, f"W5 node {host.id} runs job {job} twice at once")
        if executor._runs[job].is_repeat:
            return  # the dispatch was checked at its first start (T6)
        key = executor._runs[job].key
        own = (key.attempt, host.id)
        leader = incarnation.orders.get((job, key.epoch), own)[1]
        before = self._last_order.get(host.id, (0, leader))
        require(
            key.epoch > before[0] or (key.epoch, leader) == before,
            f"I5 worker {host.id} took epoch {key.epoch} of {leader} after {before}",
        )
        self._last_order[host.id] = (key.epoch, leader)
        require(host.disk.durable.fence_epoch >= key.epoch, f"I2 worker {host.id} runs before its fence")
        attempt = (job, key.epoch, key.attempt)
        require(attempt not in incarnation.stale, f"I5 worker {host.id} took {attempt}, below its fence")
        require(attempt not in incarnation.started, f"W5 worker {host.id} ran {attempt} twice")
        incarnation.started.add(attempt)

    def check_sender_boot(self, host: Host, incarnation: Incarnation, sender: int, boot: int) -> None:
        """Check that no core hears an old incarnation of a node after it heard a newer one (N6)."""
        if boot < incarnation.boots.get(sender, 0):
            raise Violation(f"N6 node {host.id} hears boot {boot} of {sender} again")
        incarnation.boots[sender] = boot

    # --- after every event ------------------------------------------------------------------------------

    def check_after_event(self, host: Host, incarnation: Incarnation, *, deep: bool) -> None:
        """Check I1, I4, I6 and I9; with `deep` also I11, I12 and the core's own invariants."""
        consensus = incarnation.core.consensus
        leadership = consensus.leadership
        if leadership.phase is LeadershipPhase.LEADING:
            if host.id not in self._leading or self.leader_by_epoch.get(leadership.epoch) != (
                host.id,
                incarnation.boot,
            ):
                self._on_leader_established(host, incarnation, leadership.epoch)
        elif host.id in self._leading and not leadership.leading:
            del self._leading[host.id]
            self._lease_lost.discard(host.id)
            require(
                not (self.quiet and self.strict), f"liveness: node {host.id} stopped leading in quiet times"
            )
        if host.id in self._leading:
            self._require_one_leader(host, incarnation)
        election = consensus.election
        if election.looking:
            boot, number = self._rounds[host.id]
            if boot != incarnation.boot or election.round < number:
                raise Violation(f"I9 node {host.id}: round went back")
            self._rounds[host.id] = (incarnation.boot, election.round)
            voter_set = consensus.voter_set
            mine = None
            if election._is_candidate():
                mine = (voter_set.stamp, election._compute_rank(), int(host.id))
            now = host.now(self._cluster.now)
            ballot = Ballot(host.id, election.round, election.vote, mine, voter_set.hash)
            incarnation.vote_watch.check_vote(ballot, now)
        if deep or self._gossip.is_due(host.id, self._cluster.now):
            snapshot = incarnation.core.membership.snapshot(host.now(self._cluster.now))
            self._gossip.check(host.id, snapshot, self._cluster.now)
        if deep:
            now = host.now(self._cluster.now)
            shown = consensus.get_public_state(now)
            require(shown is not State.LEADING or consensus.may_act(now), f"I11 node {host.id} shows LEADING")
            incarnation.core.validate()
            self._cluster.degraded.check_ejections(incarnation)

    def _on_leader_established(self, host: Host, incarnation: Incarnation, epoch: int) -> None:
        cluster = self._cluster
        holder = self.leader_by_epoch.setdefault(epoch, (host.id, incarnation.boot))
        require(
            holder == (host.id, incarnation.boot),
            f"I1 epoch {epoch} is led by {holder} and {host.id, incarnation.boot}",
        )
        voters = self._get_voters(incarnation)
        promisers = [v for v in voters if self.promised.get((v, epoch)) == (host.id, incarnation.boot)]
        require(len(promisers) > len(voters) // 2, f"I4 epoch {epoch} of {host.id} rests on {promisers}")
        if self.quiet:
            moved = host.id not in self._leading
            require(
                not (moved or self.strict), f"liveness: node {host.id} established {epoch} in quiet times"
            )
        if any(node != host.id for node in self._leading):
            self.probes["two leaders, one without its lease"] += 1
        self.established_at.setdefault(epoch, cluster.now)
        self._leading[host.id] = (host, incarnation)
        self.probes["leader established"] += 1

    def _get_voters(self, incarnation: Incarnation) -> tuple[int, ...]:
        """Return the voters in the last record that the node knows to be on its disk."""
        voter_list = incarnation.core._durable_state.durable.voter_list
        return self._cluster.voters if voter_list is None else voter_list.voters

    def _require_one_leader(self, host: Host, incarnation: Incarnation) -> None:
        """Check that at most one node may act (I6); a node can begin to only at an event of its own."""
        if self._leading[host.id][1] is not incarnation:
            return
        at = self._cluster.now
        if not incarnation.core.consensus.may_act(host.now(at)):
            self._lease_lost.add(host.id)
            return
        voters = self._get_voters(incarnation)
        incarnation.lease.check_lease(host, voters, self._cluster.timing.lease_s, host.now(at))
        if host.id in self._lease_lost:
            self._lease_lost.discard(host.id)
            self.probes["lost lease came back"] += 1
        for node, (other, its_incarnation) in self._leading.items():
            if node != host.id and its_incarnation.core.consensus.may_act(other.now(at)):
                if self._cluster.schedule.bounded:
                    raise Violation(f"I6 {host.id} and {node} may act at once")
                self.probes["overlap under unbounded drift"] += 1

    def check_response(self, host: Host, effect: fx.Respond) -> None:
        """A client gets its response (I10)."""
        self.clients.check_response(host, effect)
        self._cluster.add_to_trace(msgspec.msgpack.encode(effect), host.id, effect.request)

    def check_progress(self, host: Host, effect: fx.StreamProgress) -> None:
        """A client is shown live output of its run (W13)."""
        self.clients.check_progress(host, effect)

    # --- log lines --------------------------------------------------------------------------------------

    def on_log(self, host: Host, effect: fx.Log) -> None:
        """Check workers that a core logs as lost (W6), and count rare situations that its log lines prove."""
        lost = LOST_WORKER.search(effect.text) if effect.level is fx.Level.SUMMARY else None
        if lost is not None:
            worker_id = int(lost.group(1))
            faulted_ends = {worker_id, int(host.id)} & self._faulted
            require(faulted_ends, f"W6 node {host.id} counts worker {worker_id} as lost: both are well (M13)")
        if effect.level is fx.Level.SUMMARY or "handed back" in effect.text or "nobody" in effect.text:
            for words, probe in LOGGED.items():
                if words in effect.text:
                    self.probes[probe] += 1
