"""Verifies an assignment before any submission is graded, with its solution and an empty submission."""

from __future__ import annotations

import re
from collections import deque
from collections.abc import Collection, Iterable, Iterator, Sequence

import attrs

from cluster.api.points import points_in
from cluster.errors import ConfigError, DetailedConfigError
from cluster.formatting import abbreviate, number
from cluster.source.declarations import read_declarations
from cluster.source.java_text import find_imports, find_main_classes
from cluster.source.lexer import tokenize
from cluster.teaching.scoring.model.assignment import Assignment, Environment, Role, SourceFile
from cluster.teaching.scoring.model.submission import Contents, Student, Submission
from cluster.teaching.scoring.model.verdict import Verdict
from cluster.teaching.scoring.points.dialogs import has_missed_screen, suggest_dialogs
from cluster.teaching.scoring.points.grades import Grade, split_errors
from cluster.teaching.scoring.points.java_names import collect_words, get_top_level_name
from cluster.teaching.scoring.points.locales import suggest_locale
from cluster.teaching.scoring.points.missing_packages import describe_missing_packages
from cluster.teaching.scoring.points.overloads import check_overloads
from cluster.teaching.scoring.points.protection import Policy, sort_reasons
from cluster.teaching.scoring.points.responses import (
    Compilation,
    ProgramOutcome,
    UnitResult,
)
from cluster.teaching.scoring.points.rubric import Item, Rubric, build_items, check_patterns
from cluster.teaching.scoring.points.scorer import score
from cluster.teaching.scoring.points.source_roles import (
    INTERFACE,
    Survey,
    describe_settings,
    find_reachable,
    find_test_words,
)
from cluster.teaching.scoring.points.weights import check_weights
from cluster.teaching.scoring.points.withholding import (
    MISSING_PACKAGE,
    find_junit_gap,
    find_mock_limit,
    find_preview_gap,
    list_missing_packages,
)
from cluster.teaching.scoring.points.zeros import USE_CALLS, Cause, diagnose, earns_nothing, find_start_fault
from cluster.wire.hints import NO_ENTRY_POINT
from cluster.wire.jobs import UnverifiedKind

EMPTY = Contents({"EmptySubmission.java": "class EmptySubmission { }"}, {}, ())

_LINKAGE_ERROR = re.compile("NoClassDefFoundError|UnsupportedClassVersionError")
_TAG_OPENING = ["@", "Tag", "("]
_POINTS = re.compile(r"po?i?nts?|pts", re.IGNORECASE)
_COMPILER_LINES = 12
_EXCEPTION_CHARACTERS = 200
"""The start of a trace, which names the exception."""


def starter_of(assignment: Assignment) -> Contents | None:
    """Return the assignment's own versions of the classes that students write; None if it has none."""
    sources = {source.name: source.text for source in assignment.select(Role.STUDENT)}
    return Contents(sources, {}, ()) if sources else None


@attrs.frozen
class Baseline:
    """The results of the teacher's own code: for each program, the unit tests' result comes first.

    Attributes:
        reference: those of the solution, else of the starter code, else of the empty submission.
        empty: those of the empty submission; none if the assignment provides no code.
        solution: the texts of the solution's sources.
    """

    reference: Sequence[ProgramOutcome]
    empty: Sequence[ProgramOutcome]
    solution: Collection[str] = ()


def find_missing_packages(assignment: Assignment, baseline: Baseline) -> dict[str, set[str]]:
    """Return the packages that the compiler missed, with the classes that the tests import from them."""
    others = [source for source in assignment.sources if source.role is not Role.TEST]
    used = [*assignment.select(Role.TEST), *find_reachable(others, find_test_words(assignment))]
    imports = {name for source in used for name in find_imports(source.text)}
    messages = []
    reached: set[str] = set()
    for result in baseline.reference:
        messages.append(result.message)
        if result.compilation:
            messages.append(result.compilation.text)
        for test in result.unit_tests:
            reached.update(MISSING_PACKAGE.findall(test.message))
    missing = {}
    for package in list_missing_packages("\n".join(messages)):
        classes = _select_imported_classes(package, imports)
        # A qualified name needs no import. It counts if a test reaches it, not if it is only in `main`.
        if classes or (package in reached and "." in package):
            missing[package] = classes
    return missing


def _select_imported_classes(package: str, imports: Iterable[str]) -> set[str]:
    classes = set()
    for name in imports:
        if name.startswith(f"{package}."):
            class_name, _dot, _member = name.removeprefix(f"{package}.").partition(".")
            classes.add(class_name)
    return classes


def check_environment(assignment: Assignment, environment: Environment, baseline: Baseline) -> None:
    """Verify that the teacher's code needs no other JUnit and no missing preview features.

    Raises:
        ConfigError: it does.
    """
    if gap := find_junit_gap(assignment, environment, baseline.reference):
        raise ConfigError(gap)
    if assignment.solution and (gap := find_preview_gap(environment, baseline.reference)):
        raise ConfigError(f"the solution does not compile: {gap}")


def check_libraries(
    assignment: Assignment,
    missing: dict[str, set[str]],
    survey: Survey,
    environment: Environment,
    solution: Collection[str] = (),
) -> list[str]:
    """Verify that each missing package is one that submissions declare, and return warnings.

    Args:
        solution: the texts of the solution's sources.

    Raises:
        ConfigError: a library is missing.
    """
    unknown = [name for name, classes in missing.items() if not survey.names & {name, *classes}]
    if not unknown:
        return []
    problem = describe_missing_packages(assignment, unknown, solution)
    # Without a solution or submissions, as in an exercise, nothing shows that the package is a library.
    if not assignment.solution and not survey.names and _may_be_students(unknown, assignment, environment):
        return [problem]
    if cause := environment.unresolved or environment.resolution_error:
        raise ConfigError(problem, cause)
    raise ConfigError(problem)


def _may_be_students(packages: Sequence[str], assignment: Assignment, environment: Environment) -> bool:
    """Whether packages have the domain of the assignment's own, and of no unresolved dependency."""

    def find_domains(names: Iterable[str]) -> set[tuple[str, ...]]:
        return {tuple(name.split(".")[:2]) for name in names}

    own = find_domains(read_declarations(source.text).package for source in assignment.sources)
    return find_domains(packages) <= own - find_domains(environment.unresolved_groups)


def build_rubric(assignment: Assignment, baseline: Baseline, policy: Policy) -> Rubric:
    """Return the rubric of a sound assignment.

    Raises:
        ConfigError: the tests do not compile with the solution, they refuse it, all are disabled, or the
            teacher's code earns points.
    """
    units = baseline.reference[0] if assignment.tests else None
    has_solution = bool(assignment.solution)
    _check_lombok(assignment)
    if has_solution:
        _check_solution_runs(assignment, baseline, policy, units)

    items = build_items(assignment, units, is_solution=has_solution)
    if not items and (assignment.tests or not assignment.faulty):
        raise ConfigError(f"{assignment.title}: JUnit finds no test in {abbreviate([*assignment.tests])}")
    disabled_warnings = _check_disabled(items) if items else []
    unused = _find_unused_sources(assignment)
    rubric = Rubric(assignment, items, private_files=unused, policy=policy, is_from_solution=has_solution)

    warnings = [
        *assignment.warnings,
        *_check_tags(assignment),
        *check_patterns(assignment.settings, items),
        *check_weights(rubric),
        *check_overloads(items),
        *disabled_warnings,
    ]
    if units and units.compilation:
        warnings += _check_compilation(units.compilation, unused)
    if has_solution:
        solution = _score(rubric, baseline.reference)
        if solution.points != solution.points_max:
            warnings.append(_describe_solution_points(solution))
            rubric = attrs.evolve(rubric, assignment=attrs.evolve(assignment, is_solution_suspect=True))
        if earns_nothing(solution):
            diagnosis = diagnose(solution, baseline.solution)
            rubric = attrs.evolve(rubric, solution_failure=diagnosis.describe())
        else:
            warnings += _check_dialogs(assignment, baseline)
            if any(test.is_locale_suspect for test in solution.tests):
                warnings.append(suggest_locale(assignment.settings))
    if baseline.empty:
        warnings += _check_empty(rubric, _score(rubric, baseline.empty))
    return attrs.evolve(rubric, warnings=tuple(warnings))


def _check_solution_runs(
    assignment: Assignment, baseline: Baseline, policy: Policy, units: ProgramOutcome | None
) -> None:
    """Refuse a solution with which the tests cannot run."""
    if units and policy.is_protected:
        _check_reasons(units)  # first, because the compiler only says that it cannot find a test class
    _check_solution_starts(assignment, baseline)
    _check_solution_compiles(baseline.reference)
    if units and (limit := find_mock_limit(assignment, units)):
        raise ConfigError(limit)


def _find_unused_sources(assignment: Assignment) -> frozenset[str]:
    """Return the supplied sources that no test reaches. Without unit tests, a program may use any."""
    if not assignment.tests:
        return frozenset()
    supplied = assignment.select(Role.PROVIDED, Role.FALLBACK)
    used = find_reachable(supplied, find_test_words(assignment))
    return frozenset(source.name for source in supplied if source not in used)


def _check_compilation(compilation: Compilation, unused: Collection[str]) -> Iterator[str]:
    yield from compilation.ignored_tests
    broken = {file for file, _message in split_errors(compilation.text)}
    if names := sorted(broken.intersection(unused)):
        yield f"no test uses {abbreviate(names)}, which the compiler rejects: see `leave_out`"


def _check_dialogs(assignment: Assignment, baseline: Baseline) -> Iterator[str]:
    if not any(map(has_missed_screen, baseline.reference)):
        return
    if remedy := suggest_dialogs(assignment.settings, baseline.solution):
        yield remedy


def check_starter(rubric: Rubric, results: Sequence[ProgramOutcome]) -> Rubric:
    """Mark the rubric, and warn, if the unchanged starter code earns every point.

    Raises:
        ConfigError: an exercise has no solution, and its starter code fails as each submission would.
    """
    assignment = rubric.assignment
    starter = _score(rubric, results)
    if assignment.shown is not None and not assignment.solution and earns_nothing(starter):
        diagnosis = diagnose(starter, [source.text for source in assignment.select(Role.STUDENT)])
        if diagnosis.cause not in {Cause.OTHER, Cause.WRONG_MAIN_CLASS}:  # students may add the main class
            raise ConfigError(f"no completion of the starter code could pass a test. {diagnosis.describe()}")
    if not starter.points or starter.points != starter.points_max:
        return rubric
    warnings = (*rubric.warnings, describe_solved_starter(assignment))
    return attrs.evolve(rubric, starter_earns_all=True, warnings=warnings)


def describe_solved_starter(assignment: Assignment) -> str:
    """Return the message for starter code that earns every point."""
    names = abbreviate([source.path for source in assignment.select(Role.STUDENT)])
    remedy = "" if assignment.solution else ". If it is your solution, move it into the folder `solution`"
    others = " of your tests" if assignment.faulty else ", and tests that students write are not graded"
    return f"unchanged starter code ({names}) earns every point{others}{remedy}"


def _score(rubric: Rubric, results: Sequence[ProgramOutcome]) -> Grade:
    return score(rubric, Submission(Student(""), ()), results, ())


def _check_reasons(solution: ProgramOutcome) -> None:
    """Refuse a solution with a reason that no allowed API removes."""
    reasons = [reason for reason in solution.unverified or () if reason.stops_tests]
    kinds = {reason.kind for reason in reasons} - {UnverifiedKind.API}
    if not kinds:
        return
    remedy = (
        "change the solution, or list the classes that students write under `submitted_classes`. "
        "If the other class is yours, rename it"
    )
    if UnverifiedKind.TEST_CLASS in kinds:
        remedy = "move what the solution needs from a test class into a class without tests"
    lines = (reason.describe() for reason in sort_reasons(reasons)[:_COMPILER_LINES])
    raise DetailedConfigError(
        "the protected tests refuse the solution, so nothing is graded:", *lines, remedy
    )


def _check_disabled(items: Sequence[Item]) -> list[str]:
    """Warn of disabled tests: starter projects often leave it to students to enable them."""
    keys = [item.key for item in items if item.disabled]
    remedy = f"({abbreviate(keys)}): to count them, remove `@Disabled` or `@Ignore` from the assignment"
    if len(keys) == len(items):
        raise ConfigError(f"all tests are disabled or skipped {remedy}")
    return [f"{len(keys)} of {len(items)} tests are disabled or skipped {remedy}"] if keys else []


def _check_lombok(assignment: Assignment) -> None:
    """Refuse tests that use Lombok: the compiler runs no annotation processor, so they would always fail."""
    supplied = find_reachable(assignment.select(Role.PROVIDED, Role.FALLBACK), find_test_words(assignment))
    own = tuple(f"{read_declarations(source.text).package}." for source in assignment.sources)
    for source in [*assignment.select(Role.TEST), *supplied]:
        if any(name.startswith("lombok.") and not name.startswith(own) for name in find_imports(source.text)):
            raise ConfigError(
                f"{source.path}: Lombok is not supported: replace its annotations with plain Java"
            )


def _check_solution_starts(assignment: Assignment, baseline: Baseline) -> None:
    for result in baseline.reference:
        if result.verdict != Verdict.COMPILE_ERROR:
            continue
        codes = {hint.code for hint in result.hints}
        fault = find_start_fault(assignment, codes, baseline.solution)
        if fault or NO_ENTRY_POINT in codes:
            remedy = fault.remedy if fault else USE_CALLS
            if fault and fault.cause is Cause.SEVERAL_PROGRAMS:
                remedy = _describe_other_starters(assignment, baseline.solution) + remedy
            raise ConfigError(
                f"the solution does not start, so nothing is graded: {result.message}. {remedy}"
            )


def _describe_other_starters(assignment: Assignment, solution: Collection[str]) -> str:
    """Name the supplied programs that the solution lacks, such as starter code with an earlier name."""
    solved = {name for text in solution for name in find_main_classes(text)}
    supplied = assignment.select(Role.PROVIDED, Role.FALLBACK, Role.UNDECIDED)
    paths = [source.path for source in supplied if set(find_main_classes(source.text)) - solved]
    if not paths:
        return ""
    return (
        f"Your solution has no version of {abbreviate(paths)}: if that is starter code, give its class the "
        "name that it has in your solution. Otherwise: "
    )


def _check_solution_compiles(results: Sequence[ProgramOutcome]) -> None:
    for result in results:
        failures = [test for test in result.unit_tests if _fails_to_build(test)]
        if not failures and result.verdict != Verdict.COMPILE_ERROR:
            continue
        if result.compilation and result.compilation.text:
            lines = result.compilation.text.splitlines()[:_COMPILER_LINES]
        elif failures:
            lines = [failures[0].message]
        else:
            lines = [result.message]
        lines += [hint for hint in (result.hint, result.library_hint) if hint]
        raise DetailedConfigError(
            "the tests do not compile or link with the solution, so nothing is graded:", *lines
        )


def _fails_to_build(test: UnitResult) -> bool:
    exception = f"{test.message} {test.trace[:_EXCEPTION_CHARACTERS]}"
    return test.verdict == Verdict.COMPILE_ERROR or _LINKAGE_ERROR.search(exception) is not None


def _describe_solution_points(solution: Grade) -> str:
    failed = ", ".join(test.name for test in solution.tests if test.is_failure)
    earned = "no"
    if solution.points is not None:
        earned = f"{number(solution.points)} of {number(solution.points_max)}"
    return f"The solution has {earned} points: {failed or solution.trouble}"


def _check_empty(rubric: Rubric, empty: Grade) -> Iterator[str]:
    """Warn of tests that need no submission; refuse them if a solution may be among the supplied sources."""
    assignment = rubric.assignment
    passed = [
        item for item, test in zip(rubric.items, empty.tests, strict=True) if test.share and item.points
    ]
    if not passed:
        return
    names = abbreviate([item.key for item in passed])
    suspects = find_suspects(assignment)
    if all(item.unit for item in passed):
        classes = {get_top_level_name(item.unit.test_class) for item in passed if item.unit}
        tests = (source for source in assignment.select(Role.TEST) if source.types & classes)
        suspects = find_reachable(suspects, collect_words(source.text for source in tests))
    if suspects:
        raise ConfigError(
            f"an empty submission passes {names}, so the assignment's own code would earn points",
            describe_settings(assignment.settings, suspects),
        )
    yield f"an empty submission passes {names}: to give no points for that, set `points` in assignment.yml"


def find_suspects(assignment: Assignment) -> list[SourceFile]:
    """Return the sources that submissions get by inference, and that could earn them points."""
    supplied = assignment.select(Role.PROVIDED, Role.FALLBACK)
    return [source for source in supplied if source.inferred and source.reason != INTERFACE]


def _check_tags(assignment: Assignment) -> Iterator[str]:
    """Yield a warning for each malformed points tag."""
    for file, text in assignment.tests.items():
        for line, tag in _find_tags(text):
            if _POINTS.search(tag) and points_in(tag) is None:
                yield f"{file}:{line}: `{tag}` gives no points: write `points=3`, without spaces"


def _find_tags(source: str) -> Iterator[tuple[int, str]]:
    """Yield the line and the value of each `@Tag` in the code of a source."""
    preceding: deque[str] = deque(maxlen=len(_TAG_OPENING))
    for token in tokenize(source):
        if token.text.startswith('"') and list(preceding) == _TAG_OPENING:
            line = source.count("\n", 0, token.start) + 1
            yield line, token.text.strip('"')
        preceding.append(token.text)
