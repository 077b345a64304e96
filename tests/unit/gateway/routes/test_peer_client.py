"""`/logs`: a node's own log, and those that a gateway fetches from other nodes."""

from __future__ import annotations

import json
from typing import Any

import pytest

from twisted.internet.defer import Deferred, fail

from cluster.gateway.cluster_view import NodeView
from cluster.gateway.logs import FOLLOWERS_MAX
from cluster.gateway.routes.app import node_resource
from cluster.gateway.routes.peer_client import PEER_TIMEOUT_S
from cluster.ids import Role, Status
from tests.support.deferreds import success_result_of
from tests.support.gateway.fake_gateway import Gateway, a_view, client_of, header


@pytest.mark.parametrize(
    ("path", "body"),
    [
        ("/logs/summary", b"s1\ns2\ns3\n"),
        ("/logs/verbose", b"v1\nv2\n"),
        ("/logs/summary?lines=2", b"s2\ns3\n"),
        ("/logs/summary?lines=0", b""),
        ("/logs/summary?node=0&lines=1", b"s3\n"),
        ("/logs/verbose?node=3&lines=1", b"v2\n"),
    ],
)
def test_logs_are_text_from_here_or_from_another_node(gateway: Gateway, path: str, body: bytes) -> None:
    response, text = gateway.fetch("GET", path)
    assert (response.code, text) == (200, body)
    assert header(response, "Content-Type") == "text/plain; charset=utf-8"


@pytest.mark.parametrize(
    ("path", "status"),
    [
        ("/logs/summary?lines=-1", 400),
        ("/logs/summary?lines=50001", 400),
        ("/logs/summary?lines=" + "9" * 5000, 400),
        ("/logs/summary?lines=", 400),
        ("/logs/summary?lines=%C2%B2", 400),
        ("/logs/summary?follow=yes", 400),
        ("/logs/summary?node=x", 400),
        ("/logs/summary?node=3&follow=1", 400),
        ("/logs/summary?node=99", 404),
        ("/logs/other", 404),
        ("/logs", 404),
    ],
)
def test_a_bad_question_about_logs_gets_the_reason(gateway: Gateway, path: str, status: int) -> None:
    response, body = gateway.fetch("GET", path)
    assert response.code == status
    assert header(response, "Content-Type") == "application/problem+json"
    assert json.loads(body)["status"] == status
    assert len(body) < 300


def test_only_a_gateway_fetches_another_nodes_log(gateway: Gateway) -> None:
    client = client_of(node_resource(gateway.node_context))
    response = success_result_of(client.get("http://node/logs/summary?node=1"))
    assert response.code == 400


def test_a_node_without_http_is_502(gateway: Gateway) -> None:
    gateway.view = a_view(nodes=(NodeView(5, Role.PEER, status=Status.FAILED),))
    response, body = gateway.fetch("GET", "/logs/summary?node=5")
    assert response.code == 502
    assert b"node 5" in body


@pytest.mark.parametrize("host", ["192.0.2.1/other/path?", "user@192.0.2.1", "a b", "x#", "\u00e4"])
def test_a_node_whose_address_is_none_is_asked_nothing(gateway: Gateway, host: str) -> None:
    """A worker that joined reports its own address, but must not choose where this gateway sends what."""
    gateway.view = a_view(nodes=(NodeView(5, Role.WORKER, status=Status.ALIVE, host=host, http=80),))
    response, body = gateway.fetch("GET", "/logs/summary?node=5")
    assert response.code == 502
    assert b"invalid address" in body


def test_a_node_that_does_not_respond_is_502_in_time(gateway: Gateway) -> None:
    """The wait for another node is limited, so that no request hangs for ever."""
    waiting: list[Deferred[Any]] = []

    class SilentPeer:
        def request(self, *_arguments: object) -> Deferred[Any]:
            waiting.append(Deferred())
            return waiting[0]

    gateway.context.peers._agent = SilentPeer()
    sent = gateway.send("GET", "/logs/summary?node=3")
    gateway.clock.advance(PEER_TIMEOUT_S)
    response, body = gateway.result(sent)
    assert response.code == 502
    assert b"did not answer" in body
    assert waiting[0].called


def test_a_node_that_refuses_the_connection_is_502(gateway: Gateway) -> None:

    class RefusingPeer:
        def request(self, *_arguments: object) -> Deferred[Any]:
            return fail(ConnectionRefusedError("refused"))

    gateway.context.peers._agent = RefusingPeer()
    response, body = gateway.fetch("GET", "/logs/summary?node=3")
    assert response.code == 502
    assert b"node 3 can't be reached" in body
    assert gateway.clock.getDelayedCalls() == []


def test_following_streams_the_end_and_then_lines_as_they_come(gateway: Gateway) -> None:
    response = success_result_of(gateway.send("GET", "/logs/summary?follow=1&lines=1", unbuffered=True))
    seen: list[bytes] = []
    gateway.client.collect(response, seen.append).addErrback(lambda _gone: None)
    gateway.client.flush()
    gateway.logs.callbacks[0](b"s4\n")
    gateway.client.flush()
    assert b"".join(seen) == b"s3\ns4\n"


def test_followers_are_bounded(gateway: Gateway) -> None:
    streams: list[Any] = [gateway.send("GET", "/logs/summary?follow=1") for _ in range(FOLLOWERS_MAX // 2)]
    response, _ = gateway.fetch("GET", "/logs/summary?follow=1")
    assert response.code == 503
    assert header(response, "Retry-After") == "2"
    assert len(streams) == len(gateway.logs.callbacks) == FOLLOWERS_MAX // 2
