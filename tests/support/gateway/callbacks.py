"""A callback's URL, and the end of its job on a fake gateway."""

from __future__ import annotations

from typing import Any

import msgspec

from tests.support.gateway.fake_gateway import Gateway, returned

ALLOWED = ("grader.example.org", "*.school.example", "192.0.2.7", "10.1.0.0/16")


URL = "http://grader.example.org/done"


def finish(gateway: Gateway, **program: Any) -> None:
    """Send a job with a callback, and let it end."""
    body = msgspec.json.encode({"source": "class A {}", "callback": URL, **program})
    gateway.fetch("POST", "/v1/jobs", data=body, headers={"Content-Type": "application/json"})
    gateway.answer(returned(b"x"))
