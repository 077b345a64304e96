"""The requests of the command line to one node.

They have no `Idempotency-Key`, so that closing the connection cancels a program. Only a lost response is
retried: the user learns at once that a node is down or busy.
"""

from __future__ import annotations

import contextlib
import os
import time
from collections.abc import Generator, Iterator, Mapping
from http import HTTPStatus
from pathlib import Path
from typing import TYPE_CHECKING, Any, TypeVar

import msgspec

from cluster.api.requests import encode_request
from cluster.api.schemas import (
    CompiledEvent,
    JobDocument,
    OutputEvent,
    ProgramResult,
    RestartedEvent,
    RunRequest,
    TestsEvent,
)
from cluster.client.address import hint_for, normalize_url
from cluster.client.calls import PATIENCE_S, Call
from cluster.client.encoding import (
    ClusterView,
    build_authorization,
    build_headers,
    decode_json,
    require_unicode,
)
from cluster.client.errors import (
    NotHttp,
    Rejected,
    Response,
    ResponseLost,
    Unreachable,
    error_detail,
    problem_error,
    raise_for_status,
)
from cluster.client.jar_uploads import steps_with_jars
from cluster.client.retry import Attempts, Gateways, Retry
from cluster.client.sender import Sender
from cluster.errors import EnvironmentFault, RemoteProtocolError, Unavailable
from cluster.text_files import NotText, text_of

if TYPE_CHECKING:
    from cluster.client.transport import Cancellation

GLANCE_S = 2.0
"""Timeout of a request for the cluster's state."""

RETRY = Retry(tries=4, longest_s=1.0)

T = TypeVar("T")

Event = CompiledEvent | OutputEvent | TestsEvent | RestartedEvent | ProgramResult

_EVENT_STREAM = "text/event-stream"
_PLAIN_EVENTS: Mapping[str, type[Event]] = {
    "compiled": CompiledEvent,
    "tests": TestsEvent,
    "restarted": RestartedEvent,
}


class Reply(msgspec.Struct, frozen=True):
    """A gateway's response to a program that was sent as plain source.

    Attributes:
        ok: the program ran and returned; else `text` describes its failure.
        cached: the result came from the gateway's cache (C3).
    """

    ok: bool
    text: str
    cached: bool
    job: str = ""


def token_of_environment() -> str | None:
    """Return the bearer token that this process was given, or None.

    The token is in $JAVACLUSTER_TOKEN, or in the file that $JAVACLUSTER_TOKEN_FILE names; never in an
    argument.

    Raises:
        EnvironmentFault: the file can't be read, or what was given can't be a token.
    """
    if token := _token(os.environ.get("JAVACLUSTER_TOKEN", ""), "JAVACLUSTER_TOKEN"):
        return token
    name = os.environ.get("JAVACLUSTER_TOKEN_FILE")
    if not name:
        return None
    try:
        text = text_of(Path(name).read_bytes())
    except OSError as error:
        raise EnvironmentFault(f"JAVACLUSTER_TOKEN_FILE: {name}: {error.strerror}") from error
    except NotText as error:
        raise EnvironmentFault(f"JAVACLUSTER_TOKEN_FILE: {name}: {error}") from error
    return _token(text, f"JAVACLUSTER_TOKEN_FILE: {name}")


def _token(text: str, source: str) -> str | None:
    """Return a token without the space and the quotation marks that `set NAME="TOKEN"` keeps on Windows."""
    token = text.strip().strip('"')
    if not all("!" <= character <= "~" for character in token):
        raise EnvironmentFault(f"{source}: this is no token: it has spaces, or characters that are not ASCII")
    return token or None


def run(gateway: str, source: bytes, patience_s: float = PATIENCE_S, token: str | None = None) -> Reply:
    """Send one source file to be compiled and run.

    Raises:
        Unavailable: no gateway responds, or it is unavailable; a retry may help.
        JobError: the gateway refuses the request itself.
        RemoteProtocolError: the server is not a gateway.
    """
    headers = {"Content-Type": "text/x-java-source; charset=utf-8", **build_authorization(token)}
    response = send_to(gateway, Call("POST", "/compileandrun", Response, headers, source), patience_s)
    if response.status != HTTPStatus.OK and "x-job-verdict" not in response.headers:
        raise Rejected(response.status, error_detail(response))
    return Reply(
        response.status == HTTPStatus.OK,
        response.body.decode(errors="replace"),
        response.headers.get("cached-response") == "true",
        response.headers.get("x-job-id", ""),
    )


def run_program(
    gateway: str,
    request: RunRequest | Mapping[str, Any],
    *,
    fresh: bool = False,
    patience_s: float = PATIENCE_S,
    token: str | None = None,
) -> ProgramResult:
    """Send a program as JSON and wait for its whole result.

    Args:
        gateway: the gateway's URL.
        request: a `RunRequest`, or its fields.
        fresh: run the program even if its result is cached (C3).
        patience_s: the read timeout.
        token: a bearer token, if the gateway asks for one.

    Raises:
        Unavailable: no gateway responds, or it is unavailable; a retry may help.
        JobError: the gateway refuses the request itself.
        RemoteProtocolError: the server is not a gateway.
    """
    headers = build_headers(token or "", fresh=fresh)
    call = Call("POST", "/v1/run", ProgramResult, headers, _encode(request))
    return send_to(gateway, call, patience_s)


def follow_program(
    gateway: str,
    request: RunRequest | Mapping[str, Any],
    *,
    fresh: bool = False,
    patience_s: float = PATIENCE_S,
    token: str | None = None,
) -> Iterator[OutputEvent | RestartedEvent | ProgramResult]:
    """Send a program as JSON; yield its output as it arrives, and its whole result at the end.

    Arguments and errors are those of `run_program`. Closing the iterator early cancels the program. A retry
    yields a `RestartedEvent`.
    """
    events = follow_events(gateway, request, fresh=fresh, patience_s=patience_s, token=token)
    with contextlib.closing(events):
        for event in events:
            if not isinstance(event, CompiledEvent | TestsEvent):
                yield event


def follow_events(
    gateway: str,
    request: RunRequest | Mapping[str, Any],
    *,
    fresh: bool = False,
    patience_s: float = PATIENCE_S,
    token: str | None = None,
) -> Generator[Event, None, None]:
    """Do what `follow_program` does, and also yield the compiler's result and the live results of tests."""
    headers = build_headers(token or "", fresh=fresh) | {"Accept": _EVENT_STREAM}
    call = Call("POST", "/v1/run", Response, headers, _encode(request))
    attempts = Attempts(Gateways(gateway), RETRY, retryable=ResponseLost)
    job = ""
    while True:
        try:
            with _stream_lines(gateway, call, patience_s, _EVENT_STREAM) as lines:
                for name, data in _parse_events(lines):
                    if name == "output":
                        event = decode_json(data, OutputEvent)
                        job = event.job
                        yield event
                    elif name in _PLAIN_EVENTS:
                        yield decode_json(data, _PLAIN_EVENTS[name])
                    elif name == "verdict":
                        yield _extract_result(decode_json(data, JobDocument))
                        return
            raise ResponseLost("the connection to the gateway broke before the program ended: try again")
        except ResponseLost as error:
            time.sleep(attempts.fail(error))
            if job:
                yield RestartedEvent(job)


def look(gateway: str, patience_s: float = GLANCE_S) -> ClusterView:
    """Ask a gateway for the cluster's current state.

    Raises:
        Unavailable: no gateway responds.
        RemoteProtocolError: the server is not a gateway.
    """
    return decode_json(look_raw(gateway, patience_s), ClusterView)


def look_raw(gateway: str, patience_s: float = GLANCE_S) -> bytes:
    """Ask a gateway for the cluster's current state, and return its JSON as it is."""
    response = send_to(gateway, Call("GET", "/cluster-info", Response, build_headers("")), patience_s)
    if response.status != HTTPStatus.OK:
        raise Unavailable(f"{gateway}/cluster-info answers {response.status} {response.reason}")
    return response.body


def log_lines(
    node: str,
    level: str,
    lines: int,
    *,
    follow: bool,
    token: str | None = None,
    of: int | None = None,
) -> Iterator[str]:
    """Yield the last lines of a node's log, and with `follow` also every new line, without end.

    Args:
        node: the URL of the node that is asked.
        level: `summary` or `verbose`.
        lines: how many.
        follow: stream new lines; a node does this for its own log alone.
        token: a bearer token, if the node is a gateway that asks for one.
        of: the id of another node, whose log the gateway at `node` fetches.

    Raises:
        Unavailable: the node does not respond, or stopped while it was followed.
        JobError: it refuses to show the log.
    """
    path = f"/logs/{level}?lines={lines}{'&follow=1' if follow else ''}{'' if of is None else f'&node={of}'}"
    call = Call("GET", path, Response, build_authorization(token))
    if not follow:
        raise_for_status(response := send_to(node, call, PATIENCE_S))
        text = response.body.decode(errors="replace")
        yield from text.removesuffix("\n").split("\n") if text else ()
        return
    with _stream_lines(node, call, None) as received:  # not retried: lines would be repeated
        yield from (line.decode(errors="replace") for line in received)


def send_to(node: str, call: Call[T], timeout_s: float, cancellation: Cancellation | None = None) -> T:
    """Send a request to one node, and decode the response."""
    return perform_at(node, steps_with_jars(call), timeout_s, cancellation)


def perform_at(
    node: str, steps: Generator[Call[Any], Any, T], timeout_s: float, cancellation: Cancellation | None = None
) -> T:
    """Send the requests of some steps to one node, with the command line's retries and messages."""
    with _explain_errors(node):
        return Sender(
            Gateways(node), RETRY, timeout_s, retryable=ResponseLost, cancellation=cancellation
        ).perform(steps)


@contextlib.contextmanager
def _stream_lines(
    node: str, call: Call[Any], timeout_s: float | None, media_type: str = ""
) -> Iterator[Iterator[bytes]]:
    """Make one attempt, and yield the lines of a successful response."""
    from cluster.client.transport import open_stream, read_lines, read_response  # as in `Sender`

    with _explain_errors(node), open_stream(normalize_url(node), call, timeout_s) as stream:
        if stream.status != HTTPStatus.OK:
            raise_for_status(read_response(stream), call.path)
        if not (content_type := stream.headers.get("Content-Type", "")).startswith(media_type):
            raise RemoteProtocolError("not a stream of events", content_type)
        yield read_lines(stream)


@contextlib.contextmanager
def _explain_errors(node: str) -> Iterator[None]:
    """Give connection errors the messages and exit statuses of the command line."""
    try:
        yield
    except NotHttp as error:
        raise RemoteProtocolError("not http", str(error)) from error
    except Unreachable as error:
        # A hint means that the address may be wrong; then the state of its nodes is no help.
        hinted = (hint := hint_for(node)) and hint in error.reason
        advice = "" if hinted else ": `javacluster status` on that host shows its nodes"
        raise Unavailable(f"no node answers at {node} ({error.reason}){advice}") from error


@require_unicode()
def _encode(request: RunRequest | Mapping[str, Any]) -> bytes:
    return encode_request(request) if isinstance(request, RunRequest) else msgspec.json.encode(request)


def _extract_result(job: JobDocument) -> ProgramResult:
    if job.problem is not None:
        raise problem_error(job.problem)
    if job.result is None:
        raise RemoteProtocolError("not a gateway's response", "the job ended without a result")
    return job.result


def _parse_events(lines: Iterator[bytes]) -> Iterator[tuple[str, bytes]]:
    """Yield the name and data of each server-sent event; the gateway writes the data in one line."""
    name = ""
    data = b""
    for line in lines:
        field, _, value = line.partition(b": ")
        if field == b"event":
            name = value.decode("ascii", "replace")
        elif field == b"data":
            data = value
        elif not line and name:
            yield name, data
            name = ""
            data = b""
