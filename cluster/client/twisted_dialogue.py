"""A connection to a program that gets its input while it runs, for programs that use Twisted."""

from __future__ import annotations

from typing import Any

from twisted.internet.defer import Deferred
from twisted.internet.protocol import Protocol, connectionDone
from twisted.protocols.policies import TimeoutMixin
from twisted.python.failure import Failure

from cluster.api.interactive import Waiting
from cluster.api.schemas import ProgramResult
from cluster.client.calls import Call
from cluster.client.dialogue_protocol import DialogueEvent, DialogueProtocol, read_output
from cluster.client.errors import NoResponse, Unreachable
from cluster.errors import Unavailable

# mypy: allow-untyped-calls


class TwistedDialogue(Protocol, TimeoutMixin):
    """A running program, as `dialogue.Dialogue`; closing it cancels the program."""

    transport: Any

    def __init__(self, reactor: Any, url: str, call: Call[Any], timeout_s: float) -> None:
        self.callLater = reactor.callLater  # type: ignore[method-assign]  # `TimeoutMixin` expects this
        self._protocol = DialogueProtocol(url, call)
        self._url = url
        self._timeout_s = timeout_s
        self._received = False
        self._waiters: list[Deferred[None]] = []

    @property
    def result(self) -> ProgramResult | None:
        """The program's result; None until all events are read."""
        return None if self._protocol.events else self._protocol.result

    def receive(self) -> Deferred[DialogueEvent | None]:
        """Fire with the next event, or with None once the program has ended."""
        return Deferred.fromCoroutine(self._receive())

    def read(self) -> Deferred[str]:
        """Fire with the output of both streams until the program waits for input or ends."""
        return Deferred.fromCoroutine(self._read())

    def send(self, data: str | bytes) -> None:
        """Send standard input; no line end is added. After the program's end, it has no effect."""
        self.transport.writeSequence(list(self._protocol.encode_input(data)))

    def end_input(self) -> None:
        """End standard input, as Ctrl-D does."""
        self.transport.write(self._protocol.encode_end())

    def close(self) -> None:
        """Close the connection; this cancels the program if it is still running."""
        self._protocol.fail(Unavailable("the program was cancelled"))
        self.transport.abortConnection()

    async def wait_until_started(self) -> None:
        """Wait until the program is compiled; a refusal or a cancellation closes the connection."""
        try:
            while not self._protocol.started:
                await self._changed()
            if self._protocol.error is not None and not self._protocol.events:
                raise self._protocol.error
        except BaseException:
            self.close()
            raise

    def connectionMade(self) -> None:
        self.setTimeout(self._timeout_s)
        self.transport.write(self._protocol.open())

    def dataReceived(self, data: bytes) -> None:
        self._received = True
        self.resetTimeout()
        self.transport.write(self._protocol.receive(data))
        if self._protocol.ended:
            self.transport.loseConnection()
        self._notify()

    def timeoutConnection(self) -> None:
        self._protocol.fail(NoResponse(self._url))
        self.transport.abortConnection()

    def connectionLost(self, reason: Failure = connectionDone) -> None:
        self.setTimeout(None)
        if not self._received:  # as after a failed TLS handshake
            self._protocol.fail(Unreachable(self._url, reason.getErrorMessage()))
        self._protocol.receive(b"")
        self._notify()

    async def _receive(self) -> DialogueEvent | None:
        while (event := self._protocol.next_event()) is None and not self._protocol.ended:
            await self._changed()
        return event

    async def _read(self) -> str:
        output = bytearray()
        while (event := await self._receive()) is not None and not isinstance(event, Waiting):
            output += read_output(event)
        return output.decode(errors="replace")

    def _changed(self) -> Deferred[None]:
        self._waiters.append(Deferred())
        return self._waiters[-1]

    def _notify(self) -> None:
        waiters = self._waiters
        self._waiters = []
        for waiter in waiters:
            if not waiter.called:
                waiter.callback(None)
