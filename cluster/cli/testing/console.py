"""Collects the results of one run of `javacluster test`, and prints them as they arrive."""

from __future__ import annotations

import re
import time
from collections.abc import Callable, Iterable, Iterator, Sequence

import click

from cluster.api.schemas import ProgramResult, UnitTestResult
from cluster.cli.hints import format_hints, read_compiler_text, read_message
from cluster.cli.spinner import show_spinner
from cluster.cli.testing.report import (
    SKIPPED,
    Sources,
    describe_failure,
    format_name,
    has_failed,
    summarize,
)
from cluster.source.name_patterns import outermost
from cluster.wire.jobs import Verdict

_COLOURS = {"ok": "green", "FAILED": "red", "skipped": "yellow"}
_OVERFLOW = re.compile(r"only \d+ tests fit into one result")
"""A worker's message for a result that lacks tests, any of which may have failed."""


class Console:
    """Results go to standard output; progress, warnings and the compiler's messages to standard error.

    Attributes:
        tests: the results so far.
        errors: the causes that kept tests from running, such as compile errors.
    """

    def __init__(self, *, compile_only: bool = False) -> None:
        self._compile_only = compile_only
        self.tests: list[UnitTestResult] = []
        self.errors: list[str] = []
        self._failures: list[str] = []
        self._printed: set[str] = set()
        self._previewed: set[str] = set()
        self._final_counts = (0, 0)
        self._began = time.monotonic()

    def collect(
        self,
        progress: str,
        results: Iterator[ProgramResult],
        sources: Sources,
        includes: Callable[[UnitTestResult], bool],
    ) -> bool:
        """Wait for results and print the included tests; return False if further tests can't run either."""
        while True:
            with show_spinner(progress):
                result = next(results, None)
            if result is None:
                return True
            if not self._add(result, sources, includes):
                return False

    def _add(
        self, result: ProgramResult, sources: Sources, includes: Callable[[UnitTestResult], bool]
    ) -> bool:
        """Print the included tests of one result; return False if further tests can't run either."""
        tests, failures = self._final_counts
        del self.tests[tests:], self._failures[failures:]
        if not self._add_compilation(result, sources):
            return False
        if overflow := _OVERFLOW.search(result.message):
            self.errors.append(f"{overflow[0]}: select fewer with --tests, or raise --groups")
        self._add_tests(filter(includes, result.unit_tests or ()), sources)
        self._final_counts = (len(self.tests), len(self._failures))
        self._previewed.clear()
        return True

    def preview(self, tests: Iterable[UnitTestResult], sources: Sources) -> None:
        """Print live results, which the job's result replaces: an extension may fail after the last class."""
        self._previewed.update(self._add_tests(tests, sources))

    def _add_compilation(self, result: ProgramResult, sources: Sources) -> bool:
        """Print what the compiler said, once; return whether the tests could run."""
        text = sources.localize(read_compiler_text(result)).rstrip("\n")
        self.note(text)
        if result.left_out:
            self.note(
                f"warning: ignored, because the tests or a library have them: {', '.join(result.left_out)}"
            )
        for hint in format_hints(result):
            self.note(sources.localize(hint))
        if result.compilation and any(each.severity == "error" for each in result.compilation.diagnostics):
            self.errors.append(f"the sources do not compile\n{text}")
        elif result.verdict is Verdict.COMPILE_ERROR:
            self.errors.append(f"the sources can't be started\n{read_message(result)}")
            self.note("" if text or result.hints else f"error: {read_message(result)}")
        elif not result.unit_tests and result.verdict not in {Verdict.OK, Verdict.TESTS_FAILED}:
            self.errors.append(f"{result.verdict}: {read_message(result)}")
        else:
            return True
        return False

    def _add_tests(self, tests: Iterable[UnitTestResult], sources: Sources) -> list[str]:
        """Print the summary of each class, unless a preview has done so, and return these summaries."""
        classes: dict[str, list[UnitTestResult]] = {}
        for test in tests:
            classes.setdefault(outermost(test.test_class), []).append(test)
            self.tests.append(test)
            if has_failed(test):
                title = f"{click.style(test.verdict.value.replace('_', ' '), fg='red')}: {format_name(test)}"
                self._failures.append(f"{title}\n{describe_failure(test, sources)}".rstrip())
        summaries = {f"{name}: {summarize(results)}": results for name, results in classes.items()}
        for summary, results in summaries.items():
            word = _judge(results)
            seconds = sum(test.wall_s for test in results)
            if summary not in self._previewed:
                click.echo(f"{click.style(f'{word:8}', fg=_COLOURS[word])}{summary} ({seconds:.2f} s)")
        return list(summaries)

    def finish(self) -> bool:
        """Print the failures and the summary; return whether tests passed and nothing failed."""
        for failure in self._failures:
            click.echo(f"\n{failure}")
        causes = dict.fromkeys(error.partition("\n")[0] for error in self.errors)
        parts = [summarize(self.tests)] if self.tests else []
        if causes:
            parts.append(f"{'others did not run' if self.tests else 'no test ran'}: {'; '.join(causes)}")
        word = "FAILED" if causes else _judge(self.tests)
        if self._compile_only and not causes:
            word = "ok"
            parts = ["the sources compile"]
        seconds = time.monotonic() - self._began
        click.echo(
            f"\n{click.style(word, fg=_COLOURS[word], bold=True)}: {'; '.join(parts)} ({seconds:.1f} s)"
        )
        return word == "ok"

    def note(self, text: str) -> None:
        """Print a text on standard error, unless this run has done so."""
        if text and text not in self._printed:
            self._printed.add(text)
            click.echo(text, err=True)


def _judge(tests: Sequence[UnitTestResult]) -> str:
    if any(map(has_failed, tests)):
        return "FAILED"
    return "skipped" if all(test.verdict in SKIPPED for test in tests) else "ok"
