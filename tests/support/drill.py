"""Audits requests of a drill, for the tests of its audit and its history."""

from __future__ import annotations

from collections.abc import Sequence

from cluster.tools.drill import history
from cluster.tools.drill.audit import Audit, Outage, audit_requests
from cluster.tools.drill.load import Request

NOTHING = history.History((), (), ())


def judged(*requests: Request, outages: Sequence[Outage] = (), logs: history.History = NOTHING) -> Audit:
    return audit_requests(requests, outages, logs)
