"""Decides which of the sources beside the tests are provided, and which ones students write.

For example, a project has `Cart`, `Item` and `Demo` in `src/main`, its solution changes only `Cart`, and
`CartTest` creates items. Students then write `Cart`. `Item` is locked, because a submission could choose the
test's values by replacing it. A submission's own `Demo` counts, because no test relies on it.

`decide_roles` runs once, while the assignment is read, and alike for `grade` and `publish`. It sees only the
teacher's files. Where those do not tell, it chooses the safe role and marks it as `inferred`: the plain run
measures whether that choice changes somebody's points, and only then is the teacher asked.
"""

from __future__ import annotations

import re
from collections.abc import Collection, Iterable

import attrs

from cluster.java.unit_tests.safe_api import find_rule
from cluster.projects.layout import PLAIN
from cluster.source.declarations import (
    find_declared_types,
    find_identifiers,
    has_entry_point,
    read_declarations,
)
from cluster.source.java_text import find_imports, find_words, fingerprint, is_pure_interface
from cluster.source.lexer import strip_code
from cluster.teaching.assignments.references import withhold_references
from cluster.teaching.scoring.files.contents import read_project
from cluster.teaching.scoring.model.assignment import Assignment, Role, SourceFile
from cluster.teaching.scoring.model.file_reasons import FileReason
from cluster.teaching.scoring.points.helper_classes import list_launched
from cluster.teaching.scoring.points.java_names import collect_words, list_test_names, strip_package
from cluster.teaching.scoring.points.source_roles import find_reachable, looks_unfinished
from cluster.teaching.scoring.points.trusted_classes import may_have_answers
from cluster.teaching.scoring.tasks.visible_part import find_given, is_test_utility, read_solution

_Row = tuple[Role, FileReason]

_CLASS_USE = re.compile(r"\bnew\s++([A-Z]\w*+)|(?<![\w$.])([A-Z]++[a-z]\w*+)\s*+\.")
_TEST_FRAMEWORK = re.compile(
    r"Assert\w*|Assum\w*|Arguments|Dynamic\w+|Expected\w+|Method(?:Orderer|Sorters)|Temporary\w+|Timeout"
    r"|Parameterized|Suite|TestInstance|DisplayName\w+|\w*Matchers?|Mockito|Object(?:In|Out)putStream|Process\w*"
)
"""Classes that tests often import with `*`, and that the allowlist of the JDK lacks."""

_OWN_VERSION = "own "
"""The start of the entry of `confirmed` that lets students change files, as in `own Item.java Tax.java`."""


def decide_roles(assignment: Assignment, shown: Collection[str] = ()) -> Assignment:
    """Return the assignment with the final role of each source that the settings and the layout leave open.

    Args:
        shown: patterns of further files that an exercise will show, which are no reference solutions.
    """
    if not assignment.select(Role.UNDECIDED):
        return _give_needed(withhold_references(assignment, shown))
    solution = _Solution(assignment)
    assignment = _with_sources(
        assignment, (_find_task(each, assignment, solution) for each in assignment.sources)
    )
    assignment = withhold_references(assignment, shown)
    if not assignment.tests and not assignment.cases:
        rows = _decide_for_students_tests(assignment, solution)
    elif solution.has_work:
        rows = _decide_by_solution(assignment, solution)
    else:
        rows = _decide_without_solution(assignment, solution)
    is_inferred = bool(assignment.tests or assignment.cases)
    sources = (
        attrs.evolve(each.with_role(*rows[each]), inferred=is_inferred) if each in rows else each
        for each in assignment.sources
    )
    return _give_needed(_with_sources(assignment, sources))


class _Solution:
    """The teacher's solution, compared with the assignment's sources.

    Attributes:
        work: the texts that the assignment lacks. A solution's folder may also have unchanged copies.
    """

    def __init__(self, assignment: Assignment) -> None:
        texts = read_project(assignment.solution, assignment).sources.values()
        self._versions = {name: fingerprint(text) for text in texts for name in read_declarations(text).types}
        known = {fingerprint(source.text) for source in assignment.sources} if texts else set()
        self.work = [
            text
            for text in texts
            if fingerprint(text) not in known and not read_declarations(text).imports_junit
        ]

    @property
    def has_work(self) -> bool:
        """Whether it shows what students write. A mere copy of the starter code does not."""
        return bool(self.work)

    def changes(self, source: SourceFile) -> bool:
        versions = {self._versions[name] for name in source.types if name in self._versions}
        return bool(versions) and versions != {fingerprint(source.text)}

    def lacks(self, source: SourceFile) -> bool:
        return bool(self._versions) and source.types.isdisjoint(self._versions)


def _with_sources(assignment: Assignment, sources: Iterable[SourceFile]) -> Assignment:
    return attrs.evolve(assignment, sources=tuple(sources))


def _find_task(source: SourceFile, assignment: Assignment, solution: _Solution) -> SourceFile:
    """Leave a class to students if the solution changes it, or if a test class is named after it."""
    if source.role is not Role.UNDECIDED:
        return source
    if solution.changes(source):
        return source.with_role(Role.STUDENT, FileReason.CHANGED_BY_SOLUTION)
    tests = sorted(_list_test_names([source]) & assignment.list_types(Role.TEST))
    if tests and not solution.lacks(source) and not is_pure_interface(source.text):
        return attrs.evolve(source.with_role(Role.STUDENT, FileReason.TESTED_BY, tests[0]), inferred=True)
    return source


def _list_test_names(sources: Iterable[SourceFile]) -> set[str]:
    return {test for source in sources for name in source.types for test in list_test_names(name)}


def _decide_for_students_tests(assignment: Assignment, solution: _Solution) -> dict[SourceFile, _Row]:
    """Students write only tests, so no submission's version of a class is run."""
    rows = {}
    for source in assignment.select(Role.UNDECIDED):
        reason = FileReason.NOT_IN_SOLUTION if solution.lacks(source) else FileReason.ONLY_TESTS_WRITTEN
        rows[source] = Role.PROVIDED, FileReason.INTERFACE if is_pure_interface(source.text) else reason
    return rows


def _decide_by_solution(assignment: Assignment, solution: _Solution) -> dict[SourceFile, _Row]:
    """The solution does not change these classes, so they are locked if the tests rely on them."""
    given = [each for each in assignment.sources if each.role is Role.UNDECIDED or each.inferred]
    own_tests = _list_test_names(given)
    tests = [each.text for each in assignment.select(Role.TEST) if each.types.isdisjoint(own_tests)]
    drivers = _select_drivers(assignment, given, solution)
    calls = [case.call.text for case in assignment.cases if case.call]
    words = collect_words([*tests, *calls]).union(*(each.types for each in drivers))
    relied_on = set(find_reachable([*given, *assignment.select(Role.PROVIDED)], words))
    relied_on -= _select_confirmed(assignment)

    rows = {}
    for source in given:
        is_lacking = solution.lacks(source)
        if is_pure_interface(source.text):
            rows[source] = _decide_interface(assignment, source, relied_on)
        elif is_lacking and source.in_main and source not in relied_on:
            rows[source] = Role.FALLBACK, FileReason.UNTESTED
        elif is_lacking:
            rows[source] = Role.PROVIDED, FileReason.NOT_IN_SOLUTION
        elif source in drivers and source in relied_on:
            rows[source] = Role.PROVIDED, FileReason.STARTED_BY_SOLUTION
        elif source in relied_on:
            is_secret = not source.in_main and may_have_answers(assignment, source.types)
            reason = FileReason.HAS_TEST_VALUES if is_secret else FileReason.UNCHANGED_BY_SOLUTION
            rows[source] = Role.PROVIDED, reason
        elif source.role is Role.UNDECIDED:
            rows[source] = Role.STUDENT, FileReason.UNCHANGED_BY_SOLUTION
    return rows | _hide_helpers_users(assignment, rows, used=solution.work, known=solution.work)


def _select_drivers(
    assignment: Assignment, given: Iterable[SourceFile], solution: _Solution
) -> list[SourceFile]:
    """Return the classes with which input/output tests start the solution."""
    launched = list_launched(assignment)
    starts_any = "" in launched and not any(map(has_entry_point, solution.work))

    def is_started(source: SourceFile) -> bool:
        # A worker prefers a class `Main` to the program's other classes with `main`.
        is_preferred = "" in launched and "Main" in source.types and not solution.lacks(source)
        return starts_any or is_preferred or bool(source.types & launched)

    return [source for source in given if has_entry_point(source.text) and is_started(source)]


def _decide_interface(assignment: Assignment, source: SourceFile, relied_on: Collection[SourceFile]) -> _Row:
    """Students may add methods to the interfaces of a project, but no values for the tests."""
    if assignment.layout == PLAIN or ("=" in strip_code(source.text) and source in relied_on):
        return Role.PROVIDED, FileReason.INTERFACE
    return Role.FALLBACK, FileReason.PROJECT_INTERFACE if source in relied_on else FileReason.UNTESTED


def _decide_without_solution(assignment: Assignment, solution: _Solution) -> dict[SourceFile, _Row]:
    """Any class may be starter code, unless it looks complete and serves the tests of another class."""
    undecided = assignment.select(Role.UNDECIDED)
    complete = [each for each in undecided if solution.lacks(each) or not looks_unfinished(each.text)]
    tests = assignment.select(Role.TEST)
    is_plain = assignment.layout == PLAIN
    mains = [each for each in complete if is_plain and assignment.cases and has_entry_point(each.text)]
    missing = _list_missing_classes(assignment, [*tests, *mains])
    tasks = missing.union(
        assignment.list_types(Role.STUDENT), *(each.types for each in undecided if each not in complete)
    )
    drivers = [each for each in mains if tasks & find_identifiers(each.text)]
    supplied = [*complete, *assignment.select(Role.PROVIDED)]
    # A test that names no class of the students must be there for one of the complete classes.
    tested = collect_words(each.text for each in tests if tasks.isdisjoint(find_words(each.text)))
    under_test = set(find_reachable(supplied, tested))
    words = collect_words(each.text for each in (*tests, *drivers))
    relied_on = {*drivers, *find_reachable(supplied, words)} - _select_confirmed(assignment)

    rows: dict[SourceFile, _Row] = {}
    for source in undecided:
        is_support = source in relied_on and source.types.isdisjoint(tested)
        if source in complete and is_pure_interface(source.text):
            rows[source] = _decide_interface(assignment, source, relied_on)
        elif solution.lacks(source) and source.in_main:
            rows[source] = Role.FALLBACK, FileReason.UNTESTED
        elif solution.lacks(source):
            rows[source] = Role.PROVIDED, FileReason.NOT_IN_SOLUTION
        elif is_support and may_have_answers(assignment, source.types):
            rows[source] = Role.PROVIDED, FileReason.HAS_TEST_VALUES
        elif is_support and (source not in under_test or source in drivers or (is_plain and missing)):
            rows[source] = Role.PROVIDED, FileReason.SUPPORTS_TESTS
        else:
            rows[source] = Role.STUDENT, FileReason.STARTER_CODE
    used = [each.text for each in (*tests, *drivers)]
    starter = [each.text for each in assignment.sources if each.types & tasks]
    return rows | _hide_helpers_users(assignment, rows, used=used, known=starter)


def _hide_helpers_users(
    assignment: Assignment, rows: dict[SourceFile, _Row], *, used: Iterable[str], known: Iterable[str]
) -> dict[SourceFile, _Row]:
    """Return the rows of the teacher's own programs in a plain folder, such as a demo of a secret helper.

    As starter code, they would give students all that they use.

    Args:
        used: the code that grading runs. What it needs is no such program.
        known: the students' code. What it needs is no secret.
    """
    if assignment.layout != PLAIN:
        return {}
    public = set(find_reachable(rows, collect_words(known)))
    hidden = {FileReason.HAS_TEST_VALUES, FileReason.NOT_IN_SOLUTION}
    helpers = [each for each, (_role, reason) in rows.items() if reason in hidden and each not in public]
    secret = assignment.list_types(Role.TEST).union(*(each.types for each in helpers))
    needed = public.union(find_reachable(rows, collect_words(used)))
    starter = (each for each, (role, _reason) in rows.items() if role is Role.STUDENT and each not in needed)
    users = (each for each in starter if secret & find_identifiers(each.text))
    return dict.fromkeys(users, (Role.PROVIDED, FileReason.HAS_TEST_VALUES))


def _list_missing_classes(assignment: Assignment, users: Iterable[SourceFile]) -> set[str]:
    """Return the classes that these sources use, and that neither the assignment nor the JDK has."""
    declared = {name for source in assignment.sources for name in find_declared_types(source.text)}
    has_libraries = bool(assignment.jars or assignment.build_files or assignment.settings.libraries)
    missing = set()
    for source in users:
        names = {name for name in find_identifiers(source.text) if source.types & {*list_test_names(name)}}
        imports = find_imports(source.text)
        packages = ["java.lang", *(name.removesuffix(".*") for name in imports if name.endswith(".*"))]
        if not has_libraries and not any(name.startswith(("javax.", "java.awt")) for name in packages):
            imported = {strip_package(name) for name in imports if name.startswith(("java", "org.", "junit"))}
            used = {"".join(groups) for groups in _CLASS_USE.findall(strip_code(source.text))} - imported
            names |= {name for name in used if not _is_library_class(name, packages)}
        missing |= names - declared
    return missing


def _is_library_class(name: str, packages: Iterable[str]) -> bool:
    paths = (f"{package}.{name}".replace(".", "/").encode() for package in packages)
    return bool(_TEST_FRAMEWORK.fullmatch(name)) or any(map(find_rule, paths))


def _select_confirmed(assignment: Assignment) -> set[SourceFile]:
    """Return the sources of which the teacher has confirmed that students may change them."""
    subjects = (each for each in assignment.settings.confirmed if each.startswith(_OWN_VERSION))
    names = {name for subject in subjects for name in subject.split()}
    return {source for source in assignment.sources if source.name in names}


def _give_needed(assignment: Assignment) -> Assignment:
    """Mark the provided sources that the solution uses, so that students get them too."""
    solution = read_solution(assignment)
    names = {name for text in solution for name in find_identifiers(text) - find_declared_types(text)}
    given = find_given(assignment) if names else []
    sources = (
        source.with_role(source.role, FileReason.USED_BY_SOLUTION)
        if source.role is Role.PROVIDED
        and source.types & names
        and source not in given
        and not (source.reason is FileReason.REFERENCE or is_test_utility(source))
        else source
        for source in assignment.sources
    )
    return _with_sources(assignment, sources)
