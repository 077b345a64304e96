"""The field `trace`: the gateway and its OpenAPI description accept the same requests."""

from __future__ import annotations

import pytest

from cluster.gateway.problems import HttpProblem
from cluster.wire.traces import TracedLine, Tracing
from tests.support.gateway.described_requests import DESCRIBED, SOURCE, parse

TESTS = {"files": {"ATest.java": "x"}}
ONE_TEST = {"test": "ATest.adds"}


@pytest.mark.parametrize(
    ("fields", "tracing"),
    [
        ({"trace": False, "tests": [{}]}, None),
        ({"trace": True, "stdin": "1", "java": {"assertions": False}}, Tracing()),
        (
            {"trace": {"steps": 5.0, "keep": "last", "lines": [{"line": 7, "file": "A.java"}]}},
            Tracing(5, keeps_last=True, lines=(TracedLine(7, "A.java"),)),
        ),
        ({"trace": {"typed_input": True}}, Tracing(typed_input=True)),
        ({"trace": ONE_TEST, "unit_tests": TESTS}, Tracing(test="ATest.adds")),
    ],
)
def test_trace_becomes_an_option_of_the_program(fields, tracing):
    assert parse(fields).options.trace == tracing
    assert DESCRIBED.is_valid(SOURCE | fields)


@pytest.mark.parametrize(
    ("fields", "path"),
    [
        ({"trace": True, "tests": [{"expected": "1"}]}, "$.tests"),
        ({"trace": True, "checker": SOURCE}, "$.checker"),
        ({"trace": True, "interactor": SOURCE}, "$.interactor"),
        ({"trace": ONE_TEST, "unit_tests": TESTS | {"protected": True}}, "$.unit_tests.protected"),
        ({"trace": ONE_TEST, "unit_tests": TESTS | {"protected": []}}, "$.unit_tests.protected"),
        ({"trace": ONE_TEST, "unit_tests": TESTS | {"variants": {"files": [{}]}}}, "$.unit_tests.variants"),
        ({"trace": True, "unit_tests": TESTS}, "$.trace.test"),
        ({"trace": ONE_TEST}, "$.trace.test"),
        ({"trace": {"steps": 10_001}}, "$.trace.steps"),
        ({"trace": {"lines": [{"line": 0}]}}, "$.trace.lines[0].line"),
    ],
)
def test_graded_protected_and_contradictory_traces_are_refused(fields, path):
    with pytest.raises(HttpProblem) as caught:
        parse(fields)
    assert caught.value.status == 422
    assert caught.value.path == path
    assert not DESCRIBED.is_valid(SOURCE | fields)


@pytest.mark.parametrize(
    ("fields", "seed"), [({}, None), ({"seed": 0}, 0), ({"seed": 2.0**53 - 1}, 2**53 - 1)]
)
def test_a_seed_becomes_an_option(fields, seed):
    assert parse(fields).options.seed == seed
    assert DESCRIBED.is_valid(SOURCE | fields)


@pytest.mark.parametrize("seed", [-1, 0.5, 2**53, "7", True])
def test_a_seed_that_is_no_exact_integer_is_refused(seed):
    with pytest.raises(HttpProblem, match="seed"):
        parse({"seed": seed})
    assert not DESCRIBED.is_valid(SOURCE | {"seed": seed})
