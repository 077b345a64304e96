"""Checks how long each client waited, by its gateway's clock (W4, W11); `clients` checks the reasons."""

from __future__ import annotations

from collections import Counter

import attrs

from cluster.config import WorkSettings
from cluster.core import effects as fx
from cluster.wire.jobs import JobResult, Refusal, RefusalReason, Verdict
from tests.simulation.violation import demand

LATE_S = 0.2
"""Longest delay of an answer after the client's deadline, unless the gateway stood still."""


@attrs.define(eq=False)
class Patience:
    """Checks the waiting times of all clients of a cluster."""

    work: WorkSettings
    probes: Counter[str]
    _since: dict[int, float] = attrs.Factory(dict)

    def asked(self, request: int, now: float) -> None:
        """A client's request reached its gateway."""
        self._since[request] = now

    def answered(self, effect: fx.Respond, now: float, still_s: float) -> None:
        """Check when a client is answered; `still_s`: how long ago the gateway last stood still."""
        waited, deadline = now - self._since.pop(effect.request, now), self.work.deadline_s
        told = effect.result
        in_time = waited <= deadline + LATE_S or still_s < LATE_S
        demand(in_time, f"W4 request {effect.request} is answered after {waited:.3f} s of {deadline:g} s")
        if isinstance(told, Refusal) and told.reason is RefusalReason.NO_LEADER:
            least = self.work.queue_timeout_s
            demand(waited >= least - 1e-6, f"W11 request {effect.request} was given up after {waited:.3f} s")
            self.probes["client gave up for want of a leader"] += 1
        elif isinstance(told, JobResult) and told.verdict is Verdict.EXPIRED:
            stopped = told.message.startswith("stopped")
            self.probes["run stopped at its deadline" if stopped else "client's deadline passed"] += 1
