"""Watches the exercises' part of the store, so that status and metrics never wait for it."""

from __future__ import annotations

from collections.abc import Mapping
from functools import partial
from typing import NamedTuple

from twisted.internet.defer import Deferred
from twisted.internet.task import LoopingCall
from twisted.logger import Logger
from twisted.python.failure import Failure

from cluster.errors import StorageError
from cluster.gateway.routes.context import RouteContext
from cluster.gateway.store.engine import Execute
from cluster.gateway.store.lanes import Lane
from cluster.gateway.store.store import JobStore
from cluster.teaching.exercise_server.store import attempts, holdings, lti
from cluster.teaching.exercise_server.store.quota import Space, describe_share
from cluster.wire.health import Cause

POLL_S = 2.0

_REMEDY = "on the gateway's host, `javacluster keys transfer` lists them, and gives them to a tenant"
_WITHOUT_TOKENS = "they belong to tenants, so set `gateway.tokens_file` again"


class Backlog(NamedTuple):
    """The attempts without a result, and the grades that no platform has yet, with the age of the oldest."""

    attempts: int = 0
    attempts_s: float = 0.0
    grades: int = 0
    grades_s: float = 0.0
    refused: int = 0


class Monitor:
    """The texts name no tenant, because status and logs need no token.

    Attributes:
        held: the bytes of each tenant.
        share: how full the quota is for the largest tenant.
        quota_warning: set while the quota is nearly full. A full one is a fault of the gateway instead.
        unreachable_warning: set while no client can reach some data, because its tenant has no token.
    """

    _log = Logger()

    def __init__(self, context: RouteContext) -> None:
        self.backlog = Backlog()
        self.held: Mapping[str, int] = {}
        self.share = 0.0
        self.quota_warning = self.unreachable_warning = self._fault = ""
        self._counted: tuple[Mapping[str, int], str] = ({}, "")
        """The last sizes of the tenants without a token, and their warning."""
        self._context = context
        self._timer = LoopingCall(self._poll)
        self._timer.clock = context.node.clock

    def start(self) -> None:
        self._timer.start(POLL_S)

    def stop(self) -> None:
        if self._timer.running:
            self._timer.stop()

    def _poll(self) -> Deferred[None]:
        jobs = self._context.jobs
        measured = jobs.store.do_in(Lane.VIEWS, partial(self._measure, jobs.now()))
        return measured.addCallback(self._update).addErrback(self._report_failure)

    def _measure(self, local: float, store: JobStore) -> tuple[Space, str, Backlog]:
        execute = store.engine.execute
        now = store.engine.now(local)
        space = Space(store.engine)
        waiting, oldest_s = attempts.measure_backlog(execute, now)
        backlog = Backlog(waiting, oldest_s, *lti.measure_backlog(execute, now))
        return space, self._describe_unreachable(execute, space.held), backlog

    def _describe_unreachable(self, execute: Execute, held: Mapping[str, int]) -> str:
        """Count the data again only if its size has changed."""
        tokens = self._context.access
        sizes = {tenant: size for tenant, size in held.items() if not tokens.has_tenant(tenant)}
        if not sizes:
            self._counted = ({}, "")
        elif sizes != self._counted[0]:
            found = holdings.count(execute, sizes).describe()
            remedy = _REMEDY if tokens.has_tenants else _WITHOUT_TOKENS
            self._counted = (sizes, f"no token reaches {found}, and their links do not work: {remedy}")
        return self._counted[1]

    def _update(self, measured: tuple[Space, str, Backlog]) -> None:
        space, unreachable, self.backlog = measured
        if unreachable != self.unreachable_warning:
            self._log.warn("{text}", text=unreachable or "no exercise or course is out of reach any more")
        self.unreachable_warning = unreachable
        self.held = space.held
        self.share = space.measure_highest_share()
        state = describe_share(self.share)
        text = f"the quota for exercises {state}" if state else ""
        fault = text if self.share >= 1 else ""
        warning = "" if fault else text
        if bool(fault) != bool(self._fault) or bool(warning) != bool(self.quota_warning):
            self._log.warn("{text}", text=text or "the quota for exercises has room again")
        if fault != self._fault:
            self._context.report_fault(Cause.QUOTA, fault)
        self._fault = fault
        self.quota_warning = warning

    def _report_failure(self, failure: Failure) -> None:
        if not failure.check(StorageError):  # the store's monitor reports those
            self._log.failure("the store of exercises can't be measured", failure)
