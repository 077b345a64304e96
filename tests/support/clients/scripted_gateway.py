"""A gateway that gives scripted responses, for the clients' tests."""

from __future__ import annotations

import json
from typing import Any

from treq.client import HTTPClient
from treq.testing import StubTreq
from twisted.internet.task import Clock
from twisted.web.resource import Resource
from twisted.web.server import Request

from cluster.client import (
    BatchedProgram,
    Client,
)
from cluster.client.on_twisted import TwistedClient
from tests.support.deferreds import success_result_of

JOB = "0123456789abcdef0123456789abcdef"
RESULT = {"job": JOB, "verdict": "ok", "runs": [{"verdict": "ok", "stdout": "hi\n"}]}
PENDING = {"job": JOB, "status": "pending", "age_s": 0.1}
FINISHED = {"job": JOB, "status": "finished", "age_s": 0.2, "result": RESULT}
Answer = tuple[int, dict[str, str], Any]


class Gateway:
    """Responds in order, and records the requests."""

    def __init__(self) -> None:
        self.responses: list[Answer] = []
        self.requests: list[tuple[str, str, dict[str, str], Any]] = []

    def answer(self, method: str, path: str, headers: dict[str, str], body: bytes) -> Answer | None:
        """The next answer; None breaks the connection."""
        self.requests.append((method, path, headers, json.loads(body) if body else None))
        answer = self.responses.pop(0)
        return None if answer[0] == 0 else answer


def client(url: str, slept: list[float], **settings: Any) -> Client:
    return Client(url, sleep=slept.append, **settings)


ROW = {
    "job": JOB,
    "status": "finished",
    "verdict": "ok",
    "label": "ann",
    "tenant": "",
    "created": "2026-01-31T08:00:00Z",
    "ended": None,
}
PROGRAMS: list[BatchedProgram] = [{"source": "class A {}", "label": "ann"}, {"source": "x", "key": "k"}]
ANSWERS = [{"job": JOB}, {"problem": {"title": "x", "status": 422, "detail": "no"}}]


class _Site(Resource):
    """The answers of `Gateway`, served in memory."""

    isLeaf = True

    def __init__(self, gateway: Gateway) -> None:
        super().__init__()
        self._gateway = gateway

    def render(self, request: Request) -> bytes:
        headers = {
            name.decode(): value[0].decode() for name, value in request.requestHeaders.getAllRawHeaders()
        }
        assert request.content is not None
        found = self._gateway.answer(
            request.method.decode(), request.uri.decode(), headers, request.content.read()
        )
        assert found is not None
        status, more, value = found
        request.setResponseCode(status)
        for name, text in more.items():
            request.setHeader(name, text)
        return json.dumps(value).encode()


class Twisted:
    """A client on a stub, and its clock."""

    def __init__(self, gateway: Gateway, **settings: Any) -> None:
        self.clock = Clock()
        self.stub: Any = StubTreq(_Site(gateway))
        http: Any = self.stub
        self.client = TwistedClient(self.clock, "http://gateway", http=_as_client(http), **settings)

    def result(self, deferred: Any) -> Any:
        """Return the result that the Deferred fires with."""
        self.stub.flush()
        self.stub.flush()
        return success_result_of(deferred)


def _as_client(stub: Any) -> HTTPClient:
    client: HTTPClient = stub
    return client
