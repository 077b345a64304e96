"""Callbacks: the hosts they may go to, how often they are tried, and limits so that they delay nothing."""

from __future__ import annotations

import base64
import hmac
import json
import socket
from itertools import count
from pathlib import Path
from typing import Any

import attrs
import msgspec
import pytest
from standardwebhooks import Webhook, WebhookVerificationError

from twisted.internet.address import IPv4Address
from twisted.internet.error import ConnectError
from twisted.internet.interfaces import IHostnameResolver
from twisted.internet.protocol import Factory, Protocol
from twisted.internet.testing import MemoryReactorClock, StringTransport
from twisted.python.failure import Failure
from zope.interface import implementer

from cluster.client.encoding import encode_batch, encode_request
from cluster.config import CompatSettings, GatewaySettings
from cluster.config.gateway import ANYBODY
from cluster.config.tokens import Token, digest_of
from cluster.errors import ConfigError
from cluster.gateway.callbacks.allowed_urls import NOT_ALLOWED, NOT_LISTED, Policy
from cluster.gateway.callbacks.backoff import RETRY_AFTER_MAX_S, choose_delay
from cluster.gateway.callbacks.delivery import CONCURRENCY_MAX, SPARE_S, Callbacks, callbacks_of
from cluster.gateway.callbacks.http_client import CallbackResponse, _ResolvingEndpoint, make_sender
from cluster.gateway.callbacks.signatures import SIGNATURE
from cluster.net.clock import unix_seconds
from cluster.net.disk.atomic_write import read_secret
from tests.support.deferreds import failure_result_of, success_result_of
from tests.support.fake_gateway import JOB, Gateway, returned

ALLOWED = ("grader.example.org", "*.school.example", "192.0.2.7", "10.1.0.0/16")


@pytest.mark.parametrize(
    "url",
    [
        "http://grader.example.org/x",
        "https://GRADER.example.org:8443/x?y=1",
        "https://grader.example.org./",
        "http://moodle.school.example/",
        "http://192.0.2.7/",
        "http://10.1.255.1:8080/",
        "http://[::ffff:10.1.2.3]/",
    ],
)
def test_a_host_on_the_list_may_be_called(url: str) -> None:
    assert Policy(ALLOWED).refusal(url) == ""


@pytest.mark.parametrize(
    ("url", "words"),
    [
        ("http://example.org/", "is not a host"),
        ("http://school.example/", "is not a host"),
        ("http://evilschool.example/", "is not a host"),
        ("http://grader.example.org.evil.example/", "is not a host"),
        ("http://127.0.0.1/", "is not a host"),
        ("http://10.2.0.1/", "is not a host"),
        ("http://[::1]/", "is not a host"),
        ("http://2130706433/", "is not a host"),
        ("http://grader.example.org@evil.example/", "must not hold"),
        ("http://user:pw@grader.example.org/", "must not hold"),
        ("ftp://grader.example.org/", "is not a valid URL"),
        ("file:///etc/passwd", "is not a valid URL"),
        ("grader.example.org", "is not a valid URL"),
        ("http://grader.example.org:99999/", "is not a valid URL"),
        ("http://grader.example.org\\@evil.example/", "is not a valid URL"),
        ("http://grader.example.org/\r\nX: y", "is not a valid URL"),
        ("http://grader.example.org/" + "x" * 2000, "is not a valid URL"),
        ("http://[", "is not a valid URL"),
    ],
)
def test_everybody_else_is_refused(url: str, words: str) -> None:
    assert Policy(ALLOWED).refusal(url).startswith(words)


def test_everybody_public_may_be_allowed() -> None:
    policy = Policy((ANYBODY,))
    assert policy.refusal("http://grader.example.org/") == ""
    with socket.create_server(("127.0.0.1", 0)) as inside:
        host, port = inside.getsockname()
        assert policy.refusal(f"http://{host}:{port}/") == NOT_LISTED
        assert not policy.admits(host), "nor may a name lead there"


def test_with_an_empty_list_nobody_is_called() -> None:
    assert Policy(()).refusal("http://grader.example.org/") == NOT_ALLOWED


@pytest.mark.parametrize(
    ("address", "admitted"),
    [
        ("93.184.215.14", True),
        ("2606:2800:21f:cb07:6820:80da:af6b:8b2c", True),
        ("192.0.2.7", True),
        ("10.1.2.3", True),
        ("10.2.2.3", False),
        ("127.0.0.1", False),
        ("::ffff:127.0.0.1", False),
        ("::1", False),
        ("203.0.113.9", False),
        ("64:ff9b::7f00:1", False),
        ("64:ff9b::5db8:d70e", True),
        ("2002:7f00:1::1", False),
        ("fe80::1%eth0", False),
        ("fd00::1", False),
        ("0.0.0.0", False),
        ("224.0.0.1", False),
        ("100.64.0.1", False),
        ("name", False),
    ],
)
def test_a_name_that_leads_inside_is_not_followed(address: str, admitted: bool) -> None:
    """The owner of a listed name chooses its address, so only public and listed addresses are allowed."""
    assert Policy(ALLOWED).admits(address) is admitted


@implementer(IHostnameResolver)
@attrs.define
class _Names:
    """Resolves every name to these addresses."""

    addresses: list[str]

    def resolveHostName(
        self,
        resolutionReceiver: Any,
        hostName: str,
        portNumber: int = 0,
        addressTypes: Any = None,
        transportSemantics: str = "TCP",
    ) -> Any:
        del hostName, addressTypes, transportSemantics
        for address in self.addresses:
            resolutionReceiver.addressResolved(IPv4Address("TCP", address, portNumber))
        resolutionReceiver.resolutionComplete()
        return resolutionReceiver


def test_a_connection_goes_to_the_address_that_was_looked_at() -> None:
    reactor = MemoryReactorClock()
    reactor.nameResolver = _Names(["127.0.0.1", "10.1.0.5"])
    endpoint = _ResolvingEndpoint(reactor, Policy(ALLOWED), "grader.example.org", 80)
    endpoint.connect(Factory.forProtocol(Protocol))
    assert [(host, port) for host, port, *_rest in reactor.tcpClients] == [("10.1.0.5", 80)]


def test_without_such_an_address_there_is_no_connection() -> None:
    reactor = MemoryReactorClock()
    reactor.nameResolver = _Names(["127.0.0.1", "203.0.113.9"])
    endpoint = _ResolvingEndpoint(reactor, Policy(ALLOWED), "grader.example.org", 80)
    failed = failure_result_of(endpoint.connect(Factory.forProtocol(Protocol)))
    assert failed.check(ConnectError)
    assert reactor.tcpClients == []


@pytest.mark.parametrize(
    ("answer", "status"),
    [
        (b"HTTP/1.1 204 No Content\r\n\r\n", 204),
        (b"HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\nok", 200),
        (b"HTTP/1.1 200 OK\r\nContent-Length: 1000000000\r\n\r\nx", 200),
        (b"HTTP/1.1 302 Found\r\nLocation: http://127.0.0.1/\r\nContent-Length: 0\r\n\r\n", 302),
        (b"HTTP/1.1 500 Oh\r\nTransfer-Encoding: chunked\r\n\r\n5\r\n", 500),
    ],
)
def test_a_response_is_its_status_and_its_body_is_not_waited_for(answer: bytes, status: int) -> None:
    """Use the real HTTP client on a connection in memory; check its request and how it reads the response."""
    reactor = MemoryReactorClock()
    reactor.nameResolver = _Names(["10.1.0.5"])
    headers = {"Content-Type": "application/json"}
    told = make_sender(reactor, ALLOWED)("PUT", "http://grader.example.org/done?x=1", b"{}", headers)
    ((_host, _port, factory, *_rest),) = reactor.tcpClients
    connection = StringTransport()
    protocol: Any = factory.buildProtocol(IPv4Address("TCP", "10.1.0.5", 80))
    protocol.makeConnection(connection)
    reactor.pump([0.0] * 3)
    sent = connection.value()
    assert sent.startswith(b"PUT /done?x=1 HTTP/1.1\r\n")
    assert sent.endswith(b"\r\n\r\n{}")
    protocol.dataReceived(answer)
    assert success_result_of(told).status == status
    assert connection.disconnecting
    assert len(reactor.tcpClients) == 1
    assert reactor.getDelayedCalls() == []


URL = "http://grader.example.org/done"


@pytest.fixture
def gateway() -> Gateway:
    """A gateway that may call one host, up to three times for each job."""
    compat = CompatSettings(callback_allow=("grader.example.org",), callback_key_file="key", callback_tries=3)
    return Gateway(GatewaySettings(compat=compat))


def finish(gateway: Gateway, **program: Any) -> None:
    """Send a job with a callback, and let it end."""
    body = msgspec.json.encode({"source": "class A {}", "callback": URL, **program})
    gateway.fetch("POST", "/v1/jobs", data=body, headers={"Content-Type": "application/json"})
    gateway.answer(returned(b"x"))


def state(gateway: Gateway) -> str:
    """How far the callback of the job is, as its document reports."""
    told: str = json.loads(gateway.fetch("GET", f"/v1/jobs/{JOB}")[1])["callback"]
    return told


def test_the_end_of_a_job_is_reported_and_signed(gateway: Gateway) -> None:
    finish(gateway, label="ann")
    ((url, body, headers, answer),) = gateway.puts
    told = json.loads(body)
    assert (url, told["job"], told["status"], told["label"]) == (URL, JOB, "finished", "ann")
    assert told["result"]["runs"][0]["value"] == "x"
    assert headers[SIGNATURE] == f"sha256={hmac.digest(b'0123456789abcdef', body, 'sha256').hex()}"
    assert state(gateway) == "pending"
    answer.callback(204)
    assert state(gateway) == "told"
    gateway.clock.advance(10**6)
    assert len(gateway.puts) == 1


def test_a_job_with_a_host_that_is_not_on_the_list_is_refused(gateway: Gateway) -> None:
    body = msgspec.json.encode({"source": "class A {}", "callback": "http://127.0.0.1/"})
    response, text = gateway.fetch(
        "POST", "/v1/jobs", data=body, headers={"Content-Type": "application/json"}
    )
    assert (response.code, json.loads(text)["path"]) == (422, "$.callback")


def test_a_gateway_that_calls_nobody_names_the_setting() -> None:
    body = msgspec.json.encode({"source": "class A {}", "callback": URL})
    response, text = Gateway(GatewaySettings()).fetch(
        "POST", "/v1/jobs", data=body, headers={"Content-Type": "application/json"}
    )
    assert response.code == 422
    assert "`gateway.compat.callback_allow`" in json.loads(text)["detail"]


def test_what_fails_is_tried_again_after_pauses_that_grow_and_then_given_up(gateway: Gateway) -> None:
    finish(gateway)
    gateway.puts.pop()[-1].callback(500)
    gateway.clock.advance(0.9)
    assert gateway.puts == []
    gateway.clock.advance(0.1)
    gateway.puts.pop()[-1].errback(ConnectError())
    gateway.clock.advance(3.9)
    assert gateway.puts == []
    gateway.clock.advance(0.1)
    assert len(gateway.puts) == 1
    assert state(gateway) == "pending"
    gateway.clock.advance(5.0)  # `callback_timeout_s`
    assert (state(gateway), gateway.callbacks.results) == ("failed", {"sent": 0, "failed": 1, "dropped": 0})


def test_a_callback_that_was_under_way_when_its_gateway_died_is_tried_again(gateway: Gateway) -> None:
    finish(gateway)
    gateway.callbacks.stop()
    gateway.puts.clear()
    again = Callbacks(gateway.clock, gateway.settings.compat, b"0123456789abcdef", gateway.send_callback)
    again.describe.extend(gateway.callbacks.describe)
    again.serve(gateway.jobs)
    gateway.clock.advance(gateway.settings.compat.callback_timeout_s + SPARE_S)
    gateway.puts.pop()[-1].callback(200)
    assert (state(gateway), again.sent) == ("told", 1)


def test_a_host_that_left_the_list_is_called_no_longer(gateway: Gateway) -> None:
    finish(gateway)
    gateway.puts.pop()[-1].callback(500)
    gateway.callbacks.stop()
    again = Callbacks(gateway.clock, CompatSettings(callback_tries=2), b"", gateway.send_callback)
    again.serve(gateway.jobs)
    gateway.clock.advance(1)
    assert (state(gateway), gateway.puts) == ("failed", [])


def test_few_go_out_at_once_and_the_others_wait_on_disk(
    gateway: Gateway, monkeypatch: pytest.MonkeyPatch
) -> None:
    numbers = count(1)
    monkeypatch.setattr(gateway.requests, "new_job_id", lambda: f"{next(numbers):032x}")
    for _number in range(CONCURRENCY_MAX + 3):
        finish(gateway, args=[str(_number)])
    assert len(gateway.puts) == CONCURRENCY_MAX
    gateway.puts[0][-1].callback(204)
    assert (len(gateway.puts), gateway.callbacks.sent) == (CONCURRENCY_MAX + 1, 1)


def test_a_host_that_does_not_respond_holds_up_no_other(
    gateway: Gateway, monkeypatch: pytest.MonkeyPatch
) -> None:
    """Its other callbacks wait, and none of their tries is lost by that."""
    numbers = count(1)
    monkeypatch.setattr(gateway.requests, "new_job_id", lambda: f"{next(numbers):032x}")
    finish(gateway)
    gateway.clock.advance(5.0)  # `callback_timeout_s`
    gateway.puts.clear()
    finish(gateway, args=["2"])
    finish(gateway, args=["3"], callback=URL.replace(".org", ".org:81"))
    assert [url for url, *_rest in gateway.puts] == ["http://grader.example.org:81/done"]
    gateway.clock.advance(1.0)
    gateway.puts.pop()[-1].callback(200)
    assert len(gateway.puts) == 1
    gateway.puts.pop()[-1].callback(200)
    gateway.clock.advance(5.0 + SPARE_S)
    gateway.puts.pop()[-1].callback(200)
    assert gateway.callbacks.results == {"sent": 3, "failed": 0, "dropped": 0}


def test_a_deleted_job_is_not_reported(gateway: Gateway) -> None:
    finish(gateway)
    gateway.puts.pop()[-1].callback(500)
    gateway.fetch("DELETE", f"/v1/jobs/{JOB}")
    gateway.clock.advance(10**6)
    assert gateway.puts == []


@pytest.mark.parametrize(("content", "words"), [(None, "openssl rand"), (b" short \n", "has 5 bytes")])
def test_a_key_that_is_none_is_reported_at_the_start(
    tmp_path: Path, content: bytes | None, words: str
) -> None:
    path = tmp_path / "callback.key"
    if content is not None:
        path.write_bytes(content)
        path.chmod(0o600)
    settings = CompatSettings(callback_allow=("example.org",), callback_key_file=str(path))
    with pytest.raises(ConfigError, match=words):
        callbacks_of(settings, MemoryReactorClock(), read_secret)


@pytest.mark.parametrize(("mode", "good"), [(0o600, True), (0o640, True), (0o644, False), (0o602, False)])
def test_a_key_that_others_can_read_is_refused(tmp_path: Path, mode: int, good: bool) -> None:
    """The same holds for every secret file of a node (docs/operate/security.md)."""
    path = tmp_path / "callback.key"
    path.write_bytes(b"0123456789abcdef")
    path.chmod(mode)
    settings = CompatSettings(callback_allow=("example.org",), callback_key_file=str(path))
    if good:
        assert callbacks_of(settings, MemoryReactorClock(), read_secret).refusal("http://example.org/") == ""
        return
    with pytest.raises(ConfigError, match=r"callback_key_file: .*chmod 600"):
        callbacks_of(settings, MemoryReactorClock(), read_secret)


def receive(reactor: MemoryReactorClock, response: bytes) -> bytes:
    """Accept the latest connection and respond; return the request."""
    host, port, factory, *_rest = reactor.tcpClients[-1]
    connection = StringTransport()
    protocol = factory.buildProtocol(IPv4Address("TCP", host, port))
    protocol.makeConnection(connection)
    reactor.pump([0.0] * 3)
    protocol.dataReceived(response)
    return connection.value()


def test_no_cookie_is_sent_back() -> None:
    reactor = MemoryReactorClock()
    reactor.nameResolver = _Names(["10.1.0.5"])
    send = make_sender(reactor, ALLOWED)
    for _tenant in range(2):
        status = send("PUT", URL, b"{}", {})
        sent = receive(reactor, b"HTTP/1.1 200 OK\r\nSet-Cookie: session=ann\r\nContent-Length: 0\r\n\r\n")
        assert (success_result_of(status).status, b"cookie" in sent.lower()) == (200, False)


def test_each_admitted_address_is_tried() -> None:
    """The first refuses, the second is not admitted, the third never responds."""
    reactor = MemoryReactorClock()
    reactor.nameResolver = _Names(["10.1.0.1", "127.0.0.1", "10.1.0.3", "10.1.0.4"])
    status = make_sender(reactor, ALLOWED)("PUT", URL, b"{}", {})
    reactor.tcpClients[0][2].clientConnectionFailed(None, Failure(ConnectError()))
    reactor.pump([0.3] * 3)
    receive(reactor, b"HTTP/1.1 204 No Content\r\n\r\n")
    assert success_result_of(status).status == 204
    assert [host for host, *_rest in reactor.tcpClients] == ["10.1.0.1", "10.1.0.3", "10.1.0.4"]


def test_the_reference_library_verifies_with_the_tenants_keys_alone(gateway: Gateway) -> None:
    tokens = [Token(name=secret[:3], sha256=digest_of(secret)) for secret in ("ann", "ann2", "bob")]
    gateway.access.replace(tokens)
    gateway.clock.advance(unix_seconds() - gateway.utc())  # the library checks the timestamp

    def verifier(token: str) -> Webhook:
        body = gateway.fetch("GET", "/v1/callback-key", headers={"Authorization": f"Bearer {token}"})[1]
        return Webhook(json.loads(body)["key"])

    old, new, other = map(verifier, ("ann", "ann2", "bob"))
    sent = msgspec.json.encode({"source": "class A {}", "callback": URL})
    gateway.fetch(
        "POST",
        "/v1/jobs",
        data=sent,
        headers={"Content-Type": "application/json", "Authorization": "Bearer ann"},
    )
    gateway.answer(returned(b"x"))
    _url, body, first, status = gateway.puts.pop()
    assert old.verify(body, first)["job"] == new.verify(body, first)["job"] == JOB
    for wrong in (other, Webhook(b"0123456789abcdef")):
        with pytest.raises(WebhookVerificationError):
            wrong.verify(body, first)

    gateway.access.replace(tokens[1:])
    status.callback(500)
    gateway.clock.advance(1)
    _url, body, retry, _status = gateway.puts.pop()
    assert retry["webhook-id"] == first["webhook-id"]
    assert int(retry["webhook-timestamp"]) == int(first["webhook-timestamp"]) + 1
    new.verify(body, retry)
    with pytest.raises(WebhookVerificationError):
        old.verify(body, retry)


def test_without_a_token_the_gateways_key_signs(gateway: Gateway) -> None:
    gateway.clock.advance(unix_seconds() - gateway.utc())
    finish(gateway)
    _url, body, headers, _status = gateway.puts.pop()
    key = "whsec_" + base64.b64encode(b"0123456789abcdef").decode()
    assert Webhook(key).verify(body, headers)["job"] == JOB


JSON = {"Content-Type": "application/json"}


def test_the_http_client_sends_the_method_and_returns_retry_after() -> None:
    reactor = MemoryReactorClock()
    reactor.nameResolver = _Names(["10.1.0.5"])
    response = make_sender(reactor, ALLOWED)("POST", URL, b"{}", {})
    sent = receive(reactor, b"HTTP/1.1 429 Slow\r\nretry-after: 120\r\nContent-Length: 0\r\n\r\n")
    assert sent.startswith(b"POST /done HTTP/1.1\r\n")
    assert success_result_of(response) == CallbackResponse(429, "120")


@pytest.mark.parametrize("in_batch", [False, True])
@pytest.mark.parametrize(("fields", "method"), [({}, "PUT"), ({"callback_method": "POST"}, "POST")])
def test_a_job_keeps_its_method_across_a_restart(gateway: Gateway, fields, method, in_batch) -> None:
    parts = {"callback": URL, **fields}
    body = (
        encode_batch([{"source": "class A {}", **parts}]) if in_batch else encode_request("class A {}", parts)
    )
    pending = gateway.send("POST", "/v1/jobs", data=body, headers=JSON)
    gateway.clock.pump([0.0] * 5)
    gateway.result(pending)
    gateway.answer(returned(b"x"))
    gateway.callbacks.stop()
    again = Callbacks(gateway.clock, gateway.settings.compat, b"0123456789abcdef", gateway.send_callback)
    again.serve(gateway.jobs)
    gateway.clock.advance(gateway.settings.compat.callback_timeout_s + SPARE_S)
    assert gateway.callback_methods == [method] * 2


@pytest.mark.parametrize("fields", [{"callback": URL, "callback_method": "GET"}, {"callback_method": "POST"}])
def test_an_unusable_callback_method_is_refused(gateway: Gateway, fields) -> None:
    body = msgspec.json.encode({"source": "class A {}", **fields})
    response, text = gateway.fetch("POST", "/v1/jobs", data=body, headers=JSON)
    assert (response.code, json.loads(text)["path"]) == (422, "$.callback_method")


def test_410_ends_the_attempts(gateway: Gateway) -> None:
    finish(gateway)
    gateway.puts.pop()[-1].callback(410)
    assert (state(gateway), gateway.callbacks.failed) == ("failed", 1)
    gateway.clock.advance(100)
    assert gateway.puts == []


@pytest.mark.parametrize("retry_after", ["120", "Tue, 14 Nov 2023 22:15:20 GMT"])
def test_the_next_attempt_waits_for_retry_after(gateway: Gateway, retry_after: str) -> None:
    finish(gateway)
    gateway.puts.pop()[-1].callback(CallbackResponse(503, retry_after))
    gateway.clock.pump([1] * 119)
    assert gateway.puts == []
    gateway.clock.advance(1)
    assert len(gateway.puts) == 1


@pytest.mark.parametrize(
    ("retry_after", "delay_s"),
    [
        ("30", 30),
        ("Thu, 01 Jan 1970 00:02:10 GMT", 30),
        ("Thursday, 01-Jan-70 00:02:10 GMT", 30),
        ("Thu Jan  1 00:02:10 1970", 30),
        pytest.param("9" * 5000, RETRY_AFTER_MAX_S, id="huge"),
        ("Fri, 31 Dec 9999 23:59:59 GMT", RETRY_AFTER_MAX_S),
        *((text, 4) for text in ("", "0", "-30", "nan", "\xb2", "soon", "Thu, 01 Jan 1970 00:00:00 GMT")),
        (f"Thu, 01 Jan {'9' * 30} 00:00:00 GMT", 4),
    ],
)
def test_retry_after_is_bounded_and_never_shortens_the_backoff(retry_after: str, delay_s: float) -> None:
    assert choose_delay(2, CallbackResponse(429, retry_after), 100.0) == delay_s
