"""The input/output tests of a project without settings: a program gets `1.in`, and must print `1.out`."""

from __future__ import annotations

from collections.abc import Callable, Container, Iterator, Mapping, Sequence
from itertools import zip_longest
from typing import Protocol

import attrs
from msgspec.structs import replace

from cluster.api.output_comparison import difference
from cluster.api.requests import encode_files
from cluster.api.schemas import TESTS_MAX, ProgramResult, RunRequest, RunResult, Runtimes, UnitTestResult
from cluster.cli.testing.io_jobs import describe_run, run_job
from cluster.cli.testing.suite import Suite
from cluster.io_tests.case_files import Pair, check_unique
from cluster.io_tests.outputs import REVIEWED_BYTES_MAX, convert_text, is_legacy, read_output
from cluster.io_tests.requests import encode_test
from cluster.wire.jobs import Comparison, TestVerdict, Verdict


class Cases(Protocol):
    """The input/output tests of a module."""

    @property
    def names(self) -> list[str]: ...

    def run(self, suite: Suite, runtimes: Runtimes, selected: Container[str], /) -> Iterator[ProgramResult]:
        """Run the tests of these names. Yield a result for each job, with its runs as `unit_tests`."""


@attrs.frozen
class _Case:
    name: str
    stdin: bytes
    expected: bytes
    is_converted: bool = False


class PlainCases:
    """Tests that a worker judges by its default comparison.

    Args:
        read: returns the content of a file.
        options: the fields that each request has besides its files and tests.
    """

    def __init__(self, pairs: Sequence[Pair], read: Callable[[str], bytes], options: RunRequest) -> None:
        self._cases = _convert_legacy_text([_Case(p.name, read(p.input), read(p.output)) for p in pairs])
        self._options = options
        self.names = [pair.name for pair in pairs]
        check_unique(self.names)

    def run(self, suite: Suite, _runtimes: Runtimes, selected: Container[str], /) -> Iterator[ProgramResult]:
        """See `Cases`."""
        cases = [case for case in self._cases if case.name in selected]
        sources = suite.files.sources
        program = replace(self._options, files={**sources, **encode_files(suite.files.data)})
        for start in range(0, len(cases), TESTS_MAX):
            batch = cases[start : start + TESTS_MAX]
            uploads: dict[str, bytes] = {}
            tests = tuple(encode_test(case.name, (), case.stdin, case.expected, uploads) for case in batch)
            result = run_job(suite, replace(program, tests=tests), uploads)
            described = (
                _describe(case, run, result, sources) for case, run in zip_longest(batch, result.runs)
            )
            yield replace(result, unit_tests=tuple(described))


def _convert_legacy_text(cases: list[_Case]) -> list[_Case]:
    """Convert the expected outputs that are legacy text, unless one is too long to accept both forms."""
    legacy = {case for case in cases if is_legacy(case.expected)}
    if any(len(case.expected) > REVIEWED_BYTES_MAX for case in legacy):
        return cases
    return [
        attrs.evolve(case, expected=convert_text(case.expected), is_converted=True)
        if case in legacy
        else case
        for case in cases
    ]


def _describe(
    case: _Case, run: RunResult | None, result: ProgramResult, sources: Mapping[str, str]
) -> UnitTestResult:
    if run is None:
        # If the program never started, as after a compile error, its tests have the job's verdict.
        test = describe_run(case.name, None, RunResult(verdict=result.verdict), sources)
        has_started = result.runs or result.verdict is Verdict.OK
        return replace(test, verdict=TestVerdict.NOT_RUN) if has_started else test
    if case.is_converted and run.verdict is Verdict.WRONG_ANSWER and not run.stdout_truncated:
        message = difference(case.expected, convert_text(read_output(run)), Comparison.LINES)
        run = replace(run, verdict=run.verdict if message else Verdict.OK, message=message)
    return describe_run(case.name, case.expected, run, sources)
