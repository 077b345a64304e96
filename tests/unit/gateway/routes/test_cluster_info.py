"""`/cluster-info` as JSON and as text."""

from __future__ import annotations

import json

import attrs
import pytest

from cluster.gateway.routes import cluster_info
from cluster.ids import State
from tests.support.gateway.fake_gateway import Gateway, a_view, header

TEXT_FORM = b"Server 0 - OBSERVER\nServer 1 - FOLLOWER\nServer 3 - LEADER\n"


@pytest.mark.parametrize("path", ["/cluster-info", "/v1/cluster"])
def test_cluster_info_is_json_with_every_node(gateway: Gateway, path: str) -> None:
    """Failed nodes are listed too, with what is known of them."""
    response, body = gateway.fetch("GET", path)
    info = json.loads(body)
    assert response.code == 200
    assert header(response, "Content-Type") == "application/json"
    assert (info["cluster"], info["leader"], info["epoch"], info["state"]) == ("demo", 3, 12, "OBSERVING")
    assert [(node["id"], node["status"]) for node in info["nodes"]] == [
        (0, "ALIVE"),
        (1, "SUSPECT"),
        (2, "FAILED"),
        (3, "ALIVE"),
    ]
    assert info["nodes"][3]["heartbeat_age_s"] == 0.1
    assert info["nodes"][3]["tcp"] == 8032


@pytest.mark.parametrize(
    ("path", "headers"),
    [
        ("/cluster-info?format=text", {}),
        ("/cluster-info", {"Accept": "text/plain"}),
        ("/cluster-info", {"Accept": "text/plain;q=0.9, application/json;q=0.5"}),
    ],
)
def test_cluster_info_as_text_has_one_line_per_node(
    gateway: Gateway, path: str, headers: dict[str, str]
) -> None:
    """A node that failed is absent."""
    response, body = gateway.fetch("GET", path, headers=headers)
    assert (response.code, body) == (200, TEXT_FORM)
    assert header(response, "Content-Type") == "text/plain; charset=utf-8"


def test_a_browser_and_curl_get_json(gateway: Gateway) -> None:
    for accept in ("*/*", "text/html, application/json;q=0.9", "application/json, text/plain"):
        response, _ = gateway.fetch("GET", "/cluster-info", headers={"Accept": accept})
        assert header(response, "Content-Type") == "application/json"


def test_without_a_leader_the_nodes_are_still_there(gateway: Gateway) -> None:
    """No node is shown as leader because of an outdated report."""
    gateway.view = a_view(leader=None, epoch=0)
    info = json.loads(gateway.fetch("GET", "/cluster-info")[1])
    assert info["leader"] is None
    assert [node["state"] for node in info["nodes"]] == ["OBSERVING", "FOLLOWING", None, None]
    assert b"LEADER" not in gateway.fetch("GET", "/cluster-info?format=text")[1]


def test_a_leader_without_its_lease_claims_nothing() -> None:
    """Rule L3 of docs/internals/protocol.md."""
    view = a_view(me=3, state=State.LEADING, leader=3, may_act=False)
    info = json.loads(cluster_info.as_json(view))
    assert (info["leader"], info["state"]) == (None, None)
    assert b"Server 3 - UNKNOWN\n" in cluster_info.as_text(view)
    holding = attrs.evolve(view, may_act=True)
    assert json.loads(cluster_info.as_json(holding))["leader"] == 3
    assert b"Server 3 - LEADER\n" in cluster_info.as_text(holding)


def test_an_unknown_format_is_400(gateway: Gateway) -> None:
    response, body = gateway.fetch("GET", "/cluster-info?format=xml")
    assert response.code == 400
    assert b"json or text" in body
