"""What others in the machines' network can read: their packets, and their ports."""

from __future__ import annotations

import subprocess
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

from tests.hosts.bare_machines import Machine

BRIDGE = "lxcbr0"
"""The bridge that `tests/hosts/run` has made."""

REQUEST = """import http.client, ssl
def request(port, path, context=None):
    kind = http.client.HTTPSConnection if context else http.client.HTTPConnection
    connection = kind("{address}", port, timeout=2, **({{"context": context}} if context else {{}}))
    try:
        connection.request("GET", path)
        print(connection.getresponse().status)
    except TimeoutError:
        print("dropped")
request(8013, "/logs/verbose")
request(8888, "/metrics")
for path in ("/logs/verbose", "/logs/verbose?node=1", "/metrics", "/livez"):
    request(443, path, ssl._create_unverified_context())
"""


@contextmanager
def capturing(file: Path) -> Iterator[None]:
    """Write all packets of the machines into a file."""
    command = [
        "tcpdump",
        "-n",
        "--immediate-mode",
        "--packet-buffered",
        "-B",
        "65536",
        "-i",
        BRIDGE,
        "-w",
        "-",
    ]
    with (
        file.open("wb") as packets,
        subprocess.Popen(command, stdout=packets, stderr=subprocess.PIPE, text=True) as tcpdump,
    ):
        assert "listening on" in tcpdump.stderr.readline()
        try:
            yield
        finally:
            tcpdump.terminate()
            print(tcpdump.stderr.read())


def assert_no_credential(file: Path, secrets: Path, link: str) -> None:
    """Check a capture of an installation, and of a submission with this link."""
    packets = file.read_bytes()
    assert b"SSH-2.0" in packets, "the capture lacks the installation"
    assert b"\x08http/1.1" in packets, "the capture lacks a client's TLS handshake"
    credentials = {path.name: path.read_text().strip() for path in secrets.glob("*.token")}
    assert credentials
    credentials["link"] = link.partition("#")[2]
    credentials["cluster.key"] = (secrets / "cluster.key").read_text().split()[-1]
    assert [name for name, text in credentials.items() if text.encode() in packets] == []


def assert_closed_to(stranger: Machine, address: str) -> None:
    """Check that a machine outside the inventory gets no log and no metrics of a server with Caddy."""
    responses = stranger.run("python3", REQUEST.format(address=address).encode()).split()
    assert responses == ["dropped", "dropped", "401", "401", "404", "200"]
