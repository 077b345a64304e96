"""The planner of `run`, `test`, `grade` and `publish`: the JDK, options, limits and tests of a module.

Each command passes its differences as arguments, and words its own warnings.
"""

from __future__ import annotations

import math
from collections.abc import Collection, Iterable, Mapping
from enum import Enum, auto
from typing import Any

import attrs

from cluster.api.schemas import MEMORY_MIN, Runtimes
from cluster.limits import MIB
from cluster.projects.selection import ENGINE_TAG
from cluster.projects.settings import BuildSettings
from cluster.source.deselection import TaggedTest, list_tagged_tests
from cluster.source.java_text import find_literals, find_words
from cluster.source.junit_source import Outline
from cluster.wire.runtimes import feature_release

_STACK_BYTES = 8 * MIB
"""The stack that every program has. A larger one counts towards the maximum of memory."""

_MARGIN_S = 2
"""Added to a timeout, so that JUnit reports it before the worker ends the JVM."""


_ENCLOSING_RUNNERS = frozenset({"Enclosed", "Suite", "SuiteClasses", "TestSuite"})
"""With these, a top-level class may run the tests of its static nested classes."""


@attrs.frozen
class JavaPlan:
    """The JDK of a project.

    Attributes:
        available: the feature releases of the cluster's JDKs, in ascending order.
        version: the JDK to ask for; None if the default suffices, or if none does.
        release: the value of `--release` that keeps a newer JDK from changing the compiler's verdict.
        is_missing: all JDKs are too old.
    """

    available: tuple[int, ...]
    version: int | None = None
    release: int | None = None
    is_missing: bool = False

    @property
    def fields(self) -> dict[str, int]:
        """The fields of a request's `java`."""
        return {
            name: value for name, value in (("version", self.version), ("release", self.release)) if value
        }


def plan_java(
    release: int | None, runtimes: Runtimes, *, preview: bool = False, default: int | None = None
) -> JavaPlan:
    """Choose the oldest JDK for a project's Java release, unless `default` or the cluster's suffices."""
    available = tuple(sorted({feature_release(each.version) for each in runtimes.runtimes}))
    if not release or not available:
        return JavaPlan(available)
    if preview and release in available:  # each JDK has only its own preview features
        return JavaPlan(available, release)
    if release <= (default or runtimes.default_java or available[0]):
        return JavaPlan(available)
    version = next((each for each in available if each >= release), None)
    if version is None:
        return JavaPlan(available, is_missing=True)
    return JavaPlan(available, version, None if preview or version == release else release)


def plan_jvm_options(build: BuildSettings, sources: Iterable[str]) -> dict[str, Any]:
    """Return the fields of a request's `java` that the build adds for the tests in these sources."""
    implicit = {
        name: value
        for text in sources
        for name, value in build.implicit_properties.items()
        if name in text and name in find_literals(text)
    }
    properties = implicit | dict(build.properties)
    options: dict[str, Any] = {"properties": properties} if properties else {}
    if not build.assertions:
        options["assertions"] = False
    return options


def plan_limits(
    build: BuildSettings,
    timeout_s: float,
    runtimes: Runtimes,
    *,
    minimum: Mapping[str, float] | None = None,
    configured: Collection[str] = (),
) -> dict[str, float]:
    """Return the limits to ask for, within the cluster's maximums.

    Args:
        build: its `-Xmx` and `-Xss` count.
        timeout_s: the longest timeout of a test; 0 if there is none.
        runtimes: the cluster's defaults and maximums.
        minimum: the command's own defaults, which replace lower ones of the cluster.
        configured: the names of the limits that the user sets, which the build does not change.
    """
    default = runtimes.limits
    maximum = runtimes.limits_max
    limits = {name: max(value, getattr(default, name)) for name, value in (minimum or {}).items()}
    if build.memory_bytes and "memory_bytes" not in configured:
        limits["memory_bytes"] = max(build.memory_bytes, MEMORY_MIN)
    if timeout_s and "cpu_s" not in configured and "wall_s" not in configured:
        needed_s = math.ceil(min(timeout_s + _MARGIN_S, maximum.cpu_s, maximum.wall_s))
        for name, seconds in (("cpu_s", needed_s), ("wall_s", 2 * needed_s)):
            if seconds > limits.get(name, getattr(default, name)):
                limits[name] = seconds
    limits = {name: min(value, getattr(maximum, name)) for name, value in limits.items()}
    if build.stack_bytes and "stack_bytes" not in configured:
        heap = limits.get("memory_bytes", default.memory_bytes)
        stack = min(build.stack_bytes, maximum.memory_bytes - min(heap, maximum.memory_bytes // 2))
        limits["stack_bytes"] = stack
        if stack > _STACK_BYTES and heap + stack > maximum.memory_bytes and "memory_bytes" not in configured:
            limits["memory_bytes"] = maximum.memory_bytes - stack
    return limits


class Decision(Enum):
    """A build's decision on whether a test runs."""

    RUNS = auto()
    EXCLUDES = auto()
    """A filter or a tag expression of the build file excludes it."""
    OVERLOOKS = auto()
    """The build tool does not expect tests in its class. `test` skips it too, and `grade` counts it."""


class ModuleTests:
    """The tests in some sources, and the decisions of a build about them.

    Attributes:
        declared: the tests that the sources show.
        classes: the classes that JUnit can run by themselves, and whether each is a suite.
    """

    def __init__(self, sources: Mapping[str, str], files: Collection[str]) -> None:
        """Read the tests in `files`, which are names of `sources`. The others may have their superclasses."""
        self._sources = sources
        self.declared = [test for test in list_tagged_tests(sources) if test.file in files]
        self.classes = Outline(sources.values()).list_classes()
        self._has_runner: dict[str, bool] = {}

    def find_runner(self, test: TaggedTest) -> str:
        """Return the class to name for a test: JUnit runs a `@Nested` class with its outer class."""
        name = test.test_class
        while name not in self.classes and "$" in name:
            name = name.rpartition("$")[0]
        return name

    def decide(self, build: BuildSettings, test: TaggedTest) -> Decision:
        """Return what a build does with a declared test. If its tags are computed, they do not count."""
        tags = None if test.tags is None else {*test.tags, name_engine(test)}
        decision = decide_by_name(build, test.test_class, test.method, tags)
        if decision is Decision.RUNS and build.skips_nested and self._is_static_nested(test):
            return Decision.OVERLOOKS
        return decision

    def _is_static_nested(self, test: TaggedTest) -> bool:
        if "$" not in self.find_runner(test):
            return False
        if test.file not in self._has_runner:
            words = find_words(self._sources[test.file])
            self._has_runner[test.file] = not _ENCLOSING_RUNNERS.isdisjoint(words)
        return not self._has_runner[test.file]


def decide_by_name(
    build: BuildSettings, test_class: str, method: str, tags: Collection[str] | None = None
) -> Decision:
    """Return what a build does with a test that no source may show; without `tags`, only its name counts."""
    if tags is None:
        build = attrs.evolve(build, tags=())
    if not build.selects(test_class, method, tags or ()):
        return Decision.EXCLUDES
    if build.default_filter and not build.default_filter.admits(test_class, method):
        return Decision.OVERLOOKS
    return Decision.RUNS


def name_engine(test: TaggedTest | None) -> str:
    """Return the tag of a test's engine. A test that no source shows counts as Jupiter's."""
    return ENGINE_TAG + ("junit-jupiter" if test is None or test.is_jupiter else "junit-vintage")
