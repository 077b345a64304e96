"""Logs each response with the status 503, with its cause."""

from __future__ import annotations

from http import HTTPStatus
from math import inf

from twisted.internet.interfaces import IReactorTime

from cluster.core.effects import Level
from cluster.core.shared.private_text import PRIVATE
from cluster.gateway.logs import Logs
from cluster.gateway.problems import Reply

CAUSE_MAX = 400
"""Characters of a cause that are logged."""

SUMMARY_INTERVAL_S = 10.0
"""The summary log gets at most one line for each route in this time, so that an overload can't flood it."""

READINESS_ROUTE = "/readyz"
"""Its 503 reports a state to a poller and fails no request, so it stays out of the summary log."""


class UnavailableLog:
    """Writes every 503 to the verbose log, and a sample of them to the summary log."""

    def __init__(self, logs: Logs, clock: IReactorTime) -> None:
        self._logs = logs
        self._clock = clock
        self._next_summary_at: dict[str, float] = {READINESS_ROUTE: inf}

    def record(self, route: str, reply: Reply) -> None:
        """Log a reply if it is a 503. `route` has no text of the client; the cause may, and is private."""
        if reply.status != HTTPStatus.SERVICE_UNAVAILABLE:
            return
        level = Level.VERBOSE
        now = self._clock.seconds()
        if now >= self._next_summary_at.get(route, -inf):
            level = Level.SUMMARY
            self._next_summary_at[route] = now + SUMMARY_INTERVAL_S
        text = f"503 for {route}"
        if job := reply.headers.get("X-Job-Id"):
            text += f", job {job[:8]}"
        if verdict := reply.headers.get("X-Job-Verdict"):
            text += f", {verdict}"
        cause = reply.cause[:CAUSE_MAX] or reply.body[:CAUSE_MAX].decode(errors="replace")
        self._logs.write(level, f"{text}:{PRIVATE}{' '.join(cause.split())}")
