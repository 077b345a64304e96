"""Channels with a limited bandwidth, which order, split and assemble frames with the product's code (W19)."""

from __future__ import annotations

from collections import defaultdict

import attrs

from cluster.core.events import ChannelProgressed
from cluster.wire.codec import decode_frame
from cluster.wire.frame_queue import FrameQueue
from cluster.wire.framing import FrameDecoder
from tests.simulation.channel_network import ChannelNetwork
from tests.simulation.channels import End, Link
from tests.simulation.clock import SECOND
from tests.simulation.cluster import Cluster

INTERRUPTED = "channel ended in the middle of a large frame"


@attrs.define
class _Direction:
    """The bytes on their way to one end."""

    queue: FrameQueue = attrs.Factory(FrameQueue)
    decoder: FrameDecoder = attrs.Factory(FrameDecoder)
    is_sending: bool = False


class SlowChannels(ChannelNetwork):
    """Each direction of each channel carries `bytes_per_s`."""

    def __init__(self, cluster: Cluster, bytes_per_s: int) -> None:
        super().__init__(cluster)
        self._bytes_per_s = bytes_per_s
        self._directions: dict[End, _Direction] = defaultdict(_Direction)

    def _transmit(self, link: Link, far: End, body: bytes) -> None:
        direction = self._directions[far]
        direction.queue.push(decode_frame(body), body)
        if not direction.is_sending:
            self._send_next(link, far)

    def _send_next(self, link: Link, far: End) -> None:
        direction = self._directions[far]
        direction.is_sending = direction.queue.size > 0
        if direction.is_sending:
            data = direction.queue.pop()
            sent_at = self._cluster.now + len(data) * SECOND // self._bytes_per_s
            self._cluster.call_at(sent_at, self._on_bytes_sent, link, far, data)

    def _on_bytes_sent(self, link: Link, far: End, data: bytes) -> None:
        cluster = self._cluster
        direction = self._directions[far]
        if not link.other(far).open:
            cluster.probes[INTERRUPTED] += direction.decoder.buffered > 0
            return
        bodies = direction.decoder.feed(data)
        for body in bodies:
            super()._transmit(link, far, body)
        if not bodies and far.open:
            cluster.deliver(cluster.hosts[far.node], far.incarnation, ChannelProgressed(far.channel))
        self._send_next(link, far)
