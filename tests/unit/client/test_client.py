"""The client package: what it sends, how it decodes responses, and that a retry does not run twice."""

# mypy: allow-untyped-calls
# Twisted's web resources and treq's test tools are not annotated.

from __future__ import annotations

import json
import threading
from collections.abc import Iterator
from datetime import UTC, datetime
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from typing import Any

import msgspec
import pytest

from treq.client import HTTPClient
from treq.testing import StubTreq
from twisted.internet.defer import CancelledError, Deferred
from twisted.internet.endpoints import TCP4ClientEndpoint
from twisted.internet.error import ConnectionAborted, ConnectionDone
from twisted.internet.task import Clock
from twisted.internet.testing import MemoryReactorClock, StringTransport
from twisted.python.failure import Failure
from twisted.web.client import Agent
from twisted.web.resource import Resource
from twisted.web.server import Request

from cluster.api.schemas import (
    CompareAsked,
    HelperAsked,
    JavaAsked,
    JobAsked,
    JobDocument,
    ProgramResult,
    RunRequest,
    TestInput,
    UnitTestsAsked,
    Uploaded,
)
from cluster.client import (
    BatchedProgram,
    Client,
    LimitsAsked,
    ProgramParts,
    Refused,
    Retry,
    Unfinished,
    Verdict,
    input_of,
)
from cluster.client.encoding import decode_response, encode_request
from cluster.client.errors import Rejected, Response, error_detail, parse_retry_after
from cluster.client.on_twisted import TwistedClient
from cluster.errors import JobError, RemoteProtocolError, Unavailable
from cluster.gateway.parsing.run_request import program_of
from cluster.limits import HIGHEST, Limits
from cluster.wire.jobs import Source
from tests.support.deferreds import assert_no_result, failure_result_of, success_result_of
from tests.support.listeners import listening

JOB = "0123456789abcdef0123456789abcdef"
RESULT = {"job": JOB, "verdict": "ok", "runs": [{"verdict": "ok", "stdout": "hi\n"}]}
PENDING = {"job": JOB, "status": "pending", "age_s": 0.1}
FINISHED = {"job": JOB, "status": "finished", "age_s": 0.2, "result": RESULT}
FAILED = {
    "job": JOB,
    "status": "failed",
    "age_s": 0.2,
    "problem": {"title": "x", "status": 503, "detail": "no leader"},
}

Answer = tuple[int, dict[str, str], Any]


class Gateway:
    """Responds in order, and records the requests."""

    def __init__(self) -> None:
        self.responses: list[Answer] = []
        self.requests: list[tuple[str, str, dict[str, str], Any]] = []

    def answer(self, method: str, path: str, headers: dict[str, str], body: bytes) -> Answer | None:
        """The next answer; None breaks the connection."""
        self.requests.append((method, path, headers, json.loads(body) if body else None))
        answer = self.responses.pop(0)
        return None if answer[0] == 0 else answer


@pytest.fixture
def gateway() -> Gateway:
    return Gateway()


@pytest.fixture
def url(gateway: Gateway) -> Iterator[str]:
    """A real server in a thread, for the blocking client."""

    class Asked(BaseHTTPRequestHandler):
        protocol_version = "HTTP/1.1"

        def _answer(self) -> None:
            body = self.rfile.read(int(self.headers.get("Content-Length") or 0))
            found = gateway.answer(self.command, self.path, dict(self.headers.items()), body)
            if found is None:
                self.close_connection = True
                return
            status, headers, value = found
            data = value if isinstance(value, bytes) else json.dumps(value).encode()
            self.send_response(status)
            for name, text in ({"Content-Length": str(len(data))} | headers).items():
                self.send_header(name, text)
            self.end_headers()
            self.wfile.write(data)

        do_GET = do_POST = do_DELETE = _answer

        def log_message(self, *_arguments: object) -> None:
            """Say nothing."""

    server = ThreadingHTTPServer(("127.0.0.1", 0), Asked)
    thread = threading.Thread(target=server.serve_forever, kwargs={"poll_interval": 0.01}, daemon=True)
    thread.start()
    yield f"http://127.0.0.1:{server.server_port}"
    server.shutdown()
    server.server_close()
    thread.join()


def client(url: str, slept: list[float], **settings: Any) -> Client:
    return Client(url, sleep=slept.append, **settings)


# --- what both share ---------------------------------------------------------------------------------


def test_a_request_is_what_the_gateway_decodes() -> None:
    """The request is decoded with the gateway's own schema."""
    body = encode_request("class A {}", {"stdin": "in", "args": ("x",), "limits": LimitsAsked(wall_s=1.5)})
    asked = msgspec.json.decode(body, type=RunRequest)
    assert (asked.source, asked.stdin_base64, asked.args) == ("class A {}", "aW4=", ("x",))
    assert asked.limits == LimitsAsked(wall_s=1.5)
    body = encode_request(
        "", {"files": {"A.java": "class A {}"}, "tests": [input_of(b"\xff"), input_of(args=["y"])]}
    )
    asked = msgspec.json.decode(body, type=RunRequest)
    assert asked.files == {"A.java": "class A {}"}
    assert asked.tests == (input_of(b"\xff"), input_of("", ["y"]))


def test_java_and_its_options_are_keywords() -> None:
    body = encode_request(
        "class A {}",
        {"java": "21.0.5", "libraries": ["junit5"], "release": 17, "lint": ["all"], "parameters": True},
    )
    asked = msgspec.json.decode(body, type=RunRequest)
    assert asked.java == JavaAsked(version="21.0.5", release=17, lint=("all",), parameters=True)
    assert asked.libraries == ("junit5",)
    assert "java" not in msgspec.json.decode(encode_request("class A {}", {})), (
        "release 0.1.0 does not know it"
    )


def _example(kind):
    """Return a value of a schema type that differs from the default; objects have all their fields."""
    match kind:
        case msgspec.inspect.Metadata():
            return _example(kind.type)
        case msgspec.inspect.UnionType():
            return _example(kind.types[-1])
        case msgspec.inspect.StructType():
            return kind.cls(**{field.name: _example(field.type) for field in kind.fields})
        case msgspec.inspect.DictType():
            return {"name": _example(kind.value_type)}
        case msgspec.inspect.VarTupleType():
            return (_example(kind.item_type),)
        case msgspec.inspect.LiteralType():
            return kind.values[0]
        case msgspec.inspect.EnumType():
            return next(iter(kind.cls))
    return {"StrType": "text", "BoolType": True, "FloatType": 2.0, "IntType": 2}[type(kind).__name__]


@pytest.mark.parametrize("flat", [False, True])
def test_every_field_of_the_schema_arrives(gateway, url, flat):
    request = _example(msgspec.inspect.type_info(JobAsked))
    fields = msgspec.structs.asdict(request)
    if flat:
        fields |= msgspec.structs.asdict(request.java)
        fields["java"] = fields.pop("version")
    gateway.responses = [(200, {}, RESULT), (202, {}, PENDING), (202, {}, ANSWERS)] * 2
    twisted = Twisted(gateway)
    for each, wait in ((client(url, []), bool), (twisted.client, twisted.result)):
        wait(each.run(**fields))
        wait(each.submit(**fields))
        wait(each.submit_all([{**fields, "key": "k"}]))
    expected = json.loads(msgspec.json.encode(request))
    assert expected.keys() == set(JobAsked.__struct_fields__)
    assert [body for *_, body in gateway.requests] == [
        expected,
        expected,
        [expected | {"idempotency_key": "k"}],
    ] * 2


def test_every_field_of_the_schema_has_a_static_type():
    fields = {*JobAsked.__struct_fields__, *JavaAsked.__struct_fields__} - {"source", "version"}
    assert fields <= ProgramParts.__optional_keys__, "add the new field to ProgramParts"


def test_only_the_given_fields_are_sent():
    """Gateways of earlier releases reject the others."""
    parts = {"checker": HelperAsked(source="c"), "tests": [TestInput(expected="")], "compare": CompareAsked()}
    sent = {"source": "a", "checker": {"source": "c"}, "tests": [{"expected": ""}], "compare": {}}
    assert json.loads(encode_request("a", parts)) == sent
    assert json.loads(encode_request("a", {"stdin": Uploaded("0")}))["stdin"] == {"sha256": "0"}


def test_an_unknown_keyword_warns_at_the_callers_line(gateway, url):
    gateway.responses = [(200, {}, RESULT), (202, {}, ANSWERS), (200, {}, {"jobs": [], "next": None})]
    with pytest.warns(UserWarning, match="unknown keyword") as caught:
        client(url, []).run("a", unit_test=True)
        client(url, []).submit_all([{"source": "a", "sdtin": ""}])
        list(client(url, []).jobs(lable="ann", status=None))
    assert [str(each.message).split("`")[3] for each in caught] == ["unit_tests", "stdin", "label"]
    assert {each.filename for each in caught} == {__file__}
    assert (gateway.requests[0][3], gateway.requests[2][1].rstrip("?")) == ({"source": "a"}, "/v1/jobs")


def test_source_is_sent_together_with_further_sources():
    request = msgspec.json.decode(encode_request("class A {}", {"files": {"B.java": "//"}}), type=RunRequest)
    sources = program_of(request, Limits(), HIGHEST, 1000).sources
    assert {source.text for source in sources} == {"class A {}", "//"}


def test_a_source_that_is_also_among_the_files_is_sent_once():
    files = {"A.java": "class A {}"}
    assert json.loads(encode_request("class A {}", {"files": files})) == {"files": files}


def test_bytes_in_a_base64_field_and_empty_arguments_are_unambiguous():
    request = json.loads(encode_request("a", {"tests": [{"stdin_base64": b"1"}]}))
    assert (request["tests"], input_of(args="").args) == ([{"stdin_base64": "MQ=="}], ())


def test_bytes_never_arrive_as_their_base64_text():
    parts = {
        "tests": [TestInput(stdin=b"1", expected=b"2")],
        "unit_tests": UnitTestsAsked(files={"T.java": b"t", "data": b"\xff"}),
    }
    assert json.loads(encode_request(b"a", parts)) == {
        "source": "a",
        "tests": [{"stdin_base64": "MQ==", "expected_base64": "Mg=="}],
        "unit_tests": {"files": {"T.java": "t", "data": {"base64": "/w=="}}},
    }


@pytest.mark.parametrize(
    ("call", "message"),
    [
        (lambda each: each.run("a", args=[b"x"]), "args: must be str"),
        (lambda _: input_of(args="12"), "must be a list"),
        (lambda each: each.cancel(""), "job id is empty"),
    ],
)
def test_ambiguous_input_is_an_error(url, call, message):
    with pytest.raises(JobError, match=message):
        call(client(url, []))


def test_an_undecodable_source_is_named() -> None:
    with pytest.raises(JobError, match=r"^A\.java: the text is not UTF-8: line 2"):
        encode_request("", {"files": {"A.java": b"class A {\n// Zo\xeb\n}"}})


@pytest.mark.parametrize("source", ["class A {}", ""])
def test_files_may_be_bytes(source: str) -> None:
    """Sources are sent as text, as the gateway takes no others; data as it is."""
    texts = {} if source else {"A.java": "class Ä {}".encode("utf-16")}
    files = {**texts, "a.txt": b"\xef\xbb\xbfx\r\n", "b.bin": b"\xff", "c.txt": "y"}
    asked = msgspec.json.decode(encode_request(source, {"files": files}), type=RunRequest)
    program = program_of(asked, Limits(), HIGHEST, 1000)
    assert program.sources == ((Source("", source),) if source else (Source("A.java", "class Ä {}"),))
    assert {file.name: file.data for file in program.files} == {
        "a.txt": b"\xef\xbb\xbfx\r\n",
        "b.bin": b"\xff",
        "c.txt": b"y",
    }


@pytest.mark.parametrize(
    ("status", "error"),
    [
        (400, Rejected),
        (409, Rejected),
        (413, Rejected),
        (422, Rejected),
        (429, Refused),
        (500, RemoteProtocolError),
        (502, Unavailable),
        (503, Refused),
        (504, Unavailable),
    ],
)
def test_each_status_raises_its_exception(status: int, error: type[Exception]) -> None:
    body = b'{"title": "T", "detail": "what to do"}'
    with pytest.raises(error, match="what to do") as caught:
        decode_response(Response(status, {"retry-after": "7"}, body), ProgramResult)
    assert type(caught.value) is error
    if isinstance(caught.value, Unavailable):
        assert caught.value.retry_after_s == 7


def test_a_foreign_response_is_reported() -> None:
    with pytest.raises(RemoteProtocolError, match="not a gateway's response"):
        decode_response(Response(200, {}, b"<html>"), ProgramResult)
    assert error_detail(Response(400, {}, b"plain text\nmore")) == "plain text"
    assert [parse_retry_after(text) for text in ("3", "", "soon", "\u0663")] == [3, 1, 1, 1]


def test_backoff_is_capped_and_honours_retry_after() -> None:
    retry = Retry(tries=6, first_s=0.5, longest_s=3.0)
    assert list(retry.pauses()) == [0.5, 1.0, 2.0, 3.0, 3.0]
    assert retry.pause(0.5, Refused("x", 2.0)) == 2.0
    assert retry.pause(0.5, Refused("x", 60.0)) == 3.0


# --- blocking ----------------------------------------------------------------------------------------


def test_a_run_gives_a_typed_result(gateway: Gateway, url: str) -> None:
    gateway.responses = [(200, {}, RESULT)]
    result = client(url, [], token="secret").run("class A {}", stdin="in", tenant="me", fresh=True)
    assert (result.verdict, result.runs[0].stdout) == (Verdict.OK, "hi\n")
    ((method, path, headers, body),) = gateway.requests
    assert (method, path) == ("POST", "/v1/run")
    assert body == {"source": "class A {}", "stdin_base64": "aW4=", "tenant": "me"}
    assert headers["Authorization"] == "Bearer secret"
    assert headers["Cache-Control"] == "no-cache"
    assert len(headers["Idempotency-Key"]) == 32


def test_retries_keep_the_idempotency_key(gateway: Gateway, url: str) -> None:
    gateway.responses = [
        (0, {}, None),
        (503, {"Retry-After": "2"}, {"detail": "no leader"}),
        (200, {}, RESULT),
    ]
    slept: list[float] = []
    assert client(url, slept).run("class A {}").job == JOB
    assert slept == [1.0, 2.0]
    keys = {headers["Idempotency-Key"] for _method, _path, headers, _body in gateway.requests}
    assert len(keys) == 1
    assert len(gateway.requests) == 3


def test_the_last_attempt_raises(gateway: Gateway, url: str) -> None:
    gateway.responses = [(503, {}, {"detail": "no leader"})] * 3
    slept: list[float] = []
    with pytest.raises(Refused, match="no leader"):
        client(url, slept, retry=Retry(tries=3)).run("class A {}")
    assert (len(gateway.requests), len(slept)) == (3, 2)


@pytest.mark.parametrize("status", [400, 422, 500, 502, 504])
def test_permanent_errors_are_not_retried(gateway: Gateway, url: str, status: int) -> None:
    gateway.responses = [(status, {}, {"detail": "so"})]
    with pytest.raises((JobError, RemoteProtocolError, Unavailable), match="so"):
        client(url, []).run("class A {}")
    assert len(gateway.requests) == 1


def test_failover_to_another_gateway(gateway: Gateway, url: str) -> None:
    gateway.responses = [(200, {}, RESULT)]
    with listening() as down:
        assert client(f"{down}, {url}", []).run("class A {}").job == JOB


def test_a_job_is_submitted_polled_and_cancelled(gateway: Gateway, url: str) -> None:
    gateway.responses = [(202, {}, PENDING), (200, {}, PENDING), (200, {}, FINISHED), (200, {}, FINISHED)]
    asking = client(url, [])
    job = asking.submit(files={"A.java": "class A {}"}, key="mine")
    assert (job.status, job.job) == ("pending", JOB)
    assert asking.result(job.job).verdict is Verdict.OK
    assert asking.cancel(job.job).status == "finished"
    asked = [(method, path) for method, path, _headers, _body in gateway.requests]
    assert asked == [
        ("POST", "/v1/jobs"),
        *[("GET", f"/v1/jobs/{JOB}?wait=30")] * 2,
        ("DELETE", f"/v1/jobs/{JOB}"),
    ]
    assert gateway.requests[0][2]["Idempotency-Key"] == "mine"


ROW = {
    "job": JOB,
    "status": "finished",
    "verdict": "ok",
    "label": "ann",
    "tenant": "",
    "created": "2026-01-31T08:00:00Z",
    "ended": None,
}
PROGRAMS: list[BatchedProgram] = [{"source": "class A {}", "label": "ann"}, {"source": "x", "key": "k"}]
ANSWERS = [{"job": JOB}, {"problem": {"title": "x", "status": 422, "detail": "no"}}]


def test_many_jobs_are_submitted_listed_and_deleted(gateway: Gateway, url: str) -> None:
    pages = [{"jobs": [ROW], "next": "a+b"}, {"jobs": [], "next": "c"}, {"jobs": [ROW], "next": None}]
    gateway.responses = [
        (0, {}, None),
        (202, {}, ANSWERS),
        *((200, {}, page) for page in pages),
        (200, {}, {"deleted": 7}),
    ]
    asking = client(url, [])
    taken, refused = asking.submit_all(PROGRAMS)
    assert taken.job == JOB
    assert refused.problem is not None
    since = datetime(2026, 1, 31, tzinfo=UTC)
    assert [row.label for row in asking.jobs(status="finished", created_after=since)] == ["ann", "ann"]
    assert asking.delete_all("ann & bob") == 7
    first, again = (body for _method, _path, _headers, body in gateway.requests[:2])
    assert first == again, "with the same keys, so that none runs twice"
    assert (len(first[0].pop("idempotency_key")), first[1]["idempotency_key"]) == (32, "k")
    assert first[0] == PROGRAMS[0]
    query = "status=finished&created_after=2026-01-31T00%3A00%3A00%2B00%3A00"
    assert [path for _method, path, _headers, _body in gateway.requests[2:]] == [
        f"/v1/jobs?{query}",
        f"/v1/jobs?{query}&after=a%2Bb",
        f"/v1/jobs?{query}&after=c",
        "/v1/jobs?label=ann+%26+bob",
    ]


def test_a_deadline_error_has_the_partial_result(gateway: Gateway, url: str) -> None:
    late = {"title": "x", "status": 504, "detail": "after 1 of 9 runs", "result": RESULT}
    gateway.responses = [(504, {}, late), (200, {}, {**FAILED, "problem": late})]
    asking = client(url, [])
    for call in (lambda: asking.run("class A {}"), lambda: asking.result(JOB)):
        with pytest.raises(Unfinished, match="1 of 9") as raised:
            call()
        assert raised.value.result.runs[0].stdout == "hi\n"


def test_a_job_that_failed_says_why(gateway: Gateway, url: str) -> None:
    gateway.responses = [(200, {}, FAILED)]
    with pytest.raises(Unavailable, match="no leader"):
        client(url, []).result(JOB)


def test_an_invalid_address_is_reported() -> None:
    with pytest.raises(RemoteProtocolError, match="write http://HOST:PORT, not `ftp://x`"):
        client("ftp://x", []).cluster()


# --- on Twisted --------------------------------------------------------------------------------------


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


class _Site(Resource):
    """The answers of `Gateway`, served in memory."""

    isLeaf = True

    def __init__(self, gateway: Gateway) -> None:
        super().__init__()
        self._gateway = gateway

    def render(self, request: Request) -> bytes:
        headers = {
            name.decode(): value[0].decode() for name, value in request.requestHeaders.getAllRawHeaders()
        }
        assert request.content is not None
        found = self._gateway.answer(
            request.method.decode(), request.uri.decode(), headers, request.content.read()
        )
        assert found is not None
        status, more, value = found
        request.setResponseCode(status)
        for name, text in more.items():
            request.setHeader(name, text)
        return json.dumps(value).encode()


class Twisted:
    """A client on a stub, and its clock."""

    def __init__(self, gateway: Gateway, **settings: Any) -> None:
        self.clock = Clock()
        self.stub: Any = StubTreq(_Site(gateway))
        http: Any = self.stub
        self.client = TwistedClient(self.clock, "http://gateway", http=_as_client(http), **settings)

    def result(self, deferred: Any) -> Any:
        """Return the result that the Deferred fires with."""
        self.stub.flush()
        self.stub.flush()
        return success_result_of(deferred)


def _as_client(stub: Any) -> HTTPClient:
    client: HTTPClient = stub
    return client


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
