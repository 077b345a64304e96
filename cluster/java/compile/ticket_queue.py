"""The compilations that wait for a compiler, and their order."""

from __future__ import annotations

from collections import deque
from collections.abc import Collection, Iterator

from cluster.core.jobs.leader.probes import PROBE_TENANT
from cluster.java.compile.compiler_process import Ticket


class TicketQueue:
    """Serves probes first, then the tenants round-robin, and each tenant's tickets in arrival order."""

    def __init__(self) -> None:
        self._tickets: dict[str, deque[Ticket]] = {}
        """The tenants that wait, in the order of their turns."""
        self._last_served: str | None = None

    def __iter__(self) -> Iterator[Ticket]:
        return (ticket for tickets in self._tickets.values() for ticket in tickets)

    def __len__(self) -> int:
        return sum(map(len, self._tickets.values()))

    def append(self, ticket: Ticket) -> None:
        """Add a ticket behind its tenant's others."""
        self._tickets.setdefault(ticket.tenant, deque()).append(ticket)

    def put_back(self, ticket: Ticket) -> None:
        """Add a ticket before its tenant's others. The tenant gets no extra turn."""
        self._tickets.setdefault(ticket.tenant, deque()).appendleft(ticket)

    def remove(self, ticket: Ticket) -> None:
        """Remove a ticket that is in the queue."""
        self._tickets[ticket.tenant].remove(ticket)
        if not self._tickets[ticket.tenant]:
            del self._tickets[ticket.tenant]

    def pop(self, excluded: Collection[str] = ()) -> Ticket | None:
        """Remove and return the next ticket of a tenant that is not `excluded`, if there is one."""
        # A turn ends only now, so that the tenants that arrived during it come before the next one.
        if self._last_served in self._tickets:
            self._tickets[self._last_served] = self._tickets.pop(self._last_served)
        tenants = [tenant for tenant in self._tickets if tenant not in excluded]
        if not tenants:
            return None
        tenant = PROBE_TENANT if PROBE_TENANT in tenants else tenants[0]
        ticket = self._tickets[tenant][0]
        self.remove(ticket)
        self._last_served = tenant
        return ticket
