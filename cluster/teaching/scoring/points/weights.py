"""Tells the teacher where the points come from, and which stated weights are not applied."""

from __future__ import annotations

from collections.abc import Iterator

from msgspec import UNSET

from cluster.api.points import DEFAULT_POINTS
from cluster.formatting import abbreviate, number
from cluster.source.junit_source import find_tests
from cluster.teaching.scoring.model.assignment import Assignment, Role
from cluster.teaching.scoring.model.scheme import Criterion, Scheme, describe_ungraded
from cluster.teaching.scoring.model.settings import FILE
from cluster.teaching.scoring.points.rubric import Rubric, collect_members, list_criteria

_HARMLESS_ANNOTATIONS = frozenset(
    """
    Test ParameterizedTest RepeatedTest Theory DisplayName DisplayNameGeneration IndicativeSentencesGeneration
    Tag Tags Category Disabled Ignore Timeout Order TestMethodOrder TestClassOrder FixMethodOrder TestInstance
    ExtendWith Extensions RunWith SuiteClasses Execution ResourceLock Isolated
    ValueSource CsvSource CsvFileSource MethodSource FieldSource EnumSource ArgumentsSource Parameters
    EnabledIf DisabledIf EnabledOnOs DisabledOnOs EnabledOnJre DisabledOnJre EnabledForJreRange
    DisabledForJreRange EnabledIfSystemProperty DisabledIfSystemProperty EnabledIfEnvironmentVariable
    DisabledIfEnvironmentVariable MockitoSettings SuppressWarnings Deprecated GradedTest
    """.split()  # noqa: SIM905 - a list of words
)
"""Annotations whose values are no weights, or are applied."""


def describe_points(rubric: Rubric) -> str:
    """Return where the points come from."""
    settings = rubric.assignment.settings
    scheme = rubric.assignment.scheme
    if settings.points is not UNSET or settings.groups:
        origin = FILE
    elif rubric.assignment.problem:
        origin = "the package's rules"
    elif scheme and rubric.groups:
        origin = f"{scheme.file}, all or nothing for each command (`points: {{}}` in {FILE} ignores it)"
    elif any(item.points != DEFAULT_POINTS and not item.disabled for item in rubric.items):
        origin = "the tests' own weights"
    else:
        origin = "one for each test"
    return origin if settings.out_of is UNSET else f"{origin}, scaled to {number(settings.out_of)}"


def check_weights(rubric: Rubric) -> Iterator[str]:
    """Yield a warning for each weight that the assignment states and that is not applied."""
    assignment = rubric.assignment
    if assignment.scheme:
        yield from _check_scheme(rubric, assignment.scheme)
    if assignment.settings.points is UNSET and not rubric.groups:
        yield from _check_annotations(assignment)


def _check_scheme(rubric: Rubric, scheme: Scheme) -> Iterator[str]:
    """Warn of criteria without tests, and of tests without a criterion."""
    groups = list_criteria(rubric.assignment, rubric.items)
    if empty := [Criterion(group.name, group.points) for group in groups if not group.members]:
        reason = "the command selects no enabled test of the assignment"
        yield f"{scheme.file}: {describe_ungraded(empty, reason)}"
    counted = collect_members(group for group in rubric.groups if group.points)
    uncounted = [item for position, item in enumerate(rubric.items) if position not in counted]
    keys = [item.key for item in uncounted if not item.disabled]
    if rubric.groups and keys:
        yield f"{scheme.file} gives no points for {abbreviate(keys)}"


def _check_annotations(assignment: Assignment) -> Iterator[str]:
    """Warn of unknown annotations with values, which may be the weights of another grader."""
    names: set[str] = set()
    for test in find_tests(source.text for source in assignment.select(Role.TEST, Role.PROVIDED)):
        names.update(annotation.name for annotation in test.annotations if annotation.elements)
    if unknown := [f"@{name}" for name in sorted(names - _HARMLESS_ANNOTATIONS)]:
        yield f"{', '.join(unknown)} is not applied: if it has weights, set `points` in {FILE}"
