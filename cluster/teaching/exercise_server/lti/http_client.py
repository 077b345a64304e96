"""The HTTP client for platforms: no cookies, no redirects, and small responses."""

from __future__ import annotations

from collections.abc import Callable, Mapping
from http import HTTPStatus
from io import BytesIO
from typing import Any

import attrs

from twisted.internet.defer import Deferred, maybeDeferred
from twisted.internet.task import Cooperator
from twisted.web.client import Agent, FileBodyProducer
from twisted.web.http_headers import Headers
from twisted.web.iweb import IResponse

from cluster.gateway.https_policy import HttpsPolicy
from cluster.response_body import read_body

RESPONSE_BYTES_MAX = 256 * 1024
"""Bytes that are read of a response."""


@attrs.frozen
class FetchResponse:
    """A learning platform's response. The names of `headers` are in lower case."""

    status: int
    body: bytes
    headers: Mapping[str, str] = attrs.Factory(dict)
    phrase: str = ""

    @property
    def is_success(self) -> bool:
        return HTTPStatus.OK <= self.status < HTTPStatus.MULTIPLE_CHOICES


Fetch = Callable[[str, str, Mapping[str, str], bytes], Deferred[FetchResponse]]
"""Sends an HTTP request, given its method, URL, headers and body."""


def create_fetch(reactor: Any) -> Fetch:
    """Return a client that verifies certificates against the system's authorities."""
    agent = Agent(reactor, HttpsPolicy(reactor))
    steps = Cooperator(scheduler=lambda step: reactor.callLater(0.0, step))

    def fetch(method: str, url: str, headers: Mapping[str, str], body: bytes) -> Deferred[FetchResponse]:
        sent = Headers({name: [value] for name, value in headers.items()})
        producer = FileBodyProducer(BytesIO(body), steps) if body else None
        response = maybeDeferred(agent.request, method.encode(), url.encode(), sent, producer)
        return response.addCallback(_read)

    return fetch


def _read(response: IResponse) -> Deferred[FetchResponse]:
    """Read a response. A body that exceeds the limit fails when it is parsed."""
    headers = {
        name.decode("latin-1").lower(): values[0].decode("latin-1")
        for name, values in response.headers.getAllRawHeaders()
    }
    phrase = response.phrase.decode(errors="replace")
    body = read_body(response, RESPONSE_BYTES_MAX)
    return body.addCallback(lambda data: FetchResponse(response.code, data, headers, phrase))
