"""A gateway with TLS, as clients and its operator see it."""

import hashlib
import json
import os
import signal
import socket
import ssl
import subprocess
import sys
from contextlib import closing
from http.client import HTTPSConnection

import pytest

from cluster.client import Client, Refused, Retry
from cluster.limits import MIB
from tests.integration.live import eventually, javacluster, live_cluster
from tests.support.network.https import Authority

JSON = {"Content-Type": "application/json"}
HELLO = 'class Hello { public static void main(String[] a) { System.out.print("hello"); } }'
SLOW = """class Slow { public static void main(String[] a) throws Exception {
    System.out.println("first"); Thread.sleep(%d); System.out.println("last"); } }"""

TWISTED = """
import sys
from twisted.internet.task import react
from cluster.client import Refused, Retry
from cluster.client.on_twisted import TwistedClient

async def main(reactor, url, ca_file, source):
    for where, trusted in ((url, ca_file), (url, ""), (url.replace("localhost", "127.0.0.1"), ca_file)):
        try:
            result = await TwistedClient(reactor, where, ca_file=trusted, retry=Retry(1)).run(source)
            print(result.runs[0].stdout)
        except Refused:
            print("refused")

react(main, sys.argv[1:])
"""


@pytest.fixture(scope="module")
def authority(tmp_path_factory):
    authority = Authority(tmp_path_factory.mktemp("ca"))
    authority.issue()
    return authority


@pytest.fixture(scope="module")
def cluster(authority, tmp_path_factory):
    settings = {
        "gateway__tls_certificate_file": authority.certificate_file,
        "gateway__tls_key_file": authority.key_file,
        "limits_max__wall_s": 600,
    }
    with live_cluster(tmp_path_factory.mktemp("https") / "c", peers=1, **settings) as live:
        yield live


@pytest.fixture
def url(cluster):
    return f"https://localhost:{cluster.http_port}"


@pytest.fixture
def connect(cluster, authority):
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.load_verify_locations(authority.ca_file)
    context.set_alpn_protocols(["h2", "http/1.1"])  # as browsers and curl do

    def connect():
        connection = HTTPSConnection("localhost", cluster.http_port)
        plain = socket.create_connection(("127.0.0.1", cluster.http_port), 120)
        connection.sock = context.wrap_socket(plain, server_hostname="localhost")
        return closing(connection)

    return connect


def test_the_client_verifies_the_authority_and_the_name(url, authority):
    assert Client(url, ca_file=authority.ca_file).run(HELLO).runs[0].stdout == "hello"
    with pytest.raises(Refused, match=r"does not trust its certificate.*--ca-file"):
        Client(url, retry=Retry(1)).run(HELLO)
    with pytest.raises(Refused, match="mismatch"):
        Client(url.replace("localhost", "127.0.0.1"), ca_file=authority.ca_file, retry=Retry(1)).run(HELLO)


def test_the_twisted_client_verifies_the_authority_and_the_name(url, authority):
    output = subprocess.check_output(
        [sys.executable, "-c", TWISTED, url, authority.ca_file, HELLO], text=True
    )
    assert output.split() == ["hello", "refused", "refused"]


def test_commands_take_the_authority_and_local_ones_need_none(cluster, url, authority, tmp_path):
    (tmp_path / "Hello.java").write_text(HELLO)
    ran = javacluster(
        "run", "--gateway", url, "--ca-file", str(authority.ca_file), str(tmp_path / "Hello.java")
    )
    assert (ran.code, ran.out.strip()) == (0, "hello"), ran.err
    variable = {"JAVACLUSTER_CA_FILE": str(authority.ca_file)}
    assert "LEADING" in javacluster("status", "--gateway", url, environment=variable).out
    assert cluster.status()[1]["state"] == "LEADING"
    assert cluster.request("GET", "/readyz").status == 200


def test_a_reload_drops_no_request_and_a_bad_certificate_keeps_the_previous_one(cluster, authority, connect):
    def served():
        with connect() as connection:
            return int(connection.sock.getpeercert()["serialNumber"], 16)

    pid = cluster.status()[0]["pid"]
    with connect() as running:
        body = json.dumps({"source": SLOW % 3000})
        running.request("POST", "/v1/run", body, JSON | {"Accept": "text/event-stream"})
        events = running.getresponse()
        while b"first" not in events.readline():
            assert not events.closed
        renewed = authority.issue(days=50)
        os.kill(pid, signal.SIGHUP)
        eventually(lambda: served() == renewed.serial_number, "the new certificate is served")
        assert b'"verdict":"ok"' in events.read()
        running.request("GET", "/livez")
        assert running.getresponse().status == 200
    authority.certificate_file.write_text("half written")
    os.kill(pid, signal.SIGHUP)
    eventually(lambda: cluster.metric(0, "https_reload_ok") == 0, "the failure is reported")
    assert "no certificate in PEM format" in cluster.request("GET", "/logs/summary").text
    assert served() == renewed.serial_number
    ends = cluster.metric(0, "https_certificate_ends_timestamp_seconds")
    assert ends == renewed.not_valid_after_utc.timestamp()


def test_large_bodies_pass_in_both_directions(connect):
    data = os.urandom(8 * MIB)
    source = 'class A { public static void main(String[] a) { System.out.print("x".repeat(900000)); } }'
    with connect() as connection:
        connection.request("PUT", f"/v1/files/{hashlib.sha256(data).hexdigest()}", data)
        response = connection.getresponse()
        assert response.status == 201
        response.read()
        body = json.dumps({"source": source, "tests": [{}] * 6, "limits": {"output_bytes": 8 * MIB}})
        connection.request("POST", "/v1/run", body, JSON | {"Connection": "close"})
        result = json.loads(connection.getresponse().read())
    assert [run["stdout"] for run in result["runs"]] == ["x" * 900_000] * 6


def test_the_gateway_closes_without_waiting_for_the_clients_close_notify(connect):
    with connect() as connection:
        connection.sock.sendall(b"GET /livez HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n")
        with connection.sock.makefile("rb") as response:
            assert response.read().endswith(b"alive\n")
        assert socket.socket.recv(connection.sock, 1) == b""


def test_a_disconnect_cancels_the_program(cluster, connect):
    with connect() as connection:
        body = json.dumps({"source": SLOW % 500_000, "limits": {"wall_s": 600}})
        connection.request("POST", "/v1/run", body, JSON)
        eventually(lambda: cluster.metric(1, "slots_busy") == 1, "it runs")
    eventually(lambda: cluster.metric(1, "slots_busy") == 0, "it is cancelled")


def test_a_broken_handshake_affects_nobody_else(cluster, connect):
    with socket.create_connection(("127.0.0.1", cluster.http_port), 60) as broken:
        broken.sendall(b"\x16\x03\x01\x00\x05hello")
        with broken.makefile("rb") as response:
            assert b"HTTP" not in response.read()
    with connect() as connection:
        connection.request("GET", "/readyz")
        assert connection.getresponse().status == 200
    assert "Traceback" not in cluster.request("GET", "/logs/verbose?lines=5000").text
