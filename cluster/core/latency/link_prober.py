"""Measures a node's links: a leader's by its heartbeats, any other node's by probes (G10)."""

from __future__ import annotations

import math

import attrs

from cluster.config import TimingSettings
from cluster.core.consensus.consensus import Consensus
from cluster.core.effects import SendDatagram, Steps
from cluster.core.latency.link_meter import LinkMeter
from cluster.ids import NO_EPOCH, NodeId, State
from cluster.wire.messages import HeartbeatAck, Probe, ProbeReply

WINDOW_TIMEOUTS = 4
"""Follower timeouts for which all replies must be late, until the round trip counts as long."""

ROUTINE_HEARTBEATS = 10
"""Heartbeat periods between two probes while the links are good."""

PROBES_KEPT = 256


@attrs.frozen
class LinkFigures:
    """A link, or the worst of those that a node needs; `round_trip_s` is None if it is unknown."""

    round_trip_s: float | None
    loss: float


@attrs.frozen
class LinkSnapshot:
    """The link to one peer, for metrics."""

    peer: NodeId
    round_trip_s: float | None
    missed: int


class LinkProber:
    """Has a meter for each peer that replies to this node.

    Its requests are the probes of N5. Their nonces are negative, so that no reply counts for that rule.

    Args:
        doubtful_s: a longer round trip is measured more often.
    """

    def __init__(self, timing: TimingSettings, me: NodeId, consensus: Consensus, doubtful_s: float) -> None:
        self._timing = timing
        self._me = me
        self._consensus = consensus
        self._doubtful_s = doubtful_s
        self._meters: dict[NodeId, LinkMeter] = {}
        self._probes = 0
        self._sent_at: dict[int, float] = {}
        self._probed_at = -math.inf
        self._lag_s = 0.0
        self._lag_ended_at = -math.inf
        self._last_leader: NodeId | None = None

    def tick(self, now: float) -> Steps:
        """Probe, if that is due. Gossip and elections cause ticks often enough, so this needs no deadline."""
        consensus = self._consensus
        if consensus.follower.leader is not None:
            self._last_leader = consensus.follower.leader
        waited_periods = (now - self._probed_at) / self._timing.heartbeat_s
        if consensus.leadership.leading or consensus.rejoin.lacks_vote or waited_periods < 1:
            return ()
        if waited_periods < ROUTINE_HEARTBEATS and not self._is_in_doubt(now):
            return ()
        self._probed_at = now
        self._probes += 1
        self._sent_at[self._probes] = now
        self._sent_at.pop(self._probes - PROBES_KEPT, None)
        probe = Probe(-self._probes, consensus.voter_set.hash)
        return tuple(SendDatagram(peer, probe) for peer in self._list_targets())

    def _list_targets(self) -> tuple[NodeId, ...]:
        voter_set = self._consensus.voter_set
        if voter_set.is_peer(self._me):
            return voter_set.others(self._me)
        if self._last_leader is not None and voter_set.is_peer(self._last_leader):
            return (self._last_leader,)
        return ()

    def _list_live_meters(self, now: float) -> list[LinkMeter]:
        meters = [self._meters[peer] for peer in self._list_targets() if peer in self._meters]
        return [meter for meter in meters if not meter.is_silent(now)]

    def _is_in_doubt(self, now: float) -> bool:
        meters = self._list_live_meters(now)
        if meters and self._consensus.state is State.LOOKING:
            return True
        if not all(meter.has_replied_since(self._probed_at) for meter in meters):
            return True
        return any(meter.last_round_trip_s >= self._doubtful_s or meter.has_recent_gap() for meter in meters)

    def on_loop_lag(self, seconds: float, now: float) -> None:
        """Note a time in which this node could not read replies."""
        self._lag_s = seconds
        self._lag_ended_at = now

    def on_reply(self, sender: NodeId, reply: HeartbeatAck | ProbeReply, now: float) -> None:
        """Time a peer's reply, also one that comes too late for the lease."""
        if isinstance(reply, HeartbeatAck):
            series = reply.epoch
            number = reply.seq
            sent_at = self._consensus.leadership.find_sending_time(reply)
        else:
            series = NO_EPOCH
            number = -reply.nonce
            sent_at = self._sent_at.get(number)
        if sent_at is None or not self._consensus.voter_set.is_peer(sender):
            return
        if sender not in self._meters:
            self._meters[sender] = LinkMeter(WINDOW_TIMEOUTS * self._timing.follower_timeout_s)
        self._meters[sender].on_reply(
            series, number, now - sent_at - self._measure_unread_s(sent_at, now), now
        )

    def _measure_unread_s(self, sent_at: float, now: float) -> float:
        """Return for how long a reply may have waited in this node's socket."""
        has_just_lagged = now - self._lag_ended_at < self._lag_s
        return max(0.0, min(self._lag_s, self._lag_ended_at - sent_at)) if has_just_lagged else 0.0

    def measure(self, now: float) -> LinkFigures:
        """Return a peer's figures for its best majority, and another node's for its leader.

        So one slow peer raises only its own figures.
        """
        voter_set = self._consensus.voter_set
        needed = voter_set.quorum - 1 if self._me in voter_set else 1
        meters = self._list_live_meters(now)
        if not 0 < needed <= len(meters):
            return LinkFigures(None, 0.0)
        round_trips = sorted([meter.measure_round_trip_s(self._doubtful_s) for meter in meters])
        losses = sorted([meter.measure_loss() for meter in meters])
        round_trip_s = round_trips[needed - 1]
        return LinkFigures(round_trip_s if round_trip_s < math.inf else None, losses[needed - 1])

    def list_last_round_trips(self) -> list[tuple[NodeId, float]]:
        """Return each peer with the round trip of its newest reply."""
        return [(peer, self._meters[peer].last_round_trip_s) for peer in sorted(self._meters)]

    def snapshot(self, now: float) -> tuple[LinkSnapshot, ...]:
        """The links that this node measures at present."""
        links = []
        for peer in self._list_targets():
            if (meter := self._meters.get(peer)) is not None:
                round_trip_s = None if meter.is_silent(now) else meter.measure_round_trip_s(math.inf)
                links.append(LinkSnapshot(peer, round_trip_s, meter.missed))
        return tuple(links)
