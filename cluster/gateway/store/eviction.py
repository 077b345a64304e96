"""Makes room in a full store.

The tenant that uses most loses its oldest results, but never to one that would then use more.
"""

from __future__ import annotations

from collections import Counter, defaultdict, deque
from collections.abc import Callable

import attrs

from cluster.core.shared.quota import Quota
from cluster.gateway.store import job_rows
from cluster.gateway.store.engine import Engine
from cluster.gateway.store.job_rows import JobRow

PAGE_MAX = 4096
"""Jobs that one statement reads or deletes."""

_OLDEST = "ended IS NOT NULL AND tenant = ? AND (ended, seq) > (?, ?) ORDER BY ended, seq LIMIT ?"


@attrs.define
class _Candidates:
    """A tenant's oldest results, as far as they are read. `after` is the end and number of the last."""

    rows: deque[JobRow] = attrs.field(factory=deque)
    after: tuple[float | None, int] = (-1.0, 0)
    has_more: bool = True


class Evictor:
    """The evictions for one batch of jobs. The counters change at once, the table with `flush`.

    Attributes:
        evicted: the jobs' sequence numbers.
    """

    def __init__(self, engine: Engine, batch_size: int) -> None:
        self.evicted: set[int] = set()
        self._engine = engine
        self._page_size = 2 * batch_size
        self._candidates: defaultdict[str, _Candidates] = defaultdict(_Candidates)

    def make_room(self, tenant: str, number: int, size: int) -> bool:
        """Evict until `number` more jobs and `size` more bytes fit; or evict none, and return False."""
        usage = self._engine.usage
        victims: list[JobRow] = []
        fits = self._select_victims(victims, tenant, usage.stored.jobs, number, lambda _row: 1)
        fits = fits and self._select_victims(victims, tenant, usage.stored.bytes, size, lambda row: row.size)
        if not fits:
            for row in reversed(victims):
                self._candidates[row.tenant].rows.appendleft(row)
            return False
        for row in victims:
            self.evicted.add(row.seq)
            job_rows.release_usage(usage, row)
        return True

    def flush(self) -> None:
        """Delete the evicted jobs."""
        evicted = list(self.evicted)
        for start in range(0, len(evicted), PAGE_MAX):
            self._engine.execute("DELETE FROM jobs WHERE seq IN ?", (evicted[start : start + PAGE_MAX],))

    def _select_victims(
        self, victims: list[JobRow], tenant: str, quota: Quota, needed: int, weigh: Callable[[JobRow], int]
    ) -> bool:
        """Extend `victims` until the quota has what the tenant needs; return False if that is impossible."""
        excess = quota.held + needed - quota.capacity - sum(map(weigh, victims))
        if excess <= 0:
            return True
        used = Counter(quota.holders)
        used[tenant] += needed
        for row in victims:
            used[row.tenant] -= weigh(row)
        tenants = list(used)
        while excess > 0:
            largest = max(tenants, key=used.__getitem__, default=None)
            if largest is None or used[largest] < used[tenant]:
                return False
            victim = self._take_oldest(largest)
            if victim is None:
                tenants.remove(largest)
                continue
            victims.append(victim)
            used[largest] -= weigh(victim)
            excess -= weigh(victim)
        return True

    def _take_oldest(self, tenant: str) -> JobRow | None:
        if tenant in self._candidates and not self._candidates[tenant].rows:
            self._page_size = min(4 * self._page_size, PAGE_MAX)  # a large job displaces many small ones
        candidates = self._candidates[tenant]
        if not candidates.rows and candidates.has_more:
            page = job_rows.select(self._engine, _OLDEST, tenant, *candidates.after, self._page_size)
            candidates.rows.extend(page)
            candidates.has_more = len(page) == self._page_size
            if page:
                candidates.after = (page[-1].ended, page[-1].seq)
        return candidates.rows.popleft() if candidates.rows else None
