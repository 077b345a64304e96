"""Applies the test settings of an assignment's build files, and the tests' own timeouts."""

from __future__ import annotations

import re
from collections.abc import Mapping
from pathlib import Path

import attrs

from cluster.api.requests import list_given
from cluster.api.schemas import PROPERTIES_MAX, Runtimes
from cluster.formatting import abbreviate, number
from cluster.limits import MIB
from cluster.projects.build import read_build_settings
from cluster.projects.layout import find_build_file
from cluster.projects.plan import plan_jvm_options, plan_limits
from cluster.projects.settings import BuildSettings, add_junit_parameters
from cluster.source.timeouts import Timeouts, find_timeouts
from cluster.teaching.scoring.model.assignment import Assignment, Role, UnitOptions
from cluster.teaching.scoring.model.verdict import Verdict

_JUNIT_FILE = "junit-platform.properties"
_WHOLE_PROJECT = ""
"""Stands for the build file of settings that belong to no module."""

_WITHOUT_EFFECT = re.compile(
    r"(?i)checkstyle|jacoco|cobertura|clover|kover|coveralls|codecov|pitest|spotbugs|findbugs|\bpmd|^task "
)
"""Tools and further tasks, which change no test's result. The grading of style has its own warnings."""


def read_builds(assignment: Assignment) -> dict[str, BuildSettings]:
    """Return the settings of each build file, by its path in the assignment."""
    root = Path(assignment.folder)
    files: dict[Path, Path] = {}
    for file in map(Path, assignment.build_files):
        files.setdefault(file.parent, file)  # a module may have both Maven's and Gradle's
    builds = {file.relative_to(root).as_posix(): read_build_settings(file, root) for file in files.values()}
    for data in assignment.data:
        is_read_by_build = bool(builds) and data.module_path.startswith("src/")
        if data.path == _JUNIT_FILE and not is_read_by_build:
            text = data.content.decode("latin-1")
            builds[_WHOLE_PROJECT] = add_junit_parameters(BuildSettings(), data.module_path, text)
    return builds


def merge_builds(assignment: Assignment, builds: Mapping[str, BuildSettings]) -> BuildSettings:
    """Return the options of all modules with tests together: their requests differ only in files."""
    not_applied = [each for build in builds.values() for each in build.not_applied]
    tested = builds
    if files := {find_build_file(source.path, builds) for source in assignment.select(Role.TEST)}:
        tested = {file: build for file, build in builds.items() if file in {*files, _WHOLE_PROJECT}}
    properties: dict[str, str] = {}
    implicit_properties: dict[str, str] = {}
    for file, build in tested.items():
        implicit_properties.update(build.implicit_properties)
        for name, value in build.properties.items():
            if len(properties) < PROPERTIES_MAX:
                properties.setdefault(name, value)
            if properties.get(name) != value:
                not_applied.append((file, f"system property {name}, for which another module's value counts"))
    return BuildSettings(
        properties,
        parameters=any(build.parameters for build in tested.values()),
        preview=any(build.preview for build in tested.values()),
        assertions=not tested or any(build.assertions for build in tested.values()),
        memory_bytes=max((build.memory_bytes for build in tested.values()), default=0),
        stack_bytes=max((build.stack_bytes for build in tested.values()), default=0),
        timeout_s=max((build.timeout_s for build in tested.values()), default=0.0),
        not_applied=tuple(not_applied),
        implicit_properties=implicit_properties,
    )


def list_warnings(build: BuildSettings) -> list[str]:
    """Name the elements that are not applied, and that may explain a failed test."""
    elements = tuple(each for each in build.not_applied if not _WITHOUT_EFFECT.search(each[1]))
    return list(attrs.evolve(build, not_applied=elements).warnings)


def choose_unit_options(assignment: Assignment, build: BuildSettings, runtimes: Runtimes) -> UnitOptions:
    """Return the options of the unit tests' requests, within the cluster's maximums.

    A limit in `assignment.yml` replaces what the build and the tests say about it.
    """
    configured = list_given(assignment.settings.limits).keys()
    highest = runtimes.limits_max
    shortfalls = []
    for option, limit in (("-Xmx", "memory_bytes"), ("-Xss", "stack_bytes")):
        if limit not in configured and (size := getattr(build, limit)) > highest.memory_bytes:
            sizes = f"{size // MIB} MiB, and the cluster allows {highest.memory_bytes // MIB}"
            shortfalls.append((Verdict.MEMORY_LIMIT, f"the build's {option} is {sizes}"))
    timeouts = Timeouts()
    if configured.isdisjoint({"cpu_s", "wall_s"}):
        texts = [source.text for source in assignment.select(Role.TEST, Role.PROVIDED)]
        timeouts = find_timeouts(texts, build.timeout_s)
    if timeouts.unknown:
        shortfalls.append((Verdict.TIME_LIMIT, f"cannot read the timeout of {abbreviate(timeouts.unknown)}"))
    if timeouts.longest_s > (allowed_s := min(highest.cpu_s, highest.wall_s)):
        cause = f"a test allows {number(timeouts.longest_s)} s, and the cluster at most {number(allowed_s)} s"
        shortfalls.append((Verdict.TIME_LIMIT, cause))
    limits = plan_limits(build, timeouts.longest_s, runtimes, configured=configured)
    # JUnit itself has no such limit, and a right class may log each of a test's 10,000 calls.
    if highest.output_bytes > runtimes.limits.output_bytes:
        limits["output_bytes"] = highest.output_bytes
    return UnitOptions(
        java=plan_jvm_options(build, (source.text for source in assignment.sources)),
        limits=limits,
        limits_per_invocation=timeouts.is_repeated,
        shortfalls=tuple(shortfalls),
    )
