"""Applies the test settings of an assignment's build files, and the tests' own timeouts."""

from __future__ import annotations

import re
from collections.abc import Mapping
from pathlib import Path

import attrs
import msgspec
from msgspec import UNSET

from cluster.api.schemas import PROPERTIES_MAX, Runtimes
from cluster.assessment.model.assignment import Assignment, Role, UnitOptions
from cluster.assessment.scoring.rubric import has_named_points
from cluster.formatting import abbreviate, number
from cluster.grading.classroom.ungraded_tools import find_ungraded, warn_of_ungraded
from cluster.projects.build import read_build_settings
from cluster.projects.layout import find_build_file
from cluster.projects.plan import Decision, ModuleTests, plan_jvm_options, plan_limits
from cluster.projects.settings import BuildSettings, add_junit_parameters
from cluster.source.deselection import TaggedTest, deselect_tests
from cluster.source.timeouts import Timeouts, find_timeouts

_JUNIT_FILE = "junit-platform.properties"
_CHECKSTYLE = re.compile(
    r"maven-checkstyle-plugin|(?:org\.gradle\.)?checkstyle\w*|\w+ ?[<(]\W?[cC]heckstyle\w*\W*"
)
"""Elements that the grading of style reads, and has its own warnings for."""


def read_builds(assignment: Assignment) -> dict[str, BuildSettings]:
    """Return the settings of each build file, by its path in the assignment."""
    root = Path(assignment.folder)
    files = {file.parent: file for file in map(Path, reversed(assignment.build_files))}
    builds = {
        file.relative_to(root).as_posix(): read_build_settings(file, root)
        for file in reversed(files.values())
    }
    for data in assignment.data:
        if data.paths[0] == _JUNIT_FILE and (not builds or not data.paths[-1].startswith("src/")):
            text = data.content.decode("latin-1")
            builds[""] = add_junit_parameters(BuildSettings(), data.paths[-1], text)
    return builds


def merge_builds(assignment: Assignment, builds: Mapping[str, BuildSettings]) -> BuildSettings:
    """Return the options of all modules with tests together: their requests differ only in files."""
    owners = {find_build_file(source.path, builds) for source in assignment.select(Role.TEST)}
    used = {file: each for file, each in builds.items() if not owners or not file or file in owners}
    skipped = [pair for each in builds.values() for pair in each.not_applied]
    properties: dict[str, str] = {}
    for file, each in used.items():
        for name, value in each.properties.items():
            if len(properties) < PROPERTIES_MAX:
                properties.setdefault(name, value)
            if properties.get(name) != value:
                skipped.append((file, f"system property {name}, for which another module's value counts"))
    return BuildSettings(
        properties,
        parameters=any(each.parameters for each in used.values()),
        preview=any(each.preview for each in used.values()),
        assertions=not used or any(each.assertions for each in used.values()),
        memory_bytes=max((each.memory_bytes for each in used.values()), default=0),
        stack_bytes=max((each.stack_bytes for each in used.values()), default=0),
        timeout_s=max((each.timeout_s for each in used.values()), default=0.0),
        not_applied=tuple(skipped),
        implicit_properties=dict(pair for each in used.values() for pair in each.implicit_properties.items()),
    )


def list_warnings(build: BuildSettings) -> list[str]:
    """Name the tools that are not graded, and the other elements that are not applied."""
    elements: dict[str, list[str]] = {}
    for file, element in build.not_applied:
        elements.setdefault(file, []).append(element)
    others = (
        each for each in build.not_applied if not (find_ungraded(each[1]) or _CHECKSTYLE.fullmatch(each[1]))
    )
    return [
        *(warning for file, names in elements.items() for warning in warn_of_ungraded(file, " ".join(names))),
        *attrs.evolve(build, not_applied=tuple(others)).warnings,
    ]


def select_tests(assignment: Assignment, builds: Mapping[str, BuildSettings]) -> Assignment:
    """Return the assignment without the tests that its builds exclude, and with warnings that name them."""
    if not any(
        each.tags or each.filters or each.default_filter or each.skips_nested for each in builds.values()
    ):
        return assignment
    code = assignment.select(Role.TEST, Role.PROVIDED, Role.FALLBACK, Role.UNDECIDED)
    sources = {source.path: source.text for source in code}
    owners = {
        source.path: owner
        for source in assignment.select(Role.TEST)
        if source.reason != "assignment.yml" and (owner := find_build_file(source.path, builds))
    }

    test_files = {source.path for source in assignment.select(Role.TEST)}
    tests = ModuleTests(sources, test_files)

    def find_build(test: TaggedTest) -> BuildSettings:
        if test.file not in owners:
            return BuildSettings()
        return _without_overridden(builds[owners[test.file]], assignment, test)

    def is_excluded(test: TaggedTest) -> bool:
        is_filtered = tests.decide(find_build(test), test) is Decision.EXCLUDES
        return is_filtered and not has_named_points(assignment.settings, test.test_class, test.method)

    counted = tests.declared
    excluded = list(filter(is_excluded, counted))
    remarks: dict[str, list[TaggedTest]] = {}
    if excluded and len(excluded) == len(counted):
        remarks["its filters select no test, so all of them count"] = excluded
    elif excluded:
        sources = deselect_tests(sources, is_excluded)
        counted = ModuleTests(sources, test_files).declared
        remaining = list(filter(is_excluded, counted))
        gone = [test for test in excluded if test not in remaining]
        remarks["tests that it excludes do not count, unless `test_files` lists their file"] = gone
        remarks["tests that it excludes count, because they can't be removed alone"] = remaining
    remarks["tests with computed tags count, whatever its filters say"] = [
        test for test in counted if find_build(test).tags and test.tags is None
    ]
    remarks["tests count that `mvn test` skips for the name of their class"] = [
        test for test in counted if tests.decide(find_build(test), test) is Decision.OVERLOOKS
    ]
    warnings = [
        f"{owners[listed[0].file]}: {text}: {abbreviate([*map(str, listed)])}"
        for text, listed in remarks.items()
        if listed
    ]
    return attrs.evolve(
        assignment,
        sources=tuple(
            attrs.evolve(each, text=sources.get(each.path, each.text)) for each in assignment.sources
        ),
        warnings=(*assignment.warnings, *warnings),
    )


def _without_overridden(build: BuildSettings, assignment: Assignment, test: TaggedTest) -> BuildSettings:
    """Drop the filters that a command of the course's scheme replaces for a test, as `mvn -Dtest` does."""
    for criterion in assignment.scheme.criteria if assignment.scheme else ():
        for selection in criterion.selections:
            if selection.contains(test.file, test.test_class, test.method, test.tags or frozenset()):
                if any(pattern.tool == "maven" for pattern in selection.included):
                    build = build.without_names()
                if selection.tags:
                    build = attrs.evolve(build, tags=())
    return build


def choose_unit_options(
    assignment: Assignment, build: BuildSettings, runtimes: Runtimes, warnings: list[str]
) -> UnitOptions:
    """Return the options of the unit tests' requests, within the cluster's maximums."""
    settings = assignment.settings.limits
    highest = runtimes.limits_max or runtimes.limits
    configured = {name for name, value in msgspec.structs.asdict(settings).items() if value is not UNSET}
    for option, field, size in (
        ("-Xmx", "memory_bytes", build.memory_bytes),
        ("-Xss", "stack_bytes", build.stack_bytes),
    ):
        if size > highest.memory_bytes and field not in configured:
            warnings.append(
                f"the build's {option} is {size >> 20} MiB, "
                f"and the cluster allows {highest.memory_bytes >> 20}: "
                f"raise its `limits_max.memory_bytes`, or set `limits: {{{field}: …}}` in assignment.yml"
            )
    timeouts = Timeouts()
    if configured.isdisjoint({"cpu_s", "wall_s"}):
        texts = [each.text for each in assignment.select(Role.TEST, Role.PROVIDED)]
        timeouts = find_timeouts(texts, build.timeout_s)
    if timeouts.unknown:
        warnings.append(
            f"cannot read the timeout of {abbreviate(timeouts.unknown)}: "
            "if a test may take longer than the cluster's default, set `limits: {cpu_s: …}` in assignment.yml"
        )
    if timeouts.longest_s > (most := min(highest.cpu_s, highest.wall_s)):
        warnings.append(
            f"a test allows {number(timeouts.longest_s)} s, and the cluster at most {number(most)} s: "
            "raise its `limits_max`, or set `limits: {cpu_s: …}` in assignment.yml"
        )
    return UnitOptions(
        plan_jvm_options(build, (each.text for each in assignment.sources)),
        plan_limits(build, timeouts.longest_s, runtimes, configured=configured),
        timeouts.is_repeated,
    )
