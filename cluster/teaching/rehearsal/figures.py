"""The results of a rehearsal, and the resources that ran out."""

from __future__ import annotations

import enum
from collections.abc import Iterator

import msgspec

from cluster.teaching.rehearsal.scenes import Plan, Scene
from cluster.teaching.rehearsal.tally import Step, StepFigures

SLOW_S = 2.0
SLOW_GRADE_S = 30.0
"""A step is slow if its 95th percentile is above this."""
GRADE_TRANSACTIONS = 4
"""An attempt is stored, claimed, finished and read."""
BUSY_LAG_S = 0.25
"""If a request that needs neither store nor workers takes so long, it waits for the gateway's CPU."""
OWN_LAG_S = 0.25
"""From this delay of its own timers, the rehearsal distorts the times."""
ANSWERED_MIN = 0.9


class Shortage(enum.StrEnum):
    LEADER = "leader"
    OWN_CPU = "own_cpu"
    GATEWAY_CPU = "gateway_cpu"
    NETWORK = "network"
    STORE = "store"
    SLOTS = "slots"
    ANALYZERS = "analyzers"
    LIMIT = "limit"


class SceneFigures(msgspec.Struct, frozen=True, kw_only=True):
    """One scene.

    Attributes:
        reasons: the messages of refusals and failures, with their counts.
        queue_s: the 95th percentile of the runs' waits for a slot.
        gateway_lag_s: see `Monitor`.
        own_lag_s: the 75th percentile of the delays of this process's timers.
        gateway_cpu_s, peers_cpu_s: None unless the nodes run on this host. The peers include their JVMs.
    """

    scene: Scene
    seconds: float
    steps: dict[Step, StepFigures]
    reasons: dict[str, int] = {}
    queue_s: float = 0.0
    gateway_lag_s: float = 0.0
    own_lag_s: float = 0.0
    has_lost_leader: bool = False
    gateway_cpu_s: float | None = None
    peers_cpu_s: float | None = None
    shortages: tuple[Shortage, ...] = ()


class Audit(msgspec.Struct):
    """The acknowledged work that the gateway lacks at the end; `unread` students could not be checked."""

    lost_drafts: int = 0
    lost_attempts: int = 0
    unread: int = 0


class Report(msgspec.Struct, frozen=True):
    """A rehearsal; `gateway_mib` is the peak memory of a gateway on this host."""

    plan: Plan
    scenes: list[SceneFigures]
    audit: Audit
    gateway_mib: float | None


def find_shortages(scene: SceneFigures) -> Iterator[Shortage]:
    """Infer what ran out from which steps were slow or refused, as each needs other resources."""
    steps = dict.fromkeys(Step, StepFigures()) | scene.steps
    if scene.has_lost_leader:
        yield Shortage.LEADER
    if scene.own_lag_s > OWN_LAG_S:
        yield Shortage.OWN_CPU
    store_s = max(steps[Step.DRAFT].p95_s, steps[Step.REFRESH].p95_s)
    is_store_slow = store_s > SLOW_S
    is_page_slow = steps[Step.PAGE].p95_s > SLOW_S
    has_waited = scene.queue_s > SLOW_S
    is_gateway_busy = scene.gateway_lag_s > BUSY_LAG_S + 2 * scene.own_lag_s
    if is_gateway_busy:
        yield Shortage.GATEWAY_CPU
    elif scene.own_lag_s <= OWN_LAG_S and (is_store_slow or is_page_slow):
        yield Shortage.STORE if is_store_slow else Shortage.NETWORK
    if has_waited or steps[Step.GRADE].p95_s > SLOW_GRADE_S + GRADE_TRANSACTIONS * store_s:
        yield Shortage.SLOTS
    queries = [steps.pop(Step.CHECK), steps.pop(Step.COMPLETION)]
    answered = sum(each.done for each in queries)
    missed = sum(each.refusals + each.omitted for each in queries)
    if answered < ANSWERED_MIN * (answered + missed) and not is_gateway_busy:
        yield Shortage.ANALYZERS
    if has_waited:  # which explains their refusals
        del steps[Step.RUN], steps[Step.FAULTY_RUN]
    if any(each.refusals for each in steps.values()) and not scene.has_lost_leader:
        yield Shortage.LIMIT
