"""Finds points that nobody can earn by a mistake of the teacher's: in a name, in a tag, in a test."""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator, Mapping
from fnmatch import fnmatchcase

from cluster.api.points import points_in
from cluster.grading.assignment import Assignment
from cluster.grading.grades import UNCOUNTED, Grade, Test
from cluster.java_source import normalize, scan_tokens

_TAG_OPENING = re.compile(r"@Tag\s*\(\s*\Z")
_POINTS = re.compile(r"po?i?nts?|pts", re.IGNORECASE)
_NAMED_MAX = 5
_PACKAGE = re.compile(r"(?:[a-z_]\w*\.)+(?=[A-Z])")


def lost_points(assignment: Assignment, tests: Iterable[Test]) -> Iterator[str]:
    """Yield a line for each tag and each name in `assignment.yml` that gives no test its points."""
    for file, text in assignment.tests.items():
        for line, tag in _find_tags(text):
            if _POINTS.search(tag) and points_in(tag) is None:
                yield f"{file}:{line}: `{tag}` gives no points: write `points=3`, without spaces"
    tests = [*tests]
    names = {name for test in tests for name in (test.key, test.group, test.key.rpartition(".")[2])}
    settings = assignment.settings
    patterns = [*settings.points] if isinstance(settings.points, Mapping) else []
    for group in settings.groups:
        patterns += [group.tests] if isinstance(group.tests, str) else group.tests
    for pattern in patterns if tests else ():
        short = _PACKAGE.sub("", pattern)
        if not any(fnmatchcase(name, each) for name in names for each in (pattern, short)):
            yield f"assignment.yml: no test is called `{pattern}`, so its points are not given"


def _find_tags(source: str) -> Iterator[tuple[int, str]]:
    """Yield the line and the value of each `@Tag` in the code of a source."""
    text, code, position = normalize(source), "", 0
    for token in scan_tokens(source):
        code += text[position : token.start]
        position = token.start + len(token.text)
        if not token.text.startswith("/"):
            if _TAG_OPENING.search(code):
                yield text.count("\n", 0, token.start) + 1, token.text.strip('"')
            code = ""


def unpassed(grades: Iterable[Grade]) -> Iterator[str]:
    """Yield a line if several programs were tested, and tests are there that none of them passes.

    A test that does not compile costs everybody its points, and looks like a method that students forgot.
    """
    tested = [grade.tests for grade in grades if grade.tests]
    every = [test for tests in tested for test in tests if test.key.rpartition(".")[2]]
    passed = {test.key for test in every if test.passed or test.verdict in UNCOUNTED}
    keys = dict.fromkeys(test.key for test in every if test.key not in passed)
    if len(tested) > 1 and keys:
        names = ", ".join([*keys][:_NAMED_MAX]) + (", ..." if len(keys) > _NAMED_MAX else "")
        yield f"no submission passes {names}: check {'this test' if len(keys) == 1 else 'these tests'}"
