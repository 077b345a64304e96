"""Divides slot time among the tenants that wait, by their shares (T8)."""

from __future__ import annotations

from collections import Counter
from collections.abc import Collection, Mapping

from cluster.core.jobs.leader.dispatch import SlotUser


class SlotShares:
    """The *lead* of each tenant: its slot time for each unit of its share, beyond that of the last in line.

    Only tenants that wait count as in line, so nobody saves time while idle, or owes any for an idle cluster.
    """

    def __init__(self, tolerance_s: float) -> None:
        """Tenants whose leads differ by at most `tolerance_s` take turns by jobs."""
        self._tolerance_s = tolerance_s
        self._leads: dict[str, float] = {}
        self._held: dict[SlotUser, int] = {}
        self._waiting: Collection[str] = ()
        self._since = 0.0

    def record_state(self, held: Counter[SlotUser], waiting: Collection[str], now: float) -> None:
        """Note which tenants hold slots from now on, and which wait."""
        self._since = now
        self._waiting = waiting
        self._held = dict(held) if waiting else {}
        if not waiting:
            self._leads.clear()

    def advance(self, now: float) -> None:
        """Charge the slot time since `record_state`."""
        elapsed_s = now - self._since
        self._since = now
        for user, slots in self._held.items():
            self._leads[user.tenant] = self._leads.get(user.tenant, 0.0) + elapsed_s * slots / user.share
        self._rebase(self._waiting)

    def choose(self, candidates: Mapping[str, str]) -> str | None:
        """Return the first job whose tenant is not ahead; `candidates` has one job for each tenant."""
        self._rebase(candidates)  # a tenant that can't use this slot must not hold up the others
        return next((job for tenant, job in candidates.items() if not self.is_ahead(tenant)), None)

    def is_ahead(self, tenant: str) -> bool:
        """Return whether a tenant must leave the next slot to others."""
        return self._leads.get(tenant, 0.0) > self._tolerance_s

    def _rebase(self, tenants: Collection[str]) -> None:
        least_s = min([self._leads.get(tenant, 0.0) for tenant in tenants], default=0.0)
        if least_s:
            self._leads = {name: lead_s - least_s for name, lead_s in self._leads.items() if lead_s > least_s}
