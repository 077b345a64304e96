"""Uploads the jars of a request that the gateway lacks; shared by all clients."""

from __future__ import annotations

from collections.abc import Generator, Mapping
from typing import Any, TypeVar

from cluster.api.problem_codes import find_code
from cluster.api.steps import Send, StepLoop
from cluster.api.uploads import upload_missing
from cluster.client.calls import Call
from cluster.client.errors import Rejected
from cluster.client.jars import LocalJar
from cluster.errors import ProblemCode

T = TypeVar("T")

UPLOAD_ROUNDS = 3
"""How often jars are uploaded for one request: after a failover, the next gateway may lack them."""


def steps_with_jars(call: Call[T]) -> Generator[Call[Any], Any, T]:
    """Yield the requests that a call takes; a `StepLoop` performs them.

    The call is tried first, so that it is the only request once the gateway has the jars.
    """
    for _ in range(UPLOAD_ROUNDS):
        try:
            response = yield call
        except Rejected as error:
            if not _lacks_jar(error.code, call):
                raise
        else:
            # A batch has a problem for each program. Their keys make it safe to send all of them again.
            answers = response if isinstance(response, tuple) else ()
            problems = [each.problem for each in answers if each.problem]
            if not any(_lacks_jar(find_code(each.code, each.detail), call) for each in problems):
                break
        yield from upload_jars(call.jars, call.headers)
    else:
        response = yield call
    result: T = response
    return result


def _lacks_jar(code: str, call: Call[Any]) -> bool:
    """The problem's path decides nothing, because a jar may also be a data file."""
    return bool(call.jars) and code == ProblemCode.NOT_UPLOADED


def upload_jars(jars: Mapping[str, LocalJar], headers: Mapping[str, str]) -> Generator[Call[Any], Any, None]:
    """Yield the requests that upload those of the jars, by hash, which the gateway lacks."""
    headers = {name: value for name, value in headers.items() if name == "Authorization"}
    for sha256, jar in jars.items():
        try:
            for step in (loop := StepLoop(upload_missing(sha256, jar.read))):
                with loop.catch_error():
                    if isinstance(step, Send):
                        yield Call(step.method, step.path, step.response_type, headers, step.body)
                    else:
                        loop.result = step.call()
        except Rejected as error:
            raise Rejected(error.status, f"jars: {jar.name}: {error.detail}") from error
