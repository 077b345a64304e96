"""Piston's endpoints: runtimes, packages, paths and content types."""

from __future__ import annotations

import json
from typing import Any

import pytest

from cluster.gateway.compat.piston.routes import BASE
from cluster.gateway.compat.versions import newest_matching
from cluster.wire.jobs import (
    Source,
)
from tests.support.drop_in.piston import JSON, SOURCE, body, refusal
from tests.support.gateway.fake_gateway import Gateway


def test_it_is_off_unless_it_is_switched_on() -> None:
    assert Gateway().fetch("GET", f"{BASE}/runtimes")[0].code == 404


def test_runtimes_and_packages_are_the_jdks_of_the_living_nodes(gateway: Gateway) -> None:
    response, answer = gateway.fetch("GET", f"{BASE}/runtimes")
    assert response.code == 200
    assert json.loads(answer) == [
        {"language": "java", "version": "17.0.15", "aliases": []},
        {"language": "java", "version": "21.0.1", "aliases": []},
    ]
    packages = json.loads(gateway.fetch("GET", f"{BASE}/packages")[1])
    assert packages[0] == {"language": "java", "language_version": "17.0.15", "installed": True}


def test_without_a_living_jdk_no_runtime_is_known() -> None:
    assert newest_matching([], "*") is None


@pytest.mark.parametrize(
    ("sent", "code", "told"),
    [
        ({"language": "java", "version": "17.0.9"}, 200, {"language": "java", "version": "17.0.15"}),
        ({"language": "python", "version": "*"}, 404, {"message": "Requested package does not exist"}),
        ([], 400, {"message": "language is required as a string"}),
    ],
)
def test_a_jdk_that_is_there_is_installed(gateway: Gateway, sent: Any, code: int, told: Any) -> None:
    """Scripts that set up a bot ask for the package first."""
    response, answer = gateway.fetch("POST", f"{BASE}/packages", data=json.dumps(sent).encode(), headers=JSON)
    assert (response.code, json.loads(answer)) == (code, told)


def test_the_public_servers_paths_will_do(gateway: Gateway) -> None:
    assert gateway.fetch("GET", "/api/v2/piston/runtimes")[0].code == 200
    gateway.send("POST", "/api/v2/piston/execute", data=body(), headers=JSON)
    assert gateway.arrived().program.sources == (Source("", SOURCE),)


def test_only_json_is_taken(gateway: Gateway) -> None:
    code, message = refusal(gateway, body(), {"Content-Type": "text/plain"})
    assert (code, message) == (415, "requests must be of type application/json")
