"""The HTTP requests of the command line to a node.

Each request has its own connection and blocks: a command has nothing else to do meanwhile.
"""

from __future__ import annotations

import contextlib
import http.client
import os
from collections.abc import Iterator, Mapping
from pathlib import Path
from typing import Any, TypeVar

import msgspec

from cluster.client.address import answer_to, connection_to, hint_for, reason_of
from cluster.client.calls import PATIENCE_S
from cluster.client.encoding import ANSWER_MAX, ClusterView
from cluster.client.errors import UNAVAILABLE, Rejected, error_detail, parse_retry_after
from cluster.errors import ClusterError, EnvironmentFault, RemoteProtocolError, Unavailable
from cluster.gateway.routes.schemas import JobDocument, OutputEvent, ProgramResult, RestartedEvent
from cluster.text_files import NotText, text_of

GLANCE_S = 2.0
"""How long a look at the cluster's state may take."""

T = TypeVar("T")

_OK = 200
_SERVER_ERROR = 500


class Reply(msgspec.Struct, frozen=True):
    """A gateway's answer to a program that was sent as plain source.

    Attributes:
        ok: the program ran and returned; else `text` tells what went wrong with it.
        cached: the answer was taken from the gateway's cache (C3).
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
        Unavailable: no gateway answers, or it can't serve now; trying again may help.
        JobError: the gateway refuses the request itself.
        RemoteProtocolError: the server is not a gateway.
    """
    with _connected(gateway, patience_s) as connection:
        headers = {"Content-Type": "text/x-java-source; charset=utf-8", **_authorization(token)}
        connection.request("POST", "/compileandrun", source, headers)
        response = answer_to(connection)
        text = response.read(ANSWER_MAX).decode("utf-8", "replace")
        if response.status in UNAVAILABLE:
            raise Unavailable(
                error_detail(text) or response.reason,
                parse_retry_after(response.getheader("Retry-After", "")),
            )
        if response.status != _OK and not response.getheader("X-Job-Verdict"):
            raise Rejected(response.status, error_detail(text) or response.reason)
        return Reply(
            response.status == _OK,
            text,
            response.getheader("Cached-Response", "") == "true",
            response.getheader("X-Job-Id", ""),
        )


def run_program(
    gateway: str,
    request: Mapping[str, Any],
    *,
    fresh: bool = False,
    patience_s: float = PATIENCE_S,
    token: str | None = None,
) -> ProgramResult:
    """Send a program as JSON and wait for its whole result.

    Args:
        gateway: the gateway's URL.
        request: the fields of a `RunRequest`.
        fresh: run the program even if its answer is in the cache (C3).
        patience_s: how long to wait.
        token: a bearer token, if the gateway asks for one.

    Raises:
        Unavailable: no gateway answers, or it can't serve now; trying again may help.
        JobError: the gateway refuses the request itself.
        RemoteProtocolError: the server is not a gateway.
    """
    with _connected(gateway, patience_s) as connection:
        response = _post(connection, request, token, "application/json", fresh=fresh)
        body = response.read(ANSWER_MAX)
    _check(response, body)
    return _convert(body, ProgramResult)


def follow_program(
    gateway: str,
    request: Mapping[str, Any],
    *,
    fresh: bool = False,
    patience_s: float = PATIENCE_S,
    token: str | None = None,
) -> Iterator[OutputEvent | RestartedEvent | ProgramResult]:
    """Send a program as JSON; yield its output as it arrives, and its whole result at the end.

    Arguments and errors are those of `run_program`, but `patience_s` limits how long the gateway may send
    nothing at all. Closing the iterator early cancels the program.
    """
    with _connected(gateway, patience_s) as connection:
        response = _post(connection, request, token, "text/event-stream", fresh=fresh)
        if response.status != _OK:
            _check(response, response.read(ANSWER_MAX))
        if not response.getheader("Content-Type", "").startswith("text/event-stream"):
            raise RemoteProtocolError("not a stream of events", response.getheader("Content-Type", ""))
        for name, data in _events(response):
            if name == "output":
                yield _convert(data, OutputEvent)
            elif name == "restarted":
                yield _convert(data, RestartedEvent)
            elif name == "verdict":
                job = _convert(data, JobDocument)
                if job.problem is not None:
                    raise _problem(job.problem.status, job.problem.detail)
                assert job.result is not None  # noqa: S101 (for the type checker: one of them is there)
                yield job.result
                return
    raise Unavailable("the connection to the gateway broke before the program ended: try again")


def look(gateway: str, patience_s: float = GLANCE_S) -> ClusterView:
    """Ask a gateway for the cluster's current state.

    Raises:
        Unavailable: no gateway answers.
        RemoteProtocolError: the server is not a gateway.
    """
    return _decoded(look_raw(gateway, patience_s))


def look_raw(gateway: str, patience_s: float = GLANCE_S) -> bytes:
    """Ask a gateway for the cluster's current state, and return its JSON as it is."""
    with _connected(gateway, patience_s) as connection:
        connection.request("GET", "/cluster-info", headers={"Accept": "application/json"})
        response = answer_to(connection)
        body = response.read(ANSWER_MAX)
        if response.status != _OK:
            raise Unavailable(f"{gateway}/cluster-info answers {response.status} {response.reason}")
        return body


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
        follow: go on with new lines; a node does this for its own log alone.
        token: a bearer token, if the node is a gateway that asks for one.
        of: the id of another node, whose log the gateway at `node` fetches.

    Raises:
        Unavailable: the node does not answer, or stopped while it was followed.
        JobError: it refuses to show the log.
    """
    with _connected(node, None if follow else PATIENCE_S) as connection:
        path = f"/logs/{level}?lines={lines}{'&follow=1' if follow else ''}"
        path += "" if of is None else f"&node={of}"
        connection.request("GET", path, headers=_authorization(token))
        response = answer_to(connection)
        if response.status != _OK:
            _check(response, response.read(ANSWER_MAX))
        for line in response:
            yield line.decode("utf-8", "replace").rstrip("\n")


@contextlib.contextmanager
def _connected(url: str, patience_s: float | None) -> Iterator[http.client.HTTPConnection]:
    """Open a connection whose failures are raised as exceptions of `cluster.errors`."""
    connection = connection_to(url, patience_s)
    try:
        yield connection
    except TimeoutError as error:
        raise Unavailable(f"no answer from {url} within {patience_s:g} s{hint_for(url)}") from error
    except OSError as error:
        reason, hint = reason_of(error, url), hint_for(url)
        # A hint says that the address itself may be wrong; then the state of its nodes is no help.
        advice = "" if hint and hint in reason else ": `javacluster status` on that host shows its nodes"
        raise Unavailable(f"no node answers at {url} ({reason}){advice}") from error
    except http.client.HTTPException as error:
        raise RemoteProtocolError("not http", f"{url}: {error!r}") from error
    finally:
        connection.close()


def _authorization(token: str | None) -> dict[str, str]:
    return {"Authorization": f"Bearer {token}"} if token else {}


def _post(
    connection: http.client.HTTPConnection,
    request: Mapping[str, Any],
    token: str | None,
    accept: str,
    *,
    fresh: bool,
) -> http.client.HTTPResponse:
    headers = {"Content-Type": "application/json", "Accept": accept, **_authorization(token)}
    if fresh:
        headers["Cache-Control"] = "no-cache"
    connection.request("POST", "/v1/run", msgspec.json.encode(request), headers)
    return answer_to(connection)


def _check(response: http.client.HTTPResponse, body: bytes) -> None:
    """Raise the exception that fits the status, unless it is 200."""
    if response.status != _OK:
        detail = error_detail(body.decode(errors="replace")) or response.reason
        raise _problem(response.status, detail, parse_retry_after(response.getheader("Retry-After", "")))


def _problem(status: int, detail: str, retry_after_s: float = 1.0) -> ClusterError:
    if status in UNAVAILABLE:
        return Unavailable(detail, retry_after_s)
    if status >= _SERVER_ERROR:
        return RemoteProtocolError("the gateway failed", detail)
    return Rejected(status, detail)


def _events(response: http.client.HTTPResponse) -> Iterator[tuple[str, bytes]]:
    """Yield name and data of each server-sent event; the gateway writes the data of each in one line."""
    name, data = "", b""
    for line in response:
        field, _, value = line.rstrip(b"\n").partition(b": ")
        if field == b"event":
            name = value.decode("ascii", "replace")
        elif field == b"data":
            data = value
        elif not field and name:
            yield name, data
            name, data = "", b""


def _convert(body: bytes, kind: type[T]) -> T:
    try:
        return msgspec.json.decode(body, type=kind)
    except msgspec.DecodeError as error:
        raise RemoteProtocolError("not a result", str(error)) from error


def _decoded(body: bytes) -> ClusterView:
    try:
        return msgspec.json.decode(body, type=ClusterView)
    except msgspec.DecodeError as error:
        raise RemoteProtocolError("not a cluster", str(error)) from error
