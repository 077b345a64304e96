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
from cluster.errors import ConfigError
from cluster.source.declarations import (
    find_declared_types,
    find_identifiers,
    find_qualified_names,
    read_declarations,
)
from cluster.source.java_text import find_imports, find_main_classes
from cluster.source.usage import find_closure


def find_shared_classes(assignment: Assignment, solution: Collection[str]) -> frozenset[str]:
    """Return the qualified names of the assignment's classes that a submission may use.

    These are the students' own, the trusted ones, and those that either reach outside the tests' files.
    """
    supplied = assignment.select(Role.PROVIDED, Role.FALLBACK)
    reserved = list_classes(each.text for each in (*supplied, *assignment.select(Role.TEST)))
    own = _index(
        text
        for text in (*solution, *(each.text for each in assignment.select(Role.STUDENT)))
        if not read_declarations(text).imports_junit and reserved.isdisjoint(list_classes([text]))
    )
    texts = _index(each.text for each in supplied if each.reason != IN_TEST_FOLDER) | own
    trusted = [name for name in reserved if is_covered(name, assignment.settings.trusted)]

    def list_used(name: str) -> Iterator[str]:
        for text in texts.get(name, ()):
            yield from _resolve(text, texts)

    return frozenset(find_closure([*own, *trusted], list_used))


def check_launch(assignment: Assignment, shared: frozenset[str]) -> None:
    """Require a main class if a helper has `main`: it may be a reference solution, or the program's start.

    Raises:
        ConfigError: the assignment names none.
    """
    paths = sorted(each.path for each in _select_helpers(assignment, shared) if find_main_classes(each.text))
    if paths and "" in _list_launched(assignment):
        raise ConfigError(
            f"{abbreviate(paths)} has a `main` method, and strict input/output tests get it only if they "
            "start it: set `main_class` in assignment.yml"
        )


def list_unit_helpers(assignment: Assignment, shared: frozenset[str]) -> set[str]:
    """Return the names of the supplied sources that input/output tests do not need."""
    helpers = _select_helpers(assignment, shared)
    texts = _index(each.text for each in helpers)
    named = {name.partition("$")[0] for name in _list_launched(assignment)}
    named -= {each for name in shared for each in (name, _simplify(name))}
    launched = [name for name in texts if name in named or _simplify(name) in named]
    needed = find_closure(launched, lambda name: _resolve(texts[name][0], texts))
    return {each.name for each in helpers if list_classes([each.text]).isdisjoint(needed)}


def describe_helpers(assignment: Assignment, solution: Collection[str]) -> Iterator[str]:
    """Yield a warning that names the helpers of protected tests. Only a solution shows which these are."""
    if assignment.settings.protected is False or not solution:
        return
    helpers = _select_helpers(assignment, find_shared_classes(assignment, solution))
    if assignment.settings.strict:
        if names := list_classes(each.text for each in helpers if each.reason != IN_TEST_FOLDER):
            yield (
                f"Strict tests refuse a submission that uses {abbreviate(sorted(names))}, which the solution "
                "does not need: list the classes that students may use under `trusted` in assignment.yml"
            )
        return
    tested = find_reachable(helpers, find_test_words(assignment))
    if paths := sorted(each.path for each in tested if each.reason != INTERFACE):
        yield (
            f"A submission can call the tests' helpers in {abbreviate(paths)}, and change their fields: "
            "to prevent that, write `strict: true` beside `protected` in assignment.yml"
        )


def list_classes(sources: Iterable[str]) -> set[str]:
    """Return the qualified names of the top-level types of some sources."""
    return {name for text in sources for name in read_declarations(text).names()}


def _resolve(source: str, classes: Collection[str]) -> Iterator[str]:
    """Yield the classes that a source declares or names, by Java's order of scopes (JLS 6.4.1)."""
    declarations, imports = read_declarations(source), find_imports(source)
    words, local = find_identifiers(source), find_declared_types(source)
    imported = {_simplify(name): name for name in imports}
    packages = [name.removesuffix("*") for name in imports if name.endswith(".*")]
    for word in words - local:
        scopes = [declarations.qualify(word), *(package + word for package in packages)]
        yield from [name for name in ([imported[word]] if word in imported else scopes) if name in classes][
            :1
        ]
    yield from (name for name in find_qualified_names(source) | declarations.names() if name in classes)


def _index(sources: Iterable[str]) -> dict[str, list[str]]:
    texts: dict[str, list[str]] = {}
    for text in sources:
        for name in read_declarations(text).names():
            texts.setdefault(name, []).append(text)
    return texts


def _list_launched(assignment: Assignment) -> set[str]:
    return {(case.launch or assignment.settings).main_class for case in assignment.cases}


def _select_helpers(assignment: Assignment, shared: frozenset[str]) -> set[SourceFile]:
    supplied = assignment.select(Role.PROVIDED, Role.FALLBACK)
    return {each for each in supplied if each.types and shared.isdisjoint(list_classes([each.text]))}


def _simplify(name: str) -> str:
    return name.rpartition(".")[2]
