"""One interactive program on a WebSocket; shared by `/v1/connect` and Piston's `/connect`."""

from __future__ import annotations

import contextlib
from collections.abc import AsyncIterator, Callable, Iterable
from http import HTTPStatus
from typing import TypeVar

import attrs
import msgspec

from twisted.internet.defer import Deferred, DeferredQueue
from twisted.python.failure import Failure
from twisted.web.server import Request

from cluster.api.interactive import MESSAGE_BYTES_MAX
from cluster.core.dialogue_events import DialogueEvent, Output, Painted
from cluster.core.shared.quota import Quota
from cluster.core.shared.sizes import frame_bytes
from cluster.errors import Unavailable
from cluster.gateway.auth.tokens import Caller, Header
from cluster.gateway.core_bridge import JobResponse, SubmitOptions
from cluster.gateway.dialogue import Dialogue, InputRefused, check_interactive
from cluster.gateway.problems import HttpProblem
from cluster.gateway.routes.context import RouteContext, weigh_response
from cluster.gateway.routes.endpoint import RETRY_S, within_quota
from cluster.gateway.server.body_stream import LARGE, RESPONSE_BYTES_MAX
from cluster.gateway.server.connection import HttpConnection
from cluster.gateway.server.requests import address_of, sender_of
from cluster.gateway.server.websocket import WebSocket, accept
from cluster.wire.jobs import Program

START_S = 10.0
"""Time for the first message, from the handshake."""
_EVENT_BYTES = 200
"""Memory of a queued event beside its output."""

T = TypeVar("T")

Authorization = Callable[[Header], str | None]


@attrs.frozen
class _Failed:
    """A failure as the last item of a session's queue."""

    failure: Failure


class SocketSessions:
    """The sessions of one endpoint, and the quotas that they share.

    Attributes:
        start_bytes: the largest first message.
    """

    def __init__(self, context: RouteContext, path: str, authorization: Authorization) -> None:
        settings = context.settings
        self.context = context
        self.authorization = authorization
        self.running = Quota(settings.connections_max // 2 or 1)
        self.unsent = Quota(RESPONSE_BYTES_MAX)
        self.start_bytes = settings.request_bytes
        self._path = path
        # First messages that bring their own token are kept apart, so that strangers displace no requests.
        self._unidentified = Quota(4 * settings.request_bytes)

    def check_handshake(self, request: Request) -> bool:
        """Return whether the handshake identifies its client; if not, the first message must.

        Raises:
            HttpProblem: its token is unknown or over its rate.
        """
        access = self.context.access
        authorization = self.authorization(request.getHeader)
        if authorization is None and access.needed and request.getHeader("Upgrade"):
            return False
        access.look(access.caller(authorization, address_of(request)))
        return True

    def admit(self, request: Request) -> Caller:
        """Return the client, and count a program towards its rate."""
        return sender_of(request, self.context.access, self.authorization)

    @contextlib.asynccontextmanager
    async def open(self, request: Request) -> AsyncIterator[SocketSession]:
        """Accept a WebSocket, as `websocket.accept` does.

        Raises:
            HttpProblem: the handshake is invalid, or its token is unknown or over its rate.
        """
        context = self.context
        quota = self._unidentified
        channel = request.channel
        if self.check_handshake(request) and isinstance(channel, HttpConnection):
            quota = channel.site.bodies
        async with accept(request, self.start_bytes, quota, context.holder(request)) as socket:
            context.node.observer.responded(self._path, HTTPStatus.SWITCHING_PROTOCOLS)
            with contextlib.ExitStack() as cleanup:
                yield SocketSession(self, request, socket, cleanup)


class SocketSession:
    """One client's program.

    Attributes:
        dialogue: takes the program's input.
    """

    def __init__(
        self, sessions: SocketSessions, request: Request, socket: WebSocket, cleanup: contextlib.ExitStack
    ) -> None:
        self.socket = socket
        self.dialogue = Dialogue(self._enqueue)
        self._sessions = sessions
        self._context = sessions.context
        self._request = request
        self._cleanup = cleanup
        self._holder = ""
        self._unsent = 0
        self._queue: DeferredQueue[DialogueEvent | JobResponse | _Failed] = DeferredQueue()
        self._tasks: list[Deferred[None]] = []
        self._ended = False
        cleanup.callback(lambda: self._count_unsent(-self._unsent))

    async def receive_first(self) -> bytes:
        """Return the first message.

        Raises:
            HttpProblem: it is late or too large.
        """
        late = HttpProblem(HTTPStatus.REQUEST_TIMEOUT, f"the program did not arrive within {START_S:g} s")
        timer = self._context.node.clock.callLater(START_S, self.socket.time_out, late)
        try:
            message = await self.socket.receive()
        finally:
            if timer.active():
                timer.cancel()
        self.socket.message_bytes = MESSAGE_BYTES_MAX
        return message

    async def parse_first(self, parse: Callable[[bytes], T]) -> T:
        """Receive the first message, and have the offloader parse it."""
        message = await self.receive_first()
        return await self._context.offload(self._request, len(message), lambda: parse(message))

    def authenticate(self, token: str = "") -> Caller:
        """Return the client, and count a program towards its rate; `token` replaces the handshake's.

        Raises:
            ClusterError: 401, 429, or the client has too many sessions.
        """
        request = self._request
        access = self._context.access
        if token:  # so the request is the client's for all that looks at it later, such as uploads
            request.requestHeaders.setRawHeaders("Authorization", [f"Bearer {token}"])
        caller = self._sessions.admit(request)
        self._holder = self.socket.holder = self._context.holder(request)
        place = within_quota(self._sessions.running, self._holder, "WebSockets", "gateway.connections_max")
        self._cleanup.enter_context(place)
        self._cleanup.callback(access.watch(lambda: caller, self._revoke))
        self.socket.keep()
        return caller

    async def send(self, message: object) -> None:
        """Send a value as JSON."""
        await self.socket.send((msgspec.json.encode(message),))

    async def run(
        self,
        program: Program,
        options: SubmitOptions,
        handle: Callable[[bytes], None],
        translate: Callable[[DialogueEvent], Iterable[object]],
    ) -> JobResponse:
        """Run a program; unit tests, which read no input, run as an ordinary job without events.

        Args:
            handle: called with each message of the client; an exception cancels the program.
            translate: returns the messages for an event.

        Raises:
            ClusterError: the client's input is refused, or it reads too slowly.
            Exception: raised by `handle`.
        """
        if not check_interactive(program):
            options = attrs.evolve(options, dialogue=self.dialogue)
        try:
            for work in (self._submit(program, options), self._read(handle)):
                self._tasks.append(Deferred.fromCoroutine(work).addErrback(self._fail))
            while not isinstance(item := await self._queue.get(), JobResponse):
                if isinstance(item, _Failed):
                    item.failure.raiseException()
                else:
                    for message in translate(item):
                        await self.send(message)
                    self._count_unsent(-_size(item))
            return item
        finally:
            self._ended = True
            self._cancel_tasks()

    async def _submit(self, program: Program, options: SubmitOptions) -> None:
        self._enqueue(await self._context.run(program, options))

    async def _read(self, handle: Callable[[bytes], None]) -> None:
        while True:
            try:
                handle(await self.socket.receive())
            except InputRefused as error:
                raise HttpProblem(HTTPStatus.UNPROCESSABLE_ENTITY, str(error)) from error

    def _enqueue(self, item: DialogueEvent | JobResponse) -> None:
        """Queue what the core cannot hold back, within the client's quota."""
        if self._ended:
            return
        size = _size(item)
        if self._unsent + size > LARGE and not self._sessions.unsent.admits(self._holder, size):
            self._fail(Failure(Unavailable("you have too much unread output: read it faster", RETRY_S)))
            return
        self._count_unsent(size)
        self._queue.put(item)

    def _count_unsent(self, size: int) -> None:
        self._unsent += size
        self._sessions.unsent.take(self._holder, size)

    def _fail(self, failure: Failure) -> None:
        """End the program now, even if the client is not reading; the failure follows the queued events."""
        if not self._ended:
            self._ended = True
            self._context.node.clock.callLater(0, self._cancel_tasks)  # this may be one of them
            self._queue.put(_Failed(failure))

    def _revoke(self) -> None:
        self.socket.interrupt(HttpProblem(HTTPStatus.UNAUTHORIZED, "the token was revoked"))

    def _cancel_tasks(self) -> None:
        for task in self._tasks:
            task.cancel()


def _size(item: DialogueEvent | JobResponse) -> int:
    if isinstance(item, JobResponse):
        return weigh_response(item)
    if isinstance(item, Painted):
        return _EVENT_BYTES + frame_bytes(item.frame)
    return _EVENT_BYTES + (len(item.data) if isinstance(item, Output) else 0)
