"""The requests of `Exercises` and `Courses`."""

from __future__ import annotations

import re
from collections.abc import Callable
from http import HTTPStatus
from typing import Any, TypeVar

from cluster.client.calls import Call, Calls, Steps
from cluster.client.encoding import build_headers, decode_response, encode_json
from cluster.client.errors import Response, raise_for_status
from cluster.errors import ConfigError, ProblemCode, Rejected
from cluster.teaching.api.exercises import ID_DIGITS

T = TypeVar("T")

ID = rf"[0-9a-f]{{{ID_DIGITS}}}"


def check_id(text: str, kind: str) -> str:
    """Return an id that is safe in a path; `kind` is `an exercise` or `a course`."""
    if not re.fullmatch(ID, text):
        raise ConfigError(f"{text[:80]!r} is not the id of {kind}")
    return text


class TeacherCalls:
    """Sends requests with a tenant's token."""

    def __init__(self, send: Callable[[Call[Any] | Steps[Any]], Any], calls: Calls) -> None:
        self._send = send
        self._calls = calls

    def _call(self, method: str, path: str, kind: type[T], body: object = None) -> T:
        encoded = b"" if body is None else encode_json(body)
        response = self._send(Call(method, path, Response, build_headers(self._calls.token), encoded))
        raise_for_status(response, path)
        if ignored := response.headers.get("x-ignored"):  # the response is not the one that was asked for
            detail = f"the gateway has ignored {ignored}"
            raise Rejected(HTTPStatus.UNPROCESSABLE_ENTITY, detail, code=ProblemCode.UNKNOWN_FIELD)
        return decode_response(response, kind, path)
