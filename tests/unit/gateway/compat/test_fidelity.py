"""The drop-in APIs start what their originals start, with the same options and limits."""

from __future__ import annotations

import attrs
import pytest

from cluster.config import CompatSettings, GatewaySettings
from cluster.gateway.compat.routes import INTERFACES
from cluster.wire.jobs import Compilation, JobResult, TestVerdict, UnitTest, Verdict
from tests.support.drop_in.drop_in_requests import exchange, fusion, jobe, judge0, piston
from tests.support.gateway.fake_gateway import Gateway, a_view, header


@pytest.fixture
def gateway():
    gateway = Gateway(GatewaySettings(compat=CompatSettings(interfaces=tuple(INTERFACES))))
    gateway.view = a_view(nodes=tuple(attrs.evolve(node, java="17.0.15") for node in gateway.view.nodes))
    return gateway


@pytest.mark.parametrize(
    ("passing", "status", "ignored"),
    [("p.SumTest", "Success", "Checks"), ("TestSum$Inner", "Success", "Checks"), ("Other", "Failed", None)],
)
def test_junit_mode_counts_the_classes_that_the_console_launcher_runs(gateway, passing, status, ignored):
    tests = (
        UnitTest(passing, "a()", "a", TestVerdict.PASSED),
        UnitTest("Checks", "b()", "b", TestVerdict.FAILED),
    )
    outcome = JobResult(Verdict.TESTS_FAILED, compilation=Compilation(), unit_tests=tests)
    code = "package p; class SumTest {}" if "." in passing else "class TestSum {}"
    _, response, body = exchange(gateway, fusion(language="junit", code=code), outcome)
    assert (body["status"], header(response, "X-Ignored")) == (status, ignored)


@pytest.mark.parametrize("request_", [judge0(), piston(), jobe(), fusion()])
def test_a_cached_result_is_marked(gateway, request_):
    response = exchange(gateway, request_, cached=True, age_s=7)[1]
    assert (header(response, "Cached-Response"), header(response, "Age")) == ("true", "7")


@pytest.mark.parametrize(
    ("request_", "wall_s"),
    [
        (judge0(cpu_time_limit=15), 30),
        (judge0(cpu_time_limit=15, wall_time_limit=4), 4),
        (piston(run_cpu_time=90_000), 120),
        (piston(run_cpu_time=90_000, run_timeout=4000), 4),
    ],
)
def test_the_default_wall_time_follows_the_cpu_time(gateway, request_, wall_s):
    assert exchange(gateway, request_)[0].limits.wall_s == wall_s


def test_aliases_of_options_are_applied(gateway):
    program, response, _ = exchange(gateway, judge0(compiler_options="-deprecation -ea:..."))
    assert (program.options.lint, program.options.assertions) == (("deprecation",), True)
    assert header(response, "X-Ignored") is None
