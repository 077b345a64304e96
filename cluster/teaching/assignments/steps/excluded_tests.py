"""Selects the unit tests that count: by the filters of the build files, and by `ignore_annotations`."""

from __future__ import annotations

import re
from collections.abc import Mapping, Sequence

import attrs

from cluster.formatting import abbreviate
from cluster.projects.layout import find_build_file
from cluster.projects.plan import Decision, ModuleTests
from cluster.projects.settings import BuildSettings
from cluster.source.deselection import TaggedTest, deselect_tests
from cluster.source.lexer import blank
from cluster.teaching.scoring.model import doubt_codes as codes
from cluster.teaching.scoring.model.assignment import Assignment, Role
from cluster.teaching.scoring.model.doubts import Answer, Doubt
from cluster.teaching.scoring.model.file_reasons import FileReason
from cluster.teaching.scoring.points.rubric import has_named_points

_ARGUMENTS = r'(?:\s*\((?:"(?:[^"\\]|\\.)*"|[^()"])*\))?'


def remove_annotations(assignment: Assignment) -> Assignment:
    """Return the assignment without the ignored annotations and their imports. Line numbers stay."""
    names = "|".join(re.escape(name.removeprefix("@")) for name in assignment.settings.ignore_annotations)
    pattern = re.compile(rf"@(?:[\w.]+\.)?(?:{names})\b{_ARGUMENTS}|\bimport\s+[\w.]+\.(?:{names})\s*;")
    sources = (
        attrs.evolve(each, text=pattern.sub(lambda found: blank(found[0]), each.text))
        if names and each.role in {Role.TEST, Role.PROVIDED}
        else each
        for each in assignment.sources
    )
    return attrs.evolve(assignment, sources=tuple(sources))


def select_tests(assignment: Assignment, builds: Mapping[str, BuildSettings]) -> Assignment:
    """Return the assignment without the tests that its builds exclude, and with doubts about unclear ones."""
    if not any(
        each.tags or each.filters or each.default_filter or each.skips_nested for each in builds.values()
    ):
        return assignment
    code = assignment.select(Role.TEST, Role.PROVIDED, Role.FALLBACK, Role.STUDENT)
    texts = {source.path: source.text for source in code}
    test_files = {source.path for source in assignment.select(Role.TEST)}
    tests = ModuleTests(texts, test_files)
    filters = _Filters(assignment, builds, tests)

    counted = tests.declared
    excluded = list(filter(filters.excludes, counted))
    warnings = list(assignment.warnings)
    if 0 < len(excluded) < len(counted):  # filters that select no test are meant for something else
        texts = deselect_tests(texts, filters.excludes)
        counted = ModuleTests(texts, test_files).declared
        remaining = list(filter(filters.excludes, counted))
        warnings += filters.doubt(
            "it excludes these tests, which can't be removed from their file", remaining, counted
        )

    undecided = list(filter(filters.needs_unknown_tags, counted))
    warnings += filters.doubt(
        "it selects tests by tags, and these have tags that can't be read", undecided, counted
    )
    overlooked = list(filter(filters.overlooks, counted))
    warnings += filters.doubt(
        "`mvn test` skips these tests because of their class's name", overlooked, counted
    )
    sources = [attrs.evolve(each, text=texts.get(each.path, each.text)) for each in assignment.sources]
    return attrs.evolve(assignment, sources=tuple(sources), warnings=tuple(warnings))


class _Filters:
    """The filters of each test's own build file. None apply to a file that `test_files` lists."""

    def __init__(
        self, assignment: Assignment, builds: Mapping[str, BuildSettings], tests: ModuleTests
    ) -> None:
        self._assignment = assignment
        self._builds = builds
        self._tests = tests
        unlisted = (
            source.path
            for source in assignment.select(Role.TEST)
            if source.reason is not FileReason.IN_SETTINGS
        )
        self._build_files = {path: find_build_file(path, builds) for path in unlisted}

    def excludes(self, test: TaggedTest) -> bool:
        """Whether the build excludes a test. A teacher who gives it points by name wants it to count."""
        if self._tests.decide(self._find_build(test), test) is not Decision.EXCLUDES:
            return False
        return not has_named_points(self._assignment.settings, test.test_class, test.method)

    def overlooks(self, test: TaggedTest) -> bool:
        """Whether Maven skips a test only because its class has an unusual name."""
        return self._tests.decide(self._find_build(test), test) is Decision.OVERLOOKS

    def needs_unknown_tags(self, test: TaggedTest) -> bool:
        """Whether the build filters by tags, and those of a test can't be read from its source."""
        return bool(self._find_build(test).tags) and test.tags is None

    def doubt(self, remark: str, tests: list[TaggedTest], counted: Sequence[TaggedTest]) -> list[Doubt]:
        """Return a doubt whether these tests count. They do if no other test is counted."""
        if len(tests) in {0, len(counted)}:
            return []
        files = sorted({test.file for test in tests})
        omit = Answer("They do not count", {"leave_out": files})
        if any(test.file in files and test not in tests for test in counted):
            omit = Answer("They do not count: mark them with `@Disabled`")
        answers = (Answer("They count", {"test_files": files}), omit)
        cause = f"{self._build_files[tests[0].file]}: {remark}: {abbreviate([str(test) for test in tests])}"
        return [Doubt(cause, answers, code=codes.SKIPPED_TESTS)]

    def _find_build(self, test: TaggedTest) -> BuildSettings:
        """Return a test's build, without the filters that a command such as `mvn -Dtest` replaces."""
        if not (build_file := self._build_files.get(test.file)):
            return BuildSettings()
        build = self._builds[build_file]
        criteria = self._assignment.scheme.criteria if self._assignment.scheme else ()
        for selection in (each for criterion in criteria for each in criterion.selections):
            if selection.contains(test.file, test.test_class, test.method, test.tags or frozenset()):
                if any(pattern.tool == "maven" for pattern in selection.included):
                    build = build.without_names()
                if selection.tags:
                    build = attrs.evolve(build, tags=())
        return build
