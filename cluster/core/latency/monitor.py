"""Gives a node's figures to the election, to gossip, to its faults and to its log (G10, E8)."""

from __future__ import annotations

import math

import attrs

from cluster.config import TimingSettings
from cluster.core.consensus.consensus import Consensus
from cluster.core.consensus.fitness import LinkQuality
from cluster.core.effects import Level, Log, Steps
from cluster.core.health.reporter import HealthReporter
from cluster.core.latency.host_meter import FSYNCS_PER_WRITE, PauseMeter, WriteMeter
from cluster.core.latency.limits import LOSS_LIMIT_PERCENT, LatencyLimits, Subject, to_ms
from cluster.core.latency.link_prober import LinkProber, LinkSnapshot
from cluster.core.membership.membership import Membership
from cluster.ids import NodeId
from cluster.wire.health import Cause
from cluster.wire.latency import Latency

CHECK_HEARTBEATS = 2
"""Heartbeat periods between two evaluations of the figures."""

CHANGE_SHARE = 0.2
CHANGE_MIN = 10
"""A time in ms or a percentage is published again once it has changed by this much, and by `CHANGE_SHARE`:
each new version of the metadata travels to all nodes."""

LOG_INTERVAL_S = 60.0
"""Seconds for which a warning must be absent until the log calls it over, so that it can't flood the log."""

HANDICAP_LEASES = 3
"""With a round trip of this many leases, a worker delays its jobs by more than its slots are worth."""


@attrs.frozen
class LatencySnapshot:
    """This node's exact figures, for metrics; `pauses` counts since its start."""

    links: tuple[LinkSnapshot, ...]
    fsync_s: float
    pauses: int
    warnings: frozenset[Subject]


class LatencyMonitor:
    """Owns the meters of one node.

    Attributes:
        delays_jobs: jobs are better off on another worker.
    """

    def __init__(
        self,
        timing: TimingSettings,
        me: NodeId,
        consensus: Consensus,
        membership: Membership,
        reporter: HealthReporter,
    ) -> None:
        self._timing = timing
        self._me = me
        self._consensus = consensus
        self._membership = membership
        self._reporter = reporter
        self.limits = LatencyLimits(timing)
        self.links = LinkProber(timing, me, consensus, self.limits.rtt_warning_ms / 1000)
        self.writes = WriteMeter()
        self._pauses = PauseMeter()
        self._next_check_at = -math.inf
        self._lag_ended_at = -math.inf
        self._published = Latency()
        self._warned_at: dict[Subject, float] = {}
        self.delays_jobs = False

    def on_loop_lag(self, seconds: float, now: float) -> Steps:
        """Keep a late event loop out of the other figures, and log a pause that would cost a lease."""
        self.links.on_loop_lag(seconds, now)
        seconds = min(seconds, now - self._lag_ended_at)  # several reports may cover one pause
        self._lag_ended_at = now
        self.writes.on_loop_lag(seconds, now)
        if seconds < self._timing.lease_s:
            return ()
        self._pauses.add(seconds, now)
        level = Level.VERBOSE if Subject.PAUSES in self._warned_at else Level.SUMMARY
        text = f"this node stood still for {to_ms(seconds)} ms; the lease is {self.limits.lease_ms} ms"
        return (Log(level, f"{self._me}: {text}"),)

    def explain_lost_lease(self) -> Steps:
        """Log the newest round trips, as a leader resigns before its window shows a slow link."""
        newest = self.links.list_last_round_trips()
        late = [
            f"node {peer} took {to_ms(seconds)} ms"
            for peer, seconds in newest
            if seconds >= self._timing.lease_s
        ]
        if not late:
            return ()
        text = f"the lease is {self.limits.lease_ms} ms, but the last acknowledgement of {', '.join(late)}"
        return (Log(Level.SUMMARY, f"{self._me}: {text}"),)

    def tick(self, now: float) -> Steps:
        """Probe the links, and act on the figures."""
        probes = self.links.tick(now)
        if now < self._next_check_at:
            return probes
        self._next_check_at = now + CHECK_HEARTBEATS * self._timing.heartbeat_s
        latency = self._measure(now)
        write_s = max(FSYNCS_PER_WRITE * self.writes.last_fsync_s, self.writes.measure_wait_s(now))
        self._consensus.fitness.update(
            self._judge_link(latency),
            has_slow_disk=to_ms(write_s) >= FSYNCS_PER_WRITE * self.limits.fsync_warning_ms,
            last_write_s=FSYNCS_PER_WRITE * self.writes.last_fsync_s,
        )
        self._consensus.apply_fitness(now)
        steps = (*probes, *self._publish(latency, now), *self._check_write(now), *self._log_warnings(now))
        self.delays_jobs = (
            latency.loss_percent >= LOSS_LIMIT_PERCENT
            or (latency.rtt_ms or 0) >= HANDICAP_LEASES * self.limits.lease_ms
            or self._reporter.has_fault(Cause.SLOW_DISK)
        )
        return steps

    def _measure(self, now: float) -> Latency:
        link = self.links.measure(now)
        fsync_s = self.writes.measure_fsync_s(self.limits.fsync_warning_ms / 1000)
        pauses = self._pauses.list_recent(now)
        return Latency(
            rtt_ms=None if link.round_trip_s is None else to_ms(link.round_trip_s),
            loss_percent=round(100 * link.loss),
            fsync_ms=None if fsync_s is None else to_ms(fsync_s),
            pauses=len(pauses),
            pause_ms=to_ms(max(pauses, default=0.0)),
        )

    def _judge_link(self, latency: Latency) -> LinkQuality:
        rtt_ms = latency.rtt_ms or 0
        if rtt_ms >= self.limits.lease_ms:
            return LinkQuality.BEYOND_LEASE
        if rtt_ms >= self.limits.rtt_limit_ms:
            return LinkQuality.DISTANT
        if latency.loss_percent >= LOSS_LIMIT_PERCENT:
            return LinkQuality.LOSSY
        return (
            LinkQuality.NEAR_LIMIT if Subject.LINK in self.limits.find_warnings(latency) else LinkQuality.GOOD
        )

    def _publish(self, latency: Latency, now: float) -> Steps:
        if latency == self._published or not self._is_news(latency):
            return ()
        self._published = latency
        fault = self._reporter.set_fault(Cause.SLOW_LINK, self.limits.describe_link_fault(latency))
        return (*fault, *self._membership.update_metadata(now, latency=latency))

    def _is_news(self, latency: Latency) -> bool:
        published = self._published
        return (
            _differs(latency.rtt_ms, published.rtt_ms)
            or _differs(latency.loss_percent or None, published.loss_percent or None)
            or _differs(latency.fsync_ms, published.fsync_ms)
            or latency.pauses != published.pauses
            or self._judge_link(latency) is not self._judge_link(published)
            or self.limits.find_warnings(latency).keys() != self.limits.find_warnings(published).keys()
        )

    def _check_write(self, now: float) -> Steps:
        """Report a write that takes longer than elections wait. Until it ends, no job can start here (L6)."""
        limit_s = self._consensus.fitness.write_wait_min_s
        is_overdue = self.writes.measure_wait_s(now) > limit_s
        detail = f"a write of its state takes more than {limit_s:g} s" if is_overdue else ""
        return self._reporter.set_fault(Cause.SLOW_DISK, detail)

    def _log_warnings(self, now: float) -> Steps:
        lines = []
        for subject, text in self.limits.find_warnings(self._published).items():
            if subject not in self._warned_at:
                lines.append(f"WARNING: this node is slow: {text}")
            self._warned_at[subject] = now
        for subject, warned_at in list(self._warned_at.items()):
            if now - warned_at >= LOG_INTERVAL_S:
                del self._warned_at[subject]
                lines.append(f"the warning about this node's {subject.value} has been over for a minute")
        return tuple(Log(Level.SUMMARY, f"{self._me}: {line}") for line in lines)

    def snapshot(self, now: float) -> LatencySnapshot:
        """The figures for metrics."""
        return LatencySnapshot(
            links=self.links.snapshot(now),
            fsync_s=self.writes.last_fsync_s,
            pauses=self._pauses.total,
            warnings=frozenset(self.limits.find_warnings(self._published)),
        )


def _differs(figure: int | None, published: int | None) -> bool:
    if figure is None or published is None:
        return figure != published
    return abs(figure - published) >= max(CHANGE_MIN, round(CHANGE_SHARE * published))
