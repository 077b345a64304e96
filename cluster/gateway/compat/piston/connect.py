"""Piston's WebSocket `/api/v2/connect`, translated to an interactive run."""

from __future__ import annotations

import codecs
import signal
from collections.abc import Iterator
from functools import partial
from http import HTTPStatus
from typing import Any

import msgspec

from twisted.web.server import Request

from cluster.core.dialogue_events import DialogueEvent, Output, Restarted
from cluster.errors import Unavailable
from cluster.gateway.auth.audience import PROGRAMS
from cluster.gateway.compat.context import CompatContext
from cluster.gateway.compat.piston import translate as piston
from cluster.gateway.core_bridge import JobResponse
from cluster.gateway.problems import BadRequest, HttpProblem
from cluster.gateway.routes.route import route
from cluster.gateway.routes.socket_session import SocketSession, SocketSessions
from cluster.wire.jobs import Program, Stream

ALREADY_INITIALIZED = (4000, "Already Initialized")
INITIALIZATION_TIMEOUT = (4001, "Initialization Timeout")
NOTIFIED_ERROR = (4002, "Notified Error")
NOT_INITIALIZED = (4003, "Not yet initialized")
WRONG_STREAM = (4004, "Can only write to stdin")
INVALID_SIGNAL = (4005, "Invalid signal")
COMPLETED = (4999, "Job Completed")

_ENDING_SIGNALS = ("SIGINT", "SIGTERM", "SIGKILL")
"""The others are ignored: Piston's command forwards all that it gets, such as SIGWINCH."""
_SIGNALS = (*signal.Signals.__members__, "SIGEMT", "SIGINFO", "SIGLOST", "SIGUNUSED")


class _Closed(Exception):
    """The client broke the protocol; the arguments are the close code and its reason."""


class _Signalled(Exception):
    """The client ended the program; the argument is the signal's name."""


class PistonSocket:
    """The endpoint."""

    def __init__(self, context: CompatContext, path: str) -> None:
        self._context = context
        self._sessions = SocketSessions(context, path, context.authorization)

    @route("GET", "/connect", to=PROGRAMS)
    async def connect(self, request: Request) -> None:
        """Run a program on a WebSocket, with input while it runs."""
        async with self._sessions.open(request) as session:
            try:
                await self._run(request, session)
                ending = COMPLETED
            except _Signalled as signalled:
                await session.send(_exit(None, signalled.args[0]))
                ending = COMPLETED
            except _Closed as closed:
                ending = closed.args
            except (HttpProblem, Unavailable) as error:
                if isinstance(error, HttpProblem) and error.status == HTTPStatus.REQUEST_TIMEOUT:
                    ending = INITIALIZATION_TIMEOUT
                else:
                    await session.send({"type": "error", "message": str(error)})
                    ending = NOTIFIED_ERROR
            session.socket.close(*ending)

    async def _run(self, request: Request, session: SocketSession) -> None:
        context = self._context
        message = await session.receive_first()
        caller = session.authenticate()
        if not await context.offload(request, len(message), partial(_is_init, message)):
            raise _Closed(*NOT_INITIALIZED)
        program, version, ignored = await read_program(context, request, message)
        del message
        context.ignored.report([name for name in ignored if name != "type"])
        inputs = (msgspec.structs.replace(program.inputs[0], stdin=b""),)  # Piston ignores `stdin` here
        program = msgspec.structs.replace(program, inputs=inputs)
        await session.send({"type": "runtime", "language": piston.LANGUAGE, "version": version})
        await session.send({"type": "stage", "stage": "run"})
        output = _Output()
        response = await session.run(
            program,
            context.options_for(request, caller),
            lambda sent: _handle(session, sent),
            output.translate,
        )
        for last in output.finish(response, version):
            await session.send(last)


async def read_program(
    context: CompatContext, request: Request, body: bytes
) -> tuple[Program, str, list[str]]:
    """Return the program of a request or a first message, its JDK's version, and the ignored fields."""
    ignored: list[str] = []
    translate = partial(
        piston.program_of,
        body,
        context.versions(),
        context.default_version,
        context.limits,
        context.limits_max,
        context.settings.source_bytes,
        ignored.append,
    )
    program, version = await context.offload(request, len(body), translate)
    return program, version, ignored


def _is_init(message: bytes) -> bool:
    return piston.decode_object(message).get("type") == "init"


def _handle(session: SocketSession, message: bytes) -> None:
    """Handle a message after `init`; as in Piston, unknown types are ignored."""
    sent = piston.decode_object(message)
    match sent.get("type"):
        case "init":
            raise _Closed(*ALREADY_INITIALIZED)
        case "data":
            if sent.get("stream") != "stdin":
                raise _Closed(*WRONG_STREAM)
            if not isinstance(sent.get("data"), str):
                raise BadRequest("data is required as a string")
            session.dialogue.send(sent["data"].encode())
        case "signal":
            if sent.get("signal") not in _SIGNALS:
                raise _Closed(*INVALID_SIGNAL)
            if sent["signal"] in _ENDING_SIGNALS:
                raise _Signalled(sent["signal"])


class _Output:
    """Translates a run's events and its response into Piston's messages."""

    def __init__(self) -> None:
        self._decoders = {stream: codecs.getincrementaldecoder("utf-8")("replace") for stream in Stream}
        self._sent = dict.fromkeys(Stream, 0)

    def translate(self, event: DialogueEvent) -> Iterator[dict[str, Any]]:
        if isinstance(event, Restarted):
            raise BadRequest(event.reason)
        if isinstance(event, Output) and (text := self._decoders[event.stream].decode(event.data)):
            yield self._data(event.stream, text)

    def finish(self, response: JobResponse, version: str) -> Iterator[dict[str, Any]]:
        """Yield what only the result has (compile errors, the value of `run()`), and the exit."""
        result = response.result
        if piston.is_unfinished(result):
            raise BadRequest(result.message or "the cluster could not run it: try again")
        run = piston.execution_of(response, version).run
        if run.status == "XX":
            raise BadRequest(run.message or run.status)
        for stream, text in ((Stream.STDOUT, run.stdout), (Stream.STDERR, run.stderr)):
            if rest := text[self._sent[stream] :]:
                yield self._data(stream, rest)
        yield _exit(run.code, run.signal)

    def _data(self, stream: Stream, text: str) -> dict[str, Any]:
        self._sent[stream] += len(text)
        return {"type": "data", "stream": "stdout" if stream is Stream.STDOUT else "stderr", "data": text}


def _exit(code: int | None, name: str | None) -> dict[str, Any]:
    return {"type": "exit", "stage": "run", "code": code, "signal": name}
