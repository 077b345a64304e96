"""No request holds the reactor for long: the cases of `tests.stalls`, counted in calls instead of time."""

import http.client
import io
import sys
from collections import deque
from itertools import count
from types import SimpleNamespace

import attrs
import pytest
from wsproto import events

from twisted.internet.defer import Deferred, execute

from cluster.config import CacheSettings, CompatSettings, GatewaySettings, WorkSettings
from cluster.config.lti import LtiSettings
from cluster.config.tokens import Token, digest_of
from cluster.core.effects import Respond
from cluster.core.events import RequestArrived
from cluster.core.jobs.gateway.requests import ClientRequests
from cluster.gateway import problems
from cluster.gateway.compat.judge0 import query_and_body, results
from cluster.gateway.compat.routes import INTERFACES
from cluster.gateway.parsing import json_body
from cluster.gateway.server import large_json
from cluster.gateway.server.offloader import SMALL_BYTES
from cluster.limits import MIB
from cluster.source import lexer
from cluster.wire.jobs import Compilation, JobResult, Run, Verdict
from cluster.wire.queries import QueryResult
from tests.stalls.cases import CASES, CONSTANT, PRINTS, SAME_HANDLER
from tests.support.gateway.fake_gateway import Gateway, a_view
from tests.support.gateway.http_connection import Connection
from tests.support.gateway.web_socket import WebSocketClient, site_of
from tests.support.store.job_store import perform
from tests.support.teaching.readers import attach_readers

pytestmark = pytest.mark.exhaustive

CALL_S = 1e-6
"""How far a call moves the fake clock, so that time budgets end."""
CALLS_MAX = 100_000

LINEAR = {
    function.__code__
    for function in (
        json_body.check_json_limits,
        lexer.normalize,
        query_and_body.parameters_of,
        results._stripped,
        large_json._encode,
    )
}
"""Functions that take long in few calls if an argument is large."""


class CountingClient:
    """A client for `tests.stalls.cases` that plays reactor, threads and workers of a gateway on fakes."""

    scale = 16

    def __init__(self):
        compat = CompatSettings(interfaces=tuple(INTERFACES))
        self.gateway = gateway = Gateway(
            GatewaySettings(compat=compat, mcp=True, lti=LtiSettings(url="https://tool.test"))
        )
        gateway.view = a_view(nodes=tuple(attrs.evolve(node, java="17.0.15") for node in gateway.view.nodes))
        gateway.access.replace([Token(name="ann", sha256=digest_of("ann"), rate=10_000, burst=10_000)])
        self.core = ClientRequests(WorkSettings(), gateway.settings, CacheSettings(), 0)
        gateway.jobs.use_scanner(self.core.scan)
        gateway.requests.new_job_id = map("{:032x}".format, count(1)).__next__
        gateway.in_thread = self.defer
        attach_readers(gateway)
        gateway.store.do = lambda work: self.defer(lambda: perform(gateway.store.database, [work])[0])
        self.site = site_of(gateway)
        self.threads = deque()
        self.calls = self.most_calls = 0
        self.large = set()
        for service in gateway.jobs.services:
            service.start()
        self.settle()

    def defer(self, work):
        self.threads.append((work, done := Deferred()))
        return done

    def count_call(self, frame, event, value):
        if event in {"call", "c_call"}:
            self.calls += 1
            self.gateway.clock.rightNow += CALL_S
        if event == "call" and frame.f_code in LINEAR:
            texts = [one for one in frame.f_locals.values() if isinstance(one, str | bytes)]
            if max(map(len, texts), default=0) > SMALL_BYTES:
                self.large.add(frame.f_code.co_name)
        elif event == "return" and frame.f_code is problems.encode_reply.__code__ and len(value.body) > MIB:
            self.large.add("encode_reply")

    def turn(self, function, *arguments):
        self.calls = 0
        sys.setprofile(self.count_call)
        try:
            function(*arguments)
        finally:
            sys.setprofile(None)
        self.most_calls = max(self.most_calls, self.calls)

    def settle(self):
        gateway, clock = self.gateway, self.gateway.clock
        while True:
            if due := [call for call in clock.calls if call.getTime() <= clock.seconds()]:
                self.turn(self.run_timers, due)
            elif self.threads:
                work, done = self.threads.popleft()
                execute(work).addBoth(lambda result, done=done: self.turn(done.callback, result))
            elif gateway.events:
                if isinstance(event := gateway.events.pop(0), RequestArrived):
                    self.turn(self.core.on_request, event, 0.0)
                    self.core.on_request_abandoned(event.request, 0.0)
                    self.turn(
                        gateway.requests.answered, Respond(event.request, event.job_id, run(event.program))
                    )
            else:
                return

    def run_timers(self, due):
        for call in due:
            if call.active():
                self.gateway.clock.calls.remove(call)
                call.called = 1
                call.func(*call.args, **call.kw)

    def feed(self, connection, data):
        stream = io.BytesIO(data)
        while piece := stream.read(connection.transport.bufferSize):
            self.turn(connection.protocol.dataReceived, piece)
            self.settle()

    def send(self, method, path, body=b"", content_type="application/json", *, chunked=False, token=""):
        connection = Connection(self.site)
        framing = "Transfer-Encoding: chunked" if chunked else f"Content-Length: {len(body)}"
        headers = f"Authorization: Bearer {token or 'ann'}\r\nContent-Type: {content_type}\r\n{framing}"
        self.feed(
            connection, f"{method} {path} HTTP/1.1\r\nHost: localhost\r\n{headers}\r\n\r\n".encode() + body
        )
        received = io.BytesIO(connection.transport.value())
        connection.gone()
        response = http.client.HTTPResponse(SimpleNamespace(makefile=lambda _mode: received))
        response.begin()
        return response.status, response.read()

    def talk(self, path, message):
        socket = WebSocketClient(self.gateway, self.site, path)
        self.feed(socket.connection, socket.frames.send(events.TextMessage(message.decode())))
        assert socket.take()
        return socket.status

    def restart_measurement(self):
        """Go on counting: a preparation must not stall either."""


def run(program):
    if program.query is not None:
        return JobResult(Verdict.OK, query=QueryResult())
    if PRINTS not in program.sources[0].text:
        return JobResult(Verdict.COMPILE_ERROR, compilation=Compilation(text="error"))
    printed = Run(Verdict.OK, stdout=b"\1" * (MIB // 4), stderr=b"\1" * (MIB // 4), exit_code=0)
    return JobResult(Verdict.OK, compilation=Compilation(entry="main"), runs=(printed,))


@pytest.fixture
def client(monkeypatch):
    monkeypatch.setitem(sys.modules, "mcp", None)  # its SDK has a thread of its own
    return CountingClient()


def test_every_route_has_a_case_or_does_constant_work(client):
    routes = {
        f"{each.method} {each.path.rstrip('/') or '/'}" for each in client.gateway.resource.site.routes()
    }
    assert routes == {case.route for case in CASES} | SAME_HANDLER | CONSTANT


@pytest.mark.parametrize("case", CASES, ids=lambda case: f"{case.route}: {case.name}")
def test_the_most_expensive_requests_leave_the_reactor_only_short_turns(client, case):
    status = case.run(client)
    assert status in ({501} if case.route == "POST /mcp" else {case.status, 200})  # 200: within a limit here
    assert not client.large
    assert client.most_calls < CALLS_MAX
