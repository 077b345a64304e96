"""A gateway's requests to the HTTP ports of other nodes: for their logs, and on behalf of an operator."""

from __future__ import annotations

import re
from http import HTTPStatus

from twisted.internet.defer import CancelledError, Deferred
from twisted.internet.defer import TimeoutError as DeferredTimeout
from twisted.internet.interfaces import IReactorTime
from twisted.web.http_headers import Headers
from twisted.web.iweb import IAgent

from cluster.api.operators import format_challenge, parse_challenge
from cluster.core.effects import Level
from cluster.errors import Unavailable
from cluster.gateway.cluster_view import NodeView
from cluster.gateway.problems import PROBLEM, TEXT, HttpProblem, Reply
from cluster.response_body import read_body

PEER_TIMEOUT_S = 5.0
PEER_LOG_MAX = 8 * 1024 * 1024
"""Bytes taken from another node's log at most."""

_FORWARDED = frozenset({200, 400, 401, 403, 404, 409, 429, 503})
_HOST = re.compile(r"[A-Za-z0-9._:-]+")
"""Pattern for a host name or address; other characters could make the URL name another path or host."""


def _fail(node: NodeView, text: str) -> HttpProblem:
    return HttpProblem(HTTPStatus.BAD_GATEWAY, f"node {node.id} {text}")


class PeerClient:
    """Sends a request to another node's own HTTP port: bounded in bytes and time."""

    def __init__(self, agent: IAgent, clock: IReactorTime) -> None:
        self._agent = agent
        self._clock = clock

    async def tail(self, node: NodeView, kind: Level, lines: int, authorization: str | None = None) -> bytes:
        """The last lines of that node's log, asked for with that `Authorization`.

        Raises:
            HttpProblem: 502, the node can't be reached, or its response is an error, late or too large.
        """
        reply = await self.forward(node, "GET", f"/logs/{kind.value}?lines={lines}", authorization)
        if reply.status != HTTPStatus.OK:
            raise _fail(node, f"can't be reached: it answered {reply.status}")
        return reply.body

    async def forward(self, node: NodeView, method: str, target: str, authorization: str | None) -> Reply:
        """Return a node's response to a request without a body: a success, or a refusal.

        Raises:
            HttpProblem: 502, the node can't be reached, or its response is another one, late or too large.
        """
        if not node.http or not node.host:
            raise _fail(node, "has no HTTP port: read its log on its host")
        if not _HOST.fullmatch(node.host):  # a worker outside the configuration reports its own host
            raise _fail(node, "reports an invalid address: read its log on its host")
        host = f"[{node.host}]" if ":" in node.host else node.host
        url = f"http://{host}:{node.http}{target}"
        response = Deferred.fromCoroutine(self._send(method, url, authorization))
        response.addTimeout(PEER_TIMEOUT_S, self._clock)
        try:
            return await response
        except CancelledError:
            raise
        except DeferredTimeout as error:
            raise _fail(node, f"did not answer within {PEER_TIMEOUT_S:g} s") from error
        except Exception as error:
            reason = str(error) or type(error).__name__
            raise _fail(node, f"can't be reached: {reason}") from error

    async def _send(self, method: str, url: str, authorization: str | None) -> Reply:
        headers = Headers({} if authorization is None else {"Authorization": [authorization]})
        response = await self._agent.request(method.encode(), url.encode(), headers)
        if response.code not in _FORWARDED:
            raise Unavailable(f"it answered {response.code}")
        body = await read_body(response, PEER_LOG_MAX + 1)
        if len(body) > PEER_LOG_MAX:
            raise Unavailable(f"its answer is larger than {PEER_LOG_MAX} bytes")
        # The node chooses no content type: a page of its making would run in the gateway's origin.
        if response.code == HTTPStatus.OK:
            return Reply(HTTPStatus.OK, body, TEXT)
        challenge = parse_challenge(response.headers.getRawHeaders("WWW-Authenticate", [""])[0])
        headers_out = {} if challenge is None else {"WWW-Authenticate": format_challenge(challenge)}
        return Reply(response.code, body, PROBLEM, headers_out)
