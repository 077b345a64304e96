"""A job queue with weighted fair queuing between tenants (W4).

Each tenant's jobs wait in a queue of their own, and these queues are served by weighted round robin. A single
tenant has a plain queue, oldest first. Of several, each may send as many jobs a turn as its share, so that a
flood of jobs from one tenant makes the others wait for one round at most.
"""

from __future__ import annotations

from collections import Counter, OrderedDict
from collections.abc import Callable, Collection, Iterator

import attrs

Kind = tuple[str, ...]
"""The features that a job needs of its receiver: either all jobs of one kind can be sent now, or none."""


def _accept_any_kind(_kind: Kind) -> bool:
    return True


@attrs.define
class _TenantQueue:
    """One tenant's waiting jobs.

    Attributes:
        credit: how many of them may still be taken in the present turn.
        kinds: each kind's jobs in order, with numbers that give their order among all kinds.
    """

    share: int
    credit: int
    kinds: dict[Kind, OrderedDict[str, int]] = attrs.Factory(dict)

    def __len__(self) -> int:
        return sum(map(len, self.kinds.values()))

    def count(self, fits: Callable[[Kind], bool]) -> int:
        return sum(len(jobs) for kind, jobs in self.kinds.items() if fits(kind))

    def push(self, job: str, kind: Kind, position: int) -> None:
        jobs = self.kinds.setdefault(kind, OrderedDict())
        if jobs and position < next(iter(jobs.values())):
            jobs[job] = position
            jobs.move_to_end(job, last=False)
            return
        later = []
        for other in reversed(jobs):
            if jobs[other] <= position:
                break
            later.append(other)
        jobs[job] = position
        for other in reversed(later):
            jobs.move_to_end(other)

    def peek(self, kinds: Collection[Kind], skipped: Collection[str]) -> str | None:
        """Return the first job of these kinds that is not in `skipped`."""
        heads = (
            next(((number, job) for job, number in self.kinds[kind].items() if job not in skipped), None)
            for kind in kinds
            if kind in self.kinds
        )
        return min(filter(None, heads), default=(0, None))[1]

    def discard(self, job: str, kind: Kind) -> None:
        jobs = self.kinds[kind]
        del jobs[job]
        if not jobs:
            del self.kinds[kind]


class FairQueue:
    """A queue of job ids; its head is the next job to be sent.

    A job that can't be sent now does not hold up any other.

    Invariants: a job is in the queue of one tenant; no tenant's queue is empty; every one has credit.
    """

    def __init__(self) -> None:
        self._queues: OrderedDict[str, _TenantQueue] = OrderedDict()
        self._tenant_and_kind: dict[str, tuple[str, Kind]] = {}
        self._kinds: Counter[Kind] = Counter()
        self._pushes = 0

    def __len__(self) -> int:
        """How many jobs wait."""
        return len(self._tenant_and_kind)

    def __contains__(self, job: object) -> bool:
        return job in self._tenant_and_kind

    def __iter__(self) -> Iterator[str]:
        """Every job, in no particular order."""
        return iter(self._tenant_and_kind)

    def push(self, job: str, tenant: str, share: int, kind: Kind = (), *, head: bool = False) -> int:
        """Add a job at the end of its tenant's queue, or at its head (W6). Return its position."""
        self._pushes += 1
        position = -self._pushes if head else self._pushes
        self.insert(job, tenant, share, kind, position)
        return position

    def insert(self, job: str, tenant: str, share: int, kind: Kind, position: int) -> None:
        """Add a job at a position that `push` has returned."""
        queue = self._queues.get(tenant)
        if queue is None:
            queue = _TenantQueue(share=share, credit=share)
            self._queues[tenant] = queue
        queue.share = share
        queue.push(job, kind, position)
        self._tenant_and_kind[job] = tenant, kind
        self._kinds[kind] += 1

    def peek(
        self, fits: Callable[[Kind], bool] = _accept_any_kind, skipped: Collection[str] = ()
    ) -> str | None:
        """Return the job whose turn it is, of the kinds that fit and not in `skipped`, or None."""
        kinds = [kind for kind in self._kinds if fits(kind)]
        if not kinds:
            return None
        return next(filter(None, (queue.peek(kinds, skipped) for queue in self._queues.values())), None)

    def list_heads(self, fits: Callable[[str, Kind], bool], skipped: Collection[str]) -> dict[str, str]:
        """Return each tenant's first job that fits and is not in `skipped`, in the order of their turns."""
        heads = {}
        for tenant, queue in self._queues.items():
            kinds = [kind for kind in queue.kinds if fits(tenant, kind)]
            if (job := queue.peek(kinds, skipped)) is not None:
                heads[tenant] = job
        return heads

    def list_tenants(self) -> list[str]:
        """Return the tenants with waiting jobs."""
        return list(self._queues)

    def list_kinds(self) -> list[Kind]:
        """Return the kinds of the waiting jobs."""
        return list(self._kinds)

    def take(self, job: str) -> None:
        """Remove a job that was the head, and count it against its tenant's turn."""
        self.count_turn(job)
        self.discard(job)

    def count_turn(self, job: str) -> None:
        """Count a job against its tenant's turn, but leave it in the queue."""
        tenant, _kind = self._tenant_and_kind[job]
        queue = self._queues[tenant]
        queue.credit -= 1
        if queue.credit <= 0:
            queue.credit = queue.share
            self._queues.move_to_end(tenant)

    def discard(self, job: str) -> None:
        """Remove a job, if it is here, without counting it against its tenant's turn."""
        if job not in self._tenant_and_kind:
            return
        tenant, kind = self._tenant_and_kind.pop(job)
        self._kinds[kind] -= 1
        if not self._kinds[kind]:
            del self._kinds[kind]
        queue = self._queues[tenant]
        queue.discard(job, kind)
        if not queue.kinds:
            del self._queues[tenant]

    def count_tenant_jobs(self, tenant: str, fits: Callable[[Kind], bool] = _accept_any_kind) -> int:
        """Return how many jobs of this tenant wait, of the kinds that fit."""
        queue = self._queues.get(tenant)
        return 0 if queue is None else queue.count(fits)

    def count(self, fits: Callable[[Kind], bool]) -> int:
        """Return how many jobs of the kinds that fit wait."""
        return sum(number for kind, number in self._kinds.items() if fits(kind))

    def count_ahead(self, tenant: str, share: int, fits: Callable[[Kind], bool] = _accept_any_kind) -> int:
        """Return how many jobs, of the kinds that fit, would go before one that this tenant adds now."""
        fitting = {kind for kind in self._kinds if fits(kind)}
        found = {name: queue.count(fitting.__contains__) for name, queue in self._queues.items()}
        own_count = found.pop(tenant, 0)
        turns = own_count // share + 1
        return own_count + sum(
            min(number, turns * self._queues[name].share) for name, number in found.items()
        )

    def validate(self) -> None:
        """Assert the invariants of the class."""
        found = {
            job: (tenant, kind)
            for tenant, queue in self._queues.items()
            for kind, jobs in queue.kinds.items()
            for job in jobs
        }
        assert found == self._tenant_and_kind
        assert self._kinds == Counter(kind for _, kind in found.values())
        for queue in self._queues.values():
            assert queue.kinds, "an empty queue of a tenant"
            assert all(queue.kinds.values()), "a kind without a job"
            assert queue.credit > 0, "a queue without a turn"
