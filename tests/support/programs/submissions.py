"""Submissions with JUnit tests, for a `JavaDriver`."""

from __future__ import annotations

import pytest

from cluster.java.host.libraries import install_advice
from cluster.limits import Limits
from cluster.wire.jobs import DataFile, Options, Program, Source, UnitTests

JUNIT5 = "import org.junit.jupiter.api.*; import static org.junit.jupiter.api.Assertions.*;"
JUNIT4 = "import org.junit.*; import static org.junit.Assert.*;"
LIBRARIES = ("junit-vintage", "junit4", "junit5")


def split(files):
    """Return the sources and the data files among texts by name."""
    sources = tuple(Source(name, text) for name, text in files.items() if name.endswith(".java"))
    data = tuple(DataFile(name, text.encode()) for name, text in files.items() if not name.endswith(".java"))
    return sources, data


def submit(
    java, files, tests, libraries=LIBRARIES, support=None, release=0, uses=None, watches_files=False, **asked
):
    """Run the tests on a submission; both are texts by file name, and `asked` are fields of `UnitTests`."""
    if advice := install_advice():
        pytest.skip(advice)
    sources, data = split(files)
    program = Program(
        sources,
        files=data,
        limits=Limits(wall_s=60, cpu_s=5, compile_s=30),
        options=Options(libraries=libraries, release=release, uses=uses, watches_files=watches_files),
        support=support,
        unit_tests=UnitTests(*split(tests), **{"strict": asked.get("protected", False), **asked}),
    )
    return java.outcome(program)


def list_verdicts(outcome):
    """Return the verdict of each test, by class and method."""
    return {f"{test.test_class}.{test.name.partition('(')[0]}": test.verdict for test in outcome.unit_tests}


def sum_points(outcome):
    """Return the points and their maximum."""
    return sum(test.points for test in outcome.unit_tests), sum(
        test.points_max for test in outcome.unit_tests
    )
