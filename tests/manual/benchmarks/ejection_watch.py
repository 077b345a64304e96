"""Observes a cluster's ejections, elections and warnings during a measurement."""

from __future__ import annotations

import contextlib
import re
import time
from collections import Counter

from cluster import client
from cluster.core.health.model import SLOW_CAUSES
from cluster.errors import RemoteProtocolError, Unavailable
from cluster.tools.load_driver import Clients
from cluster.wire.health import Cause

POLL_S = 0.5
"""Much less than the shortest ejection lasts."""


class EjectionWatch:
    """The ejections, epochs and warnings that a gateway's status has shown.

    Attributes:
        ejected: for each node, when it was first shown as ejected; monotonic seconds.
        warnings: how often each warning or slow link or disk was shown, without its numbers.
        readings: how often the status was read; `missed`: how often the gateway did not respond.
    """

    def __init__(self, gateway: str) -> None:
        self.ejected: dict[int, float] = {}
        self.epochs: set[int] = set()
        self.warnings = Counter[str]()
        self.readings = 0
        self.missed = 0
        self._gateway = gateway

    def observe(self) -> contextlib.AbstractContextManager[object]:
        """Read the status periodically during the block."""
        return Clients(1, self._poll, POLL_S).running()

    def _poll(self, _client: int, _turn: int) -> None:
        try:
            self.record(client.look(self._gateway))
        except (Unavailable, RemoteProtocolError):
            self.missed += 1

    def record(self, view: client.ClusterView) -> None:
        """Add one reading of the status."""
        self.readings += 1
        self.epochs.add(view.epoch)
        for node in view.nodes:
            causes = {fault.cause for fault in node.faults}
            if Cause.EJECTED in causes:
                self.ejected.setdefault(node.id, time.monotonic())
            self.warnings.update(causes & SLOW_CAUSES)
            for warning in node.warnings:
                self.warnings[re.sub(r"[0-9]+", "N", warning)] += 1
