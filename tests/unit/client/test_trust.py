"""The certificate authorities by which clients verify a gateway."""

from __future__ import annotations

import json
import ssl
import threading
from collections.abc import Iterator
from http.server import BaseHTTPRequestHandler, HTTPServer
from pathlib import Path

import pytest
from click.testing import CliRunner

from cluster.cli import main
from tests.support.network.certificates import write_certificate


class Proxy(BaseHTTPRequestHandler):
    """Answers `/cluster-info`, and sends every other request to another address."""

    def do_GET(self) -> None:
        """Answer."""
        self.send_response(200 if self.path == "/cluster-info" else 308)
        self.send_header("Location", "https://java.example.org/logs")
        self.end_headers()
        self.wfile.write(b'{"ready": true, "node": 7, "nodes": [{"id": 7, "role": "gateway"}]}')

    def log_message(self, *_arguments: object) -> None:
        """Say nothing."""


@pytest.fixture
def proxy(tmp_path: Path) -> Iterator[str]:
    """The address of a server with TLS, whose certificate is `proxy.pem`."""
    write_certificate(tmp_path / "proxy.pem", "localhost")
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(tmp_path / "proxy.pem")
    server = HTTPServer(("127.0.0.1", 0), Proxy)
    server.socket = context.wrap_socket(server.socket, server_side=True)
    thread = threading.Thread(target=server.serve_forever, kwargs={"poll_interval": 0.01})
    thread.start()
    yield f"https://localhost:{server.server_port}"
    server.shutdown()
    thread.join()
    server.server_close()


def test_a_gateway_behind_tls_is_asked_once_its_certificate_is_trusted(
    proxy: str, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    refused = CliRunner().invoke(main, ["status", "--gateway", proxy])
    assert refused.exit_code == 75
    assert "does not trust its certificate" in refused.stderr
    monkeypatch.setenv("SSL_CERT_FILE", str(tmp_path / "proxy.pem"))
    shown = CliRunner().invoke(main, ["status", "--json", "--gateway", proxy])
    assert [row["id"] for row in json.loads(shown.stdout)["nodes"]] == [7]
    moved = CliRunner().invoke(main, ["logs", "--gateway", proxy])
    assert moved.exit_code == 70
    assert "redirects to https://java.example.org" in moved.stderr
