"""Clients name jars by hash, and upload one only if the gateway lacks it."""

from __future__ import annotations

import json
from pathlib import Path

import msgspec
import pytest

from cluster.api.schemas import BatchAnswer
from cluster.client import Client, Rejected
from cluster.client.calls import Calls, steps_with_jars
from cluster.errors import JobError
from tests.support.projects.jars import sha256


class Recording(Client):
    """A client whose gateway is a table of uploads."""

    def __init__(self, monkeypatch) -> None:
        super().__init__("http://unused")
        self.uploads, self.methods = {}, []
        monkeypatch.setattr("cluster.client.sender.Sender._send_one", self.respond)

    def respond(self, call):
        self.methods.append(call.method)
        name = call.path.rpartition("/")[2]
        if call.method == "PUT":
            if len(call.body) > 10:
                raise Rejected(413, "too large")
            self.uploads[name] = call.body
        elif call.method == "HEAD" and name not in self.uploads:
            raise Rejected(404, "")
        jars = json.loads(call.body).get("jars") if call.method == "POST" else None
        for jar in (jars or {}).values():
            if jar["sha256"] not in self.uploads:
                raise Rejected(422, "", "$.jars", "not_uploaded")
        return jars


def test_a_jar_is_uploaded_once_and_again_when_it_changes(monkeypatch, tmp_path: Path) -> None:
    first, second = tmp_path / "core.jar", tmp_path / "other/core.jar"
    second.parent.mkdir()
    first.write_bytes(b"1")
    second.write_bytes(b"2")
    client = Recording(monkeypatch)
    sent = client.run("", jars=[first, str(second), first])
    assert list(sent.items()) == [
        ("core.jar", {"sha256": sha256(b"1")}),
        ("2-core.jar", {"sha256": sha256(b"2")}),
    ]
    client.methods.clear()
    client.submit("", jars=[first, second])
    assert client.methods == ["POST"]
    second.write_bytes(b"22")
    client.run("", jars=[first, second])
    assert client.methods[1:] == ["POST", "HEAD", "HEAD", "PUT", "POST"]


def test_a_batch_is_sent_again_with_the_same_keys_after_the_upload() -> None:
    steps = steps_with_jars(Calls("").submit_all([{"source": "A", "jars": {"a.jar": b"1"}}]))
    first = next(steps)
    problem = {"type": "", "title": "", "status": 422, "detail": "", "path": "$.jars", "code": "not_uploaded"}
    assert steps.send((msgspec.convert({"problem": problem}, BatchAnswer),)).method == "HEAD"
    assert steps.throw(Rejected(404, "")).body == b"1"
    assert steps.send(None).body == first.body


def test_no_jars_are_no_field(monkeypatch) -> None:
    assert Recording(monkeypatch).run("", jars=[]) is None


@pytest.mark.parametrize(
    ("jars", "message"),
    [
        (["missing.jar"], "missing.jar: No such file"),
        ("one.jar", "must be a list"),
        ({"big.jar": bytes(11)}, "big.jar: too large"),
    ],
)
def test_an_error_names_the_jar(monkeypatch, jars, message) -> None:
    with pytest.raises(JobError, match=message):
        Recording(monkeypatch).run("", jars=jars)
