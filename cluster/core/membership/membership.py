"""The gossip protocol of one node: which nodes are alive, and the metadata of each (G1-G6).

Composes the gossip table (what was heard), the failure detector (what silence means), the node metadata and
the gossip round (which peers get it). A round's cost is bounded: a table that fits `PUSH_DATAGRAMS_MAX` goes to
each peer whole; of a larger one each peer gets the next part.
"""

from __future__ import annotations

import math
import random
from collections.abc import Iterable, Iterator
from operator import attrgetter
from types import MappingProxyType
from typing import Any

from cluster.config import GossipSettings
from cluster.core.effects import FetchMetadata, Level, Log, MemberFailed, MemberRecovered, SendDatagram, Steps
from cluster.core.membership.failure_detector import FailureDetector
from cluster.core.membership.gossip_round import DatagramWindow, PeerCycle, build_datagrams
from cluster.core.membership.member_table import (
    BOOT_MAX,
    HEARTBEAT_MAX,
    STILL_ALIVE,
    HeartbeatUpdate,
    Member,
    MemberTable,
)
from cluster.core.membership.node_metadata import MetadataStore, MetadataVersion
from cluster.core.membership.snapshot import MembershipSnapshot, MemberView
from cluster.core.shared.timers import next_multiple
from cluster.ids import Boot, NodeId, Status
from cluster.wire.messages import FactsDelta, FactsWanted, Gossip, GossipEntry, NodeMetadata

ROUND_DATAGRAMS_MAX = 18
"""Maximum datagrams of one round and the replies until the next, however many nodes there are (G6). Replies
are at most half full: together they take less than 20 kB/s with headers at T = 1 s."""

PUSH_DATAGRAMS_MAX = 12
"""Maximum number of these for all peers of the round together; the rest is for replies."""

PROBES_MAX = 16
"""Maximum number of silent nodes asked directly at once; when more are silent, they are rotated."""

PROBE_INTERVAL_ROUNDS = 0.75
"""Rounds before the same node is asked again; less than one, so that each round asks."""

RESPONSE_INTERVAL_ROUNDS = 0.25
"""A sender gets at most one response of a kind in this fraction of a round."""

EARLY_ROUND_GAP = 0.5
"""Urgent changes of this node may bring the next round forward, to no less than this after the last."""

PUSH_ONLY_ROUNDS = 3
"""In a cluster so small that this many rounds reach all nodes, news spreads fast enough: no node replies
there (G1)."""

FETCH_INTERVAL_ROUNDS = 4
"""Rounds between two requests for metadata over a channel (G5)."""

CRASHED_LISTED_S = 900.0
"""How long a crashed node that is in no member list stays in snapshots (G8)."""

CRASHED_MAX = 100

STARTING_ROUNDS = 3
"""Rounds for which a node that has just started waits for the first gossip of another (G9)."""

URGENT_FIELDS = frozenset({"state", "leader", "epoch", "slots", "draining"})
"""Metadata that others act on: a change does not wait for the next round."""

_by_node = attrgetter("node")


class Membership:
    """One node's gossip: feed it messages and time, perform what it returns.

    Attributes:
        only_contact: while another worker has this one's id, the only node that gets its gossip (G9).
    """

    def __init__(
        self,
        settings: GossipSettings,
        metadata: NodeMetadata,
        configured: frozenset[NodeId],
        rng: random.Random,
        now: float,
        *,
        aligned: bool = False,
    ) -> None:
        """Start an incarnation of the node that `metadata` describes (version 1)."""
        self._aligned = aligned
        self._me = NodeId(metadata.node)
        self._boot = Boot(metadata.boot)
        self._interval_s = settings.interval_s
        self._fanout = settings.fanout
        self._datagrams_per_target = max(1, PUSH_DATAGRAMS_MAX // self._fanout)
        self._rng = rng
        self._heartbeat = 0
        self._metadata = MetadataStore(metadata)
        self._table = MemberTable(self._me, self._boot, configured, settings.table_max, now)
        self._detector = FailureDetector(settings, now)
        self._counters = self._table.counters
        self._cycle = PeerCycle(rng)
        self._push_window = DatagramWindow()
        self._probe_window = DatagramWindow()
        self._replies_left = ROUND_DATAGRAMS_MAX
        self._had_contact = False
        self._got_gossip = False
        self.only_contact: NodeId | None = None
        self._next_round_at = now
        self._last_round_at = -math.inf
        self._next_check_at = math.inf
        self._next_fetch_at = now
        self._crashed: dict[NodeId, tuple[Member, NodeMetadata]] = {}

    # --- what comes in ------------------------------------------------------------------------------

    def on_gossip_datagram(
        self, sender: NodeId, boot: Boot, message: Gossip | FactsWanted | FactsDelta, now: float
    ) -> Steps:
        """Process a gossip datagram that came directly from this incarnation of `sender`."""
        if sender == self._me:
            self._counters["from_myself"] += 1
            return ()
        if self.only_contact is not None:
            return ()
        if isinstance(message, Gossip):
            return self._on_gossip(sender, boot, message, now)
        steps = self.on_direct_contact(sender, boot, now)
        if isinstance(message, FactsDelta):
            return steps + self.merge_metadata(message.facts, now)
        member = self._table.members.get(sender)
        if (
            member is not None
            and now - member.metadata_sent_at >= RESPONSE_INTERVAL_ROUNDS * self._interval_s
        ):
            delta = self._metadata.build_delta(message)
            if delta is not None:
                member.metadata_sent_at = now
                return (*steps, SendDatagram(sender, delta))
        return steps

    def on_direct_contact(self, node: NodeId, boot: Boot, now: float) -> Steps:
        """Note any other authentic datagram that came directly from a node: a sign of life (G2)."""
        if node == self._me:
            return ()
        update = self._table.mark_alive(node, boot, now)
        if update is None:
            return ()
        self._had_contact = True
        outage_start = self._detector.on_direct_contact(now)
        if outage_start < now:
            self._table.discount_local_outage(outage_start, now)
        return () if update is STILL_ALIVE else self._on_heartbeat_update(update, node, now)

    def update_metadata(self, now: float, **changes: object) -> Steps:
        """Change this node's own metadata (G5); it spreads with the next round, or an early one if urgent."""
        before = self._metadata.own
        if self._metadata.update(changes) and any(
            getattr(before, name) != getattr(self._metadata.own, name)
            for name in URGENT_FIELDS.intersection(changes)
        ):
            early = max(now, self._last_round_at + EARLY_ROUND_GAP * self._interval_s)
            self._next_round_at = min(self._next_round_at, early)
        return ()

    def probe(self, node: NodeId, now: float) -> tuple[SendDatagram, ...]:
        """Ask a node for a direct response, at most once in a round."""
        member = self._table.members.get(node)
        if member is None or now - member.probed_at < PROBE_INTERVAL_ROUNDS * self._interval_s:
            return ()
        member.probed_at = now
        return self._send_own_entry(node, ask=True)

    def leave(self) -> Iterator[Any]:
        """Send other nodes the last metadata of this one, which stops before its next round (W10)."""
        live = [member.node for member in self._table if member.status is not Status.FAILED]
        for peer in self._rng.sample(live, min(len(live), PUSH_DATAGRAMS_MAX)):
            yield SendDatagram(peer, FactsDelta((self._metadata.own,)))

    def merge_metadata(self, received: Iterable[NodeMetadata], now: float) -> Steps:
        """Keep the newer metadata of other nodes, from a datagram or a channel's reply (G5)."""
        del now
        for metadata in received:
            known = NodeId(metadata.node) in self._table.members and 0 < metadata.boot <= BOOT_MAX
            if not (known and self._metadata.accept(metadata)):
                self._counters["facts_ignored"] += 1
        return ()

    def metadata_newer_than(self, known: Iterable[MetadataVersion]) -> tuple[NodeMetadata, ...]:
        """Respond to a channel's `FactsRequest`: nodes that it does not list are unknown to its sender."""
        return self._metadata.find_newer(known)

    def on_loop_lag(self, seconds: float, now: float) -> None:
        """The event loop stood still: this node doubts itself, and counts that time against no other (G4)."""
        self._table.discount_local_outage(self._detector.on_loop_lag(seconds, now), now)

    # --- time ---------------------------------------------------------------------------------------

    def tick(self, now: float) -> Steps:
        """Do what is due: a gossip round, or a judgement of silent nodes."""
        self.on_loop_lag(now - self.next_deadline(), now)
        steps: list[Any] = []
        if now >= self._next_round_at:
            steps.extend(self._run_round(now))
        if now >= self._next_check_at:
            steps.extend(self._check_timeouts(now))
        return tuple(steps)

    def next_deadline(self) -> float:
        """The time at which `tick` next has something to do."""
        return min(self._next_round_at, self._next_check_at)

    def _run_round(self, now: float) -> Iterator[Any]:
        self._heartbeat += 1
        self._counters["rounds"] += 1
        self._last_round_at = now
        self._next_round_at = self._find_next_round(now)
        if self.only_contact is not None:
            self._next_check_at = math.inf
            yield from self._send_own_entry(self.only_contact, ask=True)
            return
        yield from self._check_timeouts(now)
        self._forget_crashed(now)
        self._detector.end_round(now)
        ask = not self._had_contact
        live = [member.node for member in self._table if member.status is not Status.FAILED]
        peers = self._cycle.draw(self._fanout, live)
        whole = self._build_table_datagrams(ask=ask)
        pushed = [
            SendDatagram(peer, part)
            for peer in peers
            for part in self._push_window.take_next(whole, self._datagrams_per_target)
        ]
        self._replies_left = ROUND_DATAGRAMS_MAX - len(pushed)
        yield from pushed
        failed = [member.node for member in self._table if member.status is Status.FAILED]
        if failed and self._rng.random() < len(failed) / (len(live) + 1):
            peer = self._rng.choice(failed)
            yield from (
                SendDatagram(peer, part)
                for part in self._probe_window.take_next(self._build_table_datagrams(ask=True), 1)
            )

    def _find_next_round(self, now: float) -> float:
        if self._aligned:
            return next_multiple(now, self._interval_s)
        due = self._next_round_at + self._interval_s
        return due if due > now else now + self._interval_s

    def _check_timeouts(self, now: float) -> Iterator[Any]:
        """Judge silent nodes by the local clock (G3), unless this node doubts itself (G4)."""
        is_locally_healthy = self._detector.is_locally_healthy()
        if is_locally_healthy:
            for member in tuple(self._table):
                yield from self._update_status(member, now)
        yield from self._probe_suspects(now)
        self._next_check_at = math.inf
        if is_locally_healthy:
            changes = (
                self._detector.compute_next_change(member.status, member.last_seen_at)
                for member in self._table
            )
            self._next_check_at = min(changes, default=math.inf)
        if self._next_check_at >= self._next_round_at:
            self._next_check_at = math.inf  # the round judges anyway

    def _probe_suspects(self, now: float) -> Iterator[Any]:
        """Ask the nodes that are about to be declared failed, the longest unasked first (G3)."""
        silent = [
            member
            for member in self._table
            if self._detector.should_probe(member.status, now - member.last_seen_at)
            and now - member.probed_at >= PROBE_INTERVAL_ROUNDS * self._interval_s
        ]
        for member in sorted(silent, key=lambda member: member.probed_at)[:PROBES_MAX]:
            member.probed_at = now
            suspicion = self._build_entry(member, suspected=True)
            asked = build_datagrams(self._build_own_entry(), (suspicion,), self._interval_s, ask=True)
            yield from (SendDatagram(member.node, part) for part in asked)

    def _update_status(self, member: Member, now: float) -> Iterator[Any]:
        status = self._detector.compute_status(member.status, member.last_seen_at, now)
        if status is not member.status:
            member.status = status
            if status is Status.FAILED:
                member.signs_of_life = 0
                metadata = self.metadata(member.node)
                left = metadata is not None and metadata.boot == member.boot and metadata.draining
                yield Log(
                    Level.SUMMARY, f"{self._me}: no heartbeat from server {member.node} - SERVER FAILED"
                )
                if left:
                    yield Log(Level.SUMMARY, f"{self._me}: node {member.node} was stopped and has left")
                yield MemberFailed(member.node)
            else:
                yield Log(Level.VERBOSE, f"{self._me}: node {member.node} is suspected: asking it")
        elif (
            self._detector.should_remove(now - member.last_seen_at)
            and member.node not in self._table.configured
        ):
            self._keep_if_crashed(member)
            self._table.remove(member)
            self._metadata.forget(member.node)

    def _keep_if_crashed(self, member: Member) -> None:
        """Keep listing a node that failed without having been stopped, after its row is removed (G8)."""
        self._crashed.pop(member.node, None)
        metadata = self.metadata(member.node)
        if metadata is not None and not (metadata.boot == member.boot and metadata.draining):
            self._crashed[member.node] = (member, metadata)

    def _forget_crashed(self, now: float) -> None:
        while self._crashed:
            member, _metadata = next(iter(self._crashed.values()))
            if len(self._crashed) <= CRASHED_MAX and now - member.last_seen_at < CRASHED_LISTED_S:
                break
            del self._crashed[member.node]

    # --- merging ------------------------------------------------------------------------------------

    def _on_gossip(self, sender: NodeId, boot: Boot, message: Gossip, now: float) -> Steps:
        entries = message.entries
        if not entries or entries[0].node != sender or entries[0].boot != boot:
            self._counters["not_own_entry_first"] += 1
            return self.on_direct_contact(sender, boot, now)
        table = self._table
        metadata = self._metadata
        detector = self._detector
        table.observe_boot(boot)
        self._got_gossip = True
        rows = " ".join([f"{e.node}={e.heartbeat}" for e in entries])
        text = f"{self._me}: received gossip from {sender}: {rows} at node time {_to_ms(now)}"
        steps: list[Any] = [Log(Level.VERBOSE, text)]
        is_suspected = False
        lacking = []
        for position, entry in enumerate(entries):
            node = NodeId(entry.node)
            if node == self._me:
                is_suspected = is_suspected or self._merge_own_entry(entry)
                continue
            if not table.is_up_to_date(node, entry.boot, entry.heartbeat):
                update = table.merge(node, (entry.boot, entry.heartbeat), now, detector)
                if update is not None:
                    steps += self._on_heartbeat_update(update, sender, now)
            if position == 0:
                steps += self.on_direct_contact(sender, boot, now)
            if metadata.lacks(node, entry.boot, entry.version) and self._may_request_metadata(entry, now):
                lacking.append(node)
        if is_suspected or message.ask:
            steps += self._answer_probe(sender, is_suspected, now)
        elif not message.reply and len(table.members) > PUSH_ONLY_ROUNDS * self._fanout:
            steps += self._reply_with_newer_entries(sender, boot, entries)
        if lacking:
            steps += self._request_metadata(sender, lacking, now)
        return tuple(steps)

    def _merge_own_entry(self, entry: GossipEntry) -> bool:
        """Raise this node's heartbeat to the one reported of it; return whether it is suspected (G4)."""
        if entry.boot > self._boot:
            self._counters["own_boot_surpassed"] += 1
        if entry.boot == self._boot and self._heartbeat < entry.heartbeat < HEARTBEAT_MAX:
            self._heartbeat = entry.heartbeat
        return entry.suspected and entry.boot <= self._boot

    def _answer_probe(self, sender: NodeId, is_suspected: bool, now: float) -> Iterator[Any]:
        member = self._table.members.get(sender)
        if member is None:
            return
        if now - member.probe_answered_at < RESPONSE_INTERVAL_ROUNDS * self._interval_s:
            self._counters["answers_withheld"] += 1
            return
        member.probe_answered_at = now
        if is_suspected:
            self._heartbeat += 1
            self._counters["refutations"] += 1
            yield from self._send_own_entry(sender, ask=False)
        else:
            yield from (
                SendDatagram(sender, part)
                for part in self._probe_window.take_next(
                    self._build_table_datagrams(), self._datagrams_per_target
                )
            )

    def _reply_with_newer_entries(
        self, sender: NodeId, boot: Boot, entries: Iterable[GossipEntry]
    ) -> Iterator[Any]:
        """Send the sender the rows that are newer here, so that news travels both ways in each round (G1)."""
        member = self._table.members.get(sender)
        if member is None or member.boot != boot or self._replies_left <= 0:
            return
        rows = [self._build_entry(member) for member in self._table.find_newer(entries)]
        if rows:
            self._replies_left -= 1
            yield SendDatagram(
                sender, build_datagrams(self._build_own_entry(), rows, self._interval_s, reply=True)[0]
            )

    def _on_heartbeat_update(self, update: HeartbeatUpdate, source: NodeId, now: float) -> Steps:
        member = update.member
        steps: list[Any] = []
        if update.is_newer:
            steps.append(
                Log(
                    Level.VERBOSE,
                    f"{self._me}: updated {member.node}'s heartbeat sequence to {member.heartbeat} "
                    f"based on message from {source} at node time {_to_ms(now)}",
                )
            )
        if update.old_status in (None, Status.FAILED) and member.status is not Status.FAILED:
            self._cycle.insert(member.node)
        if update.old_status is not Status.ALIVE and member.status is Status.ALIVE:
            level = Level.VERBOSE if update.old_status is Status.SUSPECT else Level.SUMMARY
            again = " again" if update.was_ever_alive else ""
            steps.append(Log(level, f"{self._me}: node {member.node} is ALIVE{again}"))
            steps.append(MemberRecovered(member.node))
        return tuple(steps)

    # --- node metadata ------------------------------------------------------------------------------

    def _may_request_metadata(self, entry: GossipEntry, now: float) -> bool:
        """Whether to ask for missing metadata: only of an incarnation known here, and once a round."""
        member = self._table.members.get(NodeId(entry.node))
        return (
            member is not None
            and entry.boot <= member.boot
            and now - member.metadata_requested_at >= self._interval_s
        )

    def _request_metadata(self, peer: NodeId, nodes: list[NodeId], now: float) -> Iterator[Any]:
        wanted, large = self._metadata.build_request(nodes)
        for node, _, _ in wanted.known:
            self._table.members[NodeId(node)].metadata_requested_at = now
        yield SendDatagram(peer, wanted)
        if large and now >= self._next_fetch_at:
            self._next_fetch_at = now + FETCH_INTERVAL_ROUNDS * self._interval_s
            self._counters["facts_fetched"] += 1
            yield FetchMetadata(peer, self._metadata.list_versions((self._me, *self._table.members)))

    # --- what goes out ------------------------------------------------------------------------------

    def _build_table_datagrams(self, *, ask: bool = False) -> list[Gossip]:
        return build_datagrams(self._build_own_entry(), self._build_entries(), self._interval_s, ask=ask)

    def _send_own_entry(self, to: NodeId, *, ask: bool) -> tuple[SendDatagram, ...]:
        return tuple(
            SendDatagram(to, part)
            for part in build_datagrams(self._build_own_entry(), (), self._interval_s, ask=ask)
        )

    def _build_own_entry(self) -> GossipEntry:
        return GossipEntry(self._me, self._boot, self._heartbeat, self._metadata.own.version)

    def _build_entries(self) -> list[GossipEntry]:
        """Entries for all nodes that were heard of and have not failed (G3)."""
        rows = [member for member in self._table if member.boot and member.status is not Status.FAILED]
        return [self._build_entry(member) for member in sorted(rows, key=_by_node)]

    def _build_entry(self, member: Member, *, suspected: bool = False) -> GossipEntry:
        version = self._metadata.version(member.node, member.boot)
        suspected = suspected or member.status is Status.SUSPECT
        return GossipEntry(member.node, member.boot, member.heartbeat, version, suspected)

    # --- what other parts may read ------------------------------------------------------------------

    def status(self, node: NodeId) -> Status:
        """The status of a node as this node judges it; its own is always ALIVE."""
        if node == self._me:
            return Status.ALIVE
        member = self._table.members.get(node)
        return Status.UNKNOWN if member is None else member.status

    def boot_of(self, node: NodeId) -> int:
        """The newest boot of another node that was heard of; 0 if there is none."""
        member = self._table.members.get(node)
        return 0 if member is None else member.boot

    @property
    def is_starting(self) -> bool:
        """Whether this node has just started, and not yet learnt which nodes the others know."""
        return not self._got_gossip and self._heartbeat < STARTING_ROUNDS

    def list_unconfigured(self) -> list[NodeId]:
        """Nodes that are in no member list and made themselves known, in order of node id."""
        return sorted(self._table.members.keys() - self._table.configured)

    def metadata(self, node: NodeId) -> NodeMetadata | None:
        """The newest metadata held about a node, this one included."""
        return self._metadata.get(node)

    def views(self, nodes: Iterable[NodeId], now: float) -> tuple[MemberView, ...]:
        """The rows of these nodes, each once; they must be configured or in the table."""
        return tuple(self._build_view(node, now) for node in dict.fromkeys(nodes))

    def _build_view(self, node: NodeId, now: float) -> MemberView:
        if node == self._me:
            age = max(0.0, now - self._last_round_at) if self._heartbeat else 0.0
            return MemberView(node, Status.ALIVE, self._boot, self._heartbeat, age, self._metadata.own)
        member = self._table.members.get(node)
        metadata = self.metadata(node)
        if member is None:
            member, metadata = self._crashed[node]
        return MemberView(
            node, member.status, Boot(member.boot), member.heartbeat, now - member.last_seen_at, metadata
        )

    def snapshot(self, now: float) -> MembershipSnapshot:
        """The whole table as it is now."""
        return MembershipSnapshot(
            members=self.views(sorted((self._me, *self._table.members)), now),
            crashed=self.views(sorted(self._crashed.keys() - self._table.members.keys()), now),
            timeout_multiplier=self._detector.timeout_multiplier,
            counters=MappingProxyType(dict(self._counters)),
        )

    def validate(self) -> None:
        """Assert I12 and what must hold between the parts."""
        self._table.validate()
        self._detector.validate()
        self._metadata.validate(self._table.members)
        assert self._me not in self._cycle, "a node gossips with others"
        assert math.isfinite(self.next_deadline()), "gossip never stops"


def _to_ms(now: float) -> int:
    return int(now * 1000)
