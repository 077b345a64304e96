"""Requests to SandboxFusion's interface on a fake gateway."""

from __future__ import annotations

import base64
import json
from typing import Any

from twisted.internet.defer import Deferred

from cluster.wire.jobs import (
    Compilation,
    JobResult,
    Program,
    Refusal,
    Run,
    Verdict,
)
from tests.support.gateway.fake_gateway import Gateway

CODE = "public class Main { public static void main(String[] a) { } }"
GOOD = JobResult(
    Verdict.OK, compilation=Compilation(), runs=(Run(Verdict.OK, stdout=b"1\n", exit_code=0),), worker=2
)


def send(gateway: Gateway, headers: dict[str, str] | None = None, **fields: Any) -> Deferred[Any]:
    asked = {"code": CODE, "language": "java"} | fields
    return gateway.send("POST", "/run_code", data=json.dumps(asked).encode(), headers=headers or {})


def program(gateway: Gateway, **fields: Any) -> Program:
    send(gateway, **fields)
    return gateway.arrived().program


def told(gateway: Gateway, sent: Deferred[Any]) -> tuple[int, Any]:
    response, body = gateway.result(sent)
    return response.code, json.loads(body)


def answer(gateway: Gateway, outcome: JobResult | Refusal, **fields: Any) -> tuple[int, Any]:
    sent = send(gateway, **fields)
    gateway.answer(outcome)
    return told(gateway, sent)


def in_base64(**files: str) -> dict[str, str]:
    return {name.replace("_", "."): base64.b64encode(text.encode()).decode() for name, text in files.items()}
