"""`PUT /v1/voters` through a gateway: who may use it, and what the operator learns."""

import json

import attrs
import pytest
from cryptography.hazmat.primitives.asymmetric import ec

from cluster.api.voters import VotersInfo
from cluster.config.tokens import Token, digest_of
from cluster.core.consensus.voter_plan import VoterAction, VoterStep
from cluster.gateway.routes.app import node_resource
from tests.support.gateway.fake_gateway import a_view
from tests.support.gateway.operators import fetch_signed, set_peer, sign_request

TARGET = "/v1/voters?ids=1,2,4"
OPERATOR = {"Authorization": "Operator"}
VOTERS = VotersInfo((1, 2, 3), (1, 2, 3, 4), stamped=True, epoch=1, version=0)


@pytest.fixture
def requests(gateway):
    """The targets that reach the core of leader 1."""
    received = []

    def request_voters(ids):
        received.append(ids)
        return gateway.step

    gateway.step = VoterStep(VoterAction.CHANGE, "adding peer 4")
    gateway.request_voters = request_voters
    gateway.view = a_view(leader=1)
    view = a_view(me=1, leader=1, voters=VOTERS)
    set_peer(gateway, node_resource(attrs.evolve(gateway.node_context, view=lambda: view)))
    return received


@pytest.mark.parametrize(("target", "ids"), [(TARGET, {1, 2, 4}), ("/v1/voters?prepare=1", None)])
def test_an_operators_request_reaches_the_leader(gateway, requests, target, ids):
    response, body = fetch_signed(gateway, "PUT", target)
    assert response.code == 200
    assert json.loads(body).items() >= {"done": False, "step": "adding peer 4"}.items()
    assert requests == [ids]


@pytest.mark.parametrize("headers", [{}, {"Authorization": "Bearer ann"}])
def test_anonymous_clients_and_tokens_are_refused(gateway, requests, headers):
    gateway.access.replace([Token(name="ann", sha256=digest_of("ann"))])
    assert gateway.fetch("PUT", TARGET, headers=headers)[0].code == 403
    assert not requests


def test_a_signature_by_another_key_is_refused(gateway, requests):
    headers = sign_request(gateway, "PUT", TARGET, ec.derive_private_key(5, ec.SECP256R1()))
    assert gateway.fetch("PUT", TARGET, headers=headers)[0].code == 403
    assert not requests


def test_a_signature_for_other_voters_is_refused(gateway, requests):
    headers = sign_request(gateway, "PUT", TARGET)
    assert gateway.fetch("PUT", "/v1/voters?ids=1", headers=headers)[0].code == 403
    assert not requests


@pytest.mark.parametrize(
    "query", ["", "ids=", "ids=1,1", "ids=1+2", "ids=-1", "ids=1&prepare=1", "prepare=0"]
)
def test_a_malformed_list_is_refused(gateway, requests, query):
    assert gateway.fetch("PUT", f"/v1/voters?{query}", headers=OPERATOR)[0].code == 400


@pytest.mark.parametrize(
    ("step", "status"), [(VoterStep(VoterAction.REFUSE, "no majority"), 409), (None, 503)]
)
def test_a_refusal_is_final_and_a_lost_lease_is_temporary(gateway, requests, step, status):
    gateway.step = step
    assert fetch_signed(gateway, "PUT", TARGET)[0].code == status
