"""Signatures of callbacks."""

from __future__ import annotations

import base64
import json

import msgspec
import pytest
from standardwebhooks import Webhook, WebhookVerificationError

from cluster.config import CompatSettings, GatewaySettings
from cluster.config.tokens import Token, digest_of
from cluster.net.clock import unix_seconds
from tests.support.gateway.callbacks import URL, finish
from tests.support.gateway.fake_gateway import JOB, Gateway, returned


@pytest.fixture
def gateway() -> Gateway:
    """A gateway that may call one host, up to three times for each job."""
    compat = CompatSettings(callback_allow=("grader.example.org",), callback_key_file="key", callback_tries=3)
    return Gateway(GatewaySettings(compat=compat))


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
