"""Refuses protected tests after the analysis of a submission, or prepares their run."""

from __future__ import annotations

import re
from collections.abc import Iterable, Mapping

from cluster.api.protection import REMEDIES, describe
from cluster.java.compile.references import read_superclass
from cluster.java.jdk.startup import INSIDE_CLASSES
from cluster.java.unit_tests.placing import Placed
from cluster.java.unit_tests.results import Suspicions
from cluster.java.unit_tests.secret_files import list_data
from cluster.wire.jobs import UnitTests, Unverified, UnverifiedKind

_NAMED_MAX = 5
"""Reasons that the one-line message names; the result lists more."""
FAIR_S = 30.0
"""Seconds that must be left when the tests begin, for the job's deadline to be the program's fault."""
_RUNS_AT_DISCOVERY = re.compile(rb"Lorg/junit/runner/RunWith;|\(\)Ljunit/framework/Test(?:Suite)?;")
"""Matches a class file with a runner of JUnit 4, such as `Parameterized`, or with JUnit 3's `suite`."""


def describe_refusal(reasons: Iterable[Unverified]) -> str:
    """Return why protected tests do not run; empty if they do."""
    ordered = sorted(reasons, key=lambda each: each.kind is UnverifiedKind.API)  # no stub removes the others
    lines = [describe(reason) for reason in ordered if not (reason.allowed or reason.stubbed)]
    if not lines:
        return ""
    more = f"; and {len(lines) - _NAMED_MAX} more" if len(lines) > _NAMED_MAX else ""
    return f"the tests are protected, and did not run: {'; '.join(lines[:_NAMED_MAX])}{more}. {REMEDIES}"


def seal_arguments(placed: Placed, tests: UnitTests) -> tuple[str, ...]:
    """Return the driver's first arguments, which protect the classes and the data files of the tests."""
    return (
        f"!{INSIDE_CLASSES}",
        *(f"~{name}" for name in placed.secret),
        *(f"={name}" for name in list_data(tests)),
        *(f"^{folder}" for folder in placed.locked),
    )


def find_suspicions(placed: Placed, remaining_s: float) -> Suspicions:
    """Return the ends and verdicts that the program could choose, with so many seconds until the deadline."""
    of_tests = {name: placed.classes[name] for name in placed.secret}
    submitted = (data for name, data in placed.classes.items() if name not in of_tests)
    marked = {name for name, data in of_tests.items() if _RUNS_AT_DISCOVERY.search(data)}
    return Suspicions(
        frozenset(
            name for name in placed.test_classes if _inherits(name.replace(".", "/"), marked, of_tests)
        ),
        sets_traces=any(b"setStackTrace" in data for data in submitted),
        has_time=remaining_s >= FAIR_S,
    )


def _inherits(name: str, marked: set[str], classes: Mapping[str, bytes]) -> bool:
    while marked and name in classes and name not in marked:
        name = read_superclass(classes[name])
    return name in marked
