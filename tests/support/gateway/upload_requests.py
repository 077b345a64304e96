"""Requests that upload a file to a fake gateway, and that run a program with it."""

from __future__ import annotations

import hashlib
import json
from typing import Any

from tests.support.gateway.fake_gateway import Gateway

DATA = b"1 2 3\n"
PROGRAM: dict[str, Any] = {"source": "class A {}"}


def put(gateway: Gateway, data: bytes = DATA, name: str = "", **headers: str) -> int:
    path = f"/v1/files/{name or hashlib.sha256(data).hexdigest()}"
    return int(gateway.fetch("PUT", path, data=data, headers=headers)[0].code)


def send(gateway: Gateway, path: str = "/v1/run", **asked: Any) -> Any:
    """Send a program; return the problem, if it is refused."""
    body = json.dumps(PROGRAM | asked).encode()
    before = len(gateway.events)
    answer = gateway.send("POST", path, data=body, headers={"Content-Type": "application/json"})
    if len(gateway.events) > before:
        return None
    return json.loads(gateway.result(answer)[1])
