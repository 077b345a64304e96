"""The client for Twisted: retries, timeouts, cancellation and jobs."""

from __future__ import annotations

from typing import Any

import pytest

from treq.client import HTTPClient
from twisted.internet.defer import CancelledError, Deferred
from twisted.internet.endpoints import TCP4ClientEndpoint
from twisted.internet.error import ConnectionAborted, ConnectionDone
from twisted.internet.testing import MemoryReactorClock, StringTransport
from twisted.python.failure import Failure
from twisted.web.client import Agent

from cluster.api.schemas import (
    JobDocument,
    ProgramResult,
)
from cluster.client import (
    Refused,
    Retry,
    Verdict,
)
from cluster.client.on_twisted import TwistedClient
from cluster.errors import JobError, RemoteProtocolError
from tests.support.clients.scripted_gateway import (
    ANSWERS,
    FINISHED,
    JOB,
    PENDING,
    PROGRAMS,
    RESULT,
    ROW,
    Gateway,
    Twisted,
)
from tests.support.deferreds import assert_no_result, failure_result_of


class Aborted(StringTransport):
    """A transport that records an abort, and loses its connection then."""

    disconnected = False
    protocol: Any = None

    def abortConnection(self) -> None:
        """Abort the connection."""
        self.disconnected = True
        self.protocol.connectionLost(Failure(ConnectionAborted()))


class Wire:
    """A client on a reactor without a network, and the connections that it makes."""

    def __init__(self, **settings: Any) -> None:
        self.reactor = MemoryReactorClock()
        self.client = TwistedClient(
            self.reactor,
            "http://gateway",
            http=HTTPClient(Agent.usingEndpointFactory(self.reactor, self)),
            **settings,
        )

    def endpointForURI(self, _uri: object) -> TCP4ClientEndpoint:
        """Return the endpoint that the agent connects to."""
        return TCP4ClientEndpoint(self.reactor, "192.0.2.1", 80)

    def connect(self) -> Aborted:
        """Establish the newest connection and return its transport."""
        factory = self.reactor.tcpClients[-1][2]
        protocol: Any = factory.buildProtocol(None)
        transport = Aborted()
        protocol.makeConnection(transport)
        transport.protocol = protocol
        return transport

    @property
    def tries(self) -> int:
        """How often the client has begun to connect."""
        return len(self.reactor.tcpClients)


HEAD = b"HTTP/1.1 200 OK\r\nContent-Length: 5000\r\n\r\n"


@pytest.mark.parametrize("stage", ["connecting", "sending", "asking", "reading", "pausing"])
def test_on_twisted_a_cancelled_call_is_not_retried(stage: str) -> None:
    """Nothing is sent again, and the connection does not stay."""
    wire = Wire()
    running: Deferred[Any] = wire.client.run("class A {}") if stage == "sending" else wire.client.job(JOB)
    transport = None
    if stage != "connecting":
        transport = wire.connect()
        assert b" /v1/" in transport.value()
    if transport is not None and stage == "reading":
        transport.protocol.dataReceived(HEAD + b"{")
    if transport is not None and stage == "pausing":
        transport.protocol.connectionLost(Failure(ConnectionDone()))
    running.cancel()
    assert failure_result_of(running).check(CancelledError)
    if transport is not None and stage != "pausing":
        assert transport.disconnected or transport.disconnecting, (
            "at once: a silent gateway says nothing more"
        )
    if transport is not None and stage == "reading":
        transport.protocol.connectionLost(Failure(ConnectionDone()))
    wire.reactor.pump([1.0] * 200)
    assert wire.tries == 1
    assert wire.reactor.getDelayedCalls() == []


def test_on_twisted_a_stalled_response_is_disconnected() -> None:
    """The connection is closed after `patience_s`, not with the next byte, which may never come."""
    wire = Wire(patience_s=10, retry=Retry(tries=1))
    running = wire.client.job(JOB)
    transport = wire.connect()
    transport.protocol.dataReceived(HEAD + b"{")
    wire.reactor.pump([1] * 11)
    assert transport.disconnecting
    assert failure_result_of(running).check(Refused)


def test_on_twisted_an_oversized_response_is_disconnected(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("cluster.client.on_twisted.ANSWER_MAX", 100)
    wire = Wire()
    running = wire.client.job(JOB)
    transport = wire.connect()
    transport.protocol.dataReceived(HEAD + b" " * 101)
    assert transport.disconnecting
    assert failure_result_of(running).check(RemoteProtocolError)


def test_on_twisted_the_timeout_covers_the_whole_response() -> None:
    """An answer that arrives too slowly is given up and requested again, although bytes keep coming."""
    wire = Wire(patience_s=10, retry=Retry(tries=2))
    running = wire.client.job(JOB)
    transport = wire.connect()
    transport.protocol.dataReceived(HEAD)
    for _ in range(9):
        wire.reactor.advance(1)
        transport.protocol.dataReceived(b" ")
    assert wire.tries == 1
    wire.reactor.pump([1, 1, 1])
    assert wire.tries == 2
    wire.reactor.pump([1] * 10)
    assert failure_result_of(running).check(Refused)
    assert wire.tries == 2
    assert wire.reactor.getDelayedCalls() == []


def test_on_twisted_a_run_gives_a_typed_result(gateway: Gateway) -> None:
    gateway.responses = [(200, {}, RESULT)]
    twisted = Twisted(gateway, token="secret")
    result: ProgramResult = twisted.result(twisted.client.run("class A {}", args=["x"]))
    assert result.runs[0].stdout == "hi\n"
    ((method, path, headers, body),) = gateway.requests
    assert (method, path, body) == ("POST", "/v1/run", {"source": "class A {}", "args": ["x"]})
    assert headers["Authorization"] == "Bearer secret"


def test_on_twisted_retries_keep_the_idempotency_key(gateway: Gateway) -> None:
    gateway.responses = [(503, {"Retry-After": "2"}, {"detail": "no leader"}), (200, {}, RESULT)]
    twisted = Twisted(gateway)
    running = twisted.client.run("class A {}")
    twisted.stub.flush()
    twisted.clock.advance(1.9)
    assert_no_result(running)
    twisted.clock.advance(0.1)
    assert twisted.result(running).job == JOB
    assert gateway.requests[0][2]["Idempotency-Key"] == gateway.requests[1][2]["Idempotency-Key"]


def test_on_twisted_a_request_that_is_refused_fails(gateway: Gateway) -> None:
    gateway.responses = [(422, {}, {"detail": "$.source: no"})]
    twisted = Twisted(gateway)
    running = twisted.client.run("")
    twisted.stub.flush()
    assert failure_result_of(running).check(JobError)


def test_on_twisted_many_jobs_are_submitted_listed_and_deleted(gateway: Gateway) -> None:
    pages = [(200, {}, {"jobs": [ROW], "next": after}) for after in ("y", None)]
    gateway.responses = [(202, {}, ANSWERS), *pages, (200, {}, {"deleted": 7})]
    twisted = Twisted(gateway)
    assert twisted.result(twisted.client.submit_all(PROGRAMS))[0].job == JOB
    listed = twisted.result(twisted.client.jobs(after="x", label="ann"))
    assert ([row.label for row in listed.jobs], listed.next) == (["ann", "ann"], None)
    assert gateway.requests[-1][1] == "/v1/jobs?label=ann&after=y"
    assert twisted.result(twisted.client.delete_all("ann")) == 7


def test_on_twisted_a_job_is_submitted_polled_and_cancelled(gateway: Gateway) -> None:
    gateway.responses = [(202, {}, PENDING), (200, {}, PENDING), (200, {}, FINISHED), (200, {}, FINISHED)]
    twisted = Twisted(gateway)
    job: JobDocument = twisted.result(twisted.client.submit("class A {}"))
    result = twisted.client.result(job.job)
    twisted.stub.flush()
    assert twisted.result(result).verdict is Verdict.OK
    assert twisted.result(twisted.client.cancel(job.job)).status == "finished"
