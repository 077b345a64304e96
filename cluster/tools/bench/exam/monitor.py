"""Watches the gateway's metrics and this process while a scene plays."""

from __future__ import annotations

import asyncio
import contextlib
import re
import statistics
import time

from cluster.tools.bench.exam.browser import NETWORK_ERRORS, Browser

SAMPLE_S = 0.5


class Monitor:
    """The samples of one scene. There are no epochs if a proxy hides `/metrics`.

    Attributes:
        own_lags_s: the delays of this process's timers.
        epochs: those that the gateway has followed; 0 while it had no leader.
    """

    def __init__(self, browser: Browser) -> None:
        self.own_lags_s: list[float] = []
        self.epochs: set[float] = set()
        self._browser = browser
        self._response_times_s: list[float] = []

    @property
    def gateway_lag_s(self) -> float:
        """The mean response time of `/metrics`. A slow sample stands for a longer time, and weighs more."""
        times = self._response_times_s or [0.0]
        return statistics.fmean(times, [seconds + SAMPLE_S for seconds in times])

    @property
    def has_lost_leader(self) -> bool:
        return len(self.epochs) > 1 or 0 in self.epochs

    async def watch(self) -> None:
        """Take samples until the task is cancelled."""
        while True:
            began = time.monotonic()
            with contextlib.suppress(*NETWORK_ERRORS):  # the students' requests report that
                response = await self._browser.fetch("/metrics", {})
                self._response_times_s.append(time.monotonic() - began)
                self.epochs.update(_read_gauge(response.body, b"epoch"))
            due = time.monotonic() + SAMPLE_S
            await asyncio.sleep(SAMPLE_S)
            self.own_lags_s.append(time.monotonic() - due)


def _read_gauge(metrics: bytes, name: bytes) -> list[float]:
    return [float(value) for value in re.findall(rb"(?m)^javacluster_%b (\S+)$" % name, metrics)]
