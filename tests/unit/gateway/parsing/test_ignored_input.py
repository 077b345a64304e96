"""Input that has no effect is reported in a header."""

from __future__ import annotations

import attrs
import pytest

from cluster.config import CompatSettings, GatewaySettings
from cluster.gateway.compat.routes import INTERFACES
from cluster.gateway.parsing.ignored_input import ignored_headers
from tests.support.drop_in.drop_in_requests import SOURCE, exchange, fusion, jobe, judge0, piston
from tests.support.gateway.fake_gateway import Gateway, a_view, header


@pytest.fixture
def gateway():
    gateway = Gateway(GatewaySettings(compat=CompatSettings(interfaces=tuple(INTERFACES))))
    gateway.view = a_view(nodes=tuple(attrs.evolve(node, java="17.0.15") for node in gateway.view.nodes))
    return gateway


@pytest.mark.parametrize(
    ("request_", "ignored"),
    [
        (
            judge0(compiler_options="-g -Djdk.x=secret", expected_ouput="1", x=None),
            "-g, -Djdk.x, expected_ouput",
        ),
        (judge0(base64_encoded=True), "base64_encoded"),
        (jobe(parameters={"interpreterargs": ["-Xrs -server"], "numprocs": 9}), "-server, numprocs"),
        (jobe(parameters={"runargs": ["< in.txt"], "cputime": "3s"}), "shell syntax in runargs, cputime"),
        (piston(input="1", compile_memory_limit=-1), "input"),
        (fusion(timeout=3, fetch_files=["a", "/etc/passwd"]), "timeout, fetch_files"),
        (("/run_code?wiat=3", fusion(timeout=3)[1]), "?wiat, timeout"),
        (("/v1/run?stdin=1", {"source": SOURCE}), "?stdin"),
    ],
)
def test_ignored_input_is_reported_in_a_header_only(gateway, request_, ignored):
    _, response, body = exchange(gateway, request_)
    assert header(response, "X-Ignored") == ignored
    assert not body.get("cmpinfo")
    assert not body.get("message")


def test_judge0_reports_again_when_a_submission_is_fetched(gateway):
    token = exchange(gateway, judge0(compiler_options="-g"), cached=True)[2]["token"]
    for path in (f"/submissions/{token}", f"/submissions/batch?tokens={token}"):
        response, _ = gateway.fetch("GET", path)
        assert (header(response, "X-Ignored"), header(response, "Cached-Response")) == ("-g", "true")


def test_the_header_is_short_and_printable():
    (value,) = ignored_headers(f"{number},\r\n\ud800" + "é" * 999 for number in range(99)).values()
    assert value.isascii()
    assert value.isprintable()
    assert len(value) < 1400
    assert value.endswith(", ...")
