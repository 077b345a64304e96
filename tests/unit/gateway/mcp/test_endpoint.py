"""`/mcp` of a gateway and `javacluster mcp` without the SDK: who may call, and what is said then."""

from __future__ import annotations

import json
import sys
from typing import Any

import pytest
from click.testing import CliRunner

from cluster.cli import main
from cluster.config import GatewaySettings
from tests.support.gateway.fake_gateway import Gateway

JSON = {"Content-Type": "application/json"}
LIST = b'{"jsonrpc": "2.0", "id": 1, "method": "tools/list"}'


@pytest.fixture
def gateway(monkeypatch: pytest.MonkeyPatch) -> Gateway:
    monkeypatch.setitem(sys.modules, "mcp", None)
    return Gateway(GatewaySettings(mcp=True))


def refusal(gateway: Gateway, **headers: str) -> tuple[int, str]:
    response, body = gateway.fetch("POST", "/mcp", data=LIST, headers=JSON | headers)
    answer: dict[str, Any] = json.loads(body)
    assert (answer["jsonrpc"], answer["id"]) == ("2.0", None)
    return response.code, answer["error"]["message"]


def test_without_the_sdk_it_says_what_to_install(gateway: Gateway) -> None:
    status, message = refusal(gateway)
    assert status == 501
    assert "pip install 'mcp" in message


def test_only_listed_web_pages_may_call(monkeypatch: pytest.MonkeyPatch) -> None:
    """Another one would use the gateway on its visitor's machine."""
    monkeypatch.setitem(sys.modules, "mcp", None)
    gateway = Gateway(GatewaySettings(mcp=True, cors_origins=("https://listed.example",)))
    status, message = refusal(gateway, Origin="http://blog.example")
    assert status == 403
    assert "gateway.cors_origins" in message
    assert refusal(gateway, Origin="https://listed.example")[0] == 501


def test_a_missing_token_is_reported_as_the_protocols_clients_read_it(gateway: Gateway) -> None:
    gateway.access.needed = True
    status, message = refusal(gateway)
    assert status == 401
    assert "Authorization: Bearer TOKEN" in message
    early = gateway.resource.site.check_early(b"/mcp", {}.get)
    assert (early.status, json.loads(early.body)["error"]["message"]) == (401, message)


def test_it_is_served_only_where_it_is_switched_on() -> None:
    other = Gateway(GatewaySettings())
    assert other.fetch("POST", "/mcp", data=LIST, headers=JSON)[0].code == 404
    assert not other.resource.site.takes_bodies(b"/mcp")


def test_the_command_without_the_sdk_says_what_to_install(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setitem(sys.modules, "mcp", None)
    ran = CliRunner().invoke(main, ["mcp"])
    assert (ran.exit_code, ran.stdout) == (69, "")
    assert "pip install 'mcp" in ran.stderr
