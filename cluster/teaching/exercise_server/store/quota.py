"""The quota for exercises. Nothing in it expires, so it warns early, and has a reserve for students."""

from __future__ import annotations

from collections import Counter

from cluster.core.shared.quota import admits
from cluster.gateway.store.engine import Engine

WARNING_SHARE = 0.8
RESERVE_SHARE = 1.25
"""The share of the quota up to which students' work is stored."""

REMEDY = "delete old courses or exercises, or raise the setting `gateway.exercises_bytes`"


class Space:
    """The quota, read once for a batch. A tenant may have as much as it leaves free (`core.shared.quota`).

    Attributes:
        held: the bytes of each tenant.
    """

    def __init__(self, engine: Engine) -> None:
        self._capacity = engine.settings.exercises_bytes
        rows = engine.execute(
            "SELECT tenant, sum(size) FROM (SELECT tenant, size FROM exercises"
            " UNION ALL SELECT tenant, size FROM courses"
            " UNION ALL SELECT tenant, size FROM folder_drafts) AS held GROUP BY tenant"
        )
        self.held = Counter({tenant: int(size) for tenant, size in rows})

    def take(self, tenant: str, size: int, *, with_reserve: bool = False) -> bool:
        """Return whether a tenant may store so many more bytes, which the caller must then `charge`."""
        capacity = int(self._capacity * RESERVE_SHARE) if with_reserve else self._capacity
        if size > 0 and not admits(capacity, self.held.total(), self.held[tenant], size):
            return False
        self.held[tenant] += size
        return True

    def measure_share(self, tenant: str) -> float:
        """Return how full the quota is for a tenant, whose own bytes count twice. At 1, `take` refuses."""
        return (self.held.total() + self.held[tenant]) / self._capacity

    def measure_highest_share(self) -> float:
        """Return how full the quota is for the largest tenant, which is refused first."""
        largest = max(self.held, key=self.held.__getitem__, default="")
        return self.measure_share(largest)


def has_room(engine: Engine, tenant: str, size: int, *, with_reserve: bool = False) -> bool:
    return Space(engine).take(tenant, size, with_reserve=with_reserve)


def describe_share(share: float) -> str:
    """Return what follows "the quota for exercises" in a warning; empty if none is due."""
    if share < WARNING_SHARE:
        return ""
    if share < 1:
        return f"is {int(100 * share)}% full: {REMEDY}"
    reserve_used = min(1.0, (share - 1) / (RESERVE_SHARE - 1))
    return f"is full (students' reserve: {reserve_used:.0%} used): {REMEDY}"


def list_quota_warnings(engine: Engine, tenant: str) -> tuple[str, ...]:
    """Return the warning for a tenant's teachers, if one is due."""
    state = describe_share(Space(engine).measure_share(tenant))
    return (f"Your quota for exercises {state}",) if state else ()
