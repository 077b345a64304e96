"""Names a tenant's queues at the leader (T8).

A job's frame has the name in the place of its tenant.
"""

from __future__ import annotations

import hashlib

_ACCOUNT_MAX = 48
"""Leaves room for a backlog's name within `TENANT_MAX`."""


def name_queue(tenant: str, backlog: str) -> str:
    """Return the queue of a backlog, or without one that of requests. No tenant's name has an `@`."""
    return f"@{backlog}/{_name_account(tenant)}" if backlog else tenant


def find_account(queue: str) -> str:
    """Return a name that all queues of one tenant have in common."""
    if queue.startswith("@") and "/" in queue:
        return queue.partition("/")[2]
    return _name_account(queue)


def _name_account(tenant: str) -> str:
    if len(tenant) <= _ACCOUNT_MAX:
        return tenant
    digest = hashlib.sha256(tenant.encode()).hexdigest()
    return f"@{digest}"[:_ACCOUNT_MAX]
