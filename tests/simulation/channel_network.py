"""Simulates channels: dialling, frames in order, stalls while cut off, timeouts when that lasts, resets."""

from __future__ import annotations

from typing import TYPE_CHECKING

from cluster.core import effects as fx
from cluster.core import events as ev
from cluster.ids import NodeId
from cluster.net.tls.connection import KEEPALIVE_IDLE_S, KEEPALIVE_INTERVAL_S
from cluster.wire.codec import decode_frame, encode_frame
from tests.simulation.channels import FRAMES_MAX, End, Link, Links
from tests.simulation.clock import MS, SECOND
from tests.simulation.dialling import Dialling
from tests.simulation.host import Host, Incarnation
from tests.simulation.releases import strip_new_fields

if TYPE_CHECKING:
    from tests.simulation.cluster import Cluster

RETRANSMIT_NS = 200 * MS

CONNECT_S = 2
HANDSHAKE_S = 5
"""Time limits as in `net/tls`: to connect, and for a process that stands still to answer after that."""

SYN_NS = 100 * MS
"""Interval at which an attempt to connect checks whether the way is free."""

SYN_RETRY_NS = SECOND
"""Time until Linux repeats the first segment of a connection."""


class ChannelNetwork:
    """All channels of a cluster; an end whose process is gone takes nothing."""

    def __init__(self, cluster: Cluster) -> None:
        self._cluster = cluster
        self.connections = Links()
        self._connection_count = 0
        self._old = frozenset(cluster.schedule.old_nodes)
        self._dialling: dict[Incarnation, Dialling] = {}

    def dial(self, host: Host, incarnation: Incarnation, to: NodeId) -> None:
        """Keep one channel to this node open, until `stop_dialling`."""
        self._dialling[incarnation] = dialling = Dialling(host, incarnation, to)
        self._try_to_connect(dialling, self._cluster.now)

    def _try_to_connect(self, dialling: Dialling, since: int) -> None:
        """Try to connect: a silent host has a while to answer; a host whose node is down refuses at once."""
        host = dialling.host
        incarnation = dialling.incarnation
        to = dialling.to
        if (
            incarnation.is_over()
            or self._dialling.get(incarnation) is not dialling
            or self.connections.has_dialled(host.id, to, incarnation)
        ):
            return
        now = self._cluster.now
        target = self._cluster.hosts[to]
        listener_incarnation = target.incarnation
        is_up = target.powered and self._cluster.network.is_up(host.id, to)
        if is_up and listener_incarnation is not None and now >= listener_incarnation.stalled_until:
            self._connect(dialling, target, listener_incarnation)
            return
        timeout_s = CONNECT_S if not is_up else HANDSHAKE_S if listener_incarnation is not None else 0
        if now - since < timeout_s * SECOND:
            self._cluster.call_at(now + SYN_NS, self._try_to_connect, dialling, since)
            return
        self._cluster.probes["dialling failed"] += 1
        self._cluster.deliver(
            host, incarnation, ev.DialFailed(to, "it timed out" if timeout_s else "refused")
        )
        self._retry_later(dialling)

    def _retry_later(self, dialling: Dialling) -> None:
        moment = self._cluster.now + dialling.wait_ns()
        self._cluster.call_at(moment, self._try_to_connect, dialling, moment)

    def _connect(self, dialling: Dialling, target: Host, listener_incarnation: Incarnation) -> None:
        host = dialling.host
        incarnation = dialling.incarnation
        to = dialling.to
        stream = self._cluster.chance.stream
        self._connection_count += 1
        link = self.connections.add(
            (host.id, incarnation, stream("frame", host.id, to, self._connection_count)),
            (to, listener_incarnation, stream("frame", to, host.id, self._connection_count)),
        )
        dialler, listener = link.ends
        opened = ev.ChannelOpened(listener.channel, host.id, host.role, dialled=False)
        self._cluster.deliver(target, listener_incarnation, opened)
        opened = ev.ChannelOpened(dialler.channel, to, target.role, dialled=True)
        self._cluster.deliver(host, incarnation, opened)

    def check_link(self, host: Host, incarnation: Incarnation, to: NodeId, since: int) -> None:
        """Try one handshake for a while: the peer sees a channel that closes without a frame (L9)."""
        cluster = self._cluster
        target = cluster.hosts[to]
        listener_incarnation = target.incarnation
        if (
            listener_incarnation is not None
            and cluster.network.is_up(host.id, to)
            and cluster.now >= listener_incarnation.stalled_until
        ):
            channel = self.connections.next_number()
            cluster.deliver(
                target, listener_incarnation, ev.ChannelOpened(channel, host.id, host.role, dialled=False)
            )
            cluster.deliver(target, listener_incarnation, ev.ChannelClosed(channel, "closed by the peer"))
            cluster.deliver(host, incarnation, ev.PeerReached(to))
        elif listener_incarnation is not None and cluster.now + SYN_RETRY_NS - since < CONNECT_S * SECOND:
            cluster.call_at(cluster.now + SYN_RETRY_NS, self.check_link, host, incarnation, to, since)

    def send(self, host: Host, incarnation: Incarnation, effect: fx.SendFrame) -> None:
        """Send a frame to the other end."""
        link = self.connections.find(host.id, effect.channel)
        self._cluster.checks.check_frame(host, incarnation, effect, link)
        if link is None or not link.end_of(host.id).open:
            return
        far = link.other(link.end_of(host.id))
        body = encode_frame(strip_new_fields(effect.frame) if host.id in self._old else effect.frame)
        self._cluster.add_to_trace(body, host.id, far.node)
        self._transmit(link, far, body)

    def _transmit(self, link: Link, far: End, body: bytes) -> None:
        delay = self._cluster.network.frame_delay((link.other(far).node, far.node), far.stream)
        far.last_at = max(far.last_at, self._cluster.now + delay)
        self._cluster.call_at(far.last_at, self._on_frame_arrived, link, far, body)

    def _gets_through(self, sender: End, other: End) -> bool:
        """Whether bytes of one side reach the host of the other now."""
        cluster = self._cluster
        return cluster.network.passes_bytes((sender.node, other.node)) and cluster.hosts[other.node].powered

    def _has_timed_out(self, since: int) -> bool:
        """Whether a kernel that has heard nothing since then gives up."""
        return self._cluster.now - since > self._cluster.schedule.knobs.stuck_s * SECOND

    def _on_frame_arrived(self, link: Link, far: End, body: bytes) -> None:
        near = link.other(far)
        if not far.open and not near.open:
            return
        if far.stalled or not self._gets_through(near, far):
            if not far.stalled:
                far.stalled_since = self._cluster.now
                self._cluster.call_at(self._cluster.now + RETRANSMIT_NS, self._retransmit, link, far)
            far.stalled.append(body)
            if len(far.stalled) > FRAMES_MAX:
                self.close(link, near, "too much waits on it")
            return
        self._deliver_frame(link, far, body)

    def _deliver_frame(self, link: Link, far: End, body: bytes) -> None:
        host = self._cluster.hosts[far.node]
        if far.open and not far.incarnation.is_over():
            frame = decode_frame(body)
            if far.node in self._old:
                frame = strip_new_fields(frame)
            self._cluster.deliver(host, far.incarnation, ev.FrameArrived(far.channel, frame))
            if far is link.ends[0] and far.incarnation in self._dialling:
                self._dialling[far.incarnation].failures = 0
        near = link.other(far)
        if near.open and not near.awaits_ack:
            self._acknowledge(link, near, self._cluster.now)

    def _acknowledge(self, link: Link, near: End, since: int) -> None:
        """Tell a sender that its bytes arrived, or that the other end is gone; it repeats them until then."""
        far = link.other(near)
        near.awaits_ack = False
        if not near.open:
            return
        if self._gets_through(far, near):
            if not far.open or far.incarnation.is_over():
                self._close_end(link, near, "reset by the peer", notify=True)
        elif self._has_timed_out(since):
            self._time_out(link, near)
        else:
            near.awaits_ack = True
            self._cluster.call_at(self._cluster.now + RETRANSMIT_NS, self._acknowledge, link, near, since)

    def _retransmit(self, link: Link, far: End) -> None:
        near = link.other(far)
        if not near.open and not far.open:
            return
        if not self._gets_through(near, far):
            if self._has_timed_out(far.stalled_since):
                self._time_out(link, near)
            else:
                self._cluster.call_at(self._cluster.now + RETRANSMIT_NS, self._retransmit, link, far)
            return
        self._cluster.probes["stalled channel went on"] += 1
        while far.stalled:
            self._deliver_frame(link, far, far.stalled.popleft())

    def _time_out(self, link: Link, near: End) -> None:
        """Time out the side that wrote; the other learns of it only when it writes or its kernel probes."""
        far = link.other(near)
        self._cluster.probes["stuck channel broke"] += 1
        far.stalled.clear()
        if near.open:
            self._close_end(link, near, "timed out", notify=True)
        self._leave_half_open(link, far)

    def close(self, link: Link, end: End, reason: str, *, notify_self: bool = True) -> None:
        """One side closes; the other hears of it if bytes get through before the kernel gives up."""
        far = link.other(end)
        if end.open:
            self._close_end(link, end, reason, notify=notify_self)
        if far.open:
            now = self._cluster.now
            self._cluster.call_at(now + MS, self._deliver_close, link, far, now)

    def _deliver_close(self, link: Link, far: End, since: int) -> None:
        if not far.open:
            return
        if self._gets_through(link.other(far), far):
            self._close_end(link, far, "closed by the peer", notify=True)
        elif self._has_timed_out(since):
            self._leave_half_open(link, far)
        else:
            self._cluster.call_at(self._cluster.now + RETRANSMIT_NS, self._deliver_close, link, far, since)

    def reset(self, link: Link, reason: str) -> None:
        """Reset a channel on the way; a side that nothing gets through to learns of it when it writes."""
        reached_ends = [end for end in link.ends if self._gets_through(link.other(end), end)]
        for end in reached_ends:
            if end.open:
                self._close_end(link, end, reason, notify=True)
        if len(reached_ends) == 1:
            self._leave_half_open(link, link.other(reached_ends[0]))

    def _leave_half_open(self, link: Link, end: End) -> None:
        """Leave one side half open: its kernel probes the other end when it has heard nothing for a while."""
        if end.open:
            self._cluster.probes["channel left half open"] += 1
            keepalive_at = self._cluster.now + KEEPALIVE_IDLE_S * SECOND
            self._cluster.call_at(keepalive_at, self._send_keepalive, link, end, keepalive_at)

    def _send_keepalive(self, link: Link, end: End, since: int) -> None:
        """Send a TCP keepalive probe: a host that no longer has the connection answers with a reset."""
        far = link.other(end)
        if not end.open:
            return
        if self._gets_through(end, far) and self._gets_through(far, end):
            self._cluster.probes["half open channel found out"] += 1
            self._close_end(link, end, "reset by the peer", notify=True)
        elif self._has_timed_out(since):
            self._close_end(link, end, "timed out", notify=True)
        else:
            self._cluster.call_at(
                self._cluster.now + KEEPALIVE_INTERVAL_S * SECOND, self._send_keepalive, link, end, since
            )

    def _close_end(self, link: Link, end: End, reason: str, *, notify: bool) -> None:
        self.connections.drop(end)
        host = self._cluster.hosts[end.node]
        if end.incarnation.is_over():
            return
        if notify:
            self._cluster.call_at(
                self._cluster.now,
                self._cluster.deliver,
                host,
                end.incarnation,
                ev.ChannelClosed(end.channel, reason),
            )
        dialling = self._dialling.get(end.incarnation)
        if dialling is not None and end is link.ends[0] and dialling.to == link.ends[1].node:
            self._retry_later(dialling)

    def stop_dialling(self, host: Host, incarnation: Incarnation, reason: str) -> None:
        """Stop dialling, and close what was dialled."""
        self._dialling.pop(incarnation, None)
        for link in self.connections.list_of_node(host.id):
            if link.ends[0].incarnation is incarnation:
                self.close(link, link.ends[0], reason)

    def close_channel(self, host: Host, channel: int, reason: str) -> None:
        """Close the channel that has this number at this node."""
        link = self.connections.find(host.id, channel)
        if link is not None:
            self.close(link, link.end_of(host.id), reason)

    def on_node_died(self, host: Host, incarnation: Incarnation, *, power: bool) -> None:
        """End a dead process's channels: the other ends get a reset, or nothing if its host died too."""
        self._dialling.pop(incarnation, None)
        for link in self.connections.list_of_node(host.id):
            end = link.end_of(host.id)
            if end.incarnation is not incarnation:
                continue
            if power:
                self.connections.drop(end)
                self._leave_half_open(link, link.other(end))
            else:
                self.close(link, end, "reset by the peer", notify_self=False)
