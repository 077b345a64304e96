"""Watches the quota for exercises, so that status and metrics never wait for the store."""

from __future__ import annotations

from collections.abc import Mapping

from twisted.internet.defer import Deferred
from twisted.internet.task import LoopingCall
from twisted.logger import Logger
from twisted.python.failure import Failure

from cluster.errors import StorageError
from cluster.exercises.store.quota import Space, describe_share
from cluster.gateway.routes.context import RouteContext
from cluster.gateway.store.lanes import Lane
from cluster.wire.health import Cause

POLL_S = 2.0


class QuotaMonitor:
    """Reports the quota of the largest tenant. The texts name no tenant, because status needs no token.

    Attributes:
        held: the bytes of each tenant.
        share: how full the quota is.
        warning: set while it is nearly full. A full quota is a fault of the gateway instead.
    """

    _log = Logger()

    def __init__(self, context: RouteContext) -> None:
        self.held: Mapping[str, int] = {}
        self.share = 0.0
        self.warning = ""
        self._fault = ""
        self._context = context
        self._timer = LoopingCall(self._poll)
        self._timer.clock = context.node.clock

    def start(self) -> None:
        self._timer.start(POLL_S)

    def stop(self) -> None:
        if self._timer.running:
            self._timer.stop()

    def _poll(self) -> Deferred[None]:
        space = self._context.jobs.store.do_in(Lane.STUDENTS, lambda store: Space(store.engine))
        return space.addCallback(self._update).addErrback(self._report_failure)

    def _update(self, space: Space) -> None:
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
