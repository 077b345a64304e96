"""Tells the tests' helpers from the teacher's classes that a submission may use.

A submission that can name a helper can call its reference solution, or overwrite its table of expected
values. So in strict tests, each class of the teacher is a test class unless `trusted` names it. What the
solution uses is only a suggestion: a wrong guess would give points without an error.
"""

from __future__ import annotations

import re
from collections.abc import Collection, Iterable, Iterator

import attrs

from cluster.api.protection import is_covered
from cluster.errors import ConfigError
from cluster.formatting import abbreviate
from cluster.source.declarations import find_declared_types, find_identifiers, list_classes, read_declarations
from cluster.source.java_text import find_main_classes
from cluster.source.lexer import strip_code
from cluster.source.usage import find_closure, find_named_classes
from cluster.teaching.scoring.model.assignment import IN_TEST_FOLDER, Assignment, Role, SourceFile
from cluster.teaching.scoring.points.java_names import strip_nested
from cluster.teaching.scoring.points.source_roles import INTERFACE, find_reachable, find_test_words

_SUPERCLASS = re.compile(r"(?<![?\s])\s++extends\s++(?>\w++\.)*+([\w$]++)")


def check_strict(assignment: Assignment, solution: Collection[str]) -> None:
    """Refuse what no further setting repairs. `list_untrusted` and `list_unnamed_programs` find the rest.

    Raises:
        ConfigError: there is no solution, or `trusted` is ambiguous.
    """
    if not solution:
        raise ConfigError(
            "strict tests need a solution, which shows the classes that students write: "
            "put yours into the folder `solution`"
        )
    if problems := [*_check_trusted(assignment)]:
        raise ConfigError(*problems)


def list_untrusted(assignment: Assignment, solution: Collection[str]) -> list[str]:
    """Return the classes that the solution, the starter code or a trusted class needs, unless trusted."""
    given = _collect_classes(_select_outside_tests(assignment))
    code = _select_students_code(assignment, solution)
    known = given | list_classes(code)
    used = {name for text in code for name in find_named_classes(text, known)}
    # A trusted class passes on what it inherits and calls, and a job gets whole files.
    needed = _find_needed(assignment, used & given)
    return sorted(needed.difference(assignment.settings.trusted))


def list_unnamed_programs(assignment: Assignment) -> list[str]:
    """Return the helpers with `main` if a test names no main class: each may be a reference solution."""
    programs = tuple(case for case in assignment.cases if not case.call)
    if "" not in _list_launched(attrs.evolve(assignment, cases=programs)):
        return []
    return [name for helper in select_helpers(assignment) for name in find_main_classes(helper.text)]


def list_students_classes(assignment: Assignment, solution: Collection[str]) -> frozenset[str]:
    """Return the qualified names of the classes of the solution and the starter code."""
    return frozenset(list_classes(_select_students_code(assignment, solution)))


def select_helpers(assignment: Assignment) -> list[SourceFile]:
    """Return the supplied sources of which strict tests let a submission use nothing."""
    settings = assignment.settings
    if not settings.strict:
        return []
    supplied = assignment.select(Role.PROVIDED, Role.FALLBACK)
    return [source for source in supplied if source.types and not _declares_any(source, settings.trusted)]


def list_unneeded_helpers(assignment: Assignment, code: Iterable[str]) -> set[str]:
    """Return the names of the helpers that neither some code nor the trusted classes declare or reach."""
    helpers = select_helpers(assignment)
    if not helpers:
        return set()
    known = _collect_classes(helpers)
    mentioned = {name for text in code for name in _list_mentioned(text, known)}
    needed = _find_needed(assignment, mentioned)
    return {helper.name for helper in helpers if not _declares_any(helper, needed)}


def list_unit_helpers(assignment: Assignment) -> set[str]:
    """Return the names of the helpers that input/output tests do not need."""
    launched = _list_launched(assignment)
    drivers = [helper.text for helper in select_helpers(assignment) if _declares_any(helper, launched)]
    return list_unneeded_helpers(assignment, drivers)


def describe_helpers(assignment: Assignment, solution: Collection[str]) -> Iterator[str]:
    """Yield a warning that names the helpers of protected tests."""
    if assignment.settings.protected is False or not solution:
        return
    if assignment.settings.strict:
        helpers = (helper.text for helper in select_helpers(assignment) if helper.reason != IN_TEST_FOLDER)
        if names := sorted(list_classes(helpers)):
            yield (
                f"Strict tests refuse a submission that uses {abbreviate(names)}: "
                "list those that students need under `trusted` in assignment.yml, but no reference solution"
            )
        yield from _describe_heirs(assignment, solution)
        return
    supplied = assignment.select(Role.PROVIDED, Role.FALLBACK)
    words: set[str] = set()
    for text in _select_students_code(assignment, solution):
        words.update(find_identifiers(text))
    used_by_tests = set(find_reachable(supplied, find_test_words(assignment)))
    used_by_students = set(find_reachable(supplied, words))
    paths = sorted(source.path for source in used_by_tests - used_by_students if source.reason != INTERFACE)
    if paths:
        yield (
            f"A submission can call the tests' helpers in {abbreviate(paths)}, and change their fields: "
            "to prevent that, write `protected: true` and `strict: true` in assignment.yml"
        )


def _describe_heirs(assignment: Assignment, solution: Collection[str]) -> Iterator[str]:
    """A superclass's constructor gets the object, and can call its methods without naming its class."""
    code = _select_students_code(assignment, solution)
    written = {name for text in code for name in find_declared_types(text)}
    paths = []
    for source in (*assignment.select(Role.TEST), *select_helpers(assignment)):
        superclasses = _SUPERCLASS.findall(strip_code(source.text))
        if not written.isdisjoint(superclasses):
            paths.append(source.path)
    if paths:
        yield (
            f"A class in {abbreviate(paths)} extends one that students write, so a submission can call it: "
            "let no reference solution depend on their classes"
        )


def _check_trusted(assignment: Assignment) -> Iterator[str]:
    trusted = assignment.settings.trusted
    sources = _select_teachers_code(assignment)
    reserved = _collect_classes(sources)
    if covered := sorted(name for name in reserved.difference(trusted) if is_covered(name, trusted)):
        yield (
            f"a package in `trusted` has {abbreviate(covered)} of the assignment: "
            "name each class that students may use instead"
        )
    outside = _select_outside_tests(assignment)
    given = _collect_classes(outside)
    of_tests = _collect_classes(set(sources).difference(outside))
    if twice := sorted(given.intersection(of_tests, trusted)):
        yield f"{abbreviate(twice)} is trusted, and a helper of the tests has that name: rename it"


def _select_outside_tests(assignment: Assignment) -> list[SourceFile]:
    supplied = assignment.select(Role.PROVIDED, Role.FALLBACK)
    return [source for source in supplied if source.reason != IN_TEST_FOLDER]


def _collect_classes(sources: Iterable[SourceFile]) -> set[str]:
    return list_classes(source.text for source in sources)


def _declares_any(source: SourceFile, classes: Iterable[str]) -> bool:
    return not list_classes([source.text]).isdisjoint(classes)


def _find_needed(assignment: Assignment, roots: set[str]) -> set[str]:
    """Return the supplied classes that these and the trusted ones reach, including both."""
    supplied = assignment.select(Role.PROVIDED, Role.FALLBACK)
    texts = {name: source.text for source in supplied for name in list_classes([source.text])}
    start = texts.keys() & roots.union(assignment.settings.trusted)
    return set(find_closure(start, lambda name: _list_mentioned(texts[name], texts)))


def _list_mentioned(source: str, classes: Collection[str]) -> set[str]:
    return find_named_classes(source, classes) | list_classes([source])


def _select_teachers_code(assignment: Assignment) -> list[SourceFile]:
    return assignment.select(Role.PROVIDED, Role.FALLBACK, Role.TEST)


def _select_students_code(assignment: Assignment, solution: Iterable[str]) -> list[str]:
    """Return the starter code and the solution, whose folder may be a copy of the whole project."""
    reserved = _collect_classes(_select_teachers_code(assignment))
    starter = [source.text for source in assignment.select(Role.STUDENT)]
    code = []
    for text in (*solution, *starter):
        declarations = read_declarations(text)
        if not declarations.imports_junit and reserved.isdisjoint(declarations.names()):
            code.append(text)
    return code


def _list_launched(assignment: Assignment) -> set[str]:
    """Return the classes that input/output tests start or call, with an empty name if a test names none."""
    names = []
    for case in assignment.cases:
        if case.launch:
            names.append(case.launch.main_class)
        else:
            names.append(case.main_class or assignment.settings.common_main_class)
        if case.call:
            names += case.call.classes
    return set(map(strip_nested, names))
