"""Tells the tests' helpers from the teacher's classes that a submission may use.

A submission that can name a helper can call its reference solution, or overwrite its table of expected
values. So each class of the teacher is a test class unless `trusted` names it; `trusted_classes` completes
that setting.
"""

from __future__ import annotations

from collections.abc import Collection, Iterable

from cluster.source.declarations import list_classes, read_declarations
from cluster.source.usage import find_closure, find_named_classes
from cluster.teaching.scoring.model.assignment import Assignment, Role, SourceFile
from cluster.teaching.scoring.points.java_names import get_top_level_name


def select_helpers(assignment: Assignment) -> list[SourceFile]:
    """Return the supplied sources of which a submission may use nothing."""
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
    needed = find_needed(assignment, code, assignment.settings.trusted)
    return {helper.name for helper in helpers if not _declares_any(helper, needed)}


def list_unit_helpers(assignment: Assignment) -> set[str]:
    """Return the names of the helpers that input/output tests do not need."""
    launched = list_launched(assignment)
    drivers = [helper.text for helper in select_helpers(assignment) if helper.types & launched]
    return list_unneeded_helpers(assignment, drivers)


def find_needed(assignment: Assignment, code: Iterable[str], roots: Iterable[str] = ()) -> set[str]:
    """Return the supplied classes that some code and the classes `roots` declare or reach."""
    supplied = assignment.select(Role.PROVIDED, Role.FALLBACK)
    texts = {name: source.text for source in supplied for name in list_classes([source.text])}
    start = texts.keys() & set(roots).union(*(_list_mentioned(text, texts) for text in code))
    return set(find_closure(start, lambda name: _list_mentioned(texts[name], texts)))


def select_students_code(assignment: Assignment, solution: Iterable[str]) -> list[str]:
    """Return the starter code and the solution, whose folder may be a copy of the whole project."""
    reserved = list_classes(each.text for each in assignment.select(Role.PROVIDED, Role.FALLBACK, Role.TEST))
    starter = [source.text for source in assignment.select(Role.STUDENT)]
    code = []
    for text in (*solution, *starter):
        declarations = read_declarations(text)
        if not declarations.imports_junit and reserved.isdisjoint(declarations.names()):
            code.append(text)
    return code


def list_launched(assignment: Assignment) -> set[str]:
    """Return the simple names of the classes that input/output tests start or call; empty for any class."""
    names: list[str] = []
    for case in assignment.cases:
        if case.call:
            names += case.call.classes
        elif case.launch:
            names.append(case.launch.main_class)
        else:
            names.append(case.main_class or assignment.settings.common_main_class)
    return set(map(get_top_level_name, names))


def _declares_any(source: SourceFile, classes: Iterable[str]) -> bool:
    return not list_classes([source.text]).isdisjoint(classes)


def _list_mentioned(source: str, classes: Collection[str]) -> set[str]:
    # A job gets whole files, so a class passes on the others of its file.
    return find_named_classes(source, classes) | list_classes([source])
