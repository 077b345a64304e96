"""Limits that all connections of the HTTP server share, tested with a fake clock and no network."""

# mypy: allow-untyped-calls
# Twisted's StringTransport is not annotated.

from __future__ import annotations

from collections.abc import Callable

import pytest

from twisted.internet.address import IPv4Address
from twisted.internet.task import Clock

from cluster.config import GatewaySettings
from cluster.gateway.auth.tokens import Caller, Header
from cluster.gateway.logs import FOLLOW_BACKLOG_MAX
from cluster.gateway.problems import HttpProblem, Reply, problem_reply
from cluster.gateway.server.site import BoundedSite
from tests.support.gateway.fake_gateway import Gateway, returned
from tests.support.gateway.http_connection import Connection

HEAD = b"POST /compileandrun HTTP/1.1\r\nHost: g\r\nContent-Type: text/x-java-source\r\n"


Connect = Callable[[], Connection]


def test_bodies_together_are_bounded(connect: Connect, gateway: Gateway, site: BoundedSite) -> None:
    """The body of a request counts until the request is answered."""
    first, second = connect(), connect()
    whole = HEAD + b"Content-Length: 900\r\n\r\n" + b"x" * 900
    first.send(whole)
    assert second.send(whole).startswith(b"HTTP/1.1 503 ")
    assert b"Retry-After: 1\r\n" in second.send(b"")
    gateway.answer(returned(b"done"))
    assert first.send(b"").endswith(b"done")
    assert site.body_bytes == 0


def test_a_503_of_the_server_itself_is_logged(connect, gateway, site):
    site.log_reply = gateway.resource.site.unavailable_log.record
    whole = HEAD + b"Content-Length: 900\r\n\r\n" + b"x" * 900
    connect().send(whole)
    assert connect().send(whole).startswith(b"HTTP/1.1 503 ")
    ((_level, line),) = gateway.logs.written
    assert "memory for requests is full" in line


@pytest.mark.parametrize("limit", [{"connections_max": 4}, {"pending_bytes": 2000}])
def test_a_site_lacks_spare_capacity_while_requests_hold_a_quarter_of_a_limit(gateway, clock, limit):
    site = BoundedSite(gateway.resource, GatewaySettings(**limit), clock)
    connection = Connection(site)
    assert site.has_spare_capacity()
    connection.send(HEAD + b"Content-Length: 500\r\n\r\n" + b"x" * 500)
    assert not site.has_spare_capacity()
    gateway.answer(returned(b"done"))
    assert connection.send_nothing().endswith(b"done")
    assert site.has_spare_capacity()


def test_bodies_of_one_client_shut_out_no_other(gateway: Gateway, clock: Clock) -> None:
    """A tenant, or an address, may use half of the capacity for bodies, complete or not."""
    settings = GatewaySettings(source_bytes=1000, pending_bytes=4000)
    site = BoundedSite(
        gateway.resource, settings, clock, check_early=lambda _path, header, _at: Caller(header("X-Tenant"))
    )
    part = HEAD + b"X-Tenant: %b\r\nContent-Length: 1000\r\n\r\n" + b"x" * 500
    answers = [Connection(site).send(part % b"greedy") for _ in range(8)]
    assert [answer[:12] for answer in answers] == [b""] * 4 + [b"HTTP/1.1 503"] * 4
    assert site.bodies.get_held("greedy") == 2000
    whole = HEAD + b"%bContent-Length: 500\r\n\r\n" + b"x" * 500
    for line in (b"X-Tenant: good\r\n", b""):
        other = Connection(site, address=IPv4Address("TCP", "192.0.2.7", 1))
        other.send(whole % line)
        gateway.answer(returned(b"done"))
        assert other.send_nothing().endswith(b"done")
    assert site.body_bytes == 2000


def test_a_reader_of_the_logs_that_does_not_read_is_disconnected(
    connect: Connect, clock: Clock, gateway: Gateway
) -> None:
    connection = connect()
    connection.send(b"GET /logs/summary?follow=1 HTTP/1.1\r\nHost: g\r\n\r\n")
    producer = connection.transport.producer
    assert producer is not None
    producer.pauseProducing()
    line = b"x" * 1023 + b"\n"
    before = connection.send(b"")
    for _ in range(10):
        gateway.logs.callbacks[0](line)
    assert connection.send(b"") == before
    producer.resumeProducing()
    assert connection.send(b"").count(b"x" * 1023) == 10
    producer.pauseProducing()
    follower = gateway.logs.callbacks[0]
    for _ in range(FOLLOW_BACKLOG_MAX // 1024 + 1):
        follower(line)
    assert connection.transport.aborting
    assert not gateway.logs.callbacks
    connection.gone()
    assert clock.getDelayedCalls() == []


def test_following_ends_when_the_client_leaves(connect: Connect, gateway: Gateway) -> None:
    connection = connect()
    connection.send(b"GET /logs/verbose?follow=1 HTTP/1.1\r\nHost: g\r\n\r\n")
    assert len(gateway.logs.callbacks) == 1
    connection.gone()
    assert not gateway.logs.callbacks


def test_every_status_line_has_the_name_of_its_status(gateway: Gateway, clock: Clock) -> None:
    """Twisted has no name for 422, 429 and 431."""
    late = problem_reply(HttpProblem(429, "later"), plain=False)

    def check_early(path: bytes, _header: Header, _address: str) -> Reply | None:
        return late if path == b"/v1/jobs" else None

    site = BoundedSite(gateway.resource, gateway.settings, clock, check_early=check_early)
    head = b"POST %b HTTP/1.1\r\nHost: g\r\nContent-Type: application/json\r\nContent-Length: 2\r\n\r\n{}"
    for sent, line in (
        (head % b"/v1/run", b"HTTP/1.1 422 Unprocessable "),  # Entity, or Content from Python 3.13 on
        (head % b"/v1/jobs", b"HTTP/1.1 429 Too Many Requests\r\n"),
        (b"GET / HTTP/1.1\r\n" + b"A: b\r\n" * 102, b"HTTP/1.1 431 Request Header Fields Too Large\r\n"),
    ):
        assert Connection(site).send(sent).startswith(line)
