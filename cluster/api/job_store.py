"""The state of a gateway's job store, as clients see it."""

from __future__ import annotations

import msgspec

STORE_UNAVAILABLE = "jobs can't be stored now"
"""The beginning of a 503's detail while the store fails. Clients of all releases recognise it."""


class JobStoreStatus(msgspec.Struct, frozen=True):
    """The health and the backlog of a gateway's job store.

    Attributes:
        ok: whether the store works; if not, the numbers are the last known ones.
        error: why it does not; empty if it does.
        shared: whether several gateways share it, and so report the same backlog.
        backlog: number of stored jobs that wait or run.
        oldest_s: age of the oldest of them; 0 without any.
    """

    ok: bool
    error: str
    shared: bool
    backlog: int
    oldest_s: float
