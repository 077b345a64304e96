"""Clients send files once, and name them in programs by their SHA-256."""

from __future__ import annotations

import hashlib
import json
from typing import Any

import pytest

from cluster.config import GatewaySettings
from cluster.config.tokens import Token, digest_of
from cluster.gateway.store import uploads
from cluster.wire.jobs import DataFile, JobResult, Upload, Verdict
from tests.support.gateway.fake_gateway import AS_OWNER, Gateway, header, returned
from tests.support.gateway.upload_requests import DATA, PROGRAM, put, send
from tests.support.projects.jars import make_jar

HASH = hashlib.sha256(DATA).hexdigest()
NOBODY = "0" * 64


def test_a_file_is_kept_and_found(gateway: Gateway) -> None:
    path = f"/v1/files/{HASH}"
    assert gateway.fetch("GET", path)[0].code == 404
    assert gateway.fetch("HEAD", path)[0].code == 404
    response, body = gateway.fetch("PUT", path, data=DATA)
    assert (response.code, json.loads(body)) == (201, {"sha256": HASH, "bytes": len(DATA)})
    assert put(gateway) == 200
    assert gateway.fetch("GET", path)[1] == DATA
    response, body = gateway.fetch("HEAD", f"/v1/files/{HASH.upper()}")
    assert (response.code, body, header(response, "Content-Length")) == (200, b"", str(len(DATA)))


def test_what_does_not_fit_its_name_is_refused_with_the_right_one(gateway: Gateway) -> None:
    response, body = gateway.fetch("PUT", f"/v1/files/{NOBODY}", data=DATA)
    assert response.code == 409
    assert HASH in json.loads(body)["detail"]
    assert put(gateway, name="numbers.txt") == 400
    assert (
        gateway.fetch("PUT", f"/v1/files/{HASH}", data=DATA, headers={"Content-Encoding": "gzip"})[0].code
        == 415
    )


def test_a_tenant_has_files_of_his_own(gateway: Gateway) -> None:
    tokens = {name: {"Authorization": f"Bearer jc_{name}"} for name in ("ann", "bob")}
    gateway.access.replace(
        [Token(name=name, sha256=digest_of(f"jc_{name}"), rate=9, burst=9) for name in tokens]
    )
    assert gateway.fetch("PUT", f"/v1/files/{HASH}", data=DATA, headers=tokens["ann"])[0].code == 201
    found = {name: gateway.fetch("GET", f"/v1/files/{HASH}", headers=tokens[name])[0].code for name in tokens}
    assert found == {"ann": 200, "bob": 404}
    kind = {"Content-Type": "application/json"}
    body = json.dumps(PROGRAM | {"stdin": {"sha256": HASH}}).encode()
    assert gateway.fetch("POST", "/v1/run", data=body, headers=tokens["bob"] | kind)[0].code == 422


def test_a_program_names_files_and_goes_out_without_them(gateway: Gateway) -> None:
    put(gateway)
    named = {"sha256": HASH}
    asked = {
        "files": {"A.java": "class A {}", "data/in.txt": named},
        "tests": [{}, {"stdin": named, "expected": named}],
    }
    body = json.dumps(asked).encode()
    gateway.send("POST", "/v1/run", data=body, headers={"Content-Type": "application/json"})
    program = gateway.arrived().program
    places = {
        Upload("files", HASH, 0, "data/in.txt", len(DATA)),
        *(Upload(place, HASH, 0, "", len(DATA)) for place in ("stdin", "expected")),
    }
    parts = [event.program for event in gateway.events if hasattr(event, "program")]
    assert {upload for part in parts for upload in part.uploads} == places
    assert program.files == ()


@pytest.mark.parametrize("part", ["unit_tests", "checker", "interactor"])
def test_the_data_of_tests_and_checkers_is_put_into_the_program(gateway: Gateway, part: str) -> None:
    put(gateway)
    assert send(gateway, **{part: {"files": {"T.java": "class T {}", "d": {"sha256": HASH}}}}) is None
    program = gateway.arrived().program
    holder = program.unit_tests if part == "unit_tests" else getattr(program.judging, part)
    assert (holder.files, program.uploads) == ((DataFile("d", DATA),), ())


@pytest.mark.parametrize(
    ("asked", "path"),
    [
        ({"stdin": {"sha256": NOBODY}}, "$.stdin"),
        ({"tests": [{}, {"expected": {"sha256": NOBODY}}]}, "$.tests[1].expected"),
        ({"files": {"d": {"sha256": NOBODY}}}, '$.files["d"]'),
        ({"checker": {"source": "x", "files": {"d": {"sha256": NOBODY}}}}, '$.checker.files["d"]'),
    ],
)
@pytest.mark.parametrize("where", ["/v1/run", "/v1/jobs"])
def test_an_unknown_file_is_named_with_the_remedy(
    gateway: Gateway, where: str, asked: dict[str, Any], path: str
) -> None:
    problem = send(gateway, where, **asked)
    assert (problem["status"], problem["path"]) == (422, path)
    assert problem["detail"] == f"{path}: this file was not uploaded: send it with PUT /v1/files/{NOBODY}"


def test_what_is_put_into_programs_counts_as_if_it_had_been_sent() -> None:
    """A list of programs can't take more memory than its request may."""
    gateway = Gateway(GatewaySettings(request_bytes=1000))
    put(gateway, b"x" * 400)
    named = {"sha256": hashlib.sha256(b"x" * 400).hexdigest()}
    asked = PROGRAM | {"unit_tests": {"files": {"T.java": "class T {}", "d": named}}}
    programs = [asked | {"idempotency_key": key} for key in "abc"]
    body = json.dumps(programs).encode()
    answer = gateway.fetch("POST", "/v1/jobs", data=body, headers={"Content-Type": "application/json"})[1]
    assert [one.get("problem", {}).get("status") for one in json.loads(answer)] == [None, None, 413]


def test_files_that_are_not_used_are_forgotten_but_for_those_of_pending_jobs(gateway: Gateway) -> None:
    put(gateway)
    put(gateway, b"other")
    assert send(gateway, "/v1/jobs", stdin={"sha256": HASH}) is None
    database = gateway.store.database
    late = gateway.utc() + uploads.KEPT_S + 1
    with database.transaction():
        assert database.purge_files(late - 2) == 0
        assert database.purge_files(late) == 1
        assert database.read_files([HASH]) == [DATA]
    gateway.answer(returned(b""))
    with database.transaction():
        assert database.purge_files(late) == 1


def test_a_tenant_has_as_much_as_he_leaves_free(gateway: Gateway, monkeypatch: pytest.MonkeyPatch) -> None:
    """Beyond that his own oldest file makes room, but none that was used a moment ago."""
    database = gateway.store.database
    monkeypatch.setattr(database.engine, "settings", GatewaySettings(uploads_bytes=10 * uploads.OVERHEAD))
    with database.transaction():
        kept = [database.put_file("ann", f"{number}" * 64, b"", number) for number in range(6)]
        assert kept == [True] * 5 + [None]
        assert database.put_file("bob", "b" * 64, b"", 9) is True
        assert database.put_file("ann", "a" * 64, b"", uploads.SAFE_S + 2) is True
        assert not database.file_sizes("ann", ["0" * 64], 9)
        assert database.file_sizes("ann", ["4" * 64, "a" * 64], 9) == {"4" * 64: 0, "a" * 64: 0}


@pytest.mark.parametrize("path", ["/v1/run", "/v1/jobs"])
def test_a_file_can_be_deleted_once_its_job_has_ended(gateway, path):
    put(gateway)
    put(gateway, b"other")
    assert send(gateway, path, stdin={"sha256": HASH}) is None
    assert gateway.fetch("DELETE", f"/v1/files/{HASH}")[0].code == 409
    assert json.loads(gateway.fetch("DELETE", "/v1/files", headers=AS_OWNER)[1]) == {"deleted": 1, "bytes": 5}
    gateway.answer(returned(b""))
    assert [gateway.fetch("DELETE", f"/v1/files/{HASH}")[0].code for _ in range(2)] == [200, 404]
    assert json.loads(gateway.fetch("GET", "/v1/files")[1])["files"] == 0


def test_a_full_quota_is_a_final_error_that_names_the_setting():
    gateway = Gateway(GatewaySettings(uploads_bytes=3 * uploads.OVERHEAD))
    assert put(gateway, b"other") == 201
    response, body = gateway.fetch("PUT", f"/v1/files/{HASH}", data=DATA)
    assert (response.code, response.headers.hasHeader("Retry-After")) == (413, False)
    assert "gateway.uploads_bytes" in json.loads(body)["detail"]
    gateway.fetch("DELETE", "/v1/files", headers=AS_OWNER)
    assert put(gateway) == 201


def test_only_an_input_may_have_several_parts(gateway):
    put(gateway)
    parts = {"sha256": [HASH, HASH]}
    assert send(gateway, tests=[{"expected": parts}])["path"] == "$.tests[0].expected.sha256"
    assert send(gateway, stdin=parts) is None
    assert gateway.arrived().program.uploads == (Upload("stdin", HASH, size=len(DATA)),) * 2


def damage_uploads(gateway: Gateway) -> None:
    gateway.store.database.engine.execute("UPDATE contents SET data = ?", (b"damaged",))


def test_a_damaged_file_is_never_returned_and_can_be_uploaded_again(gateway: Gateway) -> None:
    path = f"/v1/files/{HASH}"
    put(gateway)
    damage_uploads(gateway)
    assert (put(gateway), gateway.fetch("GET", path)[1]) == (200, DATA)
    damage_uploads(gateway)
    assert [gateway.fetch(method, path)[0].code for method in ("GET", "HEAD")] == [404, 404]
    assert (put(gateway), gateway.fetch("GET", path)[1]) == (201, DATA)


@pytest.mark.parametrize("field", ["jars", "checker"])
def test_a_program_that_names_a_damaged_file_is_asked_to_upload_it(gateway: Gateway, field: str) -> None:
    jar = make_jar({"A.class": "a"})
    named = {"a.jar": {"sha256": hashlib.sha256(jar).hexdigest()}}
    checker = {"source": "class C {}", "files": {"data.bin": named["a.jar"]}}
    asked = {"jars": named} if field == "jars" else {"checker": checker, "tests": [{"expected": "x"}]}
    put(gateway, jar)
    damage_uploads(gateway)
    assert f"PUT /v1/files/{named['a.jar']['sha256']}" in send(gateway, **asked)["detail"]
    assert put(gateway, jar) == 201
    assert send(gateway, **asked) is None


def test_a_worker_is_sent_no_damaged_file(gateway: Gateway) -> None:
    put(gateway)
    damage_uploads(gateway)
    body = json.dumps(PROGRAM | {"stdin": {"sha256": HASH}}).encode()
    pending = gateway.send("POST", "/v1/run", data=body, headers={"Content-Type": "application/json"})
    gateway.answer(JobResult(Verdict.INTERNAL_ERROR, missing=(HASH,)))
    assert b"upload it again" in gateway.result(pending)[1]
    assert gateway.fetch("HEAD", f"/v1/files/{HASH}")[0].code == 404
