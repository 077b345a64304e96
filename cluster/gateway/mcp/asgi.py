"""Runs the SDK's web application on an event loop in a thread of its own, beside the reactor.

The reactor hands over a request and gets its response; neither waits for the other. What the application has
to ask the node goes back to the reactor.
"""

from __future__ import annotations

import asyncio
from collections.abc import Awaitable, Callable, Coroutine, MutableMapping
from concurrent.futures import Future
from contextlib import AbstractAsyncContextManager, suppress
from threading import Thread
from typing import Any, TypeVar

from twisted.internet.defer import Deferred, maybeDeferred
from twisted.python.failure import Failure

from cluster.gateway.problems import TEXT, Reply

T = TypeVar("T")

Message = MutableMapping[str, Any]
Application = Callable[
    [Message, Callable[[], Awaitable[Message]], Callable[[Message], Awaitable[None]]], Awaitable[None]
]
"""An ASGI application."""


class Bridge:
    """An application in its thread."""

    def __init__(self, reactor: Any, make: Callable[[], AbstractAsyncContextManager[Application]]) -> None:
        """Start the thread, which calls `make` and serves the application until the reactor stops."""
        self._reactor = reactor
        self._make = make
        self._loop = asyncio.new_event_loop()
        self._ended = asyncio.Event()
        self._application: asyncio.Future[Application] = self._loop.create_future()
        thread = Thread(target=self._run, name="mcp", daemon=True)
        # Not "before": in that phase the node drains, and calls still need their responses.
        reactor.addSystemEventTrigger("during", "shutdown", self._stop)
        reactor.callWhenRunning(thread.start)

    async def answer(self, scope: Message, body: bytes) -> Reply:
        """Have a request answered, in the reactor's thread; cancelling this cancels the work for it."""
        future = asyncio.run_coroutine_threadsafe(self._respond(scope, body), self._loop)
        return await _deferred(self._reactor, future)

    async def in_reactor(self, call: Callable[[], Coroutine[Any, Any, T]]) -> T:
        """Make a call in the reactor's thread, from the application; cancelling this cancels its Deferred."""
        done: Future[T] = Future()
        running: list[Deferred[Any]] = []

        def settle(result: Any) -> None:
            if not done.set_running_or_notify_cancel():
                return
            if isinstance(result, Failure):
                done.set_exception(result.value)
            else:
                done.set_result(result)

        self._reactor.callFromThread(lambda: running.append(maybeDeferred(call).addBoth(settle)))
        try:
            return await asyncio.wrap_future(done)
        except asyncio.CancelledError:
            self._reactor.callFromThread(lambda: running[0].cancel())
            raise

    def _run(self) -> None:
        with asyncio.Runner(loop_factory=lambda: self._loop) as runner:  # cancels what is left at the end
            runner.run(self._serve())

    async def _serve(self) -> None:
        try:
            async with self._make() as application:
                self._application.set_result(application)
                await self._ended.wait()
        except Exception as error:
            if not self._application.done():  # each request then fails with this error
                self._application.set_exception(error)
            await self._ended.wait()

    def _stop(self) -> None:
        with suppress(RuntimeError):
            self._loop.call_soon_threadsafe(self._ended.set)

    async def _respond(self, scope: Message, body: bytes) -> Reply:
        application = await asyncio.shield(self._application)
        sent: list[Message] = []
        parts = [body]

        async def receive() -> Message:
            if parts:
                return {"type": "http.request", "body": parts.pop(), "more_body": False}
            await asyncio.Event().wait()  # a client that leaves cancels the whole task
            raise AssertionError("nobody sets this event")

        async def send(message: Message) -> None:
            sent.append(message)

        await application(scope, receive, send)
        start, *rest = sent
        content_type = dict(start["headers"]).get(b"content-type", b"").decode()
        return Reply(start["status"], b"".join(each.get("body", b"") for each in rest), content_type or TEXT)


def _deferred(reactor: Any, future: Future[T]) -> Deferred[T]:
    """Return a Deferred that fires in the reactor's thread, and whose cancelling cancels the future."""

    def cancel(_deferred: Deferred[Any]) -> None:
        future.cancel()

    deferred: Deferred[T] = Deferred(cancel)

    def fire() -> None:
        if deferred.called:
            return
        if (error := future.exception()) is None:
            deferred.callback(future.result())
        else:
            deferred.errback(error)

    def done(_future: Future[T]) -> None:
        if not future.cancelled():
            reactor.callFromThread(fire)

    future.add_done_callback(done)
    return deferred
