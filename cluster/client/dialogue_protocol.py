"""The client's side of the WebSocket `/v1/connect`, without I/O; shared by both clients."""

from __future__ import annotations

from collections import deque
from collections.abc import Iterator
from http import HTTPStatus
from typing import Any, cast, get_args
from urllib.parse import urlsplit

import msgspec
from wsproto import ConnectionType, WSConnection, events
from wsproto.connection import ConnectionState
from wsproto.utilities import RemoteProtocolError as HandshakeError

from cluster.api import interactive as api
from cluster.api.schemas import ProgramResult
from cluster.client.calls import Call
from cluster.client.encoding import ANSWER_MAX, decode_json, require_unicode
from cluster.client.errors import (
    UNAVAILABLE,
    NotHttp,
    NotInteractive,
    Response,
    ResponseLost,
    problem_error,
    raise_for_status,
)
from cluster.errors import ClusterError, JobError, RemoteProtocolError, Unavailable

DialogueEvent = api.Compiled | api.Output | api.Waiting | api.Restarted

_MESSAGES = {kind.__struct_config__.tag: kind for kind in get_args(api.GatewayMessage)}


class _Typed(msgspec.Struct):
    type: str


def read_output(event: DialogueEvent) -> bytes:
    """Return the output in an event. A restart is an error for a reader whose input was discarded."""
    if isinstance(event, api.Restarted):
        raise Unavailable(event.reason)
    return event.data if isinstance(event, api.Output) else b""


class DialogueProtocol:
    """Turns received bytes into events, and input into bytes to send.

    Attributes:
        events: received events that the user has not taken yet.
        started: the cluster has compiled the program, or the dialogue has ended.
        result, error: the end of the dialogue; at most one is set.
    """

    def __init__(self, url: str, call: Call[Any]) -> None:
        self.events: deque[DialogueEvent] = deque()
        self.started = False
        self.result: ProgramResult | None = None
        self.error: ClusterError | None = None
        self._url = url
        self._call = call
        self._connection = WSConnection(ConnectionType.CLIENT)
        self._rejection: events.RejectConnection | None = None
        self._partial = bytearray()
        self._input_bytes = 0
        self._input_ended = False

    @property
    def ended(self) -> bool:
        """Whether no further event will be received."""
        return self.result is not None or self.error is not None

    def open(self) -> bytes:
        """Return the handshake."""
        parts = urlsplit(self._url)
        headers = [(name.encode(), value.encode()) for name, value in self._call.headers.items()]
        return self._connection.send(events.Request(parts.netloc, parts.path + api.CONNECT, [], headers))

    def receive(self, data: bytes) -> bytes:
        """Take received bytes, or none at the end of the connection; return the bytes to send."""
        replies = bytearray()
        if self.result is not None or self.error is not None:
            return b""
        try:
            if not data and self._rejection is None:
                raise self._lost()
            self._connection.receive_data(data or None)
            for event in self._connection.events():
                if not self.ended:
                    replies += self._handle(event)
            if not data:
                raise self._lost()
        except HandshakeError as error:
            self.fail(NotHttp(f"{self._url}: {error}"))
        except ClusterError as error:
            self.fail(error)
        if self.ended and self._connection.state in {ConnectionState.OPEN, ConnectionState.REMOTE_CLOSING}:
            replies += self._connection.send(events.CloseConnection(1000))
        return bytes(replies)

    def fail(self, error: ClusterError) -> None:
        """End the dialogue with an error, unless it has ended."""
        if not self.ended:
            self.error = error
            self.started = True

    def next_event(self) -> DialogueEvent | None:
        """Take the next event, if there is one; `Waiting` is skipped if more input was sent since.

        Raises:
            ClusterError: the dialogue has failed, and all its events are taken.
        """
        while self.events:
            event = self.events.popleft()
            if not isinstance(event, api.Waiting) or (
                event.input_bytes >= self._input_bytes and not self._input_ended
            ):
                return event
        if self.error is not None:
            raise self.error
        return None

    def encode_input(self, data: str | bytes) -> Iterator[bytes]:
        """Yield the frames for more input.

        Raises:
            JobError: the input has ended, or is not Unicode.
        """
        if self._input_ended:
            raise JobError("the program's input has ended")
        with require_unicode():
            data = data.encode() if isinstance(data, str) else data
        self._input_bytes += len(data)
        for at in range(0, len(data), api.INPUT_BYTES_MAX):
            yield self._encode(api.Input(base64=data[at : at + api.INPUT_BYTES_MAX]))

    def encode_end(self) -> bytes:
        """Return the frame for the end of the input."""
        self._input_ended = True
        return self._encode(api.EndInput())

    def _encode(self, message: api.ClientMessage) -> bytes:
        return self._send(events.TextMessage(msgspec.json.encode(message).decode()))

    def _send(self, event: events.Event) -> bytes:
        return self._connection.send(event) if self._connection.state is ConnectionState.OPEN else b""

    def _handle(self, event: events.Event) -> bytes:
        match event:
            case events.AcceptConnection():
                return self._send(events.TextMessage(self._call.body.decode()))
            case events.RejectConnection():
                self._rejection = event
                if not event.has_body:
                    self._raise_rejection()
            case events.RejectData():
                self._append(event.data)
                if event.body_finished:
                    self._raise_rejection()
            case events.Ping():
                return self._send(event.response())
            case events.TextMessage():
                self._append(event.data.encode())
                if event.message_finished:
                    message = bytes(self._partial)
                    self._partial = bytearray()
                    self._take(message)
            case events.CloseConnection():
                raise self._lost(event.reason or "")
        return b""

    def _append(self, data: bytes) -> None:
        self._partial += data
        if len(self._partial) > ANSWER_MAX:
            raise RemoteProtocolError("not a gateway's response", f"larger than {ANSWER_MAX} bytes")

    def _take(self, data: bytes) -> None:
        kind = _MESSAGES.get(decode_json(data, _Typed).type)
        if kind is None or kind is api.Queued:  # a later release may have more types
            return
        message = decode_json(data, kind)
        if isinstance(message, api.Error):
            raise problem_error(message.problem, message.retry_after_s or 1.0)
        self.started = True
        if isinstance(message, api.Result):
            self.result = message.result
            return
        if isinstance(message, api.Restarted):
            self._input_bytes = 0
            self._input_ended = False
        self.events.append(message)

    def _raise_rejection(self) -> None:
        rejection = cast(events.RejectConnection, self._rejection)
        status = rejection.status_code
        if status in UNAVAILABLE or status == HTTPStatus.UNAUTHORIZED or status // 100 == 3:
            headers = {name.decode().lower(): value.decode("latin-1") for name, value in rejection.headers}
            raise_for_status(Response(status, headers, bytes(self._partial)), api.CONNECT)
        cause = "its proxy does not forward WebSockets"
        raise NotInteractive(f"{self._url} runs no interactive programs ({status}): {cause}")

    def _lost(self, reason: str = "") -> ClusterError:
        text = f"the connection to {self._url} ended before the program did: {reason or 'run it again'}"
        return Unavailable(text) if self.started else ResponseLost(text)
