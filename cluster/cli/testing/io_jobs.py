"""Runs a job of input/output tests, and reports its runs in the form of unit tests."""

from __future__ import annotations

from collections.abc import Mapping
from itertools import takewhile

from msgspec import UNSET
from msgspec.structs import replace

from cluster.api.schemas import ProgramResult, RunRequest, RunResult, UnitTestResult
from cluster.cli.testing.suite import Suite
from cluster.client.errors import Unfinished
from cluster.io_tests.outputs import Run, decode_output, read_output
from cluster.io_tests.scanners import explain_scanner
from cluster.wire.jobs import CLUSTER_VERDICTS, TestVerdict, Verdict

GROUP = "io"
"""Takes the place of the class in the name of such a test."""

_VERDICTS: Mapping[str, TestVerdict] = {
    Verdict.OK: TestVerdict.PASSED,
    Verdict.WRONG_ANSWER: TestVerdict.FAILED,
    Verdict.TIME_LIMIT: TestVerdict.TIME_LIMIT,
    Verdict.MEMORY_LIMIT: TestVerdict.MEMORY_LIMIT,
    Verdict.OUTPUT_LIMIT: TestVerdict.OUTPUT_LIMIT,
    Verdict.RUNTIME_ERROR: TestVerdict.ERROR,
    Verdict.SIGNALLED: TestVerdict.ERROR,
    Verdict.CHECKER_ERROR: TestVerdict.ERROR,
    Verdict.TESTS_FAILED: TestVerdict.ERROR,
    Verdict.COMPILE_ERROR: TestVerdict.ERROR,
    Verdict.INTERNAL_ERROR: TestVerdict.ERROR,
    Verdict.WORKER_LOST: TestVerdict.ERROR,
    Verdict.CANCELLED: TestVerdict.ERROR,
    Verdict.EXPIRED: TestVerdict.ERROR,
    TestVerdict.NOT_RUN: TestVerdict.NOT_RUN,
}
"""A test's verdict by that of its run. Only a later release's gateway sends another, which is an error."""


def run_job(suite: Suite, request: RunRequest, uploads: Mapping[str, bytes]) -> ProgramResult:
    """Return the result of a request's tests. The tests that a deadline cuts off get another job.

    Raises:
        Unfinished: a job has finished none of its tests.
    """
    tests = request.tests or ()
    runs: dict[int, RunResult] = {}
    wanted = list(range(len(tests)))
    result = ProgramResult(job="", verdict=Verdict.OK)
    while wanted:
        try:
            result = suite.send(replace(request, tests=tuple(tests[number] for number in wanted)), uploads)
        except Unfinished as error:
            reported = zip(wanted, error.result.runs, strict=False)
            finished = {number: run for number, run in reported if run.verdict not in CLUSTER_VERDICTS}
            if not finished:
                raise
            runs |= finished
            failed = [number for number, run in runs.items() if run.verdict is not Verdict.OK]
            end = min(failed) if failed and request.stop else len(tests)
            wanted = [number for number in range(end) if number not in runs]
        else:
            runs.update(zip(wanted, result.runs, strict=False))
            break
    # As in a gateway's result, the runs are those of the first tests.
    numbers = takewhile(runs.__contains__, range(len(tests)))
    return replace(result, runs=tuple(runs[number] for number in numbers))


def describe_run(name: str, expected: bytes | None, run: Run, sources: Mapping[str, str]) -> UnitTestResult:
    """Return a run as the result of a unit test.

    Args:
        expected: the text that a wrong output is shown beside. None if no such text decides the verdict.
    """
    verdict = _VERDICTS.get(run.verdict, TestVerdict.ERROR)
    has_passed = verdict is TestVerdict.PASSED
    differs = verdict is TestVerdict.FAILED and expected is not None
    remarks = run.stderr.partition("Exception in thread ")[0]
    return UnitTestResult(
        test_class=GROUP,
        name=name,
        display_name=name,
        tags=(),
        verdict=verdict,
        message="" if has_passed else explain_scanner(run.message, run.stderr, sources),
        expected=decode_output(expected or b"") if differs else None,
        actual=decode_output(read_output(run)) if differs else None,
        trace=run.stderr.removeprefix(remarks),
        stdout="" if differs or has_passed else run.stdout + remarks,
        wall_s=run.wall_s,
        points=0.0,
        points_max=0.0,
        stderr=(remarks or UNSET) if differs else UNSET,
        stack=run.stack or UNSET,
    )
