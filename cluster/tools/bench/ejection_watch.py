"""Observes a cluster's ejections, elections and warnings during a measurement."""

from __future__ import annotations

import contextlib
import re
import threading
import time
from collections import Counter
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor

from cluster import client
from cluster.core.health.model import SLOW_CAUSES
from cluster.errors import RemoteProtocolError, Unavailable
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

    @contextlib.contextmanager
    def observe(self) -> Iterator[None]:
        """Read the status periodically during the block."""
        stopping = threading.Event()
        with ThreadPoolExecutor(1) as thread:
            polling = thread.submit(self._poll, stopping)
            try:
                yield
            finally:
                stopping.set()
        polling.result()

    def _poll(self, stopping: threading.Event) -> None:
        while not stopping.wait(POLL_S):
            try:
                view = client.look(self._gateway)
            except (Unavailable, RemoteProtocolError):
                self.missed += 1
                continue
            self.record(view)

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
