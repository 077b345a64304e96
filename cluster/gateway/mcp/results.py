"""Formats the results of MCP tools: the verdict, a summary, and shortened output."""

from __future__ import annotations

from collections.abc import Mapping

import msgspec

from cluster.api.entry_point import name_entry_point
from cluster.api.protection import list_refusals
from cluster.api.schemas import ProgramResult, RunResult, Runtimes, UnitTestResult
from cluster.gateway.mcp import advice
from cluster.gateway.mcp.answers import Answer, Environment, JUnitAnswer, TestAnswer
from cluster.gateway.mcp.long_texts import COMPILER_MAX, MESSAGE_MAX, collapse_jdk_frames, truncate_middle
from cluster.gateway.mcp.returned_files import format_files, format_windows
from cluster.gateway.mcp.stack_traces import find_location, list_causes
from cluster.limits import MIB
from cluster.wire.endless_loops import has_explanation
from cluster.wire.hints import OTHER_MAIN
from cluster.wire.jobs import IGNORED_TEST_CODE, TestVerdict, Verdict

STDOUT_MAX = 6000
STDERR_MAX = 4000
"""Maximum characters of each text in a result."""

_OWN_CODE = "If you trust the program, call again with `protected: false`."

TESTS_MAX = 20
"""Unit tests that are listed individually; those that passed come after the others."""

CAUSE_MAX = 300
"""Characters of each cause of a test's exception."""


def format_run_result(result: ProgramResult, sources: Mapping[str, str]) -> Answer:
    """Return the result of `run_java`; `sources` are the sender's texts by file name."""
    run = result.runs[0] if result.runs else RunResult(verdict=result.verdict, message=result.message)
    compiler = _compiler_text(result) if advice.list_errors(result) else ""
    started = name_entry_point(result)
    if result.unit_tests:  # files without a `main` method, but with tests
        summary = msgspec.structs.replace(format_junit_result(result, sources), compiler="").text()
    elif result.verdict is Verdict.COMPILE_ERROR:
        summary = advice.summarize_compile_error(result)
    elif result.verdict is Verdict.OK:
        summary = advice.summarize_success(run, sources, started)
    else:
        summary = advice.summarize_failure(run, sources)
    others = [advice.format_hint(hint) for hint in result.hints or () if hint.code == OTHER_MAIN]
    return Answer(
        verdict=result.verdict.value,
        summary=" ".join((advice.add_window_hints(summary, result), *others)),
        returned=truncate_middle(run.value or "", STDOUT_MAX),
        stdout=truncate_middle(run.stdout, STDOUT_MAX),
        stderr=truncate_middle(collapse_jdk_frames(run.stderr), STDERR_MAX),
        compiler=compiler,
        started=started,
        exit_code=run.exit_code,
        exited_early=bool(run.exited_early),
        stack=run.stack or "",
        java=result.java or "",
        seconds=round(run.wall_s, 3),
        cached=result.cached,
        files=format_files(result),
        windows=format_windows(result),
    )


def format_compile_result(result: ProgramResult) -> Answer:
    """Return the result of `run_java` with `compile_only`; it has the compiler's warnings too."""
    compiler = _compiler_text(result)
    if result.verdict is Verdict.OK:
        summary = f"The sources compile with Java {result.java}. Nothing was run."
    elif result.verdict is Verdict.COMPILE_ERROR:
        summary = advice.summarize_compile_error(result)
    else:
        summary = advice.join_sentences(f"The compilation did not finish: {result.message or result.verdict}")
    return Answer(verdict=result.verdict.value, summary=summary, compiler=compiler, java=result.java or "")


def _compiler_text(result: ProgramResult) -> str:
    """Return the compiler's messages from the first on: later ones are often consequences of it."""
    text = result.compilation.text if result.compilation else ""
    if len(text) <= COMPILER_MAX:
        return text
    kept = text[:COMPILER_MAX].rpartition("\n")[0]
    return f"{kept}\n[... {text[len(kept) :].count(': error: ')} more errors: correct these first]"


def format_junit_result(
    result: ProgramResult, sources: Mapping[str, str], *, shows_passed_output: bool = False
) -> JUnitAnswer:
    """Return the result of `run_junit`; `sources` are the sender's texts by file name."""
    tests = result.unit_tests or ()
    compiler = _compiler_text(result)
    if refusals := list_refusals(result):
        summary = "\n".join(("The tests are protected, and did not run:", *refusals[:TESTS_MAX], _OWN_CODE))
        tests = ()
    elif tests:
        passed = sum(test.verdict is TestVerdict.PASSED for test in tests)
        summary = f"{passed} of {len(tests)} tests passed."
        if len(tests) > TESTS_MAX:
            summary += f" {TESTS_MAX} of them are listed."
        if advice.list_errors(result) or any(test.verdict is TestVerdict.COMPILE_ERROR for test in tests):
            left_out = "What does not compile was left out, with the tests that need it."
            summary = advice.join_sentences(summary, left_out, advice.advise_on_errors(result))
        timeouts = [test for test in tests if test.verdict is TestVerdict.TIME_LIMIT]
        if not all(has_explanation(test.message) for test in timeouts):
            summary += " For a test that ran too long, look for a loop that does not end, or pass `time_s`."
        summary = "\n".join((advice.add_window_hints(summary, result), *_list_test_warnings(result)))
    elif result.verdict is Verdict.COMPILE_ERROR:
        summary = advice.summarize_compile_error(result)
    else:
        summary = advice.join_sentences(f"No test was run: {result.message or result.verdict.value}")
    listed = sorted(tests, key=lambda test: test.verdict is TestVerdict.PASSED)[:TESTS_MAX]
    return JUnitAnswer(
        verdict=result.verdict.value,
        summary=summary,
        tests=tuple(_test(test, sources, shows_passed_output=shows_passed_output) for test in listed),
        compiler=compiler if advice.list_errors(result) else "",
        java=result.java or "",
    )


def _list_test_warnings(result: ProgramResult) -> list[str]:
    """Return the tests that JUnit ignored, and the reasons without their remedy: here they are no error."""
    diagnostics = result.compilation.diagnostics if result.compilation else ()
    ignored = [each for each in diagnostics if each.code == IGNORED_TEST_CODE][:TESTS_MAX]
    lines = [f"{each.file}:{each.line}: {each.message}" for each in ignored]
    if uses := [f"{each.api} ({each.file}:{each.line})" for each in result.unverified or ()]:
        named = truncate_middle(", ".join(uses), MESSAGE_MAX)
        lines.append(f"If you do not trust the program: it could have influenced its tests through {named}.")
    return lines


def _test(test: UnitTestResult, sources: Mapping[str, str], *, shows_passed_output: bool) -> TestAnswer:
    name = f"{test.test_class}.{test.name.removesuffix('()')}".rstrip(".")
    stdout = truncate_middle(test.stdout, MESSAGE_MAX)
    if test.verdict is TestVerdict.PASSED:
        return TestAnswer(test=name, verdict=test.verdict.value, stdout=stdout if shows_passed_output else "")
    return TestAnswer(
        test=name,
        verdict=test.verdict.value,
        message=truncate_middle(test.message, MESSAGE_MAX),
        causes=tuple(cause[:CAUSE_MAX] for cause in list_causes(test.trace) if cause not in test.message),
        at=find_location(test.stack or test.trace, sources),
        stack=truncate_middle(test.stack or "", MESSAGE_MAX),
        stdout=stdout,
        stderr=truncate_middle(collapse_jdk_frames(test.stderr or ""), MESSAGE_MAX),
    )


def format_environment(runtimes: Runtimes) -> Environment:
    """Return the result of `java_environment`."""
    maximum = runtimes.limits_max
    return Environment(
        default_java=runtimes.default_java,
        java=tuple(runtime.version for runtime in runtimes.runtimes),
        libraries={library.name: library.packages for library in runtimes.libraries},
        time_s=min(runtimes.limits.wall_s, runtimes.limits.cpu_s),
        time_s_max=min(maximum.wall_s, maximum.cpu_s),
        memory_mib=runtimes.limits.memory_bytes / MIB,
        memory_mib_max=maximum.memory_bytes / MIB,
    )
