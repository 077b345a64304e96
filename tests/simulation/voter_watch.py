"""Checks the changes of voters from outside, from the records and the datagrams (R2-R7).

Two leaders need a rare coincidence even if one of these rules is broken, so each rule is checked by itself.
"""

from __future__ import annotations

from collections import defaultdict
from typing import TYPE_CHECKING

from cluster.core.record import Record
from cluster.wire.messages import Datagram, Heartbeat, HeartbeatAck, Propose
from cluster.wire.voters import NO_STAMP, Stamp, VoterList, get_stamp
from tests.simulation.host import Host, Incarnation
from tests.simulation.violation import require

if TYPE_CHECKING:
    from tests.simulation.cluster import Cluster


class VoterWatch:
    """The history of all lists in one cluster.

    Attributes:
        wiped_at: true time of the last loss of a disk.
    """

    def __init__(self, cluster: Cluster) -> None:
        self._cluster = cluster
        first_stamp = (0, 1) if cluster.schedule.stamped else NO_STAMP
        self._issued: dict[Stamp, frozenset[int]] = {first_stamp: frozenset(cluster.voters)}
        self._confirmed = first_stamp
        self._acknowledged: defaultdict[Stamp, set[int]] = defaultdict(set)
        self._requested: dict[int, Record] = {}
        self._proposed_with: dict[tuple[int, int, int], Stamp] = {}
        self._confirmed_at_wipe: dict[int, Stamp] = {}
        self._last_heartbeat: dict[int, tuple[int, int, int]] = {}
        self.wiped_at = -(10**18)

    def on_node_started(self, host: Host, incarnation: Incarnation) -> None:
        self._requested[host.id] = incarnation.core._durable_state.record

    def on_disk_wiped(self, host: Host) -> None:
        self._confirmed_at_wipe[host.id] = self._confirmed
        self.wiped_at = self._cluster.now

    def has_majority_without(self, node: int) -> bool:
        """Whether each list that may still take effect keeps a majority of votes if this node loses its."""
        hosts = self._cluster.hosts
        lists = [voters for stamp, voters in self._issued.items() if stamp >= self._confirmed]
        return all(
            2 * sum(hosts[voter].disk.durable.may_vote for voter in voters - {node}) > len(voters)
            for voters in lists
        )

    # --- records --------------------------------------------------------------------------------------

    def on_write_requested(self, host: Host, record: Record) -> None:
        before = self._requested[host.id]
        self._requested[host.id] = record
        stamp = get_stamp(record.voter_list)
        if record.voter_list is not None and stamp not in self._issued:
            self._check_issue(host, get_stamp(before.voter_list), record.voter_list)
        if record.voter_list is not None:
            is_same = self._issued[stamp] == frozenset(record.voter_list.voters)
            require(is_same, f"R1 node {host.id} has a second list with the stamp {stamp}")
        if record.may_vote and not before.may_vote:
            needed = self._confirmed_at_wipe.get(host.id, NO_STAMP)
            require(stamp >= needed, f"R7 node {host.id} votes with list {stamp}, and forgot {needed}")
        if record.accepted > before.accepted and record.fence_epoch < record.accepted:
            proposed = self._proposed_with.get((record.promised_node, record.promised_boot, record.accepted))
            is_current = proposed is None or proposed >= stamp
            require(
                is_current, f"R3 node {host.id} with list {stamp} promises to a candidate with {proposed}"
            )

    def _check_issue(self, host: Host, previous: Stamp, issued: VoterList) -> None:
        me = host.id
        cluster = self._cluster
        voters = frozenset(issued.voters)
        former = self._issued[previous]
        leader, _boot = cluster.checks.leader_by_epoch.get(issued.epoch, (-1, 0))
        require(leader == me, f"R4 node {me} stamps a list with epoch {issued.epoch} of node {leader}")
        require(me in voters, f"R5 leader {me} removes itself")
        require(len(voters ^ former) <= 1, f"R5 leader {me} changes {sorted(former)} to {sorted(voters)}")
        self._issued[get_stamp(issued)] = voters
        if voters == former:
            cluster.probes["list stamped"] += 1
            return
        previous_epoch, _version = previous
        require(previous_epoch == issued.epoch, f"R4 leader {me} changes a list of epoch {previous_epoch}")
        holders = (self._acknowledged[previous] | {me}) & former
        require(2 * len(holders) > len(former), f"R4 leader {me} changes a list that {sorted(holders)} have")
        self._confirmed = max(self._confirmed, previous)
        cluster.probes["voter added" if voters > former else "voter removed"] += 1

    # --- datagrams ------------------------------------------------------------------------------------

    def on_heartbeat_received(self, host: Host, message: Heartbeat) -> None:
        self._last_heartbeat[host.id] = (self._cluster.now, message.epoch, message.seq)

    def check_datagram(self, host: Host, incarnation: Incarnation, message: Datagram) -> None:
        on_disk = get_stamp(host.disk.durable.voter_list)
        if isinstance(message, Heartbeat):
            stamp = get_stamp(message.voter_list)
            require(stamp <= on_disk, f"I2 leader {host.id} sends list {stamp}, on disk {on_disk}")
        elif isinstance(message, Propose):
            stamp = get_stamp(message.voter_list)
            require(host.id in self._issued[stamp], f"R3 node {host.id} is a candidate outside list {stamp}")
            self._proposed_with[host.id, incarnation.boot, message.epoch] = stamp
        elif isinstance(message, HeartbeatAck):
            self._check_ack(host, incarnation, message, on_disk)

    def _check_ack(self, host: Host, incarnation: Incarnation, message: HeartbeatAck, on_disk: Stamp) -> None:
        now = self._cluster.now
        stamp = message.stamp or NO_STAMP
        require(stamp <= on_disk, f"I2 node {host.id} confirms {stamp}, on disk {on_disk}")
        epoch, _version = stamp
        if epoch == message.epoch:
            self._acknowledged[stamp].add(host.id)
        if self._last_heartbeat.get(host.id) == (now, message.epoch, message.seq):
            guard_s = incarnation.core.consensus.follower.guard_until - host.now(now)
            require(guard_s > self._cluster.timing.lease_s, f"R6 node {host.id} acknowledges without a guard")
