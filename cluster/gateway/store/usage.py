"""Counters of stored jobs, kept in memory so that quota checks need no query."""

from __future__ import annotations

from collections import Counter
from collections.abc import Callable
from typing import Any, NamedTuple

from cluster.config import GatewaySettings
from cluster.core.shared.quota import Quota

Key = tuple[str, str]
"""`("jobs", tenant)`, `("pending", tenant)`, or `("kind", needs)` for the pending jobs of a kind."""

Tally = tuple[int, int]
"""A number of jobs and their bytes."""


class Quotas(NamedTuple):
    """The number of some jobs and their bytes, by tenant."""

    jobs: Quota
    bytes: Quota


class Usage:
    """The tallies, and the virtual time of the fair queue.

    Attributes:
        stored, pending: number and bytes of all jobs and of pending jobs, by tenant.
        clock: the turn of the job that was claimed last.
        changed: the tallies that the current transaction changed, with their previous values.
    """

    def __init__(self, settings: GatewaySettings) -> None:
        self.stored = Quotas(Quota(settings.jobs_max), Quota(settings.jobs_bytes))
        self.pending = Quotas(Quota(settings.jobs_max), Quota(settings.jobs_bytes))
        self.kinds: Counter[str] = Counter()
        self.clock = 0
        self.changed: dict[Key, Tally] = {}
        self._quotas = {"jobs": self.stored, "pending": self.pending}

    def get(self, key: Key) -> Tally:
        scope, name = key
        if scope == "kind":
            return self.kinds[name], 0
        count, size = self._quotas[scope]
        return count.get_held(name), size.get_held(name)

    def set(self, key: Key, tally: Tally) -> None:
        """Replace a tally, without recording a change."""
        scope, name = key
        if scope != "kind":
            for quota, value in zip(self._quotas[scope], tally, strict=True):
                quota.take(name, value - quota.get_held(name))
        elif tally[0]:
            self.kinds[name] = tally[0]
        else:
            del self.kinds[name]

    def add(self, key: Key, number: int, size: int = 0) -> None:
        """Change a tally in the current transaction."""
        before = self.get(key)
        self.changed.setdefault(key, before)
        self.set(key, (before[0] + number, before[1] + size))

    def count_jobs(self, tenant: str, number: int, size: int, pending_kind: str | None = None) -> None:
        """Change a tenant's tallies; also those of pending jobs, if they have a kind."""
        self.add(("jobs", tenant), number, size)
        if pending_kind is not None:
            self.add(("pending", tenant), number, size)
            self.add(("kind", pending_kind), number)

    def roll_back(self) -> None:
        """Undo the changes of a failed transaction."""
        while self.changed:
            self.set(*self.changed.popitem())

    def clear(self) -> None:
        """Set all tallies to zero."""
        for key in self._list_keys():
            self.set(key, (0, 0))

    def recount(self, execute: Callable[[str], Any]) -> None:
        """Correct the tallies from the table of jobs; the corrections are in `changed`."""
        counted = dict.fromkeys(self._list_keys(), (0, 0))
        for scope, name, number, size in execute(
            "SELECT 'jobs', tenant, count(*), sum(size) FROM jobs GROUP BY tenant UNION ALL"
            " SELECT 'pending', tenant, count(*), sum(size) FROM jobs WHERE ended IS NULL GROUP BY tenant"
            " UNION ALL SELECT 'kind', needs, count(*), 0 FROM jobs WHERE ended IS NULL GROUP BY needs"
        ):
            counted[scope, name] = number, int(size)
        for key, (number, size) in counted.items():
            if (known := self.get(key)) != (number, size):
                self.add(key, number - known[0], size - known[1])

    def _list_keys(self) -> list[Key]:
        keys = [("kind", name) for name in self.kinds]
        for scope, quotas in self._quotas.items():
            keys += [(scope, tenant) for tenant in {*quotas.jobs.holders, *quotas.bytes.holders}]
        return keys
