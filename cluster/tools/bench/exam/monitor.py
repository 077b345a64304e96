"""Watches the gateway's metrics and this process while a scene plays."""

from __future__ import annotations

import asyncio
import contextlib
import re
import time

from cluster.tools.bench.exam.browser import NETWORK_ERRORS, Browser

SAMPLE_S = 0.5


class Monitor:
    """The samples of one scene. There are none of the gateway if a proxy hides `/metrics`.

    Attributes:
        gateway_lags_s, own_lags_s: the delays of timers in the two event loops.
        epochs: those that the gateway has followed; 0 while it had no leader.
    """

    def __init__(self, browser: Browser) -> None:
        self.gateway_lags_s: list[float] = []
        self.own_lags_s: list[float] = []
        self.epochs: set[float] = set()
        self._browser = browser

    @property
    def has_lost_leader(self) -> bool:
        return len(self.epochs) > 1 or 0 in self.epochs

    async def watch(self) -> None:
        """Take samples until the task is cancelled."""
        while True:
            with contextlib.suppress(*NETWORK_ERRORS):  # the students' requests report that
                response = await self._browser.fetch("/metrics", {})
                self.gateway_lags_s += _read_gauge(response.body, b"loop_lag_seconds")
                self.epochs.update(_read_gauge(response.body, b"epoch"))
            due = time.monotonic() + SAMPLE_S
            await asyncio.sleep(SAMPLE_S)
            self.own_lags_s.append(time.monotonic() - due)


def _read_gauge(metrics: bytes, name: bytes) -> list[float]:
    return [float(value) for value in re.findall(rb"(?m)^javacluster_%b (\S+)$" % name, metrics)]
