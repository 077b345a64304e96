"""The output of a run in the drop-in APIs: its order and its limit."""

from __future__ import annotations

import attrs
import pytest

from cluster.config import CompatSettings, GatewaySettings
from cluster.gateway.compat.routes import INTERFACES
from cluster.wire.jobs import Compilation, JobResult, Run, Verdict
from tests.support.drop_in.drop_in_requests import exchange, fusion, judge0, piston
from tests.support.gateway.fake_gateway import Gateway, a_view


@pytest.fixture
def gateway():
    gateway = Gateway(GatewaySettings(compat=CompatSettings(interfaces=tuple(INTERFACES))))
    gateway.view = a_view(nodes=tuple(attrs.evolve(node, java="17.0.15") for node in gateway.view.nodes))
    return gateway


def test_merged_output_keeps_its_order(gateway):
    body = exchange(gateway, judge0(redirect_stderr_to_stdout=True, expected_output="1\n2\n3"))[2]
    assert (body["stdout"], body["status"]["description"]) == ("1\n2\n3\n", "Accepted")
    assert exchange(gateway, piston())[2]["run"]["output"] == "1\n2\n3\n"


def test_too_much_output_has_a_message(gateway):
    run = Run(Verdict.OUTPUT_LIMIT, "stdout", "more than 9 bytes")
    body = exchange(gateway, fusion(), JobResult(run.verdict, compilation=Compilation(), runs=(run,)))[2]
    assert (body["status"], body["message"]) == ("Failed", "output limit exceeded: more than 9 bytes")
