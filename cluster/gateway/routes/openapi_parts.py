"""The building blocks of the OpenAPI description."""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Sequence
from typing import Any

import attrs

from cluster.api.assist import BUSY_HEADER
from cluster.api.schemas import BATCH_MAX, Problem
from cluster.gateway.problems import JSON, PROBLEM

TEMPLATE = "#/components/schemas/{name}"

STATUS_TEXTS = {
    400: "The request is malformed.",
    401: "The token is missing or unknown.",
    429: "The tenant sends too many requests: see `Retry-After`.",
    403: "A rule of the exercise, such as its deadline, or the scope of a teacher's link forbids this.",
    404: "Not found.",
    411: "The request has no `Content-Length`.",
    413: "The request is too large.",
    415: "The content type is wrong.",
    409: "The idempotency key belongs to another program or a deleted job, or a file has another hash.",
    422: "The request breaks the schema or a limit.",
    426: "The request is no WebSocket handshake.",
    500: "Internal error.",
    502: "Three workers failed while they ran this job, or another node does not answer.",
    503: "The cluster is overloaded or has no leader or worker, or the job was cancelled: see `Retry-After`.",
    504: "The job passed its deadline.",
}

ASSIST_HEADERS = {BUSY_HEADER: "`true` while the cluster is busy, and otherwise absent: ask less often."}


@attrs.frozen
class ApiPart:
    """An extension's part of the description.

    Attributes:
        types: those of its bodies.
        schemes: its own credentials, which it needs also where the gateway needs no token.
    """

    paths: Mapping[str, Any] = attrs.field(factory=dict)
    types: Sequence[type] = ()
    schemes: Mapping[str, Any] = attrs.field(factory=dict)


def describe_operation(
    name: str,
    summary: str,
    answers: dict[str, Any],
    problems: Iterable[int] = (),
    body: dict[str, Any] | None = None,
    parameters: list[dict[str, Any]] | None = None,
    *,
    guarded: bool = False,
) -> dict[str, Any]:
    """Describe a method of a path; `guarded` if it takes a token."""
    described = {
        str(status): describe_response(STATUS_TEXTS[status], Problem, kind=PROBLEM) for status in problems
    }
    operation: dict[str, Any] = {"operationId": name, "summary": summary, "responses": answers | described}
    if body is not None:
        operation["requestBody"] = body
    if parameters:
        operation["parameters"] = parameters
    if guarded:
        operation["security"] = [{"bearer": []}]
    return operation


def describe_response(
    text: str, kind_of_value: type, headers: dict[str, str] | None = None, kind: str = JSON
) -> dict[str, Any]:
    """Describe a response with a JSON type."""
    answer: dict[str, Any] = {"description": text, "content": {kind: {"schema": reference(kind_of_value)}}}
    if headers:
        answer["headers"] = {
            name: {"description": meaning, "schema": {"type": "string"}} for name, meaning in headers.items()
        }
    return answer


def describe_raw(text: str, *kinds: str) -> dict[str, Any]:
    """Describe a response without a schema."""
    return {"description": text, "content": {kind: {"schema": {"type": "string"}} for kind in kinds}}


def describe_body(kind: type, batched: type | None = None) -> dict[str, Any]:
    """Describe a body of one type, or a list of another one."""
    schema: dict[str, Any] = reference(kind)
    if batched is not None:
        schema = {"anyOf": [schema, {**list_of(batched), "minItems": 1, "maxItems": BATCH_MAX}]}
    return {"required": True, "content": {JSON: {"schema": schema}}}


def list_of(kind: type) -> dict[str, Any]:
    """Return the schema of a list."""
    return {"type": "array", "items": reference(kind)}


def reference(kind: type) -> dict[str, str]:
    """Return the reference to the schema of a type."""
    return {"$ref": TEMPLATE.format(name=kind.__name__)}


def describe_parameter(
    where: str, name: str, schema: dict[str, Any], required: bool = False
) -> dict[str, Any]:
    """Describe a parameter in a path, a query or a header."""
    return {"in": where, "name": name, "required": required, "schema": schema}
