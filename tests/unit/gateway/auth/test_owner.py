"""A gateway without a tokens file: what its owner shares with callers without a token, and what not."""

from __future__ import annotations

import hashlib
import json

import pytest

from cluster.config import GatewaySettings
from cluster.config.tokens import OWNER, Token, digest_of
from cluster.core.effects import Level
from cluster.gateway.extension import Extension
from cluster.gateway.problems import Reply
from cluster.gateway.routes.route import route, routes_of
from cluster.gateway.site import gateway_resource
from tests.support.gateway.fake_gateway import AS_OWNER, JOB, OWNER_TOKEN, Gateway, client_of

FILE = f"/v1/files/{hashlib.sha256(b'data').hexdigest()}"


def submit(gateway, headers, source="class A {}", **fields):
    sent = headers | {"Content-Type": "application/json", "Idempotency-Key": "key"}
    body = json.dumps({"source": source, **fields}).encode()
    response, text = gateway.fetch("POST", "/v1/jobs", data=body, headers=sent)
    assert response.code == 202, text
    return json.loads(text)["job"]


def test_a_route_that_declares_nothing_needs_the_token_and_says_where_it_is():
    class Forgetful(Extension):
        @route("GET", "/new")
        async def show(self, _request):
            return Reply(200, b"secret")

        def routes(self):
            return routes_of(self)

    gateway = Gateway()
    gateway.client = client_of(gateway_resource(gateway.context, [lambda _: Forgetful()]))
    response, body = gateway.fetch("GET", "/new")
    assert (response.code, "owner.token" in json.loads(body)["detail"]) == (401, True)
    assert gateway.fetch("GET", "/new", headers=AS_OWNER)[1] == b"secret"


@pytest.mark.teaching
def test_a_gateway_with_tenants_has_no_owner():
    gateway = Gateway(GatewaySettings(allow_anonymous=True))
    gateway.access.replace([Token(name="ann", sha256=digest_of("ann"))])
    assert gateway.fetch("GET", "/v1/exercises", headers=AS_OWNER)[0].code == 401


@pytest.mark.parametrize("tenant", ["", "ann", "a" * 64])
def test_the_owners_key_and_job_id_open_nothing_without_the_token(tenant):
    gateway = Gateway()
    job = submit(gateway, AS_OWNER, tenant=tenant)
    assert submit(gateway, {}, tenant=tenant) != job
    assert gateway.fetch("GET", f"/v1/jobs/{job}")[0].code == 404


def test_the_owner_lists_all_jobs_under_the_names_that_their_clients_gave():
    gateway = Gateway()
    submit(gateway, AS_OWNER, tenant="ann")
    submit(gateway, {}, tenant="bob")
    listed = json.loads(gateway.fetch("GET", "/v1/jobs", headers=AS_OWNER)[1])["jobs"]
    assert {row["tenant"] for row in listed} == {"ann", "bob"}


def test_the_owners_retry_finds_a_job_without_a_token_but_another_program_is_no_conflict():
    gateway = Gateway()
    job = submit(gateway, {})
    assert submit(gateway, AS_OWNER) == job
    assert submit(gateway, AS_OWNER, "class B {}") != job


def test_the_owner_keeps_a_copy_of_a_file_that_was_uploaded_without_a_token():
    gateway = Gateway()
    gateway.fetch("PUT", FILE, data=b"data")
    assert gateway.fetch("GET", FILE, headers=AS_OWNER)[1] == b"data"
    assert gateway.fetch("DELETE", FILE)[0].code == 200
    assert [gateway.fetch("GET", FILE, headers=each)[0].code for each in (AS_OWNER, {})] == [200, 404]


@pytest.mark.teaching
@pytest.mark.parametrize("path", ["/v1/student/run", "/v1/student/diagnostics"])
def test_programs_of_the_owners_exercises_share_no_cache_with_callers_without_a_token(monkeypatch, path):
    from tests.support.gateway.tenant_routes import CREDENTIALS, PROJECT, build_gateway, call

    gateway = build_gateway(monkeypatch)
    assert call(gateway, CREDENTIALS["student"], "POST", path, PROJECT)[0] == 200
    assert gateway.owner()[0] == OWNER


@pytest.mark.teaching
def test_a_drop_in_client_may_send_any_key(monkeypatch):
    from tests.support.gateway.tenant_routes import JUDGE0, build_gateway, call

    gateway = build_gateway(monkeypatch)
    token = json.loads(call(gateway, "any key", "POST", "/submissions", JUDGE0)[1])["token"]
    assert call(gateway, "another key", "GET", f"/submissions/{token}")[0] == 200


@pytest.mark.parametrize("path", ["/logs/verbose", "/logs/verbose?node=1"])
def test_logs_name_a_job_only_to_a_token(path):
    gateway = Gateway()
    gateway.logs.text[Level.VERBOSE] = f"job {JOB[:8]} answered: ok\n".encode()
    assert gateway.fetch("GET", path)[1] == b"job ******** answered: ok\n"
    assert gateway.fetch("GET", path, headers=AS_OWNER)[1] == gateway.logs.text[Level.VERBOSE]


@pytest.mark.parametrize(
    ("sent", "is_named"),
    [("", False), (f"Bearer {OWNER_TOKEN}", False), ("Node x", False), ("Node older", True)],
)
def test_a_peer_names_a_job_only_to_another_node(sent, is_named):
    gateway = Gateway()
    gateway.client = gateway.peer
    gateway.logs.text[Level.VERBOSE] = f"running job {JOB[:8]}\n".encode()
    response, body = gateway.fetch("GET", "/logs/verbose", headers={"Authorization": sent} if sent else {})
    assert (response.code, JOB[:8].encode() in body) == (200, is_named)


@pytest.mark.teaching
@pytest.mark.parametrize(("token", "is_named"), [(None, False), ("wrong", False), (OWNER_TOKEN, True)])
def test_metrics_respond_to_all_and_name_tenants_only_to_a_token(token, is_named):
    from tests.support.gateway.tenant_routes import call

    status, body = call(Gateway(), token, "GET", "/metrics")
    assert (status, b"ann" in body) == (200, is_named)
