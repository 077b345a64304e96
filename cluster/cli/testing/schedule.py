"""Divides the selected tests of a module into requests, and decides which results count."""

from __future__ import annotations

import math
from collections import Counter
from collections.abc import Collection, Mapping, Sequence

from cluster.api.schemas import CLASSES_MAX, UnitTestResult
from cluster.projects.plan import Decision, ModuleTests, decide_by_name, name_engine
from cluster.projects.settings import BuildSettings
from cluster.source.declarations import read_declarations
from cluster.source.deselection import TaggedTest, deselect_tests
from cluster.source.name_patterns import is_named, outermost

BATCH_TESTS_MAX = 5000
"""Unit tests that a worker lists in one result."""

_CLASS_FAILURES = frozenset({"", "initializationError"})
"""Names of results that stand for a whole class; the second is JUnit 4's."""


class Schedule:
    """The unit tests of a module.

    Attributes:
        classes: the classes to run, with the number of selected tests that their sources declare. Classes
            without any count too, as they may inherit tests from a jar.
        selected: the declared tests that the command asks for and the build runs.
        names: the simple names of all test classes and methods, selected or not.
    """

    def __init__(
        self,
        sources: Mapping[str, str],
        files: Collection[str],
        build: BuildSettings,
        patterns: Sequence[str] = (),
    ) -> None:
        """Schedule the tests in `files`, which are names of the module's test `sources`."""
        self._sources = sources
        self._build = build
        self._patterns = patterns
        tests = ModuleTests(sources, files)
        self.names = {name for test in tests.declared for name in str(test).replace("$", ".").split(".")}
        self._reported: set[str] = set()
        self._named = [test for test in tests.declared if is_named(patterns, test.test_class, test.method)]
        self.selected = [test for test in self._named if tests.decide(build, test) is Decision.RUNS]
        self._selected = {(test.test_class, test.method): test for test in self.selected}
        counts = Counter(map(tests.find_runner, self.selected))
        types = {name for file in files for name in read_declarations(sources[file]).names()}
        for name in tests.classes.keys() - set(map(tests.find_runner, tests.declared)):
            is_repeat = tests.classes[name] and bool(self.selected)  # a suite would run the same tests again
            is_built = decide_by_name(build, name, "") is Decision.RUNS
            is_wanted = is_named(patterns, name) and is_built and not is_repeat
            if is_wanted and not types.isdisjoint({name, outermost(name)}):
                counts[name] = 0
        self.classes = dict(sorted(counts.items()))
        self._requested = set(map(outermost, counts))
        unselected = set(tests.declared) - set(self.selected)
        self._declared = {(test.test_class, test.method): test for test in tests.declared}
        self._unselected = self._declared.keys() - self._selected.keys()
        self._is_partial = any(tests.find_runner(test) in counts for test in unselected)
        self._counted: set[tuple[str, str]] = set()

    @property
    def may_have_suite(self) -> bool:
        """Whether a class to run declares no tests, and so may run those of other classes."""
        return not all(self.classes.values())

    def includes(self, test: UnitTestResult) -> bool:
        """Record a result, and return whether it counts. Some unselected tests can't be kept from running."""
        self._reported.add(outermost(test.test_class))
        name = (test.test_class, test.name.partition("(")[0])
        known = self._selected.get(name)
        if name[1] in _CLASS_FAILURES or (known and known.tags is not None):
            return True
        build = self._build
        if outermost(test.test_class) not in self._requested:
            build = build.without_names()  # a suite has run it: the build's names apply only to the suite
        elif name in self._unselected:
            return False
        tags = {*test.tags, name_engine(self._declared.get(name))}
        if is_named(self._patterns, *name) and decide_by_name(build, *name, tags) is Decision.RUNS:
            self._counted.add(name)
            return True
        return False

    def list_excluded(self) -> list[TaggedTest]:
        """Return the tests that the command asks for, and that neither the build nor a suite has run."""
        skipped = self._unselected - self._counted
        return [test for test in self._named if (test.test_class, test.method) in skipped]

    def list_missing(self) -> list[str]:
        """Return the classes that declare selected tests, and of which `includes` has seen no result."""
        return sorted({outermost(name) for name, count in self.classes.items() if count} - self._reported)

    def split_batches(self, wanted: int) -> list[list[str]]:
        """Divide the classes, in their order, into requests with equally many classes that have tests.

        There are more requests than `wanted` only if one would exceed a limit.
        """
        size = max(1, math.ceil(sum(map(bool, self.classes.values())) / wanted))
        batches: list[list[str]] = []
        class_count = test_count = 0
        for name, tests in self.classes.items():
            is_full = class_count == size or test_count + tests > BATCH_TESTS_MAX
            if not batches or len(batches[-1]) == CLASSES_MAX or (tests and is_full):
                batches.append([])
                class_count = test_count = 0
            batches[-1].append(name)
            if tests:
                class_count += 1
            test_count += tests
        return batches

    def deselect(self) -> Mapping[str, str]:
        """Return the sources in which unselected tests are plain methods: requests select only classes."""
        if not self._is_partial:
            return self._sources
        return deselect_tests(self._sources, lambda test: (test.test_class, test.method) in self._unselected)
