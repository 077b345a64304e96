"""Runs JUnit tests in a real sandbox, and reads their verdicts."""

from __future__ import annotations

import pytest

from cluster.java.host.libraries import install_advice
from cluster.limits import Limits
from cluster.wire.jobs import JobResult, Options, Program, Source, UnitTests
from tests.support.engine.java_driver import JavaDriver

IMPORTS = (
    "import org.junit.jupiter.api.*; import org.junit.jupiter.params.*; import java.util.*; import java.io.*;"
    " import org.junit.jupiter.params.provider.*; import static org.junit.jupiter.api.Assertions.*;"
)


def graded(
    java: JavaDriver, *tests: str, program: str = "", libraries: tuple[str, ...] = ("junit5",)
) -> JobResult:
    if advice := install_advice():
        pytest.skip(advice)
    sources = tuple(Source("", text) for text in (program or "class Nothing { }").split("\n//\n"))
    names = [f"{text.partition(' class ')[2].split()[0]}.java" for text in tests]
    unit_tests = UnitTests(tuple(map(Source, names, tests)))
    limits = Limits(
        wall_s=20 * java.stretch, cpu_s=1.5 * java.stretch, memory_bytes=64 << 20, output_bytes=1 << 20
    )
    options = Options(libraries=libraries)
    return java.outcome(Program(sources, limits=limits, options=options, unit_tests=unit_tests))


def verdicts(outcome: JobResult) -> dict[str, str]:
    return {test.name.partition("(")[0] or "-": test.verdict.value for test in outcome.unit_tests}
