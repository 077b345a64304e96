"""The gossip protocol of one node: which nodes are alive, and the metadata of each (G1-G6).

Composes the gossip table (what was heard), the failure detector (what silence means), the node metadata and
the gossip round (which peers get it). A round's cost is bounded: a table that fits `PUSHED_MAX` goes to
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
from cluster.core.membership.gossip_round import PeerCycle, RowWindow, datagrams
from cluster.core.membership.gossip_table import (
    BOOT_MAX,
    HEARTBEAT_MAX,
    STILL_ALIVE,
    HeartbeatUpdate,
    Row,
    Table,
)
from cluster.core.membership.node_metadata import Known, MetadataStore
from cluster.core.membership.snapshot import MembershipSnapshot, MemberView
from cluster.core.shared.timers import next_multiple
from cluster.ids import Boot, NodeId, Status
from cluster.wire.messages import FactsDelta, FactsWanted, Gossip, GossipEntry, NodeMetadata

ROUND_DATAGRAMS_MAX = 18
"""Maximum datagrams of one round and the replies until the next, however many nodes there are (G6). Replies
are at most half full: together they take less than 20 kB/s with headers at T = 1 s."""

PUSHED_MAX = 12
"""Maximum number of these for all peers of the round together; the rest is for replies."""

ASKS_MAX = 16
"""Maximum number of silent nodes asked directly at once; when more are silent, they are rotated."""

ASK_ROUNDS = 0.75
"""Rounds before the same node is asked again; less than one, so that each round asks."""

ANSWER_ROUNDS = 0.25
"""A sender gets at most one response of a kind in this fraction of a round."""

EARLY_ROUNDS = 0.5
"""Urgent changes of this node may bring the next round forward, to no less than this after the last."""

PUSHED_ROUNDS = 3
"""In a cluster so small that this many rounds reach all nodes, news spreads fast enough: no node replies
there (G1)."""

FETCH_ROUNDS = 4
"""Rounds between two requests for metadata over a channel (G5)."""

CRASHED_LISTED_S = 900.0
"""How long a crashed node that is in no member list stays in snapshots (G8)."""

CRASHED_MAX = 100

STARTING_ROUNDS = 3
"""Rounds for which a node that has just started waits for the first gossip of another (G9)."""

URGENT = frozenset({"state", "leader", "epoch", "slots", "draining"})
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
        self._interval = settings.interval_s
        self._fanout = settings.fanout
        self._share = max(1, PUSHED_MAX // self._fanout)
        self._rng = rng
        self._heartbeat = 0
        self._metadata = MetadataStore(metadata)
        self._table = Table(self._me, self._boot, configured, settings.table_max, now)
        self._detector = FailureDetector(settings, now)
        self._counters = self._table.drops
        self._cycle = PeerCycle(rng)
        self._window = RowWindow()
        self._aside = RowWindow()
        self._replies_left = ROUND_DATAGRAMS_MAX
        self._met_somebody = False
        self._got_gossip = False
        self.only_contact: NodeId | None = None
        self._round_at = now
        self._last_round_at = -math.inf
        self._judge_at = math.inf
        self._fetch_at = now
        self._crashed: dict[NodeId, tuple[Row, NodeMetadata]] = {}

    # --- what comes in ------------------------------------------------------------------------------

    def receive(
        self, sender: NodeId, boot: Boot, message: Gossip | FactsWanted | FactsDelta, now: float
    ) -> Steps:
        """Process a gossip datagram that came directly from this incarnation of `sender`."""
        if sender == self._me:
            self._counters["from_myself"] += 1
            return ()
        if self.only_contact is not None:
            return ()
        if isinstance(message, Gossip):
            return self._merge(sender, boot, message, now)
        steps = self.heard(sender, boot, now)
        if isinstance(message, FactsDelta):
            return steps + self.merge_metadata(message.facts, now)
        row = self._table.rows.get(sender)
        if row is not None and now - row.served_at >= ANSWER_ROUNDS * self._interval:
            delta = self._metadata.delta(message)
            if delta is not None:
                row.served_at = now
                return (*steps, SendDatagram(sender, delta))
        return steps

    def heard(self, node: NodeId, boot: Boot, now: float) -> Steps:
        """Note any other authentic datagram that came directly from a node: a sign of life (G2)."""
        if node == self._me:
            return ()
        update = self._table.touch(node, boot, now)
        if update is None:
            return ()
        self._met_somebody = True
        excused = self._detector.heard(now)
        if excused < now:
            self._table.excuse(excused, now)
        return () if update is STILL_ALIVE else self._report(update, node, now)

    def update_metadata(self, now: float, **changes: object) -> Steps:
        """Change this node's own metadata (G5); it spreads with the next round, or an early one if urgent."""
        before = self._metadata.own
        if self._metadata.update(changes) and any(
            getattr(before, name) != getattr(self._metadata.own, name)
            for name in URGENT.intersection(changes)
        ):
            early = max(now, self._last_round_at + EARLY_ROUNDS * self._interval)
            self._round_at = min(self._round_at, early)
        return ()

    def ask(self, node: NodeId, now: float) -> tuple[SendDatagram, ...]:
        """Ask a node for a direct response, at most once in a round."""
        row = self._table.rows.get(node)
        if row is None or now - row.asked_at < ASK_ROUNDS * self._interval:
            return ()
        row.asked_at = now
        return self._send_own_entry(node, ask=True)

    def leave(self) -> Iterator[Any]:
        """Send other nodes the last metadata of this one, which stops before its next round (W10)."""
        live = [row.node for row in self._table if row.status is not Status.FAILED]
        for peer in self._rng.sample(live, min(len(live), PUSHED_MAX)):
            yield SendDatagram(peer, FactsDelta((self._metadata.own,)))

    def merge_metadata(self, received: Iterable[NodeMetadata], now: float) -> Steps:
        """Keep the newer metadata of other nodes, from a datagram or a channel's reply (G5)."""
        del now
        for metadata in received:
            known = NodeId(metadata.node) in self._table.rows and 0 < metadata.boot <= BOOT_MAX
            if not (known and self._metadata.accept(metadata)):
                self._counters["facts_ignored"] += 1
        return ()

    def metadata_newer_than(self, known: Iterable[Known]) -> tuple[NodeMetadata, ...]:
        """Respond to a channel's `FactsRequest`: nodes that it does not list are unknown to its sender."""
        return self._metadata.newer_than(known)

    def lagged(self, seconds: float, now: float) -> None:
        """The event loop stood still: this node doubts itself, and counts that time against no other (G4)."""
        self._table.excuse(self._detector.lagged(seconds, now), now)

    # --- time ---------------------------------------------------------------------------------------

    def tick(self, now: float) -> Steps:
        """Do what is due: a gossip round, or a judgement of silent nodes."""
        self.lagged(now - self.next_deadline(), now)
        steps: list[Any] = []
        if now >= self._round_at:
            steps.extend(self._round(now))
        if now >= self._judge_at:
            steps.extend(self._judge(now))
        return tuple(steps)

    def next_deadline(self) -> float:
        """The time at which `tick` next has something to do."""
        return min(self._round_at, self._judge_at)

    def _round(self, now: float) -> Iterator[Any]:
        self._heartbeat += 1
        self._counters["rounds"] += 1
        self._last_round_at = now
        self._round_at = self._find_next_round(now)
        if self.only_contact is not None:
            self._judge_at = math.inf
            yield from self._send_own_entry(self.only_contact, ask=True)
            return
        yield from self._judge(now)
        self._forget_crashed(now)
        self._detector.end_round(now)
        ask = not self._met_somebody
        live = [row.node for row in self._table if row.status is not Status.FAILED]
        peers = self._cycle.draw(self._fanout, live)
        whole = self._datagrams(ask=ask)
        pushed = [
            SendDatagram(peer, part) for peer in peers for part in self._window.share(whole, self._share)
        ]
        self._replies_left = ROUND_DATAGRAMS_MAX - len(pushed)
        yield from pushed
        given_up = [row.node for row in self._table if row.status is Status.FAILED]
        if given_up and self._rng.random() < len(given_up) / (len(live) + 1):
            peer = self._rng.choice(given_up)
            yield from (SendDatagram(peer, part) for part in self._aside.share(self._datagrams(ask=True), 1))

    def _find_next_round(self, now: float) -> float:
        if self._aligned:
            return next_multiple(now, self._interval)
        due = self._round_at + self._interval
        return due if due > now else now + self._interval

    def _judge(self, now: float) -> Iterator[Any]:
        """Judge silent nodes by the local clock (G3), unless this node doubts itself (G4)."""
        accusing = self._detector.may_accuse()
        if accusing:
            for row in tuple(self._table):
                yield from self._sentence(row, now)
        yield from self._ask_the_silent(now)
        self._judge_at = math.inf
        if accusing:
            changes = (self._detector.next_change(row.status, row.since) for row in self._table)
            self._judge_at = min(changes, default=math.inf)
        if self._judge_at >= self._round_at:
            self._judge_at = math.inf  # the round judges anyway

    def _ask_the_silent(self, now: float) -> Iterator[Any]:
        """Ask the nodes that are about to be declared failed, the longest unasked first (G3)."""
        silent = [
            row
            for row in self._table
            if self._detector.to_be_asked(row.status, now - row.since)
            and now - row.asked_at >= ASK_ROUNDS * self._interval
        ]
        for row in sorted(silent, key=lambda row: row.asked_at)[:ASKS_MAX]:
            row.asked_at = now
            accusation = self._row_entry(row, suspected=True)
            asked = datagrams(self._own_entry(), (accusation,), self._interval, ask=True)
            yield from (SendDatagram(row.node, part) for part in asked)

    def _sentence(self, row: Row, now: float) -> Iterator[Any]:
        verdict = self._detector.judge(row.status, row.since, now)
        if verdict is not row.status:
            row.status = verdict
            if verdict is Status.FAILED:
                row.signs = 0
                metadata = self.metadata(row.node)
                left = metadata is not None and metadata.boot == row.boot and metadata.draining
                yield Log(Level.SUMMARY, f"{self._me}: no heartbeat from server {row.node} - SERVER FAILED")
                if left:
                    yield Log(Level.SUMMARY, f"{self._me}: node {row.node} was stopped and has left")
                yield MemberFailed(row.node)
            else:
                yield Log(Level.VERBOSE, f"{self._me}: node {row.node} is suspected: asking it")
        elif self._detector.to_be_removed(now - row.since) and row.node not in self._table.configured:
            self._keep_if_crashed(row)
            self._table.remove(row)
            self._metadata.forget(row.node)

    def _keep_if_crashed(self, row: Row) -> None:
        """Keep listing a node that failed without having been stopped, after its row is removed (G8)."""
        self._crashed.pop(row.node, None)
        metadata = self.metadata(row.node)
        if metadata is not None and not (metadata.boot == row.boot and metadata.draining):
            self._crashed[row.node] = (row, metadata)

    def _forget_crashed(self, now: float) -> None:
        while self._crashed:
            row, _metadata = next(iter(self._crashed.values()))
            if len(self._crashed) <= CRASHED_MAX and now - row.since < CRASHED_LISTED_S:
                break
            del self._crashed[row.node]

    # --- merging ------------------------------------------------------------------------------------

    def _merge(self, sender: NodeId, boot: Boot, message: Gossip, now: float) -> Steps:
        entries = message.entries
        if not entries or entries[0].node != sender or entries[0].boot != boot:
            self._counters["not_own_entry_first"] += 1
            return self.heard(sender, boot, now)
        table = self._table
        metadata = self._metadata
        detector = self._detector
        table.met(boot)
        self._got_gossip = True
        rows = " ".join([f"{e.node}={e.heartbeat}" for e in entries])
        text = f"{self._me}: received gossip from {sender}: {rows} at node time {_ms(now)}"
        steps: list[Any] = [Log(Level.VERBOSE, text)]
        accused = False
        lacking = []
        for position, entry in enumerate(entries):
            node = NodeId(entry.node)
            if node == self._me:
                accused = accused or self._rise_above(entry)
                continue
            if not table.knows(node, entry.boot, entry.heartbeat):
                update = table.merge(node, (entry.boot, entry.heartbeat), now, detector)
                if update is not None:
                    steps += self._report(update, sender, now)
            if position == 0:
                steps += self.heard(sender, boot, now)
            if metadata.lacks(node, entry.boot, entry.version) and self._wants_metadata(entry, now):
                lacking.append(node)
        if accused or message.ask:
            steps += self._answer(sender, accused, now)
        elif not message.reply and len(table.rows) > PUSHED_ROUNDS * self._fanout:
            steps += self._reply(sender, boot, entries)
        if lacking:
            steps += self._ask_for_metadata(sender, lacking, now)
        return tuple(steps)

    def _rise_above(self, entry: GossipEntry) -> bool:
        """Raise this node's heartbeat to the one reported of it; return whether it is suspected (G4)."""
        if entry.boot > self._boot:
            self._counters["own_boot_surpassed"] += 1
        if entry.boot == self._boot and self._heartbeat < entry.heartbeat < HEARTBEAT_MAX:
            self._heartbeat = entry.heartbeat
        return entry.suspected and entry.boot <= self._boot

    def _answer(self, sender: NodeId, accused: bool, now: float) -> Iterator[Any]:
        row = self._table.rows.get(sender)
        if row is None:
            return
        if now - row.answered_at < ANSWER_ROUNDS * self._interval:
            self._counters["answers_withheld"] += 1
            return
        row.answered_at = now
        if accused:
            self._heartbeat += 1
            self._counters["refutations"] += 1
            yield from self._send_own_entry(sender, ask=False)
        else:
            yield from (
                SendDatagram(sender, part) for part in self._aside.share(self._datagrams(), self._share)
            )

    def _reply(self, sender: NodeId, boot: Boot, entries: Iterable[GossipEntry]) -> Iterator[Any]:
        """Send the sender the rows that are newer here, so that news travels both ways in each round (G1)."""
        row = self._table.rows.get(sender)
        if row is None or row.boot != boot or self._replies_left <= 0:
            return
        rows = [self._row_entry(row) for row in self._table.newer_than(entries)]
        if rows:
            self._replies_left -= 1
            yield SendDatagram(sender, datagrams(self._own_entry(), rows, self._interval, reply=True)[0])

    def _report(self, update: HeartbeatUpdate, source: NodeId, now: float) -> Steps:
        row = update.row
        steps: list[Any] = []
        if update.spread:
            steps.append(
                Log(
                    Level.VERBOSE,
                    f"{self._me}: updated {row.node}'s heartbeat sequence to {row.heartbeat} "
                    f"based on message from {source} at node time {_ms(now)}",
                )
            )
        if update.was in (None, Status.FAILED) and row.status is not Status.FAILED:
            self._cycle.insert(row.node)
        if update.was is not Status.ALIVE and row.status is Status.ALIVE:
            level = Level.VERBOSE if update.was is Status.SUSPECT else Level.SUMMARY
            again = " again" if update.lived else ""
            steps.append(Log(level, f"{self._me}: node {row.node} is ALIVE{again}"))
            steps.append(MemberRecovered(row.node))
        return tuple(steps)

    # --- node metadata ------------------------------------------------------------------------------

    def _wants_metadata(self, entry: GossipEntry, now: float) -> bool:
        """Whether to ask for missing metadata: only of an incarnation known here, and once a round."""
        row = self._table.rows.get(NodeId(entry.node))
        return row is not None and entry.boot <= row.boot and now - row.wanted_at >= self._interval

    def _ask_for_metadata(self, peer: NodeId, nodes: list[NodeId], now: float) -> Iterator[Any]:
        wanted, large = self._metadata.wanted(nodes)
        for node, _, _ in wanted.known:
            self._table.rows[NodeId(node)].wanted_at = now
        yield SendDatagram(peer, wanted)
        if large and now >= self._fetch_at:
            self._fetch_at = now + FETCH_ROUNDS * self._interval
            self._counters["facts_fetched"] += 1
            yield FetchMetadata(peer, self._metadata.known((self._me, *self._table.rows)))

    # --- what goes out ------------------------------------------------------------------------------

    def _datagrams(self, *, ask: bool = False) -> list[Gossip]:
        return datagrams(self._own_entry(), self._entries(), self._interval, ask=ask)

    def _send_own_entry(self, to: NodeId, *, ask: bool) -> tuple[SendDatagram, ...]:
        return tuple(
            SendDatagram(to, part) for part in datagrams(self._own_entry(), (), self._interval, ask=ask)
        )

    def _own_entry(self) -> GossipEntry:
        return GossipEntry(self._me, self._boot, self._heartbeat, self._metadata.own.version)

    def _entries(self) -> list[GossipEntry]:
        """Entries for all nodes that were heard of and have not failed (G3)."""
        rows = [row for row in self._table if row.boot and row.status is not Status.FAILED]
        return [self._row_entry(row) for row in sorted(rows, key=_by_node)]

    def _row_entry(self, row: Row, *, suspected: bool = False) -> GossipEntry:
        version = self._metadata.version(row.node, row.boot)
        suspected = suspected or row.status is Status.SUSPECT
        return GossipEntry(row.node, row.boot, row.heartbeat, version, suspected)

    # --- what other parts may read ------------------------------------------------------------------

    def status(self, node: NodeId) -> Status:
        """The status of a node as this node judges it; its own is always ALIVE."""
        if node == self._me:
            return Status.ALIVE
        row = self._table.rows.get(node)
        return Status.UNKNOWN if row is None else row.status

    def boot_of(self, node: NodeId) -> int:
        """The newest boot of another node that was heard of; 0 if there is none."""
        row = self._table.rows.get(node)
        return 0 if row is None else row.boot

    @property
    def is_starting(self) -> bool:
        """Whether this node has just started, and not yet learnt which nodes the others know."""
        return not self._got_gossip and self._heartbeat < STARTING_ROUNDS

    def strangers(self) -> list[NodeId]:
        """Nodes that are in no member list and made themselves known, in order of node id."""
        return sorted(self._table.rows.keys() - self._table.configured)

    def metadata(self, node: NodeId) -> NodeMetadata | None:
        """The newest metadata held about a node, this one included."""
        return self._metadata.get(node)

    def views(self, nodes: Iterable[NodeId], now: float) -> tuple[MemberView, ...]:
        """The rows of these nodes, each once; they must be configured or in the table."""
        return tuple(self._view(node, now) for node in dict.fromkeys(nodes))

    def _view(self, node: NodeId, now: float) -> MemberView:
        if node == self._me:
            age = max(0.0, now - self._last_round_at) if self._heartbeat else 0.0
            return MemberView(node, Status.ALIVE, self._boot, self._heartbeat, age, self._metadata.own)
        row = self._table.rows.get(node)
        metadata = self.metadata(node)
        if row is None:
            row, metadata = self._crashed[node]
        return MemberView(node, row.status, Boot(row.boot), row.heartbeat, now - row.since, metadata)

    def snapshot(self, now: float) -> MembershipSnapshot:
        """The whole table as it is now."""
        return MembershipSnapshot(
            members=self.views(sorted((self._me, *self._table.rows)), now),
            crashed=self.views(sorted(self._crashed.keys() - self._table.rows.keys()), now),
            stretch=self._detector.stretch,
            counters=MappingProxyType(dict(self._counters)),
        )

    def validate(self) -> None:
        """Assert I12 and what must hold between the parts."""
        self._table.validate()
        self._detector.validate()
        self._metadata.validate(self._table.rows)
        assert self._me not in self._cycle, "a node gossips with others"
        assert math.isfinite(self.next_deadline()), "gossip never stops"


def _ms(now: float) -> int:
    return int(now * 1000)
