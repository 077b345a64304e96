"""Records the grades of stale students (`recorder`), and shortens stranded waits, in the background."""

from __future__ import annotations

from collections.abc import Sequence
from functools import partial

from twisted.internet.defer import Deferred
from twisted.internet.task import LoopingCall
from twisted.logger import Logger
from twisted.python.failure import Failure

from cluster.errors import StorageError
from cluster.gateway.routes.context import RouteContext
from cluster.gateway.store.lanes import Lane
from cluster.gateway.store.store import JobStore
from cluster.gateway.store.waits import Wait, shorten_waits
from cluster.teaching.exercise_server.service.recorder import record_stale
from cluster.teaching.exercise_server.store.standings import mark_released

POLL_S = 2.0


class Sweeper:
    """This gateway's part of the work. A batch is one transaction, so it needs no claim."""

    _log = Logger()

    def __init__(self, context: RouteContext, waits: Sequence[Wait]) -> None:
        self._waits = waits
        self._jobs = context.jobs
        self._timer = LoopingCall(lambda: Deferred.fromCoroutine(self._sweep()).addErrback(self._report))
        self._timer.clock = context.node.clock

    def start(self) -> None:
        self._timer.start(POLL_S)

    def stop(self) -> None:
        if self._timer.running:
            self._timer.stop()

    async def _sweep(self) -> None:
        while self._timer.running and await self._jobs.store.do_in(
            Lane.EXTENSION, partial(_sweep_batch, self._waits, self._jobs.now())
        ):
            pass

    def _report(self, failure: Failure) -> None:
        if not isinstance(failure.value, StorageError):  # the store's monitor reports those
            self._log.failure("internal error while recording grades", failure)


def _sweep_batch(waits: Sequence[Wait], local: float, store: JobStore) -> bool:
    shorten_waits(store.engine, waits, local)
    now = store.engine.now(local)
    mark_released(store.engine.execute, now)
    return record_stale(store.engine.execute, None, now)
