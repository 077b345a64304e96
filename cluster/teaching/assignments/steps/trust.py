"""Completes the settings of protection, so that the teacher needs none.

The result has `strict`, `protected`, `trusted` and `provided_files` as a teacher could have written them.
Later steps and stored exercises therefore need no solution.
"""

from __future__ import annotations

import glob
import re
from collections.abc import Collection, Iterator

import attrs
from msgspec.structs import replace

from cluster.api.protection import is_covered
from cluster.errors import ConfigError
from cluster.formatting import abbreviate
from cluster.source.declarations import list_classes
from cluster.source.java_text import fingerprint
from cluster.source.lexer import strip_code
from cluster.source.tested_files import may_read_files
from cluster.teaching.scoring.files.contents import contents_of
from cluster.teaching.scoring.model.assignment import Assignment, Role
from cluster.teaching.scoring.model.doubts import Answer, Doubt, confirm
from cluster.teaching.scoring.model.file_reasons import FileReason
from cluster.teaching.scoring.points.given_files import list_given_data, list_given_sources
from cluster.teaching.scoring.points.helper_classes import select_helpers, select_students_code
from cluster.teaching.scoring.points.java_names import collect_types, list_test_names
from cluster.teaching.scoring.points.source_roles import Survey, find_test_words
from cluster.teaching.scoring.points.trusted_classes import (
    infer_trusted,
    is_named_like_reference,
    may_have_answers,
    may_open_tests,
)
from cluster.teaching.scoring.points.weak_tests import list_open_expectations
from cluster.teaching.scoring.tasks.jar_access import withhold_jars
from cluster.teaching.scoring.tasks.visible_part import find_shown

_SUPERCLASS = re.compile(r"(?<![?\s])\s++extends\s++(?>\w++\.)*+([\w$]++)")


def protect(assignment: Assignment, survey: Survey) -> Assignment:
    """Return the assignment with the inferred settings, and with the doubts about them.

    The `survey` of the submissions can only raise a doubt.

    Raises:
        ConfigError: `trusted` is ambiguous.
    """
    stated = assignment.settings
    if stated.unprotected or not (assignment.tests or assignment.cases):
        return assignment
    modules = dict.fromkeys(assignment.modules, ())
    solution = contents_of(assignment.solution, modules=modules).sources.values()
    if assignment.tests and assignment.is_exercise:
        assignment = (
            _lock(assignment, solution) if solution else assignment.with_warnings(*_doubt_roles(assignment))
        )
    elif assignment.tests and assignment.data:
        assignment = _supply_readers(assignment)
    supplied = assignment.select(Role.PROVIDED, Role.FALLBACK)
    trusted = infer_trusted(assignment, solution, find_shown(assignment))
    others = list_classes(source.text for source in supplied) - trusted
    if covered := sorted(name for name in others if is_covered(name, stated.trusted)):
        raise ConfigError(
            f"a package in `trusted` has {abbreviate(covered)} of the assignment: "
            "name each class that students may use instead"
        )
    settings = replace(
        assignment.settings,
        protected=stated.protected or bool(assignment.tests),
        strict=True,
        trusted=tuple(sorted(trusted.union(stated.trusted))),
    )
    assignment = attrs.evolve(assignment, settings=settings)
    allowed = () if isinstance(stated.protected, bool) else stated.protected
    assignment = withhold_jars(assignment, solution, {*stated.trusted, *allowed})
    return assignment.with_warnings(*_doubt_classes(assignment, solution, stated.trusted, survey))


def _lock(assignment: Assignment, solution: Collection[str]) -> Assignment:
    """Make the given files of an exercise provided, unless its starter code is the solution."""
    starter = {fingerprint(source.text) for source in assignment.sources}
    if starter.issuperset(map(fingerprint, solution)):
        return assignment
    given = list_given_sources(assignment)
    sources = tuple(
        attrs.evolve(source.with_role(Role.PROVIDED, FileReason.UNCHANGED_BY_SOLUTION), inferred=False)
        if source in given
        else source
        for source in assignment.sources
    )
    paths = [*(source.path for source in given), *(file.project_path for file in list_given_data(assignment))]
    provided = (*assignment.settings.provided_files, *map(glob.escape, paths))
    return attrs.evolve(
        assignment, sources=sources, settings=replace(assignment.settings, provided_files=provided)
    )


def _supply_readers(assignment: Assignment) -> Assignment:
    """Make the given classes that read files overridable, so that an unchanged copy is not the program's.

    Otherwise programs would get the expected values that the tests read through such a class.
    """
    given = [each for each in list_given_sources(assignment) if each.role is Role.STUDENT]
    readers = [each for each in given if may_read_files([each.text])]
    sources = tuple(
        each.with_role(Role.FALLBACK, FileReason.READS_FILES_FOR_TESTS) if each in readers else each
        for each in assignment.sources
    )
    return attrs.evolve(assignment, sources=sources)


def _doubt_roles(assignment: Assignment) -> Iterator[Doubt]:
    """Ask for the role of each file from which the tests of an exercise without a solution take values."""
    sources = list_given_sources(assignment)
    tests = assignment.list_types(Role.TEST)
    is_named_after_class = any(
        tests.intersection(list_test_names(word)) for word in find_test_words(assignment)
    )
    if not is_named_after_class and len(sources) == len(assignment.select(Role.STUDENT)):
        sources = []  # students would have nothing else to write
    paths = {each.path: not each.in_main for each in sources if may_have_answers(assignment, each.types)}
    paths |= {file.project_path: False for file in list_given_data(assignment)}
    for path, can_hide in paths.items():
        names = [glob.escape(path)]
        answers = (
            *([Answer("only the tests use it", {"test_files": names})] if can_hide else ()),
            Answer("students get it, and must not change it", {"provided_files": names}),
            Answer("students write it", {"student_files": names}),
        )
        yield Doubt(f"the tests take values from {path}, which a submission can replace", answers)


def _doubt_classes(
    assignment: Assignment, solution: Collection[str], stated: Collection[str], survey: Survey
) -> Iterator[Doubt]:
    """Yield a doubt for each class through which a submission could reach the unit tests."""
    if not assignment.tests:
        return
    helpers = select_helpers(assignment)
    written = collect_types(select_students_code(assignment, solution))
    for source in assignment.select(Role.PROVIDED, Role.FALLBACK):
        names = sorted(list_classes([source.text]))
        if source not in helpers and may_open_tests(source) and not set(names).issubset(stated):
            yield Doubt(
                f"students need {source.path}, which uses reflection, serialization or stack traces",
                (
                    Answer("it does not read or change the tests for its caller", {"trusted": names}),
                    Answer("move that code into a class that only the tests use"),
                ),
            )
        if source in helpers and not solution and 2 * survey.using[source.path] > max(survey.total, 2):
            yield Doubt(
                f"most submissions use {source.path}, which seems to be a helper of the tests",
                (
                    Answer("students may use it", {"trusted": names}),
                    confirm(f"helper {names[0]}", "they may not"),
                ),
            )
        # With a solution, such a field is guarded.
        is_open = source not in helpers and not solution
        if is_open and (fields := abbreviate(list_open_expectations(source, assignment.select(Role.TEST)))):
            yield Doubt(
                f"the tests take an expected value from {fields}, which a submission can change",
                (
                    Answer("add a solution, or make it `final` and unmodifiable"),
                    confirm(f"variable {fields}", "submissions are to change it"),
                ),
            )
        # A superclass's constructor gets the object, and can call its methods without naming its class.
        is_heir = not written.isdisjoint(_SUPERCLASS.findall(strip_code(source.text)))
        if source in helpers and is_heir and any(map(is_named_like_reference, names)):
            yield Doubt(
                f"{source.path} extends a class that students write, so a submission can call it",
                (
                    confirm(f"superclass of {names[0]}", "it has no reference solution"),
                    Answer("let it extend no class that students write"),
                ),
            )
