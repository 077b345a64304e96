"""Checks a schedule's `LinkRules` from outside: service returns in time (I15), and the leader stays (I16)."""

from __future__ import annotations

from cluster.wire.jobs import JobResult, Verdict
from tests.simulation.clock import MS, SECOND
from tests.simulation.violation import require

RECOVERY_NS = 10 * SECOND
STEP_NS = 100 * MS


def watch(cluster):
    """Check the rules again and again, from the first fault to the end of the run."""
    schedule = cluster.schedule
    if schedule.link_rules is not None and schedule.faults:
        first = min(fault.at_ms for fault in schedule.faults) * MS
        cluster.call_at(first, _check, cluster, first)


def _check(cluster, since):
    rules = cluster.schedule.link_rules
    epochs = [epoch for epoch, at in cluster.checks.established_at.items() if at >= since]
    leaders = [cluster.checks.leader_by_epoch[epoch][0] for epoch in epochs]
    require(len(leaders) <= rules.elections_max, f"I16 nodes {leaders} were elected since the first fault")
    for number, request in cluster.checks.requests.items():
        if request.node not in rules.served or request.lost:
            continue
        result = request.result
        if result is None:
            require(
                cluster.now - request.submitted_at < RECOVERY_NS, f"I15 request {number} has waited for 10 s"
            )
        else:
            is_ok = isinstance(result, JobResult) and result.verdict is Verdict.OK
            require(is_ok, f"I15 request {number} ended with {result}")
    cluster.call_at(cluster.now + STEP_NS, _check, cluster, since)
