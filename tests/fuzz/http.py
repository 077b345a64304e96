"""Fuzz target for all the bytes that a client sends on an HTTP connection."""

# mypy: allow-untyped-calls
# Twisted's transports are not annotated.

from __future__ import annotations

import functools
import json
from collections.abc import Iterator

from twisted.internet.address import IPv4Address
from twisted.logger import ILogObserver, LogEvent, LogLevel, globalLogPublisher
from zope.interface import implementer

from cluster.config import CompatSettings, GatewaySettings
from cluster.config.tokens import Token, digest_of
from cluster.core.effects import Respond
from cluster.gateway.auth.early_check import IGNORED_BODY_BYTES
from cluster.gateway.server.site import BoundedSite
from tests.fuzz.bodies import BYTES_MAX, JOBE, JUDGE0, PISTON, SOURCE, V1
from tests.fuzz.target import Target, require
from tests.support.gateway.fake_gateway import Gateway, returned
from tests.support.gateway.http_connection import Connection, Transport


@implementer(ILogObserver)
class _Logged:
    """Unhandled failures and critical lines, which Twisted only logs."""

    def __init__(self) -> None:
        self.events: list[LogEvent] = []
        globalLogPublisher.addObserver(self)

    def __call__(self, event: LogEvent) -> None:
        if event.get("log_failure") is not None or event.get("log_level") is LogLevel.critical:
            self.events.append(event)

    def take(self) -> list[LogEvent]:
        taken, self.events = self.events, []
        return taken


class _ClosableTransport(Transport):
    """A transport that may be resumed and closed again while it closes, as those of TCP and TLS may."""

    def __init__(self) -> None:
        super().__init__(lenient=True)

    def unregisterProducer(self) -> None:
        if self.producer is not None:
            super().unregisterProducer()


_SETTINGS = GatewaySettings(
    source_bytes=1000,
    request_bytes=4000,
    compat=CompatSettings(interfaces=("jobe", "piston", "judge0", "sandboxfusion")),
    cors_origins=("https://a.example",),
    trusted_proxies=("127.0.0.1",),
)


SECRET = "jc_sesame"


@functools.cache
def _gateways() -> tuple[Gateway, Gateway, _Logged]:
    """Return an open gateway, one that asks for a token, and the log.

    All inputs share them, as the routes of a gateway take 50 ms to compile. Nothing of a connection remains
    after its end.
    """
    asking = Gateway(_SETTINGS)
    asking.access.needed = True
    asking.access.replace([Token(name="ann", sha256=digest_of(SECRET), rate=1.0, burst=2)])
    return Gateway(_SETTINGS), asking, _Logged()


def connection(data: bytes) -> None:
    """Send a client's bytes in two pieces, cut where the first byte says; every job in them is answered."""
    if not data:
        return
    free, asking, logged = _gateways()
    _connection(free, logged, data, _SETTINGS.request_bytes)
    anonymous = SECRET.encode() not in data
    _connection(asking, logged, data, IGNORED_BODY_BYTES if anonymous else _SETTINGS.request_bytes)
    require(not (anonymous and asking.events), "no program of a stranger's is taken")


def _connection(gateway: Gateway, logged: _Logged, data: bytes, held_max: int) -> None:
    gateway.events.clear()
    gateway.observer.responses.clear()
    site = BoundedSite(
        gateway.resource,
        _SETTINGS,
        gateway.clock,
        gateway.observer.responded,
        gateway.resource.site.check_early,
        gateway.resource.site.refuse_body,
        gateway.resource.site.origins,
    )
    one = Connection(site, _ClosableTransport(), IPv4Address("TCP", "127.0.0.1", 1))
    cut, stream = data[0], data[1:]
    one.send(stream[:cut])
    if not one.transport.disconnecting:
        one.send(stream[cut:])
    require(site.body_bytes <= held_max, "no more of a body is held than its sender may send")
    for event in list(gateway.events):
        if (request := getattr(event, "request", None)) is not None:
            _answer(gateway, request)
    gateway.clock.advance(0.1)
    written = one.send_nothing()
    require(not written or written.startswith((b"HTTP/1.1 ", b"HTTP/1.0 ")), "an answer is HTTP")
    for _endpoint, status in gateway.observer.responses:
        require(status not in {500, 502}, f"a bad request is nobody's fault but its sender's: {status}")
    one.gone()
    gateway.clock.advance(3600)
    require(site.connections == 0, "nothing of it stays: no connection")
    require(site.body_bytes == 0, "no body")
    require(not logged.take(), "nothing fails unseen")


def _answer(gateway: Gateway, request: int) -> None:
    gateway.requests.answered(Respond(request, "ab" * 16, returned(b"x"), False, 0.0))


def _request(method: str, path: str, body: bytes = b"", *headers: str) -> bytes:
    lines = [f"{method} {path} HTTP/1.1", "Host: g", *headers]
    if body:
        lines.append(f"Content-Length: {len(body)}")
    return "\r\n".join([*lines, "", ""]).encode() + body


def _seeds_connection() -> Iterator[bytes]:
    as_json = "Content-Type: application/json"
    java = "Content-Type: text/x-java-source"
    yield b"\x10" + _request("POST", "/compileandrun", SOURCE.encode(), java, "Cache-Control: no-cache")
    yield b"\xff" + _request("POST", "/v1/run", json.dumps(V1[0]).encode(), as_json)
    yield b"\x80" + _request("POST", "/v1/jobs", json.dumps(V1[1]).encode(), as_json, "Idempotency-Key: k")
    yield b"\x40" + _request("GET", "/v1/jobs/" + "ab" * 16 + "?wait=1") + _request("GET", "/cluster-info")
    yield b"\x40" + _request("GET", "/metrics") + _request("HEAD", "/") + _request("GET", "/openapi.json")
    yield b"\x40" + _request("POST", "/jobe/index.php/restapi/runs", json.dumps(JOBE).encode(), as_json)
    yield b"\x40" + _request("POST", "/api/v2/execute", json.dumps(PISTON).encode(), as_json)
    yield b"\x40" + _request("POST", "/submissions?wait=true", json.dumps(JUDGE0).encode(), as_json)
    yield b"\x40" + _request("DELETE", "/v1/jobs/x") + _request("OPTIONS", "*") + _request("GET", "/logs/0")
    yield (
        b"\x40POST /compileandrun HTTP/1.1\r\nHost: g\r\nContent-Type: text/x-java-source\r\n"
        b"Transfer-Encoding: chunked\r\n\r\n5\r\nclass\r\n5\r\n A {}\r\n0\r\n\r\n"
    )
    known = (as_json, f"Authorization: Bearer {SECRET}")
    yield b"\x60" + _request("POST", "/v1/run", json.dumps(V1[0]).encode(), *known) * 3
    yield b"\x60" + _request("PUT", "/jobe/index.php/restapi/files/x", b"{}", as_json, f"X-API-KEY: {SECRET}")
    for path in ("/v1/run", "/v1/nothing"):
        yield b"\xff" + _request("POST", path, b" " * 3000)[:-500]
    asks = ("Access-Control-Request-Method: PUT", "Access-Control-Request-Headers: a, b")
    yield b"\x60" + _request("OPTIONS", "/v1/jobs", b"", "Origin: https://a.example", *asks) * 2
    by_proxy = (
        "Origin: https://b.example",
        "X-Forwarded-For: ::1, [fe80::1%a]:2, 127.0.0.1",
        "Upgrade: websocket",
    )
    yield b"\x90" + _request("GET", "/api/v2/connect", b"", *by_proxy) + _request("GET", "/metrics")
    forwarded = ('Forwarded: for="[2001:db8::1]:80";by=x, for=_a', "Sec-Fetch-Site: cross-site")
    yield b"\x50" + _request("POST", "/submissions", b"{}", *forwarded)
    yield b"\x60" + _request("POST", "/v1/nothing", b"x" * 1025) + _request("POST", "/v1/cluster", b"{}")
    yield b"\x40GET / HTTP/1.0\r\nAuthorization: Bearer jc_x\r\nExpect: 100-continue\r\n\r\n"


TARGETS = (
    Target(
        "http", "answers or closes; no fault of ours, nothing stays", connection, _seeds_connection, BYTES_MAX
    ),
)
