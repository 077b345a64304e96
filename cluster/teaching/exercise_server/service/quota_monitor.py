"""Watches the quota for exercises, so that status and metrics never wait for the store."""

from __future__ import annotations

from collections.abc import Mapping

from twisted.internet.defer import Deferred
from twisted.internet.task import LoopingCall
from twisted.logger import Logger
from twisted.python.failure import Failure

from cluster.errors import StorageError
from cluster.gateway.routes.context import RouteContext
from cluster.gateway.store.lanes import Lane
from cluster.gateway.store.store import JobStore
from cluster.teaching.exercise_server.service.unreachable import UnreachableData
from cluster.teaching.exercise_server.store.quota import Space, describe_share
from cluster.wire.health import Cause

POLL_S = 2.0


class QuotaMonitor:
    """Reports the quota of the largest tenant. The texts name no tenant, because status needs no token.

    The same poll updates `unreachable`, which depends on the tenants' bytes.

    Attributes:
        held: the bytes of each tenant.
        share: how full the quota is.
        warning: set while it is nearly full. A full quota is a fault of the gateway instead.
    """

    _log = Logger()

    def __init__(self, context: RouteContext, unreachable: UnreachableData) -> None:
        self.held: Mapping[str, int] = {}
        self.share = 0.0
        self.warning = ""
        self._fault = ""
        self._context = context
        self._unreachable = unreachable
        self._timer = LoopingCall(self._poll)
        self._timer.clock = context.node.clock

    def start(self) -> None:
        self._timer.start(POLL_S)

    def stop(self) -> None:
        if self._timer.running:
            self._timer.stop()

    def _poll(self) -> Deferred[None]:
        measured = self._context.jobs.store.do_in(Lane.STUDENTS, self._measure)
        return measured.addCallback(self._update).addErrback(self._report_failure)

    def _measure(self, store: JobStore) -> tuple[Space, str]:
        space = Space(store.engine)
        return space, self._unreachable.measure(store.engine.execute, space.held)

    def _update(self, measured: tuple[Space, str]) -> None:
        space, unreachable = measured
        self._unreachable.report(unreachable)
        self.held = space.held
        self.share = space.measure_highest_share()
        state = describe_share(self.share)
        text = f"the quota for exercises {state}" if state else ""
        fault = text if self.share >= 1 else ""
        warning = "" if fault else text
        if bool(fault) != bool(self._fault) or bool(warning) != bool(self.warning):
            self._log.warn("{text}", text=text or "the quota for exercises has room again")
        if fault != self._fault:
            self._context.report_fault(Cause.QUOTA, fault)
        self._fault = fault
        self.warning = warning

    def _report_failure(self, failure: Failure) -> None:
        if not failure.check(StorageError):  # the store's monitor reports those
            self._log.failure("the quota for exercises can't be measured", failure)
