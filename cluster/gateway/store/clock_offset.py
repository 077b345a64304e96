"""Relates a gateway's monotonic clock to the database's clock, whatever delays lie between them."""

from __future__ import annotations

import math
from typing import NamedTuple

import attrs


class Moment(NamedTuple):
    """A time by both clocks of a gateway, in seconds."""

    unix: float
    monotonic: float


@attrs.define
class ClockOffset:
    """The database's Unix time minus the gateway's monotonic time.

    The database reads its clock at some time within a round trip, so each reading gives two bounds. Those of
    a stalled round trip are far apart, and keep the earlier estimate.
    """

    seconds: float = -math.inf

    def observe(self, reading: float, sent_at: float, received_at: float) -> None:
        """Correct an estimate that a reading contradicts. The lower bound makes no request late."""
        lowest = reading - received_at
        highest = reading - sent_at
        if not lowest <= self.seconds <= highest:
            self.seconds = lowest
