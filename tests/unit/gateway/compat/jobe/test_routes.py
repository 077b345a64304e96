"""Jobe's endpoints: languages, files by id, and clients that leave."""

from __future__ import annotations

import base64
import json

import pytest

from cluster.config import CompatSettings, GatewaySettings
from cluster.config.tokens import Token, digest_of
from cluster.gateway.compat.jobe.routes import BASE, FILE_OVERHEAD, Files
from cluster.gateway.compat.jobe.translate import MISSING
from cluster.wire.jobs import (
    DataFile,
)
from tests.support.drop_in.jobe import FILE, JSON, OWN, program, put, refusal, spec
from tests.support.gateway.fake_gateway import Gateway


def test_it_is_off_unless_it_is_switched_on() -> None:
    response, _body = Gateway().fetch("GET", f"{BASE}/languages")
    assert response.code == 404


@pytest.mark.parametrize("path", ["languages", "languages/"])
def test_languages_are_pairs_and_dead_nodes_have_none(gateway: Gateway, path: str) -> None:
    response, body = gateway.fetch("GET", f"{BASE}/{path}")
    assert (response.code, json.loads(body)) == (200, [["java", "17.0.15"]])


def test_files_are_uploaded_and_used_by_id(gateway: Gateway) -> None:
    data = "randomid0129798"
    listed = [[data, "words.txt", True]]
    for language in ("java", "cobol"):
        body = spec(file_list=listed, sourcefilename="Test.java", language_id=language)
        assert refusal(gateway, body) == (404, MISSING)
    assert gateway.fetch("HEAD", f"{BASE}/files/{data}")[0].code == 404
    assert put(gateway, data, b"one\n") == 204
    assert gateway.fetch("HEAD", f"{BASE}/files/{data}")[0].code == 204
    asked = program(gateway, file_list=listed, sourcefilename="Test.java")
    assert asked.files == (OWN, DataFile("words.txt", b"one\n"))
    assert asked.support is None


def test_a_client_can_try_what_it_does_when_a_server_is_overloaded(gateway: Gateway) -> None:
    body = spec(language_id="python3", sourcecode="!** TESTING OVERLOAD EXCEPTION **!")
    response, answer = gateway.fetch("POST", f"{BASE}/runs", data=body, headers=JSON)
    assert response.code == 200
    assert json.loads(answer)["outcome"] == 21


def test_kept_files_are_bounded_and_the_unused_go_first() -> None:
    each = FILE_OVERHEAD + 1
    files = Files(2 * each + 10)
    assert files.put(None, "a", b"12345")
    assert files.put(None, "b", b"12345")
    assert files.get(None, "a") == b"12345"
    assert files.put(None, "c", b"1")
    assert (files.get(None, "a"), files.get(None, "b"), files.held) == (b"12345", None, 2 * each + 6)
    assert files.put(None, "a", b"1")
    assert files.held == 2 * each + 2
    assert not files.put(None, "d", b"x" * (each + 11))
    assert files.held == 2 * each + 2


def test_a_tenants_files_do_not_push_out_anothers() -> None:
    """The tenant that holds most loses files first; none may take more than stays free afterwards."""
    files = Files(10 * (FILE_OVERHEAD + 10))
    for number in range(10):
        assert files.put("greedy", f"{number:08}", b"")
    assert files.put("good", "00000000", b"mine")
    for number in range(20):
        assert files.put("greedy", f"{number:08}", b"")
    assert files.get("good", "00000000") == b"mine"
    assert not files.put("good", "00000001", b"x" * 9 * FILE_OVERHEAD)
    assert files.get("greedy", "00000019") == b""


def test_empty_files_need_capacity_too() -> None:
    files = Files(100 * (FILE_OVERHEAD + 8))
    for number in range(10_000):
        assert files.put("tenant", f"{number:08}", b"")
    assert len(files) == 100
    assert files.held == 100 * (FILE_OVERHEAD + 8)
    assert files.get("tenant", "00009900") == b""
    assert files.get("tenant", "00009899") is None


def test_a_file_is_its_tenants_own() -> None:
    """Another tenant can neither see the file, nor run a program with it, nor change it."""
    gateway = Gateway(GatewaySettings(compat=CompatSettings(interfaces=("jobe",))))
    gateway.access.needed = True
    gateway.access.replace(
        [Token(name=name, sha256=digest_of(name), rate=1.0, burst=3) for name in ("mine", "theirs")]
    )

    def send(tenant: str, method: str, path: str, data: bytes = b"") -> int:
        headers = JSON | {"X-API-KEY": tenant}
        code: int = gateway.fetch(method, f"{BASE}/{path}", data=data, headers=headers)[0].code
        return code

    def contents(text: bytes) -> bytes:
        return json.dumps({"file_contents": base64.b64encode(text).decode()}).encode()

    run = spec(file_list=[[FILE, "words.txt"]])
    assert send("mine", "PUT", f"files/{FILE}", contents(b"mine")) == 204
    assert (send("mine", "HEAD", f"files/{FILE}"), send("theirs", "HEAD", f"files/{FILE}")) == (204, 404)
    assert send("theirs", "POST", "runs", run) == 404
    assert send("theirs", "PUT", f"files/{FILE}", contents(b"theirs")) == 204
    gateway.send("POST", f"{BASE}/runs", data=run, headers=JSON | {"X-API-KEY": "mine"})
    assert gateway.arrived().program.files == (DataFile("words.txt", b"mine"),)


def test_uploads_have_their_own_rate_limit():
    gateway = Gateway(GatewaySettings(compat=CompatSettings(interfaces=("jobe",))))
    gateway.access.replace([Token(name="site", sha256=digest_of("key"), rate=1.0, burst=1)])
    headers = JSON | {"X-API-KEY": "key"}

    def upload():
        return gateway.fetch("PUT", f"{BASE}/files/{FILE}", data=b'{"file_contents": ""}', headers=headers)

    assert {upload()[0].code for _file in range(200)} == {204}
    response, body = upload()
    assert (response.code, b"may upload 200 files at once, and 10 a second" in body) == (401, True)
    gateway.send("POST", f"{BASE}/runs", data=spec(file_list=[[FILE, "words.txt"]]), headers=headers)
    assert gateway.arrived().program.files == (DataFile("words.txt", b""),)


@pytest.mark.parametrize(
    ("file", "body", "code"),
    [
        ("short", b'{"file_contents": ""}', 400),
        (FILE, b"{}", 400),
        (FILE, b"no json", 400),
        (FILE, b'{"x": ' + b"[" * 1500, 400),
        (FILE, b'{"file_contents": "not base64!"}', 400),
        (FILE, json.dumps({"file_contents": base64.b64encode(bytes(5001)).decode()}).encode(), 413),
    ],
)
def test_a_bad_upload_is_refused(gateway: Gateway, file: str, body: bytes, code: int) -> None:
    response, answer = gateway.fetch("PUT", f"{BASE}/files/{file}", data=body, headers=JSON)
    assert response.code == code
    assert json.loads(answer).startswith("put: ")


def test_a_client_that_leaves_cancels_its_run(gateway: Gateway) -> None:
    sent = gateway.send("POST", f"{BASE}/runs", data=spec(), headers=JSON)
    assert gateway.requests.pending == 1
    sent.addErrback(lambda _gone: None)
    sent.cancel()
    gateway.client.flush()
    assert gateway.requests.pending == 0
