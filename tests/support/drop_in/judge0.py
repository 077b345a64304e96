"""Requests to Judge0's interface on a fake gateway."""

from __future__ import annotations

import json
from typing import Any

import attrs

from cluster.config import CompatSettings, GatewaySettings
from cluster.config.tokens import Token, digest_of
from cluster.wire.jobs import (
    Compilation,
    JobResult,
    Program,
    Run,
)
from tests.support.gateway.fake_gateway import Gateway, a_view

SOURCE = "public class Main { public static void main(String[] a) {} }"
JSON = {"Content-Type": "application/json"}
TOKEN = "01234567-89ab-cdef-0123-456789abcdef"
HOST = "grader.example.org"


def body(**changes: Any) -> bytes:
    return json.dumps({"source_code": SOURCE, "language_id": 62} | changes).encode()


def post(gateway: Gateway, sent: bytes, query: str = "", headers: dict[str, str] | None = None) -> Any:
    return gateway.send("POST", f"/submissions{query}", data=sent, headers=headers or JSON)


def create(gateway: Gateway, **changes: Any) -> Program:
    response, answer = gateway.result(post(gateway, body(**changes)))
    assert (response.code, json.loads(answer)) == (201, {"token": TOKEN})
    return gateway.arrived().program


def told(gateway: Gateway, query: str = "") -> dict[str, Any]:
    response, answer = gateway.fetch("GET", f"/submissions/{TOKEN}{query}")
    assert response.code == 200
    decoded: dict[str, Any] = json.loads(answer)
    return decoded


def document_of(gateway: Gateway, run: Run, query: str = "", **changes: Any) -> dict[str, Any]:
    create(gateway, **changes)
    gateway.clock.advance(2.5)
    gateway.answer(JobResult(run.verdict, "", Compilation(), (run,), worker=1))
    return told(gateway, query)


def guarded() -> Gateway:
    compat = CompatSettings(interfaces=("jobe", "piston", "judge0"))
    gateway = Gateway(GatewaySettings(compat=compat))
    gateway.access.needed = True
    gateway.access.replace(
        [
            Token(name="course", sha256=digest_of("secret"), rate=1.0, burst=2),
            Token(name="other", sha256=digest_of("another")),
        ]
    )
    nodes = tuple(attrs.evolve(node, java="17.0.15") for node in gateway.view.nodes)
    gateway.view = a_view(nodes=nodes)
    return gateway


JOBE = "/jobe/index.php/restapi"
