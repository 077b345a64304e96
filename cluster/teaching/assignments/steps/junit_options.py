"""Resolves the JUnit version that a project declares, and checks that the cluster can run tests with it."""

from __future__ import annotations

import re
from collections.abc import Generator, Iterable, Iterator
from contextlib import suppress
from typing import Any

import attrs

from cluster.api.schemas import Runtimes
from cluster.errors import ConfigError, JobError
from cluster.projects import resolver
from cluster.projects.dependencies import Declarations, Dependency, DependencyError
from cluster.teaching.scoring.model.assignment import Assignment, Environment, Role, SourceFile, UnitOptions
from cluster.teaching.scoring.model.settings import Settings
from cluster.teaching.scoring.model.submission import Contents
from cluster.teaching.scoring.model.verdict import Verdict
from cluster.teaching.scoring.points.responses import ProgramOutcome
from cluster.teaching.scoring.tasks.job_queue import JobQueue, Step
from cluster.teaching.scoring.tasks.requests import Requests
from cluster.wire.runtimes import parse_version

_JUPITER = "org.junit.jupiter"
_OLD_TESTS = re.compile(r"\borg\.junit\.(?:Test\b|\*|runner)|\bjunit\.framework\.")
_PROBE = "class ProbeTest { @org.junit.jupiter.api.Test void runs() { } }"


def list_versions(declared: Declarations) -> Iterator[str]:
    """Yield the versions of JUnit Jupiter and of its BOM in a build file."""
    for entry in (*declared.dependencies, *declared.managed):
        if entry.group == _JUPITER or entry.artifact == "junit-bom":
            with suppress(DependencyError):
                yield declared.expand_dependency(entry).version


def resolve_junit(
    assignment: Assignment, versions: Iterable[str], runtimes: Runtimes, options: UnitOptions
) -> UnitOptions:
    """Add the newest declared JUnit, unless the cluster's is as new: that one starts faster."""
    version = max(versions, key=parse_version, default="")
    offered = next((library.versions for library in runtimes.libraries if library.name == "junit5"), ())
    # A newer patch adds no API.
    if not (assignment.tests and offered and parse_version(version)[:2] > parse_version(offered[0])[:2]):
        return options
    options = attrs.evolve(options, junit_version=version)
    if not assignment.settings.unprotected:
        error = "the tests run on the cluster's JUnit, unless you write `unprotected: true` in assignment.yml"
        return attrs.evolve(options, junit_error=error)
    try:
        jars = resolver.resolve(_declare_junit(assignment, version))
    except DependencyError as error:
        return attrs.evolve(options, junit_error=str(error))
    return attrs.evolve(options, junit_jars={jar.name: jar.read_bytes() for jar in jars})


def _declare_junit(assignment: Assignment, version: str) -> Declarations:
    """Return the modules that run the tests. Those of JUnit 3 and 4 need the vintage engine."""
    wanted = [
        Dependency(_JUPITER, "junit-jupiter"),
        Dependency("org.junit.platform", "junit-platform-launcher"),
    ]
    if any(_OLD_TESTS.search(source.text) for source in assignment.select(Role.TEST, Role.PROVIDED)):
        wanted.append(Dependency("org.junit.vintage", "junit-vintage-engine", exclusions=(("junit", "*"),)))
    bom = Dependency("org.junit", "junit-bom", version, type="pom", scope="import")
    return Declarations(tuple(wanted), managed=(bom,))


def probe_junit(environment: Environment, queue: JobQueue) -> Generator[Step, Any, Environment]:
    """Drop the project's own JUnit if the cluster can't run a trivial test with it."""
    if not environment.unit.junit_jars:
        return environment
    unit = UnitOptions(junit_jars=environment.unit.junit_jars)
    test = SourceFile("ProbeTest.java", "ProbeTest.java", _PROBE, frozenset({"ProbeTest"}), Role.TEST)
    requests = Requests(Assignment("", Settings(), "", (test,)), attrs.evolve(environment, unit=unit))
    tasks, _notes = requests.tasks(Contents({"Probe.java": "class Probe { }"}, {}, ()))
    try:
        (result,) = yield from queue.run(requests.run(tasks))
    except (ConfigError, JobError) as error:
        result = ProgramOutcome(Verdict.REFUSED, str(error))
    if result.verdict == Verdict.OK:
        return environment
    cause = f"the cluster can't run it: {result.message or result.verdict}"
    return attrs.evolve(environment, unit=attrs.evolve(environment.unit, junit_jars={}, junit_error=cause))
