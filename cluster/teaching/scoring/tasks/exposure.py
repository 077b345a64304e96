"""Warns the teacher of the files that are not meant for students, and that their programs can reach."""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence, Set
from posixpath import basename

from cluster.formatting import abbreviate
from cluster.projects.data_files import NamedPaths
from cluster.source.declarations import find_identifiers, has_entry_point, read_declarations
from cluster.teaching.scoring.model.assignment import Assignment, Role
from cluster.teaching.scoring.model.paths import matches_pattern
from cluster.teaching.scoring.points.helper_classes import select_helpers
from cluster.teaching.scoring.points.java_names import collect_literals
from cluster.teaching.scoring.points.rubric import Rubric
from cluster.teaching.scoring.points.source_roles import find_reachable, find_test_words
from cluster.teaching.scoring.tasks.secret_data import is_shown_data
from cluster.teaching.scoring.tasks.visible_part import VisiblePart, find_given, find_visible_part

_TOOL = re.compile(
    r"(licen[cs]e|copying|notice|authors|readme)(\.\w+)?|dockerfile|run_autograder|(?!.*(sol|answer)).*\.(sh|bat|cmd|ps1)",
    re.IGNORECASE,
)


def describe_exposure(rubric: Rubric) -> Iterator[str]:
    """Yield the warnings.

    An exercise knows all files that students see. With `grade` they may have any, so it names only those
    that hidden tests may use.
    """
    assignment = rubric.assignment
    is_exercise = assignment.shown is not None
    visible = VisiblePart({}, (), frozenset())
    if rubric.has_hidden_units:
        visible = find_visible_part(assignment, rubric.items)
    withheld = visible.withheld
    if not assignment.cases:  # only input/output tests would get the rest of the hidden tests' data
        withheld |= visible.data
    unshown = _list_unshown(assignment)

    printable = _list_printable(rubric, visible, unshown, withheld)
    if printable and not all(item.hidden for item in rubric.items):
        reason = ", although students are not shown them" if is_exercise else ""
        yield (
            f"A submission can print parts of {abbreviate(printable)} in a visible test{reason}: "
            "keep no secret there"
        )

    protected_helpers = {helper.name for helper in select_helpers(assignment)}
    readable = sorted(protected_helpers.difference(unshown))
    if readable and is_exercise:
        yield (
            f"Students can read and copy the tests' helpers in {abbreviate(readable)}: "
            "move reference solutions and expected values into the test classes"
        )

    usable = [name for name in unshown if name in withheld and name not in protected_helpers]
    if usable:
        yield (
            f"A submission can use {abbreviate(usable)} while hidden tests run: "
            "keep expected values and reference solutions inside the test classes"
        )

    inferred_helpers = {helper.name for helper in visible.helpers if helper.inferred}
    possibly_needed = [name for name in usable if name in inferred_helpers]
    if possibly_needed and not is_exercise:
        yield (
            f"Feedback comes from a run without {abbreviate(possibly_needed)}, which only hidden tests use: "
            "list those that students need under `provided_files` in assignment.yml"
        )


def _list_printable(
    rubric: Rubric, visible: VisiblePart, unshown: Sequence[str], withheld: Set[str]
) -> list[str]:
    """Return the files that may be secret, although the job of a visible test has them."""
    assignment = rubric.assignment
    if assignment.shown is None:
        hidden_data = visible.data.union(_list_hidden_inputs(rubric))
        candidates = sorted(visible.doubtful | hidden_data.intersection(unshown))
    else:
        candidates = [*unshown, *assignment.jars]
    tools = _find_tool_files(assignment) | _find_test_runners(assignment)
    return [name for name in candidates if name not in withheld and name not in tools]


def _find_tool_files(assignment: Assignment) -> set[str]:
    """Return the licences and scripts that no source names: they are no part of a test."""
    literals = collect_literals(source.text for source in assignment.sources)
    named = NamedPaths(literals, {file.paths[-1] for file in assignment.data})
    paths = (file.path for file in assignment.data)
    return {path for path in paths if _TOOL.fullmatch(basename(path)) and not named.has(path)}


def _find_test_runners(assignment: Assignment) -> set[str]:
    """Return the teacher's programs that start the tests, and that no test uses."""
    supplied = assignment.select(Role.PROVIDED, Role.FALLBACK)
    used = find_reachable(supplied, find_test_words(assignment))
    test_classes = assignment.list_types(Role.TEST)
    runners = set()
    for source in set(supplied).difference(used):
        names_test = not test_classes.isdisjoint(find_identifiers(source.text))
        starts_tests = names_test or read_declarations(source.text).imports_junit
        if starts_tests and has_entry_point(source.text):
            runners.add(source.name)
    return runners


def _list_hidden_inputs(rubric: Rubric) -> list[str]:
    """Return the data files whose names only hidden input/output tests have. All tests get all files."""
    visible_inputs: list[bytes] = []
    hidden_inputs: list[bytes] = []
    items = [item for item in rubric.items if not item.unit]
    for item, case in zip(items, rubric.assignment.cases, strict=True):
        inputs = hidden_inputs if item.hidden else visible_inputs
        inputs.append(case.stdin)
        inputs.extend(argument.encode() for argument in case.args)
        if case.call:
            inputs.append(case.call.text.encode())
    visible_text = b"\n".join(visible_inputs)
    hidden_text = b"\n".join(hidden_inputs)
    names = {file.path: basename(file.path).encode() for file in rubric.assignment.data}
    return [path for path, name in names.items() if name in hidden_text and name not in visible_text]


def _list_unshown(assignment: Assignment) -> list[str]:
    """Return the files that jobs get, and that students are not known to have."""
    shown = assignment.shown or ()
    given = find_given(assignment)
    unshown = []
    for source in assignment.select(Role.PROVIDED, Role.FALLBACK):
        if source not in given and not matches_pattern(source.path, shown):
            unshown.append(source.name)
    unshown += [file.path for file in assignment.data if not is_shown_data(file, shown)]
    if assignment.problem:
        included = assignment.problem.included
        unshown += [name for name, file in included.items() if not matches_pattern(file.path, shown)]
    return unshown
