"""Requests to Jobe's interface on a fake gateway."""

from __future__ import annotations

import base64
import json
from typing import Any

from cluster.gateway.compat.jobe.routes import BASE
from cluster.wire.jobs import (
    DataFile,
    Program,
)
from tests.support.gateway.fake_gateway import Gateway

SOURCE = "public class Test { public static void main(String[] a) {} }"
JSON = {"Content-Type": "application/json; charset=utf-8"}
FILE = "0cc175b9c0f1b6a831c399e269772661"


def spec(**changes: Any) -> bytes:
    return json.dumps({"run_spec": {"language_id": "java", "sourcecode": SOURCE} | changes}).encode()


def program(gateway: Gateway, **changes: Any) -> Program:
    gateway.send("POST", f"{BASE}/runs", data=spec(**changes), headers=JSON)
    return gateway.arrived().program


def refusal(gateway: Gateway, body: bytes) -> tuple[int, str]:
    before = len(gateway.events)
    response, answer = gateway.fetch("POST", f"{BASE}/runs", data=body, headers=JSON)
    assert len(gateway.events) == before
    return response.code, json.loads(answer)


def put(gateway: Gateway, file: str, data: bytes) -> int:
    body = json.dumps({"file_contents": base64.b64encode(data).decode()}).encode()
    code: int = gateway.fetch("PUT", f"{BASE}/files/{file}", data=body, headers=JSON)[0].code
    return code


OWN = DataFile("Test.java", SOURCE.encode())
