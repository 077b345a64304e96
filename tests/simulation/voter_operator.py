"""The operator of a simulated cluster, who repeats `voters set` whatever happens."""

from __future__ import annotations

from typing import TYPE_CHECKING

from cluster.core import events as ev
from cluster.core.consensus.voter_plan import VoterAction
from cluster.ids import NodeId
from tests.simulation.clock import MS, SECOND

if TYPE_CHECKING:
    from tests.simulation.cluster import Cluster

INTERVALS_MS = (5, 30, 200)

WIPE_PAUSE_NS = SECOND
"""After the loss of a disk, the leader counts that peer's last acknowledgement for a moment. A change that
relies on it would end in a lost majority, just as if the disk were lost after the change."""


class VoterOperator:
    """Asks each node that may act for a step towards the voters that the schedule wants now."""

    def __init__(self, cluster: Cluster) -> None:
        self._cluster = cluster
        self._interval_ns = cluster.chance.stream("operator").pick(INTERVALS_MS) * MS
        self.last_step = "no leader"

    def start(self) -> None:
        """Ask regularly until the faults end."""
        schedule = self._cluster.schedule
        if schedule.voter_changes:
            self._cluster.call_at(schedule.voter_changes[0].at_ms * MS, self._repeat)

    def _repeat(self) -> None:
        cluster = self._cluster
        if cluster.now < cluster.schedule.chaos_ms * MS:
            self.request_step()
            cluster.call_at(cluster.now + self._interval_ns, self._repeat)

    def _get_target(self) -> frozenset[NodeId]:
        cluster = self._cluster
        due = [change for change in cluster.schedule.voter_changes if change.at_ms * MS <= cluster.now]
        return frozenset(map(NodeId, due[-1].voters))

    def request_step(self) -> None:
        cluster = self._cluster
        watch = cluster.checks.voter_watch
        if watch is not None and cluster.now < watch.wiped_at + WIPE_PAUSE_NS:
            return
        target = self._get_target()
        for host in cluster.hosts.values():
            incarnation = host.incarnation
            if incarnation is None or cluster.now < incarnation.stalled_until:
                continue
            step = incarnation.core.plan_voter_step(target, host.now(cluster.now))
            if step is None:
                continue
            self.last_step = f"{step.action.name} {step.description}"
            if step.action is VoterAction.DONE and incarnation.core.consensus.voter_set.stamped is None:
                cluster.deliver(host, incarnation, ev.VotersRequested(None))  # new peers need a stamp
            elif step.action in {VoterAction.STAMP, VoterAction.CHANGE, VoterAction.HAND_OVER}:
                cluster.deliver(host, incarnation, ev.VotersRequested(target))

    def is_done(self) -> bool:
        """Whether a leader has confirmed the wanted voters, and each node but the new peers uses its list."""
        cluster = self._cluster
        target = self._get_target()
        is_confirmed = False
        stamps = set()
        for host in cluster.hosts.values():
            if host.incarnation is None:
                return False
            core = host.incarnation.core
            if not core.consensus.rejoin.lacks_vote:
                stamps.add(core.consensus.voter_set.stamp)
            step = core.plan_voter_step(target, host.now(cluster.now))
            if step is not None and step.action is VoterAction.DONE:
                is_confirmed = core.consensus.voter_set.stamped is not None
        return is_confirmed and len(stamps) == 1
