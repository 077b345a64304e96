"""Parses the `trace` field of a JSON request."""

from __future__ import annotations

import msgspec
from msgspec import UNSET

from cluster.api.schemas import RunRequest, TraceAsked, UnitTestsAsked
from cluster.gateway.parsing.tests_request import JUDGING_FIELDS
from cluster.gateway.problems import invalid
from cluster.wire.jobs import Program
from cluster.wire.traces import TracedLine, Tracing


def add_tracing(program: Program, request: RunRequest) -> Program:
    """Return the program with the request's `trace` among its options.

    Raises:
        HttpProblem: 422, the run would be graded, or the trace would reveal protected tests.
    """
    if request.trace is False:
        return program
    requested = request.trace if isinstance(request.trace, TraceAsked) else TraceAsked()
    _refuse_grading(request)
    if program.unit_tests is not None and program.unit_tests.protected:
        raise invalid("$.unit_tests.protected", "a trace would reveal the tests: leave out one of the two")
    if program.unit_tests is not None and not requested.test:
        raise invalid("$.trace.test", "a trace has one unit test: name it, as in `BankTest.refusesOverdraft`")
    if program.unit_tests is None and requested.test:
        raise invalid("$.trace.test", "the request runs no unit tests: add `unit_tests`, or leave it out")
    lines = tuple(TracedLine(int(each.line), each.file) for each in requested.lines)
    tracing = Tracing(
        int(requested.steps), requested.keep == "last", lines, requested.test, requested.typed_input
    )
    return msgspec.structs.replace(program, options=msgspec.structs.replace(program.options, trace=tracing))


def _refuse_grading(request: RunRequest) -> None:
    for name in JUDGING_FIELDS:
        if getattr(request, name) is not UNSET:
            raise invalid(f"$.{name}", "a traced run is never graded: leave it out; input goes in `stdin`")
    tests = request.unit_tests
    if isinstance(tests, UnitTestsAsked) and tests.variants is not UNSET:
        raise invalid("$.unit_tests.variants", "a trace has one run: leave out one of the two")
