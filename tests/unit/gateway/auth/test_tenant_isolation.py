"""Every route of a gateway, called as the owner of some data, as another tenant, revoked, and anonymously.

A new route needs a row in `ROUTES`, or an entry in `PUBLIC` if it shows nothing of any tenant.
"""

from __future__ import annotations

import hashlib
import json
import sys
import uuid

import attrs
import pytest

from cluster.config import CompatSettings, GatewaySettings
from cluster.config.tokens import Token, digest_of
from cluster.core.events import RequestArrived
from cluster.gateway.compat.routes import INTERFACES
from cluster.wire.jobs import Outcome, Verdict
from cluster.wire.queries import QueryResult
from tests.support.fake_gateway import JOB, Gateway, a_view, returned

SECRET = "secret-of-ann"
SHA256 = hashlib.sha256(SECRET.encode()).hexdigest()
SUBMISSION = str(uuid.UUID(int=1))
JOBE = "/jobe/index.php/restapi"
SOURCE = "public class Main { }"
VARIABLES = {
    "<job>": JOB,
    "<sha256>": SHA256,
    "<token>": SUBMISSION,
    "<file>": "fileofann",
    "<language>": "62",
    "<name>": "page.css",
}
TOKENS = {
    secret: Token(name=secret.rstrip("2"), sha256=digest_of(secret), rate=1000, burst=1000)
    for secret in ("ann", "ann2", "bob")
}
"""`ann2` is the token of ann's that is revoked."""


@attrs.frozen
class Row:
    """A request, and the status for the owner, another tenant, and a client without a token where allowed.

    `refused` is the status for a revoked token, and for a missing one where it is needed.
    """

    owner: int
    other: int
    anonymous: int
    body: object = None
    query: str = ""
    refused: int = 401
    content_type: str = "application/json"


JUDGE0 = {"source_code": SOURCE, "language_id": 62}
PISTON = {"language": "java", "version": "*", "files": [{"content": SOURCE}]}
JOBE_RUN = {"language_id": "java", "sourcecode": SOURCE, "file_list": [["fileofann", "data.txt"]]}
PROJECT = {"files": {"Main.java": SOURCE}}
WITH_UPLOAD = {"source": SOURCE, "tests": [{"stdin": {"sha256": SHA256}}]}

ROUTES = {
    ("POST", "/compileandrun"): Row(200, 200, 200, SOURCE.encode(), content_type="text/x-java-source"),
    ("POST", "/v1/run"): Row(200, 422, 422, WITH_UPLOAD),
    **{  # without a handshake here; test_connect.py has tokens, uploads and revocation on the WebSocket
        ("GET", f"{base}/connect"): Row(426, 426, 426) for base in ("/v1", "/api/v2", "/api/v2/piston")
    },
    ("POST", "/v1/diagnostics"): Row(200, 200, 200, PROJECT),
    ("POST", "/v1/completions"): Row(200, 200, 200, PROJECT | {"file": "Main.java", "line": 1, "column": 1}),
    ("POST", "/v1/jobs"): Row(202, 422, 422, WITH_UPLOAD),
    ("GET", "/v1/jobs"): Row(200, 200, 401),
    ("DELETE", "/v1/jobs"): Row(200, 200, 401, query=f"label={SECRET}"),
    ("GET", "/v1/jobs/<job>"): Row(200, 404, 404),
    ("DELETE", "/v1/jobs/<job>"): Row(200, 404, 404),
    ("GET", "/v1/jobs/<job>/events"): Row(200, 404, 404),
    ("PUT", "/v1/files/<sha256>"): Row(200, 201, 201, SECRET.encode()),
    ("GET", "/v1/files/<sha256>"): Row(200, 404, 404),
    ("DELETE", "/v1/files/<sha256>"): Row(200, 404, 404),
    ("GET", "/v1/files"): Row(200, 200, 200),
    ("DELETE", "/v1/files"): Row(200, 200, 401),
    ("GET", "/v1/callback-key"): Row(200, 200, 401),
    ("GET", "/logs/summary"): Row(200, 200, 200),
    ("GET", "/logs/verbose"): Row(200, 200, 200),
    ("POST", "/mcp"): Row(501, 501, 501, {}),  # the SDK is switched off here
    ("POST", f"{JOBE}/runs"): Row(200, 404, 404, {"run_spec": JOBE_RUN}, refused=403),
    ("PUT", f"{JOBE}/files/<file>"): Row(204, 204, 204, {"file_contents": ""}, refused=403),
    ("GET", f"{JOBE}/files/<file>"): Row(204, 404, 404, refused=403),
    ("POST", "/api/v2/execute"): Row(200, 200, 200, PISTON),
    ("POST", "/api/v2/piston/execute"): Row(200, 200, 200, PISTON),
    ("POST", "/api/v2/packages"): Row(200, 200, 200, {"language": "java", "version": "*"}, refused=200),
    ("POST", "/api/v2/piston/packages"): Row(
        200, 200, 200, {"language": "java", "version": "*"}, refused=200
    ),
    ("POST", "/run_code"): Row(200, 200, 200, {"code": SOURCE, "language": "java"}),
    ("POST", "/submissions"): Row(201, 201, 201, JUDGE0),
    ("GET", "/submissions"): Row(200, 200, 403, query="fields=*"),
    ("POST", "/submissions/batch"): Row(201, 201, 201, {"submissions": [JUDGE0]}),
    ("GET", "/submissions/batch"): Row(200, 200, 200, query=f"tokens={SUBMISSION}&fields=*"),
    ("GET", "/submissions/<token>"): Row(200, 404, 404, query="fields=*"),
    ("DELETE", "/submissions/<token>"): Row(200, 404, 404),
    ("POST", "/authenticate"): Row(200, 200, 200),
    ("POST", "/authorize"): Row(200, 200, 200),
}

PUBLIC = {
    ("GET", path)
    for paths in (
        "/ /dashboard /pages/<name> /openapi.json /livez /readyz /metrics",
        "/cluster-info /v1/cluster /v1/runtimes /v1/stats",
        f"{JOBE}/languages /api/v2/runtimes /api/v2/piston/runtimes /v1/ping",
        "/api/v2/packages /api/v2/piston/packages",
        "/languages /languages/all /languages/<language> /statuses /config_info /about /version",
        "/isolate /license /workers /system_info /statistics",
    )
    for path in paths.split()
}


def call(gateway, token, method, path, body=None, content_type="application/json"):
    """Return the status and body of a request; a program that it starts succeeds."""
    headers = {"Content-Type": content_type} | ({"Authorization": f"Bearer {token}"} if token else {})
    data = body if body is None or isinstance(body, bytes) else json.dumps(body).encode()
    for variable, value in VARIABLES.items():
        path = path.replace(variable, value)
    before = len(gateway.events)
    pending = gateway.send(method, path, data=data, headers=headers)
    if len(gateway.events) > before and isinstance(gateway.events[-1], RequestArrived):
        text = SECRET if token == "ann" else "other"
        is_query = gateway.arrived().program.query is not None
        gateway.answer(
            Outcome(Verdict.OK, query=QueryResult(prefix=text)) if is_query else returned(text.encode())
        )
    response, content = gateway.result(pending)
    return response.code, content


@pytest.fixture
def gateway(monkeypatch):
    """A gateway with all interfaces, at which ann has a job, a submission, two files and a log line."""
    monkeypatch.setitem(sys.modules, "mcp", None)
    compat = CompatSettings(
        interfaces=tuple(INTERFACES),
        callback_allow=("grader.example.org",),
        callback_tries=1,
        callback_key_file="key",
    )
    gateway = Gateway(GatewaySettings(compat=compat, mcp=True, tokens_file="tokens.yml"))
    gateway.view = a_view(nodes=tuple(attrs.evolve(node, java="17.0.15") for node in gateway.view.nodes))
    gateway.access.replace(TOKENS.values())
    for level in gateway.logs.text:
        gateway.logs.text[level] += f"a line [private] {SECRET}\n".encode()
    for request in (
        ("POST", "/v1/jobs", {"source": SOURCE, "label": SECRET}),
        ("POST", "/submissions", JUDGE0 | {"stdin": SECRET}),
        ("PUT", "/v1/files/<sha256>", SECRET.encode()),
        ("PUT", f"{JOBE}/files/<file>", {"file_contents": "YQ=="}),
    ):
        assert call(gateway, "ann", *request)[0] < 300
    gateway.access.replace([TOKENS["ann"], TOKENS["bob"]])
    return gateway


def call_route(gateway, token, route):
    row = ROUTES[route]
    return call(gateway, token, route[0], f"{route[1]}?{row.query}", row.body, row.content_type)


def test_every_route_is_in_the_table(gateway):
    routes = {(method, path.rstrip("/") or "/") for path, method, _ in gateway.resource.site.endpoints()}
    assert routes == ROUTES.keys() | PUBLIC


@pytest.mark.parametrize("route", ROUTES, ids=" ".join)
def test_only_the_owner_sees_or_changes_its_data(gateway, route):
    row = ROUTES[route]
    for needed, token, expected in (
        (True, "ann2", row.refused),
        (True, None, row.refused),
        (True, "bob", row.other),
        (False, "ann2", row.refused),
        (False, None, row.anonymous),
    ):
        gateway.access.needed = needed
        status, body = call_route(gateway, token, route)
        assert status == expected, (needed, token, body)
        assert SECRET.encode() not in body
        assert SUBMISSION.encode() not in body
    for path in ("/v1/jobs/<job>", "/submissions/<token>?fields=*", "/v1/files/<sha256>"):
        assert SECRET.encode() in call(gateway, "ann", "GET", path)[1]
    assert call_route(gateway, "ann", route)[0] == row.owner


def test_public_routes_show_nothing_of_a_tenant(gateway):
    gateway.access.needed = True
    for method, path in PUBLIC:
        for token in ("ann", "bob", "ann2", None):
            status, body = call(gateway, token, method, path)
            assert status == 200, path
            assert SECRET.encode() not in body


@pytest.mark.parametrize("left", [(), ("bob",)], ids=["no token", "other tokens"])
def test_the_data_of_a_revoked_tenant_stays_private(gateway, left):
    gateway.access.replace(TOKENS[name] for name in left)
    for route, row in ROUTES.items():
        if route[0] in {"GET", "DELETE"}:
            status, body = call_route(gateway, None, route)
            assert (status, SECRET.encode() in body) == (row.anonymous, False), route
    call(gateway, None, "POST", "/v1/jobs", {"source": SOURCE, "tenant": "ann"})
    assert gateway.owner()[0] == "", "its name would give access to its idempotency keys"


@pytest.mark.parametrize(
    "path", ["/logs/summary?follow=1", "/v1/jobs/{job}/events", "/v1/jobs/{job}?wait=60"]
)
def test_revoking_a_token_closes_its_requests_and_no_others(gateway, path):
    gateway.access.replace(TOKENS.values())
    headers = {"Authorization": "Bearer ann", "Content-Type": "application/json"}
    sent = json.dumps({"source": SOURCE}).encode()
    job = json.loads(gateway.fetch("POST", "/v1/jobs", data=sent, headers=headers)[1])["job"]
    for token in ("ann", "ann2"):
        pending = gateway.send("GET", path.format(job=job), headers={"Authorization": f"Bearer {token}"})
        pending.addCallback(gateway.client.content).addErrback(lambda _closed: None)
    for left, still_open in ((("ann", "ann2"), 2), (("ann",), 1), ((), 0)):
        gateway.access.replace(TOKENS[name] for name in left)
        gateway.client.flush()
        assert gateway.observer.open.total() == still_open
    assert gateway.logs.callbacks == []
    assert gateway.access._watchers == {}


def test_a_followed_log_has_no_private_text(gateway):
    received = []
    pending = gateway.send("GET", "/logs/verbose?follow=1", unbuffered=True)
    pending.addCallback(gateway.client.collect, received.append)
    gateway.logs.callbacks[0](f"one [private] {SECRET}\ntwo\n".encode())
    gateway.client.flush()
    assert b"".join(received).endswith(b"a line [private]\none [private]\ntwo\n")
