"""The HTTP client of the measurements, against a server that the test starts."""

from __future__ import annotations

import threading
from collections.abc import Iterator
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

import pytest
import urllib3

from cluster.tools.http_client import post_json, read_metric

METRICS = b'queue 3\nqueue_max 9\nevents{event="a"} 1.0\nevents{event="b"} 2e1\n'


class Handler(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"

    def do_GET(self) -> None:
        self.respond(METRICS)

    def do_POST(self) -> None:
        body = self.rfile.read(int(self.headers["Content-Length"]))
        if self.path == "/drop":
            self.close_connection = True
        else:
            self.respond(body)

    def respond(self, body: bytes) -> None:
        self.send_response(200)
        self.send_header("Content-Length", str(len(body)))
        self.send_header("Client-Port", str(self.client_address[1]))
        self.end_headers()
        self.wfile.write(body)


@pytest.fixture(scope="module")
def address() -> Iterator[str]:
    with ThreadingHTTPServer(("127.0.0.1", 0), Handler) as server:
        threading.Thread(target=server.serve_forever, args=(0.01,)).start()
        yield f"http://127.0.0.1:{server.server_port}"
        server.shutdown()


def test_post_json_returns_the_response(address: str) -> None:
    response = post_json(f"{address}/echo", {"a": 1}, 10)
    assert (response.status, response.text) == (200, '{"a": 1}')


def test_connection_is_reused_and_reopened_after_an_error(address: str) -> None:
    with urllib3.PoolManager() as pool:
        responses = [post_json(address + path, 1, 10, pool) for path in ("/echo", "/echo", "/drop", "/echo")]
    first, second, dropped, last = responses
    assert first.headers["client-port"] == second.headers["client-port"]
    assert (dropped.status, dropped.connected, last.status) == (0, True, 200)


def test_metrics_are_selected_by_exact_name_and_label(address: str) -> None:
    assert read_metric(address, "queue") == [3]
    assert read_metric(address, "events") == [1, 20]
    assert read_metric(address, "events", 'event="b"') == [20]
