"""The tests of an assignment and their points. They are the same for every submission."""

from __future__ import annotations

import math
from collections import Counter, defaultdict
from collections.abc import Collection, Iterable, Iterator, Mapping, Sequence
from fnmatch import fnmatchcase
from typing import NamedTuple

import attrs
from msgspec import UnsetType

from cluster.api.points import DEFAULT_POINTS, points_in
from cluster.assessment.model.assignment import Assignment, Case, Environment, Role
from cluster.assessment.model.settings import GroupSettings, Settings
from cluster.assessment.model.settings_errors import SettingError
from cluster.assessment.model.storage import IGNORABLE
from cluster.assessment.scoring.protection import Policy
from cluster.assessment.scoring.responses import RunResult, UnitResult
from cluster.errors import ConfigError
from cluster.formatting import abbreviate
from cluster.source.declarations import read_declarations
from cluster.source.junit_source import DeclaredTest, Outline, find_tests

VISIBLE = "visible"
_VISIBILITIES = frozenset({VISIBLE, "hidden", "after_due_date", "after_published"})
"""Gradescope's values."""


class TestId(NamedTuple):
    """Identifies a unit test in the sources and in results; `ordinal` separates overloads."""

    test_class: str
    method: str
    parameters: int
    ordinal: int

    @property
    def overload_key(self) -> tuple[str, str, int]:
        """The id without its ordinal, which overloads with equally many parameters share."""
        return self.test_class, self.method, self.parameters


@attrs.frozen
class Item:
    """A test of the rubric.

    Attributes:
        key: its unique name, such as `BankTest.pays`; with the package if the short one is ambiguous.
        name: its name in feedback.
        aliases: the names by which settings may refer to it.
        unit: None for an input/output test.
        disabled: the assignment disables it, so it is worth nothing.
        hidden: students see only its name, verdict and points.
        visibility: when Gradescope shows it.
        signature: that of its results, if another test differs from it only in the types of parameters.
    """

    key: str
    name: str
    aliases: tuple[str, ...]
    points: float
    group: str = ""
    unit: TestId | None = None
    disabled: bool = False
    hidden: bool = False
    visibility: str = VISIBLE
    tags: frozenset[str] = frozenset()
    signature: str = attrs.field(default="", metadata={IGNORABLE: True})

    def matches(self, patterns: Iterable[str]) -> bool:
        """Whether one of the patterns names this test."""
        return any(fnmatchcase(alias, pattern) for pattern in patterns for alias in self.aliases)


@attrs.frozen
class Group:
    """Tests that earn points only together, by their positions in the rubric."""

    name: str
    points: float
    members: tuple[int, ...]


@attrs.frozen
class Rubric:
    """How submissions are scored.

    Attributes:
        assignment: with its final roles and its resolved libraries.
        items: the unit tests, then the input/output tests.
        private_files: names of the sources whose compiler messages only the teacher may see.
        warnings: for the teacher.
        limits: those with which the tests ran.
        policy: what submissions may use and replace.
        environment: the JDK and the libraries with which they ran.
        groups: their points replace those of their members.
        parts: the maximum points of each further part, such as style, by its name.
        may_omit_visible_job: a submission that passes the visible tests need not run them alone.
        is_from_solution: a solution's run defined the items. A published version does not keep that solution.
        solution_failure: why the solution earns nothing; empty if it earns something, as in any exercise.
    """

    assignment: Assignment
    items: tuple[Item, ...]
    private_files: frozenset[str] = frozenset()
    warnings: tuple[str, ...] = ()
    limits: Mapping[str, float] = attrs.Factory(dict)
    policy: Policy = attrs.Factory(Policy)
    environment: Environment | None = None
    groups: tuple[Group, ...] = attrs.Factory(
        lambda self: _build_groups(self.assignment, self.items), takes_self=True
    )
    parts: Mapping[str, float] = attrs.Factory(dict)
    may_omit_visible_job: bool = attrs.field(default=False, metadata={IGNORABLE: True})
    is_from_solution: bool = attrs.field(default=False, metadata={IGNORABLE: True})
    solution_failure: str = attrs.field(default="", metadata={IGNORABLE: True})

    @property
    def has_hidden_units(self) -> bool:
        """Whether a unit test is hidden, so that the visible ones need a job of their own."""
        return any(item.unit and item.hidden for item in self.items)


def may_share_jvm(assignment: Assignment, secret: Collection[int] = ()) -> bool:
    """Return whether the input/output tests may share a JVM; `secret` has positions of further hidden ones.

    In a shared JVM, a program can pass data to later tests, so no visible test may follow a hidden one.
    """
    hidden = [is_hidden or at in secret for at, is_hidden in enumerate(list_hidden_cases(assignment))]
    return assignment.settings.share_jvm and hidden == sorted(hidden)


def list_hidden_cases(assignment: Assignment) -> list[bool]:
    """Return for each input/output test whether it is hidden."""
    return [
        case.is_secret or _case_item(case).matches(assignment.settings.hidden) for case in assignment.cases
    ]


def _case_item(case: Case) -> Item:
    points = DEFAULT_POINTS if case.points is None else case.points
    return Item(case.name, case.name, (case.name, *case.aliases), points, hidden=case.is_secret)


def index_results(results: Iterable[UnitResult], expected: Collection[TestId]) -> dict[TestId, UnitResult]:
    """Return the results of test methods by id, without the failures of whole classes.

    A test that did not compile or was refused is listed as `method()`, whatever its parameters. That result
    stands for all expected tests of this name.
    """
    methods = sorted((each for each in results if not each.is_class_failure), key=lambda each: each.name)
    signatures = []
    for result in methods:
        name, _parenthesis, parameters = result.name.partition("(")
        count = parameters.count(",") + 1 if parameters.strip(")") else 0
        signatures.append((result.test_class, name, count))
    listed = dict(zip(_number(signatures), methods, strict=True))
    stand_ins = {each: TestId(each.test_class, each.method, 0, 0) for each in expected if each not in listed}
    stand_ins = {each: bare for each, bare in stand_ins.items() if bare in listed and listed[bare].is_failure}
    replaced = set(stand_ins.values()).difference(expected)
    return {each: result for each, result in listed.items() if each not in replaced} | {
        each: listed[bare] for each, bare in stand_ins.items() if bare in replaced
    }


def _number(signatures: Iterable[tuple[str, str, int]]) -> Iterator[TestId]:
    seen: Counter[tuple[str, str, int]] = Counter()
    for signature in signatures:
        yield TestId(*signature, seen[signature])
        seen[signature] += 1


def _index_declared(
    tests: Sequence[DeclaredTest], of_solution: Sequence[UnitResult]
) -> dict[TestId, DeclaredTest]:
    """Return the tests by id in the order of the sources, but overloads in the order of their results."""
    names = {(each.test_class, each.signature): each.name for each in of_solution}
    overloads: dict[tuple[str, str, int], list[DeclaredTest]] = defaultdict(list)
    for test in sorted(tests, key=lambda each: names.get((each.test_class, each.signature), each.signature)):
        overloads[test.test_class, test.method, test.parameters].append(test)
    ids = _number((test.test_class, test.method, test.parameters) for test in tests)
    return {each: overloads[each[:3]][each.ordinal] for each in ids}


def _list_overloads(
    ids: Sequence[TestId], described: Mapping[TestId, DeclaredTest | UnitResult]
) -> dict[TestId, str]:
    """Return the signature of each test whose id differs from another only in its ordinal."""
    overloaded = {each[:3] for each in ids if each.ordinal}
    return {each: test.signature for each, test in described.items() if each[:3] in overloaded}


def build_items(assignment: Assignment, baseline: RunResult | None, *, is_solution: bool) -> tuple[Item, ...]:
    """Return the tests of an assignment.

    Args:
        baseline: the unit tests' result with the teacher's own code, or with an empty submission.
        is_solution: the baseline is the reference solution, which runs exactly the tests that count.

    Raises:
        ConfigError: the points of a test cannot be read, or the solution has no result for a test.
    """
    settings = assignment.settings
    test_types = {name for source in assignment.select(Role.TEST) for name in source.types}
    found = [
        test
        for test in find_tests(source.text for source in assignment.select(Role.TEST, Role.PROVIDED))
        if test.test_class.rpartition(".")[2].partition("$")[0] in test_types
    ]
    results = baseline.unit_tests if baseline else ()
    declared = _index_declared(found, results if is_solution else ())
    listed = index_results(results, declared)
    broken = {each.test_class for each in results if each.is_class_failure}
    ids = [each for each in declared if each in listed or not is_solution or each.test_class in broken]
    ids += [each for each in listed if each not in declared]
    ignored = "\n".join(baseline.compilation.ignored_tests) if baseline and baseline.compilation else ""
    if is_solution:
        _check_reported(assignment, [test for test in found if f".{test.method} " not in ignored], ids)
    else:  # the sources do not show that a test is TestNG's
        ids = [each for each in ids if each in listed or f" {each.test_class}.{each.method} " not in ignored]
    keys = _unique_keys(ids)
    signatures = _list_overloads(ids, {**declared, **listed} if is_solution else declared)
    # An empty submission lacks the types of parameters, so a result may be that of another overload.
    listed = {each: test for each, test in listed.items() if signatures.get(each) in {None, test.signature}}
    items = [
        attrs.evolve(
            _unit_item(
                each, keys[each], declared.get(each), listed.get(each), settings, is_solution=is_solution
            ),
            signature=signatures.get(each, ""),
        )
        for each in ids
    ]
    items += map(_case_item, assignment.cases)
    items = [_apply_settings(item, settings) for item in items]
    if assignment.scheme and (groups := _build_groups(assignment, items)):
        members = {at for group in groups if group.points for at in group.members}
        items = [item if at in members else attrs.evolve(item, points=0.0) for at, item in enumerate(items)]
    return tuple(items)


def _check_reported(assignment: Assignment, declared: Sequence[DeclaredTest], ids: Sequence[TestId]) -> None:
    """Refuse tests that the sources declare and the results lack, because the rubric would lack them too.

    A runner of JUnit 4, or a method `suite`, may choose not to run a test.
    """
    reported = {(each.test_class, each.method) for each in ids}
    missing = [
        test
        for test in declared
        if (test.test_class, test.method) not in reported and not test.find("Disabled", "Ignore")
    ]
    if not missing:
        return
    outline = Outline(source.text for source in assignment.select(Role.TEST, Role.PROVIDED))
    if names := [f"{test.test_class}.{test.method}" for test in missing if not outline.has_runner(test)]:
        raise ConfigError(
            f"the cluster reports no result for {abbreviate(names)}, so no grade would count it",
            "If it is in a @ParameterizedClass, update all nodes. Otherwise, mark it with @Disabled",
        )


def list_criteria(assignment: Assignment, items: Sequence[Item]) -> Iterator[Group]:
    """Yield each criterion of the assignment's scheme; without members if a command selects no test."""
    paths = {
        name: source.path
        for source in assignment.select(Role.TEST)
        for name in read_declarations(source.text).names()
    }
    units = [(at, item.unit, item.tags) for at, item in enumerate(items) if item.unit and not item.disabled]
    cases = {item.key: at for at, item in enumerate(items) if not item.unit}
    for criterion in assignment.scheme.criteria if assignment.scheme else ():
        selected = [
            {
                at
                for at, (test_class, method, *_overload), tags in units
                if selection.contains(paths.get(test_class.partition("$")[0], ""), test_class, method, tags)
            }
            for selection in criterion.selections
        ]
        members = {cases[name] for name in criterion.cases}.union(*selected) if all(selected) else set()
        yield Group(criterion.name, criterion.points, tuple(sorted(members)))


def _build_groups(assignment: Assignment, items: Sequence[Item]) -> tuple[Group, ...]:
    """Return the criteria of the scheme, which may overlap, or else the groups of the settings."""
    criteria = tuple(group for group in list_criteria(assignment, items) if group.members)
    if any(group.points for group in criteria):
        return criteria
    groups = []
    taken = {at for at, item in enumerate(items) if item.disabled}
    for group in assignment.settings.groups:
        patterns = _patterns_of(group)
        members = tuple(at for at, item in enumerate(items) if at not in taken and item.matches(patterns))
        taken.update(members)
        groups.append(Group(", ".join(patterns), group.points, members))
    return tuple(groups)


def _unique_keys(ids: Sequence[TestId]) -> dict[TestId, str]:
    classes = Counter(name.rpartition(".")[2] for name in {each.test_class for each in ids})
    seen: Counter[str] = Counter()
    keys = {}
    for each in ids:
        short = each.test_class.rpartition(".")[2]
        key = f"{short if classes[short] == 1 else each.test_class}.{each.method}"
        seen[key] += 1
        keys[each] = key if seen[key] == 1 else f"{key} ({seen[key]})"
    return keys


def _unit_item(
    unit: TestId,
    key: str,
    declared: DeclaredTest | None,
    listed: UnitResult | None,
    settings: Settings,
    *,
    is_solution: bool,
) -> Item:
    declared = declared or DeclaredTest(unit.test_class, unit.method, unit.parameters, ())
    aliases = (key, *_list_aliases(unit.test_class, unit.method, declared.nested_class))
    graded = declared.find("GradedTest")
    tags = listed.tags if listed else [a.text("value") for a in declared.annotations if a.name == "Tag"]
    points = next((each for each in map(points_in, tags) if each is not None), None)
    if points is None and graded and _configured_points(aliases, settings) is None:
        points = _parse_weight(key, graded.elements.get("max_score") or graded.elements.get("points") or "1")
    depends_on_submission = not is_solution and declared.find("EnabledIf", "DisabledIf", "ExtendWith")
    is_skipped = listed is not None and listed.verdict == "skipped" and not depends_on_submission
    visibility = (graded.text("visibility") if graded else "").rpartition(".")[2].lower() or VISIBLE
    return Item(
        key,
        (graded and graded.text("name"))
        or ((listed and listed.display_name) or unit.method).removesuffix("()"),
        aliases,
        DEFAULT_POINTS if points is None else points,
        group=key.rpartition(".")[0],
        unit=unit,
        disabled=is_skipped or declared.find("Disabled", "Ignore") is not None,
        hidden=visibility != VISIBLE,
        visibility=visibility if visibility in _VISIBILITIES else "hidden",
        tags=frozenset(tags),
    )


def _list_aliases(test_class: str, method: str, nested_class: str = "") -> tuple[str, ...]:
    package, _dot, short = test_class.rpartition(".")
    names = (short, test_class, nested_class.rpartition(".")[2], nested_class)
    classes = dict.fromkeys(name.replace("$", each) for name in names if name for each in "$.")
    return method, *classes, *(f"{name}.{method}" for name in classes), package


def has_named_points(settings: Settings, test_class: str, method: str) -> bool:
    """Whether `points` or `groups` gives a unit test points by a name. A bare `*` names no test."""
    aliases = _list_aliases(test_class, method)
    named = [(pattern, group.points) for group in settings.groups for pattern in _patterns_of(group)]
    if isinstance(settings.points, Mapping):
        named += settings.points.items()
    for pattern, points in named:
        if pattern.strip("*.") and any(fnmatchcase(alias, pattern) for alias in aliases):
            return points > 0
    return False


def _parse_weight(key: str, text: str) -> float:
    try:
        weight = float(text.rstrip("dDfF"))
    except ValueError:
        weight = math.nan
    if not 0 <= weight < math.inf:
        raise ConfigError(
            f"{key}: cannot read `{text}` in @GradedTest: write a number, or set `points` in assignment.yml"
        )
    return weight


def _configured_points(aliases: Sequence[str], settings: Settings) -> float | None:
    points = settings.points
    if isinstance(points, Mapping):
        return next((points[key] for key in points if any(fnmatchcase(each, key) for each in aliases)), None)
    return None if isinstance(points, UnsetType) else points


def _apply_settings(item: Item, settings: Settings) -> Item:
    configured = _configured_points(item.aliases, settings)
    points = item.points if configured is None else configured
    hidden = item.hidden or item.matches(settings.hidden)
    return attrs.evolve(item, points=0.0 if item.disabled else points, hidden=hidden)


def _patterns_of(group: GroupSettings) -> tuple[str, ...]:
    return (group.tests,) if isinstance(group.tests, str) else group.tests


def check_patterns(settings: Settings, items: Sequence[Item]) -> list[str]:
    """Return a warning for each name in `points` and `groups` that matches no test.

    Raises:
        ConfigError: a name in `hidden` matches no test, so feedback would reveal the test that was meant.
    """
    for pattern in settings.hidden:
        if not any(item.matches([pattern]) for item in items):
            raise SettingError("hidden", f"no test is called `{pattern}`: correct the name, or remove it")
    patterns = [*settings.points] if isinstance(settings.points, Mapping) else []
    patterns += [pattern for group in settings.groups for pattern in _patterns_of(group)]
    return [
        f"assignment.yml: no test is called `{pattern}`, so its points are not given"
        for pattern in patterns
        if not any(item.matches([pattern]) for item in items)
    ]
