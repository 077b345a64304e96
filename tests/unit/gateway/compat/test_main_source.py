"""The class that the drop-in APIs start, and the name of its source."""

from __future__ import annotations

import attrs
import pytest

from cluster.config import CompatSettings, GatewaySettings
from cluster.gateway.compat.routes import INTERFACES
from tests.support.drop_in.drop_in_requests import exchange, fusion, jobe, judge0, piston
from tests.support.gateway.fake_gateway import Gateway, a_view, header


@pytest.fixture
def gateway():
    gateway = Gateway(GatewaySettings(compat=CompatSettings(interfaces=tuple(INTERFACES))))
    gateway.view = a_view(nodes=tuple(attrs.evolve(node, java="17.0.15") for node in gateway.view.nodes))
    return gateway


@pytest.mark.parametrize(
    ("request_", "expected"),
    [
        (judge0(), "Main"),
        (fusion(), "Main"),
        (piston(), "p.First"),
        (jobe(), "Answer"),
        (jobe(sourcefilename="Tester.java"), "Tester"),
        (jobe(sourcefilename="prog.java"), "prog"),
    ],
)
def test_a_class_with_a_run_method_is_expected(gateway, request_, expected):
    program, response, _ = exchange(gateway, request_)
    assert (program.options.expected_class, program.main_class) == (expected, "")
    assert (header(response, "X-Ignored"), header(response, "Cached-Response")) == (None, "false")


@pytest.mark.parametrize(
    ("code", "name"),
    [("public class Answer {} class Main {}", "Main.java"), ("public class Answer {} // class Main {}", "")],
)
def test_a_source_that_declares_main_is_compiled_as_main_java(gateway, code, name):
    for request in (judge0(source_code=code), fusion(code=code)):
        assert exchange(gateway, request)[0].sources[0].name == name
