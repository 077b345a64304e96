"""Checks a schedule's `ProgressRules` from outside, *while* its nodes are slow (I21-I24)."""

from __future__ import annotations

from cluster.core.health.model import SLOW_CAUSES
from cluster.wire.health import Condition
from cluster.wire.jobs import JobResult, Refusal, Verdict
from tests.simulation.clock import MS, SECOND
from tests.simulation.violation import require

STEP_NS = 200 * MS
RESPONSE_NS = 10 * SECOND
FALSE_HEALTH_NS = 5 * SECOND


def watch(cluster):
    """Check the rules again and again, from the first fault until the healing."""
    schedule = cluster.schedule
    if schedule.progress_rules is not None and schedule.faults:
        first = min(fault.at_ms for fault in schedule.faults) * MS
        cluster.call_at(first, ProgressWatch(cluster, first).check)


def _has_succeeded(request):
    return isinstance(request.result, JobResult) and request.result.verdict is Verdict.OK


class ProgressWatch:
    """Watches the first gateway, whose clients keep sending short jobs."""

    def __init__(self, cluster, since):
        self._cluster = cluster
        self._rules = cluster.schedule.progress_rules
        self._since = since
        self._successes = 0
        self._healthy_ns = 0
        self._had_leader_at = since

    def check(self):
        cluster = self._cluster
        if cluster.now >= cluster.schedule.chaos_ms * MS:
            return
        gateway = cluster.hosts[cluster.schedule.gateway_ids[0]]
        snapshot = gateway.incarnation.core.snapshot(gateway.now(cluster.now))
        self._check_health(snapshot.health)
        self._check_elections()
        if self._rules.serves:
            self._check_results()
        if self._rules.reason:
            self._check_refusals(snapshot)
        if self._rules.is_harmless:
            self._check_no_warning(snapshot.health)
        cluster.call_at(cluster.now + STEP_NS, self.check)

    def _check_health(self, health):
        """Add up the healthy time since the last result, so that a health that alternates is found too."""
        successes = sum(map(_has_succeeded, self._cluster.checks.requests.values()))
        if successes > self._successes:
            self._successes = successes
            self._healthy_ns = 0
        elif health.condition is Condition.HEALTHY:
            self._healthy_ns += STEP_NS
        require(self._healthy_ns < FALSE_HEALTH_NS, "I22 the cluster was healthy for 5 s without a result")

    def _check_elections(self):
        elections = sum(at >= self._since for at in self._cluster.checks.established_at.values())
        limit = self._rules.elections_max
        require(limit is None or elections <= limit, f"I24 {elections} leaders were elected since the fault")

    def _check_results(self):
        for number, request in self._cluster.checks.requests.items():
            if request.result is None:
                waited_ns = self._cluster.now - request.submitted_at
                require(waited_ns < RESPONSE_NS, f"I21 request {number} has waited for 10 s")
            else:
                require(_has_succeeded(request), f"I21 request {number} ended with {request.result}")

    def _check_refusals(self, snapshot):
        """A job that the last leader had waits 10 s from its loss, as after that leader's death (W11)."""
        now = self._cluster.now
        reason = self._rules.reason
        if snapshot.work.welcomed and snapshot.leader is not None:
            self._had_leader_at = min(now + STEP_NS, self._since + FALSE_HEALTH_NS)
        if now >= self._since + RESPONSE_NS:
            require(reason in snapshot.health.outage, f"I23 the outage is {snapshot.health.outage!r}")
        for number, request in self._cluster.checks.requests.items():
            if request.result is None:
                waited_ns = now - max(request.submitted_at, self._had_leader_at)
                require(waited_ns <= RESPONSE_NS + MS, f"I23 request {number} has waited for 10 s")
            elif not _has_succeeded(request):
                has_reason = isinstance(request.result, Refusal) and reason in request.result.message
                require(has_reason, f"I23 request {number} ended with {request.result}")

    def _check_no_warning(self, health):
        for node in health.nodes.values():
            require(not node.warnings and not node.causes & SLOW_CAUSES, f"I24 a false alarm: {node}")
