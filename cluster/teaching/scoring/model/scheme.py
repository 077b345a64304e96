"""A course's own grading scheme: criteria that give their points all or nothing."""

from __future__ import annotations

from collections.abc import Sequence
from fnmatch import fnmatchcase
from typing import Literal

import attrs

from cluster.formatting import number
from cluster.teaching.scoring.model import doubt_codes as codes
from cluster.teaching.scoring.model.doubts import Answer, Doubt, confirm

Comparison = Literal["identical", "exact", "contains", "regex"]


@attrs.frozen
class TestPattern:
    """A pattern for unit tests, with `*` and `?`, as a tool's command line has it.

    Attributes:
        name: for Maven, the end of a qualified class name. For Gradle, a class or `class.method`, simple if
            it begins with a capital letter and qualified otherwise.
        method: Maven's pattern after `#`; empty for all methods.
    """

    __test__ = False

    tool: Literal["maven", "gradle"]
    name: str
    method: str = ""

    def matches(self, test_class: str, method: str) -> bool:
        """Whether it selects a method of the class with this binary name."""
        parts = test_class.split("$")
        classes = ["$".join(parts[:count]) for count in range(len(parts), 0, -1)]  # it and those around it
        if self.tool == "gradle":
            names = [each.rpartition(".")[2] for each in classes] if self.name[:1].isupper() else classes
            return any(fnmatchcase(each, self.name) for each in (f"{names[0]}.{method}", *names))
        if "**" in self.name:
            names = [f".{each}" for each in classes]
            pattern = "*." + self.name.replace("**.", "*")
        else:
            names = [".".join(each.split(".")[-self.name.count(".") - 1 :]) for each in classes]
            pattern = self.name
        if self.method:
            return fnmatchcase(names[0], pattern) and fnmatchcase(method, self.method)
        return any(fnmatchcase(each, pattern) for each in names)


@attrs.frozen
class Selection:
    """The unit tests that one command runs. An empty attribute restricts nothing.

    Attributes:
        folders: the modules, as paths in the assignment that end with a slash.
    """

    folders: tuple[str, ...] = ()
    included: tuple[TestPattern, ...] = ()
    excluded: tuple[TestPattern, ...] = ()
    tags: frozenset[str] = frozenset()
    excluded_tags: frozenset[str] = frozenset()

    def contains(self, path: str, test_class: str, method: str, tags: frozenset[str]) -> bool:
        """Whether it has a test, whose source is at `path` in the assignment."""
        return (
            path.startswith(self.folders or "")
            and (not self.included or any(each.matches(test_class, method) for each in self.included))
            and not any(each.matches(test_class, method) for each in self.excluded)
            and (not self.tags or bool(self.tags & tags))
            and not self.excluded_tags & tags
        )


@attrs.frozen
class Launch:
    """How a criterion starts a program, and compares its output.

    Attributes:
        comparison: `identical` compares bytes. The others first remove white space at both ends.
        lower_case: the output's ASCII letters are converted first.
    """

    main_class: str
    assertions: bool = False
    comparison: Comparison = "contains"
    lower_case: bool = False


@attrs.frozen
class Criterion:
    """Points for passing all of some tests.

    Attributes:
        cases: names of its input/output tests.
    """

    name: str
    points: float
    selections: tuple[Selection, ...] = ()
    cases: tuple[str, ...] = ()


@attrs.frozen
class Scheme:
    """The criteria that a file of the assignment states, as far as they can be graded."""

    file: str
    criteria: tuple[Criterion, ...]

    def reaches(self, path: str) -> bool:
        """Whether a command runs the tests of the module that has this source."""
        return any(path.startswith(each.folders or "") for one in self.criteria for each in one.selections)


def doubt_ungraded(file: str, criteria: Sequence[Criterion], reason: str, *remedies: Answer) -> Doubt:
    """Return the doubt about criteria that can't be graded for the same reason."""
    names = ", ".join(each.name for each in criteria)
    points = number(sum(each.points for each in criteria))
    answers = (
        *remedies,
        confirm(f"not graded: {names}", "Leave these points out of the maximum"),
        Answer(f"Ignore {file}, and give each test its usual points, or others by name", {"points": {}}),
    )
    cause = f"{file}: the {points} points of `{names}` cannot be given: {reason}"
    return Doubt(cause, answers, code=codes.OTHER_GRADER)
