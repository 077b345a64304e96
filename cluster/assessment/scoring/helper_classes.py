"""Tells the tests' helpers from the teacher's classes that a submission needs.

A submission that can name a helper can call its reference solution, or overwrite its table of expected
values. Strict tests therefore treat helpers as test classes.
"""

from __future__ import annotations

from collections.abc import Collection, Iterable, Iterator

from cluster.api.protection import is_covered
from cluster.assessment.formatting import abbreviate
from cluster.assessment.model.assignment import IN_TEST_FOLDER, Assignment, Role, SourceFile
from cluster.assessment.scoring.source_roles import INTERFACE, find_reachable, find_test_words
from cluster.source.declarations import find_identifiers, read_declarations
from cluster.source.java_text import find_main_classes, find_words


def find_shared_classes(assignment: Assignment, solution: Collection[str]) -> frozenset[str]:
    """Return the qualified names of the assignment's classes that a submission may use.

    These are the students' own, those that the solution or the starter code reaches, the trusted ones, and
    those that no test uses.
    """
    supplied, tests = assignment.select(Role.PROVIDED, Role.FALLBACK), assignment.select(Role.TEST)
    reserved = _list_names(each.text for each in (*supplied, *tests))
    own = [
        text
        for text in (*solution, *(each.text for each in assignment.select(Role.STUDENT)))
        if not read_declarations(text).imports_junit and reserved.isdisjoint(_list_names([text]))
    ]
    words = {word for text in own for word in find_identifiers(text)}
    words |= {name.rpartition(".")[2] for name in reserved if is_covered(name, assignment.settings.trusted)}
    words.update(*(find_identifiers(each.text) for each in find_reachable(supplied, words)))
    tested = set(find_reachable(supplied, find_test_words(assignment)))
    untested = [each.text for each in supplied if each not in tested and each.reason != IN_TEST_FOLDER]
    needed = {name for name in reserved if name.rpartition(".")[2] in words}
    return frozenset(needed | _list_names([*own, *untested]))


def list_unit_helpers(assignment: Assignment, shared: frozenset[str]) -> set[str]:
    """Return the names of the supplied sources that only unit tests need."""
    supplied, helpers = assignment.select(Role.PROVIDED, Role.FALLBACK), _select_helpers(assignment, shared)
    programs = [each for each in supplied if each not in helpers or find_main_classes(each.text)]
    needed = find_reachable(supplied, (word for each in programs for word in find_words(each.text)))
    return {each.name for each in helpers.difference(needed)}


def describe_helpers(assignment: Assignment, solution: Collection[str]) -> Iterator[str]:
    """Yield a warning that names the helpers of protected tests. Only a solution shows which these are."""
    if assignment.settings.protected is False or not solution:
        return
    helpers = _select_helpers(assignment, find_shared_classes(assignment, solution))
    if assignment.settings.strict:
        if names := _list_names(each.text for each in helpers if each.reason != IN_TEST_FOLDER):
            yield (
                f"Strict tests refuse a submission that uses {abbreviate(sorted(names))}, which the solution "
                "does not need: list the classes that students may use under `trusted` in assignment.yml"
            )
    elif paths := sorted(each.path for each in helpers if each.reason != INTERFACE):
        yield (
            f"A submission can call the tests' helpers in {abbreviate(paths)}, and change their fields: "
            "to prevent that, write `strict: true` beside `protected` in assignment.yml"
        )


def _select_helpers(assignment: Assignment, shared: frozenset[str]) -> set[SourceFile]:
    supplied = assignment.select(Role.PROVIDED, Role.FALLBACK)
    return {each for each in supplied if shared.isdisjoint(_list_names([each.text]))}


def _list_names(sources: Iterable[str]) -> set[str]:
    return {name for text in sources for name in read_declarations(text).names()}
