"""Summarizes the overload drill, and checks its results. The module does no I/O.

An overloaded cluster must refuse at once instead of slowing down the jobs that it accepts (W4), must keep
serving a tenant with few requests while another floods it, and must cancel the job of a client that has
disconnected (W9). Overload without any refusal fails too, because it has tested nothing.
"""

from __future__ import annotations

import msgspec

from cluster.tools.drill.load import RETRYABLE, Attempt
from cluster.tools.http_client import OK
from cluster.tools.reports import Percentiles

REFUSED_MS = 50.0
FREED_MS = 100.0
"""Bounds on the 99th percentiles of a refusal and of a cancellation. Neither has to wait for a job."""
SLOWER = 1.5
"""How many times as long an accepted job may take under overload as with a full queue."""


class Phase(msgspec.Struct, frozen=True):
    """Results of many requests.

    Attributes:
        offered_per_s, accepted_per_s: requests, and correct responses, per second.
        accepted, refused: how long accepted and refused requests took.
        wrong: responses that are neither correct nor a refusal with reason and `Retry-After`, as text.
    """

    offered_per_s: float
    accepted_per_s: float
    accepted: Percentiles | None
    refused: Percentiles | None
    wrong: tuple[str, ...] = ()


class Pressure(msgspec.Struct, frozen=True):
    """The results of all phases.

    Attributes:
        alone, full, overload: one client; as many as fill the queue; many times the cluster's throughput.
        calm_alone, calm_in_flood: the tenant with few requests, without and during another tenant's `flood`.
        slot_freed, place_freed: from a disconnect until the job's worker slot or place in the queue is free.
    """

    machine: str
    alone: Phase
    full: Phase
    overload: Phase
    calm_alone: Phase
    calm_in_flood: Phase
    flood: Phase
    slot_freed: Percentiles
    place_freed: Percentiles

    def broken(self) -> list[str]:
        """Return the guarantees that did not hold, as text."""
        phases = (self.alone, self.full, self.overload, self.calm_alone, self.calm_in_flood, self.flood)
        found = [text for phase in phases for text in phase.wrong]
        for name, phase in (("overload", self.overload), ("flood", self.flood)):
            if phase.refused is None:
                found.append(f"{name}: nothing was refused: that was no {name}")
            elif phase.refused.p99_ms > REFUSED_MS:
                found.append(f"{name}: 1 % of the refusals took more than {REFUSED_MS:g} ms")
        if self.full.accepted is None or self.overload.accepted is None:
            found.append("nothing was accepted")
        elif self.overload.accepted.p50_ms > SLOWER * self.full.accepted.p50_ms:
            found.append(f"accepted jobs took over {SLOWER:g} times as long under overload")
        if self.calm_in_flood.refused is not None:
            found.append("the light tenant was refused in the flood")
        for name, spread in (("slot", self.slot_freed), ("place", self.place_freed)):
            if spread.p99_ms > FREED_MS:
                found.append(f"a {name} was free only {spread.p99_ms:g} ms after its client had left")
        return found


def phase_of(attempts: list[Attempt], seconds: float) -> Phase:
    """Sum up the results of all requests that were sent in `seconds`; a wrong response has the status -1."""
    accepted = [each.end - each.begin for each in attempts if each.status == OK]
    refused = [each for each in attempts if each.status in RETRYABLE]
    wrong = [
        f"{each.status}: {each.message[:200]}" for each in attempts if each.status not in {OK, *RETRYABLE}
    ]
    wrong += [f"{each.status} without Retry-After or a reason" for each in refused if not each.is_explained]
    return Phase(
        round(len(attempts) / seconds, 1),
        round(len(accepted) / seconds, 1),
        Percentiles.of_any(accepted),
        Percentiles.of_any([each.end - each.begin for each in refused]),
        tuple(wrong),
    )


def format_lines(pressure: Pressure) -> list[str]:

    def spread(title: str, measured: Percentiles | None) -> str:
        return f"{title:<34}{measured or 'none'}"

    def rate(phase: Phase) -> str:
        return f"{phase.offered_per_s:g} requests per second, {phase.accepted_per_s:g} answered"

    lines = [
        pressure.machine,
        f"alone: {rate(pressure.alone)}",
        spread("  answered in", pressure.alone.accepted),
        f"full queue: {rate(pressure.full)}",
        spread("  answered in", pressure.full.accepted),
        f"overload: {rate(pressure.overload)}",
        spread("  answered in", pressure.overload.accepted),
        spread("  refused in", pressure.overload.refused),
        f"flood of one tenant: {rate(pressure.flood)}",
        spread("  refused in", pressure.flood.refused),
        spread("  another tenant, without the flood", pressure.calm_alone.accepted),
        spread("  another tenant, in it", pressure.calm_in_flood.accepted),
        spread("disconnect, slot reassigned", pressure.slot_freed),
        spread("disconnect, place in queue free", pressure.place_freed),
    ]
    return [*lines, *(f"BROKEN: {text}" for text in pressure.broken())]
