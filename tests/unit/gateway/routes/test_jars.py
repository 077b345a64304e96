"""The `jars` of a request become validated uploads."""

from __future__ import annotations

import base64

import pytest

from cluster.gateway.routes import jars
from cluster.limits import FRAME_MAX
from cluster.wire.codec import decode_frame, encode_frame
from cluster.wire.features import JARS, list_needs
from cluster.wire.jobs import Job, Program, Upload
from cluster.wire.messages import Submit
from tests.support.gateway.fake_gateway import Gateway
from tests.support.gateway.upload_requests import put, send
from tests.support.projects.jars import make_jar, sha256

FIRST, SECOND = make_jar({"A.class": "a"}), make_jar({"B.class": "b"})


def inline(data: bytes) -> dict[str, str]:
    return {"base64": base64.b64encode(data).decode()}


def test_jars_keep_their_order_and_go_out_by_hash(gateway: Gateway) -> None:
    put(gateway, FIRST)
    assert send(gateway, jars={"z.jar": {"sha256": sha256(FIRST)}, "lib/a.jar": inline(SECOND)}) is None
    program = gateway.arrived().program
    assert program.uploads == (
        Upload("files", sha256(FIRST), 0, "z.jar", len(FIRST), jar=True),
        Upload("files", sha256(SECOND), 0, "lib/a.jar", len(SECOND), jar=True),
    )
    assert (program.contents, program.files) == ((), ())
    assert JARS in list_needs(program)


@pytest.mark.parametrize(
    ("given", "message"),
    [
        ({"a.zip": inline(FIRST)}, 'ends in ".jar"'),
        ({"../a.jar": inline(FIRST)}, "relative file name"),
        ({"a.jar": {}}, "either `base64` or `sha256`"),
        ({"a.jar": {"sha256": "0" * 64}}, "was not uploaded"),
        ({"a.jar": inline(b"<html>")}, "not a jar"),
        ({"a.jar": inline(b"")}, "not a jar"),
        ({"a.jar": inline(FIRST[:-10])}, "truncated or corrupt"),
        ({"a.jar": inline(b"version https://git-lfs.github.com/spec/v1\n")}, "git lfs pull"),
        ({f"{number}.jar": inline(FIRST) for number in range(129)}, "128"),
    ],
)
def test_an_unusable_jar_is_refused(gateway: Gateway, given, message) -> None:
    problem = send(gateway, jars=given)
    assert problem["status"] == 422
    assert "$.jars" in problem["detail"]
    assert message in problem["detail"]


@pytest.mark.parametrize(("limit", "value"), [("JARS_BYTES_MAX", len(FIRST)), ("JARS_ENTRIES_MAX", 1)])
def test_the_limits_are_for_all_jars_together(gateway: Gateway, monkeypatch, limit, value) -> None:
    monkeypatch.setattr(jars, limit, value)
    assert send(gateway, jars={"a.jar": inline(FIRST), "b.jar": inline(SECOND)})["path"] == "$.jars"
    assert send(gateway, jars={"a.jar": inline(FIRST)}) is None


def test_a_frame_may_be_larger_by_its_jars() -> None:
    frame = Submit(
        Job("0" * 32, 0, Program((), contents=(bytes(FRAME_MAX),)), needs=(JARS,)), False, 0, 1.0, 1.0
    )
    assert decode_frame(encode_frame(frame)) == frame
