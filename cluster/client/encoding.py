"""Encode requests and decode answers, without I/O; shared by the blocking client and the one for Twisted."""

from __future__ import annotations

import base64
import secrets
from collections.abc import Mapping, Sequence
from http import HTTPStatus
from typing import Any, Literal, TypedDict, TypeVar

import msgspec

from cluster.client.errors import (
    RETRYABLE,
    UNAVAILABLE,
    Refused,
    Rejected,
    Unfinished,
    error_detail,
    parse_retry_after,
    partial_result,
)
from cluster.errors import JobError, RemoteProtocolError, Unavailable
from cluster.gateway.routes.schemas import SOURCE_ENDING, LimitsAsked, TestInput
from cluster.text_files import NotText, text_of

T = TypeVar("T")

ANSWER_MAX = 64 * 1024 * 1024
"""Bytes of an answer that are read at most."""

JSON = "application/json"
KEY_BYTES = 16


_JavaPart = Literal["java", "release", "preview", "lint", "parameters", "assertions"]


class NodeView(msgspec.Struct, frozen=True):
    """One node as a gateway sees it; fields that are missing in the answer keep their defaults."""

    id: int
    role: str = ""
    state: str | None = None
    status: str = ""
    epoch: int = 0
    slots: int = 0
    running: int = 0
    trouble: str = ""
    java: str = ""
    jdks: tuple[str, ...] = ()
    libraries: tuple[str, ...] = ()


class ClusterView(msgspec.Struct, frozen=True):
    """The cluster as a gateway sees it.

    Attributes:
        told_by: the id of the node that answered.
    """

    leader: int | None = None
    epoch: int = 0
    ready: bool = False
    not_ready_reason: str = ""
    nodes: tuple[NodeView, ...] = ()
    told_by: int | None = msgspec.field(default=None, name="node")

    def node(self, number: int) -> NodeView | None:
        """The node with this id, or None if it is not listed."""
        return next((node for node in self.nodes if node.id == number), None)


class ProgramParts(TypedDict, total=False):
    """The optional parts of a request to run a program.

    Attributes:
        files: sources and data files by relative name, as text or as bytes. Without a text of its own the
            program is the sources among them.
        main_class: the class to start, if several could be started.
        args, stdin: arguments and standard input of a single run.
        tests: instead of these, several inputs for one compilation, each made by `input_of`.
        limits: the limits of each run; the gateway's own apply where one is left out.
        tenant: the name of the tenant that sends the program.
        java: the JDK, such as `21`; without it the cluster's choice.
        libraries: names of libraries, such as `junit5`; those that the sources import are there without it.
        release: of the language and the library, as with `javac --release`.
        preview, lint, parameters, assertions: as `--enable-preview`, `-Xlint`, `-parameters` and `-ea`.
        label: a name for this job and others, to list and to delete them by.
        callback: the URL that is told the end of a job; for `submit` and `submit_all` alone.
    """

    files: Mapping[str, str | bytes]
    main_class: str
    args: Sequence[str]
    stdin: str | bytes
    tests: Sequence[TestInput]
    limits: LimitsAsked
    tenant: str
    java: int | str
    libraries: Sequence[str]
    release: int | str
    preview: bool
    lint: Sequence[str]
    parameters: bool
    assertions: bool
    label: str
    callback: str


class BatchedProgram(ProgramParts, total=False):
    """One program of several.

    Attributes:
        source: one text; leave it out if there are sources in `files`.
        key: its `Idempotency-Key`, to send it again later; by default a new one.
    """

    source: str
    key: str


_JAVA: Mapping[_JavaPart, str] = {
    "java": "version",
    "release": "release",
    "preview": "preview",
    "lint": "lint",
    "parameters": "parameters",
    "assertions": "assertions",
}
"""Parts that are fields of a request's `java`."""


def encode_request(source: str, parts: ProgramParts) -> bytes:
    """Encode a request as JSON."""
    return msgspec.json.encode(_request_of(source, parts))


def encode_batch(programs: Sequence[BatchedProgram]) -> bytes:
    """Encode a request with several programs as JSON."""
    return msgspec.json.encode(
        [
            {
                **_request_of(program.get("source", ""), program),
                "idempotency_key": program.get("key") or new_key(),
            }
            for program in programs
        ]
    )


def _request_of(source: str, parts: ProgramParts) -> dict[str, Any]:
    files = parts.get("files", {})
    request: dict[str, Any] = (
        {} if any(name.endswith(SOURCE_ENDING) for name in files) else {"source": source}
    )
    if files:
        request["files"] = {name: _file(name, data) for name, data in files.items()}
    request |= {
        name: parts[name]
        for name in ("main_class", "args", "tests", "limits", "tenant", "libraries", "label", "callback")
        if name in parts
    }
    java = {field: parts[name] for name, field in _JAVA.items() if name in parts}
    if java:
        request["java"] = java
    if "stdin" in parts:
        request["stdin_base64"] = _base64(parts["stdin"])
    return request


def _file(name: str, data: str | bytes) -> str | dict[str, str]:
    if isinstance(data, str):
        return data
    if not name.endswith(SOURCE_ENDING):
        return content_of(data)
    try:
        return text_of(data)
    except NotText as error:
        raise JobError(f"{name}: {error}") from error


def content_of(data: bytes) -> str | dict[str, str]:
    """Return a data file's bytes as a request has them: as text if they are text, else in base64."""
    try:
        return data.decode()
    except UnicodeDecodeError:
        return {"base64": _base64(data)}


def input_of(stdin: str | bytes = b"", args: Sequence[str] = ()) -> TestInput:
    """Make one of the `tests` of a request."""
    return TestInput(args=tuple(args), stdin_base64=_base64(stdin))


def _base64(data: str | bytes) -> str:
    return base64.b64encode(data.encode() if isinstance(data, str) else data).decode()


def new_key() -> str:
    """Make a new `Idempotency-Key`: with it a request that is sent twice runs once."""
    return secrets.token_hex(KEY_BYTES)


def build_headers(token: str, key: str = "", *, fresh: bool = False) -> dict[str, str]:
    """The headers of a request with a JSON body."""
    headers = {"Content-Type": JSON, "Accept": JSON}
    if token:
        headers["Authorization"] = f"Bearer {token}"
    if key:
        headers["Idempotency-Key"] = key
    if fresh:
        headers["Cache-Control"] = "no-cache"
    return headers


def decode_response(status: int, retry_after: str, body: bytes, kind: type[T], reason: str = "") -> T:
    """Decode an answer.

    Raises:
        Refused: the cluster can't run the program now, and has not run it.
        Unfinished: some runs of the program were done.
        Unavailable: the cluster could not finish the program.
        Rejected: the gateway refuses the request itself.
        RemoteProtocolError: the gateway failed, or the server is not a gateway.
    """
    if status >= HTTPStatus.BAD_REQUEST:
        detail = error_detail(body.decode(errors="replace")) or reason or str(status)
        if status == HTTPStatus.GATEWAY_TIMEOUT and (partial := partial_result(body)) is not None:
            raise Unfinished(detail, partial)
        if status in UNAVAILABLE:
            kind_of_error = Refused if status in RETRYABLE else Unavailable
            raise kind_of_error(detail, parse_retry_after(retry_after))
        if status >= HTTPStatus.INTERNAL_SERVER_ERROR:
            raise RemoteProtocolError("the gateway failed", detail)
        raise Rejected(status, detail)
    if kind is type(None):
        return None
    try:
        return msgspec.json.decode(body, type=kind)
    except msgspec.DecodeError as error:
        raise RemoteProtocolError("not a gateway's answer", str(error)) from error
