"""Divides slot time among the tenants that wait, by their shares, and a tenant's among its queues (T8)."""

from __future__ import annotations

from collections import Counter
from collections.abc import Collection, Mapping

from cluster.core.jobs.leader.dispatch import SlotUser
from cluster.core.shared.queue_names import find_account


class _Leads:
    """The *lead* of each user: its slot time for each unit of its share, beyond that of the last in line.

    Only users that wait count as in line, so nobody saves time while idle, or owes any for an idle cluster.
    """

    def __init__(self, tolerance_s: float) -> None:
        """Users whose leads differ by at most `tolerance_s` take turns by jobs."""
        self._tolerance_s = tolerance_s
        self._leads: dict[str, float] = {}
        self._held: dict[SlotUser, int] = {}
        self._waiting: Collection[str] = ()
        self._since = 0.0

    def record_state(self, held: Counter[SlotUser], waiting: Collection[str], now: float) -> None:
        """Note which users hold slots from now on, and which wait."""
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

    def choose(self, candidates: Collection[str]) -> str:
        """Return the first of these users that is not ahead."""
        self._rebase(candidates)  # a user that can't use this slot must not hold up the others
        return next(name for name in candidates if not self.is_ahead(name))

    def is_ahead(self, name: str) -> bool:
        """Return whether a user must leave the next slot to others."""
        return self._leads.get(name, 0.0) > self._tolerance_s

    def _rebase(self, names: Collection[str]) -> None:
        least_s = min([self._leads.get(name, 0.0) for name in names], default=0.0)
        if least_s:
            self._leads = {name: lead_s - least_s for name, lead_s in self._leads.items() if lead_s > least_s}


class SlotShares:
    """The leads of tenants, and within each tenant those of its queues. More queues bring no more time."""

    def __init__(self, tolerance_s: float) -> None:
        self._tolerance_s = tolerance_s
        self._accounts = _Leads(tolerance_s)
        self._queues: dict[str, _Leads] = {}
        """By account, for the tenants that wait."""

    def record_state(self, held: Counter[SlotUser], waiting: Collection[str], now: float) -> None:
        """Note which queues hold slots from now on, and which wait."""
        groups = _group_by_account(waiting)
        totals: Counter[SlotUser] = Counter()
        parts: dict[str, Counter[SlotUser]] = {account: Counter() for account in groups}
        for user, slots in held.items():
            account = find_account(user.tenant)
            totals[SlotUser(account, user.share)] += slots
            if account in parts:
                parts[account][user] = slots
        self._accounts.record_state(totals, groups, now)
        self._queues = {account: self._queues.get(account) or _Leads(self._tolerance_s) for account in groups}
        for account, leads in self._queues.items():
            leads.record_state(parts[account], groups[account], now)

    def advance(self, now: float) -> None:
        """Charge the slot time since `record_state`."""
        self._accounts.advance(now)
        for leads in self._queues.values():
            leads.advance(now)

    def choose(self, candidates: Mapping[str, str]) -> str | None:
        """Return the first job whose queue is not ahead; `candidates` has one job for each queue."""
        if not candidates:
            return None
        groups = _group_by_account(candidates)
        account = self._accounts.choose(groups)
        leads = self._queues.get(account)
        queue = groups[account][0] if leads is None else leads.choose(groups[account])
        return candidates[queue]

    def is_ahead(self, queue: str) -> bool:
        """Return whether a queue must leave the next slot to other tenants, or to its tenant's others."""
        account = find_account(queue)
        leads = self._queues.get(account)
        return self._accounts.is_ahead(account) or (leads is not None and leads.is_ahead(queue))


def _group_by_account(queues: Collection[str]) -> dict[str, list[str]]:
    groups: dict[str, list[str]] = {}
    for queue in queues:
        groups.setdefault(find_account(queue), []).append(queue)
    return groups
