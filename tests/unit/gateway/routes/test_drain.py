"""`/v1/nodes/ID/drain` through a gateway: who may use it, and which nodes can be drained."""

import json

import pytest
from cryptography.hazmat.primitives.asymmetric import ec

from twisted.internet.defer import fail

from cluster.config.tokens import Token, digest_of
from cluster.errors import StorageError
from cluster.gateway.auth.operators import CHALLENGE_S, SIGNING_S
from tests.support.gateway.operators import fetch_signed, set_peer_view, sign_request

TARGET = "/v1/nodes/1/drain"
OPERATOR = {"Authorization": "Operator"}


@pytest.fixture(autouse=True)
def _two_peers_with_slots(gateway):
    set_peer_view(gateway)


def test_an_operator_drains_a_node_and_undoes_it(gateway):
    set_peer_view(gateway, running=2, leader=1)
    response, body = fetch_signed(gateway, "PUT", TARGET)
    assert response.code == 200
    assert json.loads(body) == {"node": 1, "drained": True, "jobs": 2, "leading": True, "has_successor": True}
    assert json.loads(fetch_signed(gateway, "GET", TARGET)[1])["drained"]
    assert not json.loads(fetch_signed(gateway, "DELETE", TARGET)[1])["drained"]


@pytest.mark.parametrize("method", ["PUT", "DELETE", "GET"])
@pytest.mark.parametrize(
    "headers",
    [{}, {"Authorization": "Bearer ann"}, {"Origin": "http://gateway", "Sec-Fetch-Site": "same-origin"}],
)
def test_anonymous_clients_tokens_and_web_pages_are_refused(gateway, method, headers):
    gateway.access.replace([Token(name="ann", sha256=digest_of("ann"))])
    gateway.drain_mark.is_set = method == "DELETE"
    assert gateway.fetch(method, TARGET, headers=headers)[0].code == 403
    assert gateway.drain_mark.is_set == (method == "DELETE")


def test_a_signature_by_another_key_is_refused(gateway):
    headers = sign_request(gateway, "PUT", TARGET, ec.derive_private_key(5, ec.SECP256R1()))
    assert gateway.fetch("PUT", TARGET, headers=headers)[0].code == 403
    assert not gateway.drain_mark.is_set


@pytest.mark.parametrize("signature", ["", "zz", "00", "\u00e9"])
def test_a_malformed_signature_is_refused(gateway, signature):
    challenge = sign_request(gateway, "PUT", TARGET)["Authorization"].partition(".")[0]
    headers = {"Authorization": f"{challenge}.{signature}".encode()}
    assert gateway.fetch("PUT", TARGET, headers=headers)[0].code == 403


@pytest.mark.parametrize(
    ("method", "target"), [("GET", TARGET), ("PUT", f"{TARGET}?force=1"), ("GET", "/logs/jobs?id=a&node=0")]
)
def test_the_signature_of_another_request_is_refused(gateway, method, target):
    assert gateway.fetch("PUT", TARGET, headers=sign_request(gateway, method, target))[0].code == 403
    assert not gateway.drain_mark.is_set


def test_a_signed_request_cannot_be_replayed(gateway):
    headers = sign_request(gateway, "PUT", TARGET)
    assert gateway.fetch("PUT", TARGET, headers=headers)[0].code == 200
    gateway.drain_mark.is_set = False
    assert gateway.fetch("PUT", TARGET, headers=headers)[0].code == 401
    assert not gateway.drain_mark.is_set


def test_a_signed_request_expires(gateway):
    headers = sign_request(gateway, "PUT", TARGET)
    gateway.clock.advance(CHALLENGE_S)
    assert gateway.fetch("PUT", TARGET, headers=headers)[0].code == 401


@pytest.mark.parametrize("earlier_s", [1, SIGNING_S - 1, SIGNING_S, CHALLENGE_S - 1])
def test_an_operator_has_time_to_sign_whenever_others_ask_for_challenges(gateway, earlier_s):
    sign_request(gateway, "GET", TARGET)
    gateway.clock.advance(earlier_s)
    headers = sign_request(gateway, "PUT", TARGET)
    gateway.clock.advance(SIGNING_S - 0.5)
    sign_request(gateway, "GET", TARGET)
    assert gateway.fetch("PUT", TARGET, headers=headers)[0].code == 200


def test_a_request_that_was_held_back_is_refused_after_a_later_one(gateway):
    held = sign_request(gateway, "PUT", TARGET)
    gateway.clock.advance(SIGNING_S)
    assert fetch_signed(gateway, "DELETE", TARGET)[0].code == 200
    assert gateway.fetch("PUT", TARGET, headers=held)[0].code == 401


def test_the_last_node_with_slots_is_drained_only_by_force(gateway):
    set_peer_view(gateway, slots=(1, 0, 0))
    assert fetch_signed(gateway, "PUT", TARGET)[0].code == 409
    assert not gateway.drain_mark.is_set
    assert fetch_signed(gateway, "PUT", f"{TARGET}?force=1")[0].code == 200
    assert gateway.drain_mark.is_set


@pytest.mark.parametrize(("node", "status"), [("0", 409), ("77", 404), ("x", 404)])
def test_gateways_and_unknown_nodes_are_refused(gateway, node, status):
    assert gateway.fetch("PUT", f"/v1/nodes/{node}/drain", headers=OPERATOR)[0].code == status


def test_a_mark_that_cannot_be_stored_is_not_acknowledged(gateway):
    gateway.drain_mark.change = lambda **_change: fail(StorageError("No space left on device"))
    response, body = fetch_signed(gateway, "PUT", TARGET)
    assert response.code == 503
    assert b"No space left" in body
