"""The HTTP client for platforms, against a socket on loopback."""

import socket
import ssl
from queue import Queue
from types import SimpleNamespace

import msgspec
import pytest
from urllib3.exceptions import ProxyError, SSLError

from cluster.config.lti import LtiSettings
from cluster.teaching.exercise_server.lti.http_client import RESPONSE_BYTES_MAX, create_fetch
from tests.support.deferreds import failure_result_of, success_result_of
from tests.support.network.certificates import write_certificate
from tests.support.network.lti_platform import LearningPlatform


class Exchange:
    """A request, and the end of its connection. That is the server, or the proxy for `https://lms.test`."""

    def __init__(self, url=""):
        self._calls = Queue()
        reactor = SimpleNamespace(seconds=float, callFromThread=lambda *call: self._calls.put(call))
        with socket.create_server(("127.0.0.1", 0)) as server:
            self.url = f"http://127.0.0.1:{server.getsockname()[1]}"
            settings = LearningPlatform().configure("https://tool.test")
            settings["platforms"][0]["proxy"] = self.url
            fetch = create_fetch(reactor, msgspec.convert(settings, LtiSettings).platforms)
            self._result = fetch("GET", f"{url or self.url}/keys", {}, b"")
            server.settimeout(30)
            self.connection = server.accept()[0]
        self.connection.settimeout(30)

    def respond(self, data):
        """Return the first line of the request."""
        with self.connection.makefile("rb") as file:
            first, *_headers = iter(file.readline, b"\r\n")
        self.connection.sendall(data)
        return first.decode()

    def finish(self):
        with self.connection:
            function, value = self._calls.get(timeout=30)
        function(value)
        return self._result


def test_a_redirect_is_not_followed():
    exchange = Exchange()
    request = exchange.respond(b"HTTP/1.1 307 Moved\r\nLocation: /other\r\nContent-Length: 0\r\n\r\n")
    received = success_result_of(exchange.finish())
    assert (request, received.headers["location"]) == ("GET /keys HTTP/1.1\r\n", "/other")
    assert (received.status, received.phrase, received.body) == (307, "Moved", b"")


def test_an_endless_body_is_cut_off():
    exchange = Exchange()
    exchange.respond(b"HTTP/1.1 200 OK\r\n\r\n" + bytes(RESPONSE_BYTES_MAX + 1))
    assert len(success_result_of(exchange.finish()).body) == RESPONSE_BYTES_MAX


def open_tunnel(name, directory, monkeypatch):
    write_certificate(certificate := directory / "platform.pem", name)
    monkeypatch.setenv("SSL_CERT_FILE", str(certificate))
    exchange = Exchange("https://lms.test")
    assert exchange.respond(b"HTTP/1.0 200 Established\r\n\r\n").startswith("CONNECT lms.test:443 ")
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(certificate)
    exchange.connection = context.wrap_socket(
        exchange.connection, server_side=True, do_handshake_on_connect=False
    )
    return exchange


def test_https_passes_through_the_platforms_proxy(tmp_path, monkeypatch):
    exchange = open_tunnel("lms.test", tmp_path, monkeypatch)
    assert exchange.respond(b"HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\nok").startswith("GET /keys ")
    assert success_result_of(exchange.finish()).body == b"ok"


def test_a_certificate_for_another_host_is_refused(tmp_path, monkeypatch):
    exchange = open_tunnel("other.test", tmp_path, monkeypatch)
    with pytest.raises(ssl.SSLError):
        exchange.connection.do_handshake()
    failure_result_of(exchange.finish(), SSLError)


def test_a_proxys_refusal_fails_the_request():
    exchange = Exchange("https://lms.test")
    exchange.respond(b"HTTP/1.1 407 Log in\r\n\r\n")
    failure_result_of(exchange.finish(), ProxyError)
