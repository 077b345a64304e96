"""Requests to `/v1` on a fake gateway."""

from __future__ import annotations

import json
from typing import Any

from twisted.internet.defer import Deferred

from tests.support.gateway.fake_gateway import Gateway

SENT = {"Content-Type": "application/json"}
PROGRAM = b'{"source":"class A {}"}'


def post(gateway: Gateway, path: str, body: bytes = PROGRAM, **headers: str) -> Deferred[Any]:
    named = {name.replace("_", "-"): value for name, value in headers.items()}
    return gateway.send("POST", path, data=body, headers=SENT | named)


def document(gateway: Gateway, method: str, path: str) -> Any:
    response, body = gateway.fetch(method, path)
    assert response.code == 200
    return json.loads(body)
