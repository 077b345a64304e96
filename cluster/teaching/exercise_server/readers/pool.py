"""Gives each task a reader of its own, and bounds their number and their time."""

from __future__ import annotations

import shutil
import tempfile
from collections.abc import Awaitable, Callable
from functools import partial
from http import HTTPStatus
from typing import Any, TypeVar

import msgspec

from twisted.internet.defer import Deferred
from twisted.internet.defer import TimeoutError as DeferredTimeout
from twisted.logger import Logger

from cluster.api import reader_messages as messages
from cluster.core.shared.quota import Quota
from cluster.errors import Unavailable
from cluster.gateway.problems import HttpProblem
from cluster.gateway.routes.context import RouteContext
from cluster.gateway.routes.endpoint import RETRY_S, within_quota
from cluster.gateway.semaphore import FairSemaphore
from cluster.limits import MIB
from cluster.teaching.exercise_server.readers.process import ReaderProcess

T = TypeVar("T")

PROCESSES_MAX = 2
"""Readers of one pool that run at once."""
TASKS_MAX = 16
"""Tasks of one pool that run or wait. One tenant may have half of them."""
WALL_S = 300
"""Time of a task, with its wait for a reader."""

Supplier = Callable[[messages.Need], Awaitable[messages.Supply]]

_REMEDY = "use fewer or smaller files and tests, or the command line"


class Readers:
    """A pool. Tenants take turns, and a client that disconnects ends its reader."""

    _log = Logger()

    def __init__(self, context: RouteContext) -> None:
        self._reactor: Any = context.node.clock
        self._offload = context.jobs.offloader.run
        self._tasks = Quota(TASKS_MAX)
        self._turns = FairSemaphore(lambda: PROCESSES_MAX)

    async def perform(
        self, tenant: str, task: messages.Task, kind: type[T], supply: Supplier | None = None
    ) -> T:
        """Return the result of a task.

        Raises:
            HttpProblem: 413 or 422, the reader refuses its input or exceeds a limit; 500, it has failed.
            Unavailable: too many tasks wait, or no process starts; or that of `supply`.
        """
        with within_quota(self._tasks, tenant, "requests that read files"):
            running = Deferred.fromCoroutine(self._take_turn(tenant, task, supply))
            try:
                result: bytes = await running.addTimeout(WALL_S, self._reactor)
            except DeferredTimeout as error:
                text = f"this has taken more than {WALL_S} s: if the cluster was not busy, {_REMEDY}"
                raise HttpProblem(HTTPStatus.UNPROCESSABLE_ENTITY, text) from error
        return await self._offload(len(result), tenant, lambda: msgspec.msgpack.decode(result, type=kind))

    async def _take_turn(self, tenant: str, task: messages.Task, supply: Supplier | None) -> bytes:
        await self._turns.acquire(tenant, 1)
        process = ReaderProcess()
        directory = ""
        try:
            directory = tempfile.mkdtemp(prefix="javacluster-reader-")
            process.start(self._reactor, directory)
        except OSError as error:
            self._clean_up(tenant, directory)
            raise Unavailable(f"the gateway can't start a reader: {error.strerror}", RETRY_S) from error
        process.ended.addCallback(lambda _ended: self._clean_up(tenant, directory))
        try:
            return await self._converse(tenant, process, task, supply)
        finally:
            process.kill()

    def _clean_up(self, tenant: str, directory: str) -> None:
        """Delete what a killed reader has left, and start the next."""
        if directory:
            self._offload(MIB, tenant, partial(shutil.rmtree, directory, ignore_errors=True))
        self._turns.release()

    async def _converse(
        self, tenant: str, process: ReaderProcess, task: messages.Task, supply: Supplier | None
    ) -> bytes:
        sent: messages.Task | messages.Supply = task
        while payload := await process.exchange(messages.encode_message(sent)):
            received = await self._offload(len(payload), tenant, partial(_decode, payload))
            if isinstance(received, messages.Done):
                return received.result
            if isinstance(received, messages.InputFault):
                is_too_large = received.is_too_large
                status = (
                    HTTPStatus.REQUEST_ENTITY_TOO_LARGE if is_too_large else HTTPStatus.UNPROCESSABLE_ENTITY
                )
                raise HttpProblem(status, received.detail, doubts=received.doubts)
            if isinstance(received, messages.Crash):
                raise self._report_failure(received.place)
            if supply is None:
                raise self._report_failure("it has asked for the cluster")
            sent = await supply(received)
        if process.was_killed:
            text = f"reading this has exceeded {messages.CPU_S} s of CPU time, or the memory: {_REMEDY}"
            raise HttpProblem(HTTPStatus.UNPROCESSABLE_ENTITY, text)
        raise self._report_failure("it has ended without a response")

    def _report_failure(self, cause: str) -> HttpProblem:
        self._log.error("a reader of uploaded files has failed: {cause}", cause=cause)
        return HttpProblem(
            HTTPStatus.INTERNAL_SERVER_ERROR, "reading this failed: the gateway's log says why"
        )


def _decode(payload: bytes) -> messages.Need | messages.Outcome:
    message: messages.Need | messages.Outcome = msgspec.msgpack.decode(
        payload, type=messages.Need | messages.Outcome
    )
    return message
