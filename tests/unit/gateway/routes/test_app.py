"""Endpoints that every node serves: health and metrics."""

from __future__ import annotations

import json

from cluster.api.job_store import JobStoreStatus
from cluster.core.health.faults import Fault
from cluster.core.health.model import ClusterHealth, NodeHealth
from cluster.gateway.routes.app import node_resource
from cluster.ids import Role
from cluster.wire.health import Cause
from tests.support.deferreds import success_result_of
from tests.support.gateway.fake_gateway import Gateway, a_view, client_of, header


def test_health_and_metrics(gateway: Gateway) -> None:
    assert gateway.fetch("GET", "/livez")[1] == b"alive\n"
    assert gateway.fetch("GET", "/readyz")[0].code == 200
    response, body = gateway.fetch("GET", "/metrics")
    assert body == b"metric 1\n"
    assert (header(response, "Content-Type") or "").startswith("text/plain; version=0.0.4")


def test_a_node_that_is_not_ready_says_why(gateway: Gateway) -> None:
    """A node that is not ready is still alive."""
    gateway.view = a_view(ready=False, not_ready_reason="no leader is known")
    response, body = gateway.fetch("GET", "/readyz")
    assert response.code == 503
    assert json.loads(body)["detail"] == "no leader is known"
    assert gateway.fetch("GET", "/livez")[0].code == 200


def test_a_peer_without_a_vote_is_ready_unless_the_probe_asks_for_the_vote(gateway: Gateway) -> None:
    assert gateway.fetch("GET", "/readyz?vote=1")[0].code == 200
    gateway.view = a_view(lacks_vote=True)
    paths = ("/readyz", "/readyz?vote=1", "/readyz?vote=yes")
    assert [gateway.fetch("GET", path)[0].code for path in paths] == [200, 503, 400]


def test_a_peer_with_a_full_disk_is_ready_unless_the_probe_asks_for_the_vote(gateway):
    health = ClusterHealth(nodes={1: NodeHealth(1, Role.PEER, (Fault(Cause.DISK, "full"),))})
    gateway.view = a_view(me=1, role=Role.PEER, health=health)
    assert gateway.fetch("GET", "/readyz")[0].code == 200
    response, body = gateway.fetch("GET", "/readyz?vote=1")
    assert response.code == 503
    assert json.loads(body)["detail"] == "this peer can't vote: disk: full"


def test_a_gateway_whose_store_fails_is_ready_unless_the_probe_asks_for_the_store(gateway):
    gateway.store_status = JobStoreStatus(ok=True, error="", shared=True, backlog=0, oldest_s=0)
    assert gateway.fetch("GET", "/readyz?store=1")[0].code == 200
    gateway.store_status = JobStoreStatus(ok=False, error="full", shared=True, backlog=0, oldest_s=0)
    assert gateway.fetch("GET", "/readyz")[0].code == 200
    response, body = gateway.fetch("GET", "/readyz?store=1")
    assert response.code == 503
    assert json.loads(body)["detail"] == "the job store fails: full"


def test_every_response_forbids_sniffing_and_names_no_server(gateway: Gateway) -> None:
    """A browser must never take a program's output for a web page."""
    for path in ("/", "/livez", "/nothing"):
        response, _ = gateway.fetch("GET", path)
        assert header(response, "X-Content-Type-Options") == "nosniff"
        assert header(response, "Server") is None


def test_a_plain_node_compiles_nothing(gateway: Gateway) -> None:
    client = client_of(node_resource(gateway.node_context))
    response = success_result_of(client.post("http://node/compileandrun", data=b"class A {}"))
    assert response.code == 404
    assert header(response, "Cached-Response") == "false"
