"""Tells a failure of JUnit's engines from one of the tests, by a control run without any code of the request.

A program can imitate each exception of an engine, and can break JUnit in its own JVM. It can't reach the
control's JVM, so it can't turn its own failure into one of the worker.
"""

from __future__ import annotations

from collections.abc import Iterable, Sequence

from cluster.core.jobs.gateway.library_detector import find_test_runners
from cluster.java.vm.protocol import SupportWithJars, jar_files
from cluster.wire.jobs import (
    HostFault,
    JobResult,
    Options,
    Program,
    Source,
    TestVerdict,
    UnitTest,
    UnitTests,
    Verdict,
    build_host_fault,
)

_JUPITER = Source(
    "JupiterControl.java", "class JupiterControl { @org.junit.jupiter.api.Test void empty() {} }"
)
_VINTAGE = Source(
    "VintageControl.java", "public class VintageControl { @org.junit.Test public void empty() {} }"
)
_MESSAGE_MAX = 300


def has_suspect_class(tests: Iterable[UnitTest]) -> bool:
    """Whether some class has only results that a broken engine would give."""
    classes: dict[str, bool] = {}
    for test in tests:
        classes[test.test_class] = classes.get(test.test_class, True) and _is_suspect(test)
    return any(classes.values())


def _is_suspect(test: UnitTest) -> bool:
    """An exception, or an end of the JVM before JUnit has listed the tests."""
    return test.verdict is TestVerdict.ERROR or (test.verdict is TestVerdict.CRASHED and not test.name)


def create_control(program: Program) -> Program:
    """Return an empty test for each engine that a program's tests use, with their JDK and their JUnit."""
    tests = program.unit_tests or UnitTests()
    sources = tests.sources or program.sources
    controls = []
    if "org.junit.vintage" in find_test_runners(sources):
        controls.append(_VINTAGE)
    if not controls or any("org.junit.jupiter" in source.text for source in sources):
        controls.append(_JUPITER)
    jars = tuple(jar for jar in jar_files(program.support) if jar.name in tests.junit)
    return Program(
        tuple(controls),
        limits=program.limits,
        options=Options(assertions=True, java=program.options.java, libraries=program.options.libraries),
        unit_tests=UnitTests(junit=tests.junit),
        support=SupportWithJars((), (), jars) if jars else None,
    )


def describe_fault(control: Program, results: Sequence[UnitTest]) -> JobResult | None:
    """Return the outcome of a job whose control has these results; None unless an engine failed."""
    failure = next(filter(_is_suspect, results), None)
    if failure is None:
        return None
    cause = f"JUnit fails even with an empty test ({failure.message[:_MESSAGE_MAX]})"
    if control.unit_tests is not None and control.unit_tests.junit:  # the request's own, so no host's fault
        remedy = "the jars in `unit_tests.junit` must be complete, and have one version"
        return JobResult(Verdict.INTERNAL_ERROR, f"{cause}: {remedy}", request_fault=True)
    remedy = "the jars in `java.libraries.junit5` and `java.libraries.junit-vintage` must have one version"
    return build_host_fault(HostFault.DAMAGED, f"{cause}: {remedy}")
