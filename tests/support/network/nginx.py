"""An nginx of the tests' own, with the configuration that is shipped, on ports of loopback."""

from __future__ import annotations

import contextlib
import os
import shutil
import socket
import ssl
import subprocess
import time
from collections.abc import Iterator
from http.client import HTTPSConnection
from pathlib import Path

import attrs
import pytest

from tests.support.network.certificates import write_certificate

SITE = Path(__file__).parents[3] / "examples/nginx.conf"
NAME = "java.example.org"
"""The name in that file."""

PATIENCE_S = 30.0

WHOLE = """
{user}
daemon off;
pid {folder}/pid;
error_log stderr;
events {{ }}
http {{
    access_log off;
    client_body_temp_path {folder}/body;
    proxy_temp_path {folder}/proxy;
    fastcgi_temp_path {folder}/fastcgi;
    uwsgi_temp_path {folder}/uwsgi;
    scgi_temp_path {folder}/scgi;
    include {folder}/site.conf;
}}
"""


@attrs.frozen
class Proxy:
    """A running nginx."""

    port: int
    context: ssl.SSLContext

    def connect(self, address: str = "127.0.0.1") -> HTTPSConnection:
        """Connect as a client at this address of loopback, and check the certificate."""
        connection = HTTPSConnection(NAME, self.port)
        plain = socket.create_connection(("127.0.0.1", self.port), 60, (address, 0))
        connection.sock = self.context.wrap_socket(plain, server_hostname=NAME)
        return connection


@contextlib.contextmanager
def running(folder: Path, ports: tuple[int, int], gateway: int) -> Iterator[Proxy]:
    """Run nginx in front of a gateway during the block, on ports for HTTP and for HTTPS."""
    certificate = folder / "certificate.pem"
    write_certificate(certificate, NAME)
    text = SITE.read_text(encoding="utf-8")
    live = f"/etc/letsencrypt/live/{NAME}"
    for there, here in (
        ("listen 80;", f"listen 127.0.0.1:{ports[0]};"),
        ("listen 443 ", f"listen 127.0.0.1:{ports[1]} "),
        ("server 127.0.0.1:8888;", f"server 127.0.0.1:{gateway};"),
        (f"{live}/fullchain.pem", str(certificate)),
        (f"{live}/privkey.pem", str(certificate)),
    ):
        assert text.count(there) == 1, there
        text = text.replace(there, here)
    (folder / "site.conf").write_text(text, encoding="utf-8")
    user = "user root;" if os.geteuid() == 0 else ""
    (folder / "nginx.conf").write_text(WHOLE.format(folder=folder, user=user), encoding="utf-8")
    process = subprocess.Popen([PROGRAM or "nginx", "-p", folder, "-c", folder / "nginx.conf"])
    context = ssl.create_default_context(cafile=certificate)
    try:
        _wait_for(ports[1], process)
        yield Proxy(ports[1], context)
    finally:
        process.terminate()
        process.wait(PATIENCE_S)


def _wait_for(port: int, process: subprocess.Popen[bytes]) -> None:
    deadline = time.monotonic() + PATIENCE_S
    while True:
        assert process.poll() is None, "nginx has ended"
        with contextlib.suppress(ConnectionRefusedError):
            socket.create_connection(("127.0.0.1", port)).close()
            return
        assert time.monotonic() < deadline, "nginx does not listen"
        time.sleep(0.05)


PROGRAM = shutil.which("nginx") or shutil.which("nginx", path="/usr/sbin")

needed = pytest.mark.skipif(PROGRAM is None, reason="nginx is not installed")
