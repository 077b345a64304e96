"""Reads JSON requests as a gateway does."""

from __future__ import annotations

import json
from typing import Any

import pytest

from cluster.gateway.parsing.run_request import program_of, read_request
from cluster.gateway.problems import HttpProblem
from cluster.limits import HIGHEST, Limits
from cluster.wire.jobs import Program

CAPS = Limits()
SOURCE = "class A {}"


def read(body: bytes | dict[str, Any], kind: str | None = "application/json") -> Program:
    data = body if isinstance(body, bytes) else json.dumps(body).encode()
    return program_of(read_request(data, kind, None), CAPS, HIGHEST, 1000)


def refused(body: bytes | dict[str, Any], kind: str | None = "application/json") -> HttpProblem:
    with pytest.raises(HttpProblem) as caught:
        read(body, kind)
    return caught.value
