"""Reports to gateways which distinct sets of JDKs and libraries the workers have (W15)."""

from __future__ import annotations

from cluster.core.effects import Outbox
from cluster.core.jobs.leader.job_table import JobTable
from cluster.core.jobs.leader.timer_keys import TimerKey
from cluster.core.jobs.leader.worker_table import NodeConnection, WorkerTable
from cluster.core.shared.timers import Timers
from cluster.ids import Epoch, Role
from cluster.limits import OFFERS_MAX
from cluster.wire.features import RUNTIMES
from cluster.wire.messages import Offers

OFFERS_S = 0.1
"""Seconds from a change until gateways are notified, together with all changes that follow meanwhile."""

_TIMER: TimerKey = ("offers", "", 0)


class OfferAnnouncer:
    """The offers last reported to gateways.

    Nothing is sent while workers have still to report, nor before one of them can run programs or has said
    what it has: a gateway refuses what is not offered.
    """

    def __init__(
        self, epoch: Epoch, workers: WorkerTable, job_table: JobTable, timers: Timers[TimerKey], out: Outbox
    ) -> None:
        self._epoch = epoch
        self._workers = workers
        self._job_table = job_table
        self._timers = timers
        self._out = out
        self._announced_version = 0

    def on_gateway_connected(self, gateway: NodeConnection) -> None:
        """Notify a gateway that has just connected, if the workers have reported."""
        if self._workers.offers_version and not self._job_table.collecting:
            self._send(gateway, self._build_frame())

    def schedule_if_changed(self, now: float) -> None:
        """Schedule notifying all gateways if something has changed; called after every event."""
        if (
            self._workers.offers_version != self._announced_version
            and not self._job_table.collecting
            and _TIMER not in self._timers
        ):
            self._timers.set(_TIMER, now + OFFERS_S)

    def announce(self) -> None:
        """Notify every gateway."""
        self._announced_version = self._workers.offers_version
        frame = self._build_frame()
        for connection in self._workers.list_connections():
            if connection.role is Role.GATEWAY:
                self._send(connection, frame)

    def _build_frame(self) -> Offers:
        """Make the message; so many distinct offers that they don't fit are reported as unknown."""
        offers = self._workers.list_distinct_offers()
        return Offers(self._epoch, offers if len(offers) <= OFFERS_MAX else ())

    def _send(self, gateway: NodeConnection, frame: Offers) -> None:
        if RUNTIMES in gateway.features:
            self._out.send(gateway.channel, frame)
