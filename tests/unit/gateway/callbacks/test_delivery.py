"""Delivery of callbacks: retries, restarts, and limits so that they delay nothing."""

from __future__ import annotations

import hmac
import json
from itertools import count
from pathlib import Path

import msgspec
import pytest

from twisted.internet.error import ConnectError
from twisted.internet.testing import MemoryReactorClock

from cluster.client.encoding import encode_batch, encode_request
from cluster.config import CompatSettings, GatewaySettings
from cluster.errors import ConfigError
from cluster.gateway.callbacks.delivery import CONCURRENCY_MAX, HOLD_MARGIN_S, Callbacks, callbacks_of
from cluster.gateway.callbacks.http_client import CallbackResponse
from cluster.gateway.callbacks.signatures import SIGNATURE
from cluster.net.disk.atomic_write import read_secret
from tests.support.gateway.callbacks import URL, finish
from tests.support.gateway.fake_gateway import JOB, Gateway, returned


@pytest.fixture
def gateway() -> Gateway:
    """A gateway that may call one host, up to three times for each job."""
    compat = CompatSettings(callback_allow=("grader.example.org",), callback_key_file="key", callback_tries=3)
    return Gateway(GatewaySettings(compat=compat))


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
    gateway.clock.advance(gateway.settings.compat.callback_timeout_s + HOLD_MARGIN_S)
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
    gateway.clock.advance(5.0 + HOLD_MARGIN_S)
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


JSON = {"Content-Type": "application/json"}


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
    gateway.clock.advance(gateway.settings.compat.callback_timeout_s + HOLD_MARGIN_S)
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
