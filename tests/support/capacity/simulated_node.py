"""Complete nodes without their Java side: a leader, and a gateway that makes its own load."""

from __future__ import annotations

from cluster.gateway.core_bridge import JobResponse, SubmitOptions
from cluster.node.process import Node
from cluster.wire.jobs import JobResult
from tests.support.capacity import PROGRAM

RETRY_S = 0.2
"""Pause after a refusal, which comes while there is no leader yet."""


class SimulatedNode(Node):
    """A node that runs no programs; as a gateway it makes its own load."""

    def _create_java_side(self) -> None:
        """Create no runner: a leader that has other workers runs nothing anyway (N1)."""

    def load(self, window: int) -> None:
        """Keep this many no-op jobs in flight."""
        for _ in range(window):
            self._reactor.callLater(0, self._ask)

    def _ask(self) -> None:
        waiter = self._bridge.submit(PROGRAM, SubmitOptions(read_cache=False, write_cache=False))
        waiter.addCallback(self._answered)

    def _answered(self, answered: JobResponse) -> None:
        wait = 0.0 if isinstance(answered.result, JobResult) else RETRY_S
        self._reactor.callLater(wait, self._ask)
