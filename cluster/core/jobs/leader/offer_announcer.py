"""Tells gateways the workers' offers: the distinct sets of JDKs and libraries that they have (W15)."""

from __future__ import annotations

from cluster.core.jobs.leader.context import LeaderContext
from cluster.core.jobs.leader.timer_keys import AnnounceOffers
from cluster.core.jobs.leader.worker import NodeConnection
from cluster.ids import Role
from cluster.limits import OFFERS_MAX
from cluster.wire.messages import Offers

OFFERS_S = 0.1
"""Seconds from a change until gateways are notified, together with all changes that follow meanwhile."""


class OfferAnnouncer:
    """Sends the offers to new gateways, and to all gateways after a change.

    A gateway refuses the jobs that no offer meets. Therefore nothing is sent while a new leader awaits
    HELLOs, nor before some worker has slots or an offer.
    """

    def __init__(self, context: LeaderContext) -> None:
        self._epoch = context.epoch
        self._workers = context.workers
        self._timers = context.timers
        self._outbox = context.outbox
        self._announced_version = 0

    def on_gateway_connected(self, gateway: NodeConnection) -> None:
        """Send the offers to a new gateway, if they are known."""
        if self._workers.offers_version and not self._workers.awaits_hellos:
            self._outbox.send(gateway.channel, self._build_frame())

    def schedule_if_changed(self, now: float) -> None:
        """Schedule an announcement if the offers have changed; called after every event."""
        has_changed = self._workers.offers_version != self._announced_version
        if has_changed and not self._workers.awaits_hellos and AnnounceOffers() not in self._timers:
            self._timers.set(AnnounceOffers(), now + OFFERS_S)

    def announce(self) -> None:
        """Send the offers to every gateway."""
        self._announced_version = self._workers.offers_version
        frame = self._build_frame()
        for connection in self._workers.list_connections():
            if connection.role is Role.GATEWAY:
                self._outbox.send(connection.channel, frame)

    def _build_frame(self) -> Offers:
        """Return the message. More offers than fit are sent as none, which gateways read as unknown."""
        offers = self._workers.list_distinct_offers()
        return Offers(self._epoch, offers if len(offers) <= OFFERS_MAX else ())
