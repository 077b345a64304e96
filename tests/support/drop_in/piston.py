"""Requests to Piston's interface on a fake gateway."""

from __future__ import annotations

import json
from typing import Any

from cluster.gateway.compat.piston.routes import BASE
from tests.support.gateway.fake_gateway import Gateway

SOURCE = "class A { public static void main(String[] a) {} }"
JSON = {"Content-Type": "application/json"}


def body(**changes: Any) -> bytes:
    asked = {"language": "java", "version": "*", "files": [{"name": "A.java", "content": SOURCE}]} | changes
    return json.dumps(asked).encode()


def refusal(gateway: Gateway, sent: bytes, headers: dict[str, str] | None = None) -> tuple[int, str]:
    response, answer = gateway.fetch("POST", f"{BASE}/execute", data=sent, headers=headers or JSON)
    assert gateway.events == []
    told = json.loads(answer)
    assert list(told) == ["message"]
    return response.code, told["message"]
