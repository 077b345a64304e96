"""Pools: the workers that can run the same jobs, and how long a job would wait for them (W4)."""

from __future__ import annotations

import enum
from bisect import bisect_left, bisect_right
from collections.abc import Callable, Iterator, Sequence

import attrs

from cluster.core.shared.fair_queue import Kind
from cluster.ids import NodeId

WEIGHT = 0.1
"""How much the newest job counts in the average; the first ten count alike, as the very first may be slow."""

ASSUMED_SLOT_TIME_S = 1.0
"""Seconds that a job is assumed to need before any has ended."""


class Tier(enum.IntEnum):
    """The order in which a job is offered to pools (W3, W17).

    Attributes:
        FOLLOWER: any worker but the leader, and a leader that is the only voter.
        SPARE: the leader's `work.leader_slots`, for the jobs that would wait for a follower.
        LEADER: all slots of the leader, for the jobs that no follower can run.
        EJECTED: for the jobs that no other worker can run.
    """

    FOLLOWER = enum.auto()
    SPARE = enum.auto()
    LEADER = enum.auto()
    EJECTED = enum.auto()


def _defer_nothing(_needs: Kind) -> bool:
    return False


@attrs.define(eq=False)
class Pool:
    """Workers with the same capabilities and tier.

    Attributes:
        capabilities: everything that a job may ask of them (`wire.runtimes.collect_capabilities`).
        defers: whether they leave jobs with such needs to other workers.
        members: their number; slots: the usable ones of all of them.
        ready: the workers that can take a job now, in order.
        slot_time_s: a moving average of the seconds that a job holds a slot here; None before the first has ended.
        samples: number of jobs that have ended here.
    """

    capabilities: frozenset[str]
    tier: Tier = Tier.FOLLOWER
    defers: Callable[[Kind], bool] = _defer_nothing
    members: int = 0
    slots: int = 0
    ready: list[NodeId] = attrs.Factory(list)
    slot_time_s: float | None = None
    samples: int = 0

    def accepts(self, needs: Kind) -> bool:
        """Whether these workers can run jobs with such needs, and don't leave them to others."""
        return self.capabilities.issuperset(needs) and not self.defers(needs)

    def record_slot_time(self, slot_time_s: float) -> None:
        """Add the time for which one more job held its slot."""
        self.samples += 1
        before = slot_time_s if self.slot_time_s is None else self.slot_time_s
        self.slot_time_s = before + max(WEIGHT, 1 / self.samples) * (slot_time_s - before)

    def set_ready(self, node: NodeId, *, ready: bool) -> None:
        """Note whether a worker can take a job now."""
        at = bisect_left(self.ready, node)
        known = at < len(self.ready) and self.ready[at] == node
        if ready and not known:
            self.ready.insert(at, node)
        elif known and not ready:
            del self.ready[at]

    def iterate_ready_after(self, node: NodeId | None) -> Iterator[NodeId]:
        """Yield the workers that are ready, in circular order, beginning after this one."""
        start = 0 if node is None else bisect_right(self.ready, node)
        for step in range(len(self.ready)):
            yield self.ready[(start + step) % len(self.ready)]


@attrs.frozen
class WaitEstimate:
    """The soonest way of a job to a slot.

    Attributes:
        pools: those that it waits for; others suit it too, but have more to do.
        wait_s: until its turn there, by how long jobs held a slot of late.
        is_measured: whether jobs have ended in each of these pools, so that the time is no mere assumption.
    """

    pools: tuple[Pool, ...]
    wait_s: float
    is_measured: bool

    def accepts(self, kind: Kind) -> bool:
        """Whether jobs of this kind can run in one of these pools, and so wait for the same slots."""
        return any(pool.accepts(kind) for pool in self.pools)


def estimate_wait(pools: Sequence[Pool], ahead: Callable[[Callable[[Kind], bool]], int]) -> WaitEstimate:
    """Find the soonest way for a job that any of these pools accepts.

    A long queue for the one worker with some JDK is not ahead of a job that others can run, too. So the pools
    are added one by one, those with the least to do first, as long as that makes the wait shorter.

    Args:
        pools: the pools that suit the job, with at least one slot each.
        ahead: how many jobs of the kinds that fit would have their turn before it.
    """
    best = WaitEstimate((), 0.0, is_measured=False)
    is_only_voter = [_estimate_joint_wait((pool,), ahead) for pool in pools]
    taken: tuple[Pool, ...] = ()
    for one in sorted(is_only_voter, key=lambda found: found.wait_s):
        taken = (*taken, *one.pools)
        found = one if len(taken) == 1 else _estimate_joint_wait(taken, ahead)
        if not best.pools or found.wait_s < best.wait_s:
            best = found
    return best


def _estimate_joint_wait(
    pools: tuple[Pool, ...], ahead: Callable[[Callable[[Kind], bool]], int]
) -> WaitEstimate:
    """Take the pools as one: each job that some of them accepts may take any of their slots."""
    found = WaitEstimate(pools, 0.0, is_measured=all(pool.slot_time_s is not None for pool in pools))
    jobs_per_second = sum(
        pool.slots / max(ASSUMED_SLOT_TIME_S if pool.slot_time_s is None else pool.slot_time_s, 1e-6)
        for pool in pools
    )
    return attrs.evolve(found, wait_s=ahead(found.accepts) / jobs_per_second)
