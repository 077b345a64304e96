"""The long jobs, waits and refusals that a leader publishes (G5)."""

from __future__ import annotations

import msgspec

from cluster.wire.latency import Figure

REFUSAL_WINDOW_S = 60
"""Seconds for which a refusal counts."""


class Load(msgspec.Struct, frozen=True, array_like=True):
    """The figures of `api.load.LoadInfo`. They travel without names, as metadata has little room."""

    long_running: Figure = 0
    long_waiting: Figure = 0
    long_wait_s: Figure = 0
    short_waiting: Figure = 0
    short_wait_s: Figure = 0
    refused: Figure = 0
