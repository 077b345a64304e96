"""Dialling a node, from `Dial` until `StopDialling`: one attempt, channel or wait at a time (W2)."""

from __future__ import annotations

import attrs

from cluster.ids import NodeId
from tests.simulation.clock import SECOND
from tests.simulation.host import Host, Incarnation

REDIAL_MIN_S = 0.02
REDIAL_MAX_S = 1.0
"""Waits as in `net/tls/connections.py`: the first is the minimum, and each failure doubles it up to this."""


@attrs.define(eq=False)
class Dialling:
    """Dialling by one incarnation; `failures` counts those in a row, and is 0 again once a frame has come."""

    host: Host
    incarnation: Incarnation
    to: NodeId
    failures: int = 0

    def wait_ns(self) -> int:
        """How long to wait before the next attempt."""
        wait = min(REDIAL_MAX_S, REDIAL_MIN_S * 2 ** min(self.failures, 16))
        self.failures += 1
        return int(wait * SECOND)
