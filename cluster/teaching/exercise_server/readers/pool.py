"""Gives each task a reader of its own, and bounds their number and their time."""

from __future__ import annotations

import hashlib
import os
import shutil
import tempfile
import threading
from collections.abc import Awaitable, Callable
from contextlib import suppress
from functools import partial
from http import HTTPStatus
from pathlib import Path
from typing import Any, TypeVar

import msgspec

from twisted.internet.defer import CancelledError, Deferred
from twisted.internet.defer import TimeoutError as DeferredTimeout
from twisted.logger import Logger

from cluster.child_process import ChildProcess
from cluster.core.shared.quota import Quota
from cluster.errors import Unavailable
from cluster.gateway.problems import HttpProblem
from cluster.gateway.routes.context import RouteContext
from cluster.gateway.routes.endpoint import RETRY_S, within_quota
from cluster.gateway.semaphore import FairSemaphore
from cluster.teaching.api import reader_messages as messages
from cluster.teaching.exercise_server.service.problems import TooLarge
from cluster.version import __version__

T = TypeVar("T")

PROCESSES_MAX = 2
"""Readers of one pool that run at once."""
TASKS_MAX = 16
"""Tasks of one pool that run or wait. One tenant may have half of them."""
WALL_S = 300
"""Time of a task, with its wait for a reader."""
SPARE_S = 1800
"""Time after which a reader that waits for a check ends, and frees its memory."""

Supplier = Callable[[messages.Need], Awaitable[messages.Supply]]

_Unreadable = partial(HttpProblem, HTTPStatus.UNPROCESSABLE_ENTITY)
_COMMAND = ("-X", "utf8", "-m", "cluster.teaching.authoring", __version__)
_REMEDY = "use fewer or smaller files and tests, or the command line"
_STOPPING = "the gateway is stopping: try again"


class Readers:
    """A pool. Tenants take turns, and a client that disconnects ends its reader."""

    _log = Logger()

    def __init__(self, context: RouteContext) -> None:
        self._reactor: Any = context.node.clock
        self._offload = partial(context.jobs.offloader.run, is_background=True)
        self._tasks = Quota(TASKS_MAX)
        self._turns = FairSemaphore(lambda: PROCESSES_MAX)
        self._running: list[Deferred[bytes]] = []
        self._is_stopped = False
        self._spare: ChildProcess | None = None
        self._spare_timer: Any = None
        self._state = context.state_directory
        # Other gateways of this host may share the temporary directory.
        self._prefix = f"javacluster-reader-{hashlib.sha256(bytes(self._state or Path())).hexdigest()[:16]}-"

    def start(self) -> None:
        """Delete the directories that this gateway has left, as they may have solutions."""
        for directory in Path(tempfile.gettempdir()).glob(f"{self._prefix}*") if self._state else ():
            shutil.rmtree(directory, ignore_errors=True)

    def stop(self) -> None:
        """Refuse all tasks, and leave no directory. The newest go first, so that none gets a turn."""
        self._is_stopped = True
        self._end_spare()
        for running in self._running[::-1]:
            running.cancel()
        self.start()

    async def perform(
        self, tenant: str, task: messages.Task, kind: type[T], supply: Supplier | None = None
    ) -> T:
        """Return the result of a task.

        Raises:
            HttpProblem: 413 or 422, the reader refuses its input or exceeds a limit; 500, it has failed.
            Unavailable: too many tasks wait, the host lacks resources or the gateway stops; or from `supply`.
        """
        if self._is_stopped:
            raise Unavailable(_STOPPING, RETRY_S)
        with within_quota(self._tasks, tenant, "requests that read files"):
            running = Deferred.fromCoroutine(self._take_turn(tenant, task, supply))
            self._running.append(running)
            try:
                result: bytes = await running.addTimeout(WALL_S, self._reactor)
            except DeferredTimeout as error:
                text = f"this has taken more than {WALL_S} s: if the cluster was not busy, {_REMEDY}"
                raise _Unreadable(text) from error
            except CancelledError as error:
                if not self._is_stopped:
                    raise
                raise Unavailable(_STOPPING, RETRY_S) from error
            finally:
                self._running.remove(running)
        return await self._offload(len(result), tenant, lambda: msgspec.msgpack.decode(result, type=kind))

    def prepare_check(self) -> None:
        """Start a reader that imports the code of a check, and then waits for the next task."""
        if self._spare is None and not self._is_stopped:
            with suppress(Unavailable):  # the task will try again
                self._spare = self._spawn(messages.PRELOAD)
                self._spare_timer = self._reactor.callLater(SPARE_S, self._end_spare)

    def _take_spare(self) -> ChildProcess | None:
        spare, self._spare = self._spare, None
        if spare and self._spare_timer.active():
            self._spare_timer.cancel()
        return None if spare is None or spare.is_ending else spare

    def _end_spare(self) -> None:
        if spare := self._take_spare():
            spare.kill()

    async def _take_turn(self, tenant: str, task: messages.Task, supply: Supplier | None) -> bytes:
        await self._turns.acquire(tenant, 1)
        try:
            process = self._take_spare() or self._spawn()
        except Unavailable:
            self._turns.release()
            raise
        process.ended.addCallback(lambda _ended: self._turns.release())
        try:
            return await self._converse(tenant, process, task, supply)
        finally:
            process.kill()
            if isinstance(task, messages.CheckFolder):  # a teacher corrects the folder, and checks it again
                self._reactor.callLater(0, self.prepare_check)

    def _spawn(self, *options: str) -> ChildProcess:
        """Start a reader without our environment. Its error output is dropped, as it may quote code."""
        process = ChildProcess(messages.MESSAGE_BYTES_MAX)
        environment = {name: os.environ[name] for name in ("LD_LIBRARY_PATH",) if name in os.environ}
        directory = ""
        try:
            directory = tempfile.mkdtemp(prefix=self._prefix)
            process.start(self._reactor, environment, *_COMMAND, *options, directory)
        except OSError as error:
            _clean_up(directory)
            raise Unavailable(f"the gateway can't start a reader: {error.strerror}", RETRY_S) from error
        process.ended.addCallback(lambda _ended: _clean_up(directory))
        return process

    async def _converse(
        self, tenant: str, process: ChildProcess, task: messages.Task, supply: Supplier | None
    ) -> bytes:
        sent: messages.Task | messages.Supply = task
        while payload := await process.exchange(messages.encode_message(sent)):
            received = await self._offload(len(payload), tenant, partial(_decode, payload))
            if isinstance(received, messages.Done):
                return received.result
            if isinstance(received, messages.InputFault):
                kind = TooLarge if received.is_too_large else _Unreadable
                raise kind(received.detail, doubts=received.doubts)
            if isinstance(received, messages.NoSpace):
                self._log.error("the disk of {path} is full: free some space", path=tempfile.gettempdir())
                raise Unavailable("the gateway's disk is full: tell its operator", RETRY_S)
            if isinstance(received, messages.Crash):
                raise self._report_failure(received.place)
            if supply is None:
                raise self._report_failure("it has asked for the cluster")
            sent = await supply(received)
        if process.was_killed:
            text = f"reading this has exceeded {messages.CPU_S} s of CPU time, or the memory: {_REMEDY}"
            raise _Unreadable(text)
        raise self._report_failure("it has ended without a response")

    def _report_failure(self, cause: str) -> HttpProblem:
        self._log.error("a reader of uploaded files has failed: {cause}", cause=cause)
        return HttpProblem(
            HTTPStatus.INTERNAL_SERVER_ERROR, "reading this failed: the gateway's log says why"
        )


def _clean_up(directory: str) -> None:
    """Delete what a killed reader has left."""
    with suppress(RuntimeError):  # the host has no thread left, and the next start deletes it
        threading.Thread(target=shutil.rmtree, args=(directory, True), name="reader-cleanup").start()


def _decode(payload: bytes) -> messages.Need | messages.Outcome:
    message: messages.Need | messages.Outcome = msgspec.msgpack.decode(
        payload, type=messages.Need | messages.Outcome
    )
    return message
