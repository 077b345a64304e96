"""The shipped configuration of nginx, in front of a gateway, as clients elsewhere see it."""

from __future__ import annotations

import hashlib
import json
import select
import socket
import socketserver
import threading
from collections.abc import Iterator
from http.client import HTTPResponse, HTTPSConnection
from typing import Any

import pytest

from cluster.client import Client
from cluster.limits import MIB
from tests.integration.live import Live, live_cluster
from tests.support.network import nginx
from tests.support.network.nginx import Proxy

pytestmark = [pytest.mark.lengthy, nginx.needed]

JSON = {"Content-Type": "application/json"}
HELLO = {"source": 'class Hello { public static void main(String[] a) { System.out.print("hello"); } }'}
SLOW = """class Slow { public static void main(String[] a) throws Exception {
    System.out.println("first"); Thread.sleep(60_000); } }"""


@pytest.fixture(scope="module")
def cluster(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Live]:
    """One gateway that believes nginx, and takes one program of each address."""
    settings: dict[str, Any] = {
        "gateway__trusted_proxies": "[127.0.0.1]",
        "gateway__anonymous_rate": 0.001,
        "limits_max__wall_s": 120,
    }
    with live_cluster(tmp_path_factory.mktemp("proxied") / "c", peers=1, **settings) as live:
        yield live


@pytest.fixture(scope="module")
def proxy(cluster: Live, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Proxy]:
    ports = cluster.base_port + 90, cluster.base_port + 91
    with nginx.running(tmp_path_factory.mktemp("nginx"), ports, cluster.http_port) as proxy:
        yield proxy


def send(
    connection: HTTPSConnection, method: str, path: str, body: object = None, **headers: str
) -> HTTPResponse:
    data = body if isinstance(body, bytes) else None if body is None else json.dumps(body).encode()
    connection.request(method, path, data, JSON | headers)
    return connection.getresponse()


def test_each_client_has_its_own_address(proxy: Proxy) -> None:
    for address in ("127.0.0.2", "127.0.0.3"):
        answer = send(proxy.connect(address), "POST", "/v1/run", HELLO)
        assert json.loads(answer.read())["runs"][0]["stdout"] == "hello"
    again = send(proxy.connect("127.0.0.2"), "POST", "/v1/run", HELLO, **{"X-Forwarded-For": "192.0.2.1"})
    assert (again.status, int(again.headers["Retry-After"]) > 1) == (429, True)


def test_events_arrive_while_the_program_runs(proxy: Proxy) -> None:
    program = {"source": SLOW, "progress": True, "limits": {"wall_s": 100}}
    job = json.loads(send(proxy.connect("127.0.0.4"), "POST", "/v1/jobs", program).read())["job"]
    events = send(proxy.connect(), "GET", f"/v1/jobs/{job}/events")
    while b"first" not in events.readline():
        assert not events.closed, "the events have ended"
    status = json.loads(send(proxy.connect(), "GET", f"/v1/jobs/{job}").read())["status"]
    assert status == "pending"
    assert send(proxy.connect(), "DELETE", f"/v1/jobs/{job}").status == 200


def test_the_gateway_says_which_bodies_are_too_large(proxy: Proxy) -> None:
    for size, status in ((16 * MIB, 201), (16 * MIB + 1, 413)):
        data = bytes(size)
        path = f"/v1/files/{hashlib.sha256(data).hexdigest()}"
        answer = send(proxy.connect(f"127.0.1.{status % 100}"), "PUT", path, data)
        assert (answer.status, b"larger than" in answer.read()) == (status, status == 413)


def test_the_gateway_knows_its_own_page_by_the_name_in_the_browser(proxy: Proxy) -> None:
    name = f"{nginx.NAME}:{proxy.port}"
    for origin, refused in ((f"https://{name}", False), ("https://evil.example", True)):
        headers = {"Host": name, "Origin": origin, "Content-Type": "text/plain"}
        answer = send(proxy.connect("127.0.0.5"), "POST", "/v1/run", HELLO, **headers)
        assert (answer.status == 403) == refused, answer.read()


@pytest.mark.parametrize("path", ["/metrics", "/metrics?a=1", "/%6detrics", "/metrics/", "//metrics"])
def test_the_metrics_are_not_published(cluster: Live, proxy: Proxy, path: str) -> None:
    assert "javacluster_" in cluster.request("GET", "/metrics").text
    assert send(proxy.connect(), "GET", path).status == 404


def test_the_client_retries_when_nginx_loses_the_gateway(cluster, tmp_path, monkeypatch):
    """nginx responds 502 with its own page as long as its connections to the gateway break."""
    delays = []

    class Relay(socketserver.BaseRequestHandler):
        def handle(self):
            if len(delays) < 2:
                return
            with socket.create_connection(("127.0.0.1", cluster.http_port)) as gateway:
                other = {gateway: self.request, self.request: gateway}
                while data := (ready := select.select(list(other), [], [])[0][0]).recv(65536):
                    other[ready].sendall(data)

    resolve = socket.getaddrinfo
    monkeypatch.setattr(
        socket, "getaddrinfo", lambda _host, *rest, **named: resolve("127.0.0.1", *rest, **named)
    )
    monkeypatch.setenv("no_proxy", "*")
    ports = cluster.base_port + 92, cluster.base_port + 93
    with socketserver.ThreadingTCPServer(("127.0.0.1", 0), Relay) as relay:
        threading.Thread(target=relay.serve_forever, daemon=True).start()
        try:
            with nginx.running(tmp_path, ports, relay.server_address[1]) as proxy:
                url = f"https://{nginx.NAME}:{proxy.port}"
                client = Client(url, ca_file=tmp_path / "certificate.pem", sleep=delays.append)
                assert client.run(HELLO["source"]).runs[0].stdout == "hello"
        finally:
            relay.shutdown()
    assert len(delays) == 2
