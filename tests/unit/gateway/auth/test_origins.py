"""Web pages: which may call, what they may read, and what is refused because a page sent it."""

# mypy: allow-untyped-calls
# Twisted's StringTransport is not annotated.

from __future__ import annotations

from pathlib import Path

import pytest
import yaml

from twisted.internet.address import IPv4Address
from twisted.internet.task import Clock
from twisted.logger import capturedLogs, formatEvent

from cluster.config import CompatSettings, GatewaySettings
from cluster.config.tokens import Token, digest_of
from cluster.gateway.auth import origins as module
from cluster.gateway.routes.app import node_resource
from cluster.gateway.server.site import BoundedSite
from tests.support.gateway.fake_gateway import Gateway, returned
from tests.support.gateway.http_connection import Connection, Transport

BLOG, EVIL = "https://blog.example", "https://evil.example"
ALL = CompatSettings(interfaces=("jobe", "piston", "judge0"))
PORT = 8888
ROOT = Path(__file__).parents[4]
JOBE = "/jobe/index.php/restapi"
BODY = '{"source": "class A {}"}'
RUN = (
    "POST /v1/run HTTP/1.1\r\nHost: g\r\nContent-Type: application/json\r\n"
    f"Content-Length: {len(BODY)}\r\nOrigin: {BLOG}\r\nAccept: */*\r\n\r\n{BODY}"
)
ROUTES = [
    "/compileandrun",
    "/v1/run",
    "/v1/jobs",
    "/v1/nothing",
    "/cluster-info",
    f"{JOBE}/runs",
    "/submissions",
]


def site_of(
    *listed: str, tokens: bool = False, connections: int = 100, **more: bool
) -> tuple[BoundedSite, Gateway]:
    """Make a gateway that pages of the `listed` origins may call."""
    settings = GatewaySettings(compat=ALL, cors_origins=listed, connections_max=connections, **more)
    gateway = Gateway(settings)
    if tokens:
        gateway.access.needed = True
        gateway.access.replace([Token(name="ann", sha256=digest_of("ann's"), rate=1.0, burst=1)])
    resource = gateway.resource
    site = BoundedSite(
        *(resource, settings, Clock(), gateway.observer.responded),
        *(resource.site.check_early, resource.site.refuse_body, resource.site.origins),
    )
    return site, gateway


def ask(
    site: BoundedSite,
    method: str,
    path: str,
    *headers: str,
    body: str = "",
    host: str = f"127.0.0.1:{PORT}",
    at: str = "127.0.0.1",
) -> tuple[int, dict[str, str]]:
    """Send a request to a gateway on loopback; return the response's headers and status, 0 if none came."""
    connection = Connection(site, Transport(hostAddress=IPv4Address("TCP", at, PORT)))
    length = (f"Content-Length: {len(body)}",) if body else ()
    head = "\r\n".join((f"{method} {path} HTTP/1.1", f"Host: {host}", *headers, *length, "", ""))
    first, *lines = (connection.send((head + body).encode()) or b"- 0").partition(b"\r\n\r\n")[0].splitlines()
    return int(first.split()[1]), dict(line.decode().split(": ", 1) for line in lines)


def preflight(site: BoundedSite, path: str, origin: str, *headers: str) -> tuple[int, dict[str, str]]:
    return ask(site, "OPTIONS", path, f"Origin: {origin}", "Access-Control-Request-Method: POST", *headers)


@pytest.mark.parametrize("path", ROUTES)
def test_a_page_that_is_listed_may_call_every_route(path: str) -> None:
    site, _ = site_of(BLOG)
    asked = "Access-Control-Request-Headers: authorization,content-type"
    status, headers = preflight(site, path, BLOG, asked, "Access-Control-Request-Private-Network: true")
    assert (status, headers["Access-Control-Allow-Origin"], headers["Vary"]) == (204, BLOG, "Origin")
    assert "POST" in headers["Access-Control-Allow-Methods"]
    assert headers["Access-Control-Allow-Headers"] == "authorization,content-type"
    assert headers["Access-Control-Allow-Private-Network"] == "true"
    assert "Access-Control-Allow-Credentials" not in headers


@pytest.mark.exhaustive
@pytest.mark.parametrize("path", ROUTES)
def test_no_other_page_may(path: str) -> None:
    for site in (site_of(BLOG)[0], site_of()[0], site_of(BLOG, tokens=True)[0]):
        _, headers = preflight(site, path, EVIL)
        assert not [name for name in headers if name.startswith("Access-Control")]


WITH_TOKENS = [
    ("/submissions", True),
    ("/languages", True),
    (f"{JOBE}/runs", True),
    ("/api/v2/execute", False),
    ("/v1/run", False),
    ("/compileandrun", False),
]


@pytest.mark.parametrize(("path", "may"), WITH_TOKENS)
def test_where_tokens_are_needed_the_interfaces_of_systems_that_respond_to_every_page_do(
    path: str, may: bool
) -> None:
    site, _ = site_of(tokens=True)
    _, headers = preflight(site, path, EVIL)
    assert headers.get("Access-Control-Allow-Origin") == ("*" if may else None)


def test_a_star_is_every_page() -> None:
    site, _ = site_of("*")
    assert preflight(site, "/v1/run", EVIL)[1]["Access-Control-Allow-Origin"] == "*"


def test_a_preflight_leaves_the_connection_open() -> None:
    connection = Connection(site_of(BLOG)[0])
    asks = f"OPTIONS /v1/run HTTP/1.1\r\nHost: g\r\nOrigin: {BLOG}\r\nAccess-Control-Request-Method: POST\r\n"
    assert connection.send(f"{asks}\r\n".encode() * 2).count(b"HTTP/1.1 204 No Content\r\n") == 2
    assert not connection.transport.disconnecting


REFUSED = [
    # what a page may be told instead of a result, the request that brings it about, and its further headers
    (401, ("POST", "/v1/run"), ("Content-Length: 5",)),
    (401, ("GET", "/v1/jobs"), ()),
    (404, ("GET", "/v1/nothing"), ()),
    (405, ("GET", "/v1/run"), ()),
    (413, ("POST", "/v1/run"), ("Content-Length: 99999999",)),
    (429, ("POST", "/v1/run"), ("Content-Length: 5", "Authorization: Bearer ann's")),
    (400, ("POST", "/v1/run"), ("no colon",)),
    (431, ("POST", "/v1/run"), ("Long: " + "x" * 20_000,)),
]


@pytest.mark.parametrize(("expected", "request_line", "headers"), REFUSED)
def test_a_page_can_read_every_refusal(
    expected: int, request_line: tuple[str, str], headers: tuple[str, ...]
) -> None:
    site, gateway = site_of(BLOG, tokens=True)
    gateway.access.spend(gateway.access.caller("Bearer ann's"))
    status, answer = ask(site, *request_line, f"Origin: {BLOG}", "Content-Type: application/json", *headers)
    assert (status, answer["Access-Control-Allow-Origin"]) == (expected, BLOG)
    assert "Retry-After" in answer["Access-Control-Expose-Headers"]


def test_also_that_there_is_no_capacity_for_its_connection() -> None:
    for listed, readable in (((BLOG,), True), ((), False)):
        site, _ = site_of(*listed, connections=1)
        busy = Connection(site)
        busy.send(RUN.encode())
        answer = Connection(site).send_nothing()
        assert answer.startswith(b"HTTP/1.1 503 ")
        assert (b"\r\nAccess-Control-Allow-Origin: *\r\n" in answer) == readable


def test_a_page_may_read_a_result_and_its_events() -> None:
    site, gateway = site_of(BLOG)
    for accept in ("*/*", "text/event-stream"):
        connection = Connection(site)
        connection.send(RUN.replace("*/*", accept).encode())
        gateway.answer(returned(b"x"))
        answer = connection.send_nothing()
        assert f"\r\nAccess-Control-Allow-Origin: {BLOG}\r\n".encode() in answer
        assert (b"event: verdict" in answer) == (accept == "text/event-stream")


SIMPLE = "Content-Type: text/plain;charset=UTF-8"
OWN = f"http://127.0.0.1:{PORT}"
SENDERS = [
    # who sends plain text to a gateway without tokens, and whether it is refused for that
    ("a program", (), False),
    ("curl -d", ("Content-Type: application/x-www-form-urlencoded",), False),
    ("another site's form", (f"Origin: {EVIL}",), True),
    ("one in a sandboxed frame", ("Origin: null",), True),
    ("one whose browser tells no origin", ("Sec-Fetch-Site: cross-site",), True),
    ("a page of another port", ("Origin: http://127.0.0.1:3000", "Sec-Fetch-Site: same-site"), True),
    ("the gateway's own page", (f"Origin: {OWN}",), False),
    ("the same behind a proxy that changes Host", (f"Origin: {EVIL}", "Sec-Fetch-Site: same-origin"), False),
    ("the same behind one that says so", (f"Origin: {EVIL}", "X-Forwarded-Host: evil.example"), False),
    ("a listed page", (f"Origin: {BLOG}",), False),
    ("a page that had to ask before", (f"Origin: {EVIL}", "Content-Type: application/json"), False),
]


@pytest.mark.parametrize(("who", "headers", "refused"), SENDERS)
def test_what_pages_send_without_asking_is_refused_if_they_may_not(
    who: str, headers: tuple[str, ...], refused: bool
) -> None:
    del who
    site, gateway = site_of(BLOG)
    kind = () if any(header.startswith("Content-Type") for header in headers) else (SIMPLE,)
    for path in ("/v1/run", "/compileandrun", "/submissions", f"{JOBE}/runs", "/api/v2/execute"):
        status, _ = ask(site, "POST", path, *kind, *headers, body="{}")
        assert (status == 403) == refused, path
    assert gateway.events == []


def test_a_refused_body_is_not_read() -> None:
    site, _ = site_of()
    status, headers = ask(site, "POST", "/v1/run", SIMPLE, f"Origin: {EVIL}", "Content-Length: 500000")
    assert (status, headers["Connection"]) == (403, "close")
    assert site.body_bytes == 0


def test_web_sockets_and_streams_of_logs_are_for_permitted_pages() -> None:
    site, _ = site_of(BLOG)
    socket = ("Connection: Upgrade", "Upgrade: websocket")
    assert ask(site, "GET", "/api/v2/connect", *socket, f"Origin: {EVIL}")[0] == 403
    assert ask(site, "GET", "/api/v2/connect", *socket, f"Origin: {BLOG}")[0] == 400  # it has no key
    assert ask(site, "GET", "/logs/summary?follow=1", f"Origin: {EVIL}")[0] == 403
    link = ("Sec-Fetch-Site: cross-site", "Sec-Fetch-Mode: navigate")
    assert ask(site, "GET", "/logs/summary", *link)[0] == 200
    assert ask(site, "GET", "/cluster-info", f"Origin: {EVIL}")[0] == 200


NAMES = [
    # the name by which a browser reaches a gateway on loopback, and whether any page could have made it so
    (f"evil.example:{PORT}", True),
    (f"EVIL.example.:{PORT}", True),
    (f"127.0.0.1:{PORT}", False),
    (f"[::1]:{PORT}", False),
    (f"localhost:{PORT}", False),
    (f"gateway:{PORT}", False),
    (f"gateway.local:{PORT}", False),
    ("java.example", False),  # a proxy's port
    ("java.example:8443", False),
    ("blog.example:8888", False),  # listed
]


@pytest.mark.exhaustive
@pytest.mark.parametrize(("host", "refused"), NAMES)
def test_a_page_can_not_make_this_machine_its_own_server(host: str, refused: bool) -> None:
    """DNS rebinding: the page's name has this machine's address, and the browser sees one origin."""
    site, gateway = site_of("http://blog.example:8888")
    for sent in (("GET", "/v1/jobs"), ("POST", "/v1/run")):
        assert (ask(site, *sent, "Accept-Language: en", host=host)[0] == 403) == refused
        assert ask(site, *sent, host=host)[0] != 403, "programs may use any name"
    peer = node_resource(gateway.node_context)
    its = BoundedSite(peer, GatewaySettings(cors_origins=("http://blog.example:8888",)), Clock())
    assert (ask(its, "GET", "/logs/summary", "Accept-Language: en", host=host)[0] == 403) == refused
    tokens, _ = site_of(tokens=True)
    assert ask(tokens, "GET", "/cluster-info", "Accept-Language: en", host=host)[0] == 200


def test_nor_can_it_where_a_container_is_published_on_this_machine() -> None:
    """There the gateway's own address is not that which the browser connects to, and perhaps not its port."""
    document = yaml.safe_load((ROOT / "containers/node.yml").read_text())
    site, _ = site_of(**document["gateway"])
    own = document["members"][0]["host"]
    browser = ("GET", "/cluster-info", "Accept-Language: en")
    for port in (PORT, 9000, 80):
        assert ask(site, *browser, host=f"evil.example:{port}", at=own)[0] == 403
        assert ask(site, *browser, host=f"localhost:{port}", at=own)[0] == 200
    assert ask(site, *browser, host="evil.example", at=own)[0] == 403


def test_each_refused_origin_is_logged_once_and_no_more_than_some(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(module, "LOGGED_MAX", 3)
    site, _ = site_of()
    with capturedLogs() as events:
        for number in (1, 1, 2, 3, 4, 5):
            preflight(site, "/v1/run", f"https://{number}.example")
    lines = [formatEvent(event) for event in events]
    assert len(lines) == 3
    assert lines[0] == (
        "a web page is refused [private] pages of https://1.example may not call this gateway: "
        "`gateway.cors_origins` lists the permitted ones"
    )
