"""The clients and the command line behind proxies, with lost responses and with several gateways."""

import asyncio
import contextlib
import os
import select
import socket
import ssl
import subprocess
import sys
import threading

import pytest
from click.testing import CliRunner

from cluster import client
from cluster.cli import main
from cluster.cli.mcp import _Gateway
from cluster.client import Client, Refused, Rejected, Retry, transport
from cluster.client.address import split_address
from cluster.client.errors import Unreachable
from cluster.client.retry import Attempts, Gateways
from cluster.errors import RemoteProtocolError, Unavailable
from tests.support.clients.raw_http import (
    AT_ONCE,
    BAD_GATEWAY,
    FINISHED,
    RESULT,
    events,
    read_request,
    response,
)
from tests.support.network.certificates import write_certificate
from tests.support.network.listeners import listening

OK = response(200, RESULT)
NOT_FOUND = response(404, {"detail": "no such job"})
BUSY = response(503, {"detail": "busy"})
LOST = {
    "502": BAD_GATEWAY,
    "short body": OK[:-5],
    "short chunk": b"HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n20\r\n{",
    "no length": b'HTTP/1.1 200 OK\r\n\r\n{"job": ',
}


@pytest.fixture(autouse=True)
def _no_proxies_and_no_delay(monkeypatch):
    for name in [name for name in os.environ if name.lower().endswith("_proxy")]:
        monkeypatch.delenv(name)
    monkeypatch.setattr("cluster.client.cli_requests.RETRY", AT_ONCE)


@pytest.fixture
def serve(tmp_path):
    """Start a server with these responses; it ends a CONNECT tunnel itself, as `gateway.test`."""
    write_certificate(tmp_path / "gateway.pem", "gateway.test")
    tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    tls.load_cert_chain(tmp_path / "gateway.pem")

    def start(*responses):
        left, requests = list(responses), []

        def handle(connection):
            requests.append(read_request(connection))
            if not requests[-1][0].startswith("CONNECT"):
                connection.sendall(left.pop(0))
            elif "Proxy-Authorization" not in requests[-1][1]:
                connection.sendall(response(407, ""))
            else:
                connection.sendall(b"HTTP/1.1 200 OK\r\n\r\n")
                with contextlib.suppress(OSError), tls.wrap_socket(connection, server_side=True) as inner:
                    handle(inner)

        return stack.enter_context(listening(handle)), requests

    with contextlib.ExitStack() as stack:
        yield start


@pytest.mark.parametrize("lost", LOST)
def test_a_lost_response_is_retried(serve, lost):
    url, requests = serve(*[LOST[lost], OK] * 2)
    assert Client(url, retry=AT_ONCE).run("a").job == "j"
    assert requests[0][1]["Idempotency-Key"] == requests[1][1]["Idempotency-Key"]
    assert client.run_program(url, {}).job == "j"
    assert "Idempotency-Key" not in requests[2][1], "with it, Ctrl-C would not cancel the program"


def test_run_drops_its_own_key_but_not_the_callers_while_the_store_fails(serve):
    problem = {"title": "", "status": 503, "detail": "jobs can't be stored now", "code": "store_unavailable"}
    no_store = response(503, problem)
    url, requests = serve(BUSY, no_store, OK, no_store, no_store, no_store, no_store)
    twice = Client(url, retry=Retry(2, longest_s=0))
    assert twice.run("a").job == "j"
    for send in (lambda: twice.run("a", key="mine"), lambda: twice.submit("a")):
        with pytest.raises(Refused, match="can't be stored"):
            send()
    assert ["Idempotency-Key" in headers for _, headers in requests] == [True, True, False, *[True] * 4]


def test_a_gateways_own_502_is_not_retried(serve):
    url, requests = serve(response(502, "worker_lost: three times", "X-Job-Verdict: worker_lost\r\n"))
    with pytest.raises(Unavailable, match="worker_lost"):
        client.run(url, b"a")
    assert len(requests) == 1


def test_run_retries_a_broken_stream_and_prints_the_output_once(serve, tmp_path):
    def output(text):
        return "output", {"job": "j", "run": 0, "stream": "stdout", "offset": 0, "text": text}

    broken = events(output("on"), output("e"))[:-9]
    url, requests = serve(BAD_GATEWAY, broken, events(output("one two"), ("verdict", FINISHED)))
    (tmp_path / "A.java").write_text("class A {}")
    ran = CliRunner().invoke(main, ["run", "--gateway", f"{url}/java/", str(tmp_path / "A.java")])
    assert (ran.exit_code, ran.output) == (0, "one two")
    assert [line for line, _ in requests] == ["POST /java/v1/run"] * 3


@pytest.mark.parametrize(
    ("sent", "status"), [(b"SSH-2.0\r\n", 70), (BAD_GATEWAY, 75), (NOT_FOUND, 75), (b"", 75)]
)
def test_exit_status_of_a_server_that_is_no_gateway(serve, sent, status):
    url, _ = serve(*[sent] * AT_ONCE.tries)
    ran = CliRunner().invoke(main, ["status", "--gateway", url])
    assert (ran.exit_code, ran.stderr.count("\n"), "<html>" in ran.stderr) == (status, 1, False)


def test_an_oversized_response_is_an_error(serve, monkeypatch):
    monkeypatch.setattr(transport, "ANSWER_MAX", 5)
    with pytest.raises(RemoteProtocolError, match="larger than 5"):
        client.run(serve(OK)[0], b"a")


def test_a_job_is_found_on_the_gateway_that_accepted_it(serve):
    (first, requests), (second, _) = serve(BUSY, NOT_FOUND, NOT_FOUND), serve(*[response(200, FINISHED)] * 4)
    submitter = Client(f"{first},{second}", retry=AT_ONCE)
    assert submitter.result(submitter.submit("a").job).job == "j"
    assert len(requests) == 1, "the client stays with the gateway that works"
    assert Client(f"{first},{second}").result("j").job == "j"
    assert Client(f"{first},{second}").cancel("j").job == "j"


def test_a_job_is_unknown_only_if_every_gateway_says_so(serve):
    with pytest.raises(Rejected, match="no such job"):
        Client(f"{serve(NOT_FOUND)[0]},{serve(NOT_FOUND)[0]}").job("j")
    with listening() as down, pytest.raises(Refused):
        Client(f"{serve(NOT_FOUND)[0]},{down}", retry=AT_ONCE).job("j")


def test_grading_does_not_wait_for_a_gateway_that_is_down():
    """It submits the program again instead."""
    attempts = Attempts(Gateways("a,b"), Retry(), "reachable")
    assert attempts.fail(Rejected(404, "no such job")) == 0
    with pytest.raises(Rejected):
        attempts.fail(Unreachable(attempts.url, "refused"))


@pytest.mark.exhaustive
def test_the_connect_timeout_limits_neither_upload_nor_response(monkeypatch):
    monkeypatch.setattr(transport, "CONNECT_S", 0.1)

    def slow(connection):
        threading.Event().wait(0.3)
        read_request(connection)
        threading.Event().wait(0.3)
        connection.sendall(OK)

    with listening(slow) as url:
        assert Client(url, retry=Retry(tries=1)).run("a" * 20_000_000).job == "j"


@pytest.mark.teaching
def test_a_students_client_stops_waiting_after_its_timeout():
    from cluster.teaching.client.exercises import Link, StudentClient

    def stay_silent(connection):
        read_request(connection)
        connection.recv(1)

    with listening(stay_silent) as url, pytest.raises(Refused, match="no response in time"):
        StudentClient(str(Link(url, "0" * 32, "a")), retry=Retry(tries=1), timeout_s=0.05).view()


def test_a_refusal_is_read_although_the_server_closes_before_the_body_is_sent():
    def refuse(connection):
        connection.recv(1024)
        connection.sendall(response(413, {"detail": "too large"}))

    with listening(refuse) as url, pytest.raises(Rejected, match="too large"):
        Client(url, retry=Retry(tries=1)).run("a" * 20_000_000)


def test_a_gateway_that_accepts_no_connection_is_skipped(serve, monkeypatch):
    monkeypatch.setattr(transport, "CONNECT_S", 0.2)
    with (
        socket.create_server(("127.0.0.1", 0), backlog=0) as full,
        socket.create_connection(full.getsockname()),
    ):
        urls = f"127.0.0.1:{full.getsockname()[1]},{serve(OK)[0]}"
        assert Client(urls, retry=AT_ONCE).run("a").job == "j"


@pytest.mark.exhaustive
def test_a_cancelled_mcp_call_closes_its_connection():
    arrived, closed = threading.Event(), threading.Event()

    def wait_for_close(connection):
        read_request(connection)
        arrived.set()
        if connection.recv(1) == b"":
            closed.set()

    async def cancel(url):
        call = asyncio.create_task(_Gateway(url, "").run({}, None))
        assert await asyncio.to_thread(arrived.wait, 60)
        call.cancel()

    with listening(wait_for_close) as url:
        asyncio.run(cancel(url))
        assert closed.wait(60)


def test_a_proxy_with_tls_carries_a_gateways_tls(serve, tmp_path, monkeypatch):
    gateway, requests = serve(OK)
    write_certificate(tmp_path / "proxy.pem", "127.0.0.1")
    tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    tls.load_cert_chain(tmp_path / "proxy.pem")

    def relay(connection):
        """End the proxy's TLS; the server behind it acts on CONNECT."""
        with (
            contextlib.suppress(OSError),
            tls.wrap_socket(connection, server_side=True) as outer,
            socket.create_connection(split_address(gateway)) as inner,
        ):
            other = {outer: inner, inner: outer}
            while data := (ready := select.select([*other], [], [])[0][0]).recv(65536):
                other[ready].sendall(data)

    with listening(relay) as url:
        monkeypatch.setenv("HTTPS_PROXY", url.replace("http://", "https://ann:pass@"))
        monkeypatch.setenv("SSL_CERT_FILE", str(tmp_path / "proxy.pem"))
        assert Client("https://gateway.test", ca_file=tmp_path / "gateway.pem").run("a").job == "j"
    assert [line for line, _ in requests] == ["CONNECT gateway.test:443", "POST /v1/run"]


BOTH_CLIENTS = """
import os
from twisted.internet.task import react
from cluster.client import Client, Refused, Retry
from cluster.client.on_twisted import TwistedClient

async def run_both(reactor, url, tries):
    settings = {"token": "t", "retry": Retry(tries, longest_s=0)}
    for twisted in (False, True):
        try:
            if twisted:
                print((await TwistedClient(reactor, url, **settings).run("a")).job)
            else:
                print(Client(url, **settings).run("a").job)
        except Refused as error:
            print(error)

async def main(reactor):
    await run_both(reactor, "http://gateway.test/java", 3)
    await run_both(reactor, "https://gateway.test/java", 1)
    await run_both(reactor, "https://other.test", 1)
    os.environ["HTTPS_PROXY"] = os.environ["HTTPS_PROXY"].replace("ann:p%40ss@", "")
    await run_both(reactor, "https://gateway.test", 1)

react(main)
"""


@pytest.mark.exhaustive
def test_both_clients_work_through_a_proxy(serve, tmp_path):
    url, requests = serve(*[BAD_GATEWAY, OK[:-5], OK] * 2, OK, OK)
    proxy = url.replace("//", "//ann:p%40ss@")
    variables = {"HTTP_PROXY": proxy, "HTTPS_PROXY": proxy, "SSL_CERT_FILE": str(tmp_path / "gateway.pem")}
    output = subprocess.check_output(
        [sys.executable, "-c", BOTH_CLIENTS], env=os.environ | variables, text=True
    )
    lines = output.splitlines()
    assert lines[:4] == ["j"] * 4
    assert [line.startswith("no gateway answers at https://other.test") for line in lines[4:6]] == [True] * 2
    assert ["407" in line for line in lines[6:]] == [True] * 2
    seen = [(line, headers["Proxy-Authorization"], headers["Authorization"]) for line, headers in requests]
    basic = "Basic YW5uOnBAc3M="
    assert seen[:6] == [("POST http://gateway.test/java/v1/run", basic, "Bearer t")] * 6
    assert (
        seen[6:10] == [("CONNECT gateway.test:443", basic, None), ("POST /java/v1/run", None, "Bearer t")] * 2
    )
    assert [line for line, *_ in seen[10:12]] == ["CONNECT other.test:443"] * 2, (
        "the certificate has another name"
    )
