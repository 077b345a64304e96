"""Divides CPU time among a worker's programs with live windows, without I/O (D10)."""

from __future__ import annotations

from collections.abc import Hashable, Mapping
from typing import TypeVar

import attrs

CORES_PER_SLOT = 0.5
"""CPU time for each second and slot of the worker, which all programs share."""
PROGRAM_CORES_MAX = 1.0
"""CPU time of one program for each second."""
BURST_S = 1.0
"""CPU time that one program may save."""
SHARED_BURST_S = 4.0
"""All programs together may save the budget of this many seconds, since they may spend it at once."""

Key = TypeVar("Key", bound=Hashable)


@attrs.define(eq=False)
class CpuAccount:
    """The token bucket of one program.

    Attributes:
        balance_s: the CPU time that it may still use; the caller subtracts what it has used.
        burst_s: the highest balance.
    """

    tenant: str
    balance_s: float = BURST_S
    burst_s: float = BURST_S

    @property
    def is_overdrawn(self) -> bool:
        """Whether the program must pause."""
        return self.balance_s < 0

    @property
    def is_low(self) -> bool:
        """Whether the program may soon have to pause."""
        return self.balance_s < self.burst_s / 2


class CpuBudget:
    """Refills accounts by max-min fairness: first among tenants, then among the programs of each.

    A program that needs less than its share is therefore never paused, whatever the others use.
    """

    def __init__(self, slots: int) -> None:
        self._cores = slots * CORES_PER_SLOT
        self._tenants: dict[str, list[CpuAccount]] = {}

    def open(self, tenant: str) -> CpuAccount:
        """Return a new, full account."""
        account = CpuAccount(tenant)
        self._tenants.setdefault(tenant, []).append(account)
        self._divide_bursts()
        return account

    def close(self, account: CpuAccount) -> None:
        self._tenants[account.tenant].remove(account)
        if not self._tenants[account.tenant]:
            del self._tenants[account.tenant]
        self._divide_bursts()

    def refill(self, elapsed_s: float) -> None:
        """Distribute the budget of `elapsed_s`, after the usage in that time was subtracted."""
        most_s = PROGRAM_CORES_MAX * elapsed_s
        demands = {
            tenant: {account: min(account.burst_s - account.balance_s, most_s) for account in accounts}
            for tenant, accounts in self._tenants.items()
        }
        totals = {tenant: sum(demand.values()) for tenant, demand in demands.items()}
        for tenant, tenant_s in _divide_fairly(self._cores * elapsed_s, totals).items():
            for account, share_s in _divide_fairly(tenant_s, demands[tenant]).items():
                account.balance_s += share_s

    def _divide_bursts(self) -> None:
        for accounts in self._tenants.values():
            share_s = self._cores * SHARED_BURST_S / len(self._tenants) / len(accounts)
            for account in accounts:
                account.burst_s = min(BURST_S, share_s)
                account.balance_s = min(account.balance_s, account.burst_s)


def _divide_fairly(amount: float, demands: Mapping[Key, float]) -> dict[Key, float]:
    """Return equal shares, but none above its demand; what one leaves goes to the others."""
    shares: dict[Key, float] = {}
    for key in sorted(demands, key=demands.__getitem__):
        shares[key] = min(demands[key], amount / (len(demands) - len(shares)))
        amount -= shares[key]
    return shares
