"""The hints about windows, with the remedies of each interface."""

import msgspec
import pytest

from cluster.api.schemas import ProgramResult
from cluster.cli.hints import format_hints
from cluster.gateway.hints.finder import IN_HINT, find_hints, format_first
from cluster.gateway.mcp.results import format_run_result
from cluster.wire.hints import Hint
from cluster.wire.jobs import Compilation, Diagnostic, JobResult, Run, TestVerdict, UnitTest, Verdict

STACK = b'Exception in thread "AWT-EventQueue-0" java.awt.HeadlessException\n\tat A.main(A.java:1)\n'
HEADLESS = Run(Verdict.OK, stderr=STACK)


def find(*runs, **fields):
    return find_hints(JobResult(Verdict.OK, runs=runs, **fields), None)


def fail_self_test(cause):
    return Compilation(hints=(Hint("display_unavailable", "No screen.", {"used": 17, "cause": cause}),))


def miss_packages(*names):
    code = "compiler.err.doesnt.exist"
    return Compilation(
        tuple(Diagnostic("A.java", 2, 1, "error", code, f"package {name} does not exist") for name in names)
    )


@pytest.mark.parametrize(
    ("fields", "http", "terminal", "mcp"),
    [
        ({}, "`display` to `windows`", "--display windows", '`display`: "windows"'),
        ({"trace": b"{}"}, "`display` to `console`", "--display console", '`display`: "console"'),
        (
            {"compilation": fail_self_test("fonts")},
            "javacluster doctor",
            "javacluster doctor",
            "BufferedImage",
        ),
        ({"compilation": fail_self_test("jdk")}, "option `java`", "--java", "BufferedImage"),
    ],
)
def test_a_missing_screen_has_one_hint_with_each_interfaces_remedy(fields, http, terminal, mcp):
    (hint,) = find(HEADLESS, **fields)
    result = ProgramResult(job="j", verdict=Verdict.OK, hints=(hint,))
    assert http in hint.remedy
    assert terminal in format_hints(result)[0]
    assert mcp in format_run_result(result, {}).summary
    assert not format_first([hint], IN_HINT)


def test_input_tests_are_offered_only_the_console():
    (hint,) = find(Run(Verdict.OK), HEADLESS)
    assert hint.parameters == {"mode": "tests", "display": "console"}


def test_unit_tests_are_offered_no_display():
    trace = "java.lang.ExceptionInInitializerError\nCaused by: java.awt.HeadlessException: \n"
    (hint,) = find(unit_tests=(UnitTest("T", "t()", "t()", TestVerdict.ERROR, trace=trace),))
    assert hint.message.startswith("Unit tests have no screen")
    assert not hint.remedy


@pytest.mark.parametrize(
    "run",
    [
        Run(Verdict.OK, stderr=b"text mode, after java.awt.HeadlessException"),
        Run(Verdict.OK, stderr=STACK, windows=()),
    ],
)
def test_a_run_with_a_fallback_or_a_screen_gets_no_hint(run):
    assert find(run) == ()


@pytest.mark.teaching
@pytest.mark.parametrize(
    ("packages", "advice"),
    [(("other", "javafx.util", "javafx.stage"), "Use Swing"), (("javafx.util",), "Map.entry")],
)
def test_javafx_gets_an_alternative_also_in_a_grade(packages, advice):
    from cluster.teaching.scoring.points.responses import ProgramOutcome

    (hint,) = find(compilation=miss_packages(*packages))
    assert hint.code == "javafx"
    assert hint.line == 2
    response = msgspec.json.encode(ProgramResult(job="j", verdict=Verdict.COMPILE_ERROR, hints=(hint,)))
    assert advice in msgspec.json.decode(response, type=ProgramOutcome).student_hint


def test_another_missing_package_is_not_taken_for_javafx():
    assert find(compilation=miss_packages("javafxdemo")) == ()


def test_javafx_from_jars_gets_the_hint_when_it_starts():
    stack = b"No toolkit found\n\tat com.sun.javafx.tk.Toolkit.getToolkit(Toolkit.java)"
    assert [hint.code for hint in find(Run(Verdict.RUNTIME_ERROR, stderr=stack))] == ["javafx"]
