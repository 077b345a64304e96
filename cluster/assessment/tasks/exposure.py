"""Warns the teacher of the files that are not meant for students, and that their programs can reach."""

from __future__ import annotations

import re
from collections.abc import Iterator

from cluster.assessment.model.assignment import Assignment, Role
from cluster.assessment.model.paths import matches_pattern
from cluster.assessment.scoring.helper_classes import select_helpers
from cluster.assessment.scoring.rubric import Rubric
from cluster.assessment.scoring.source_roles import find_reachable, find_test_words
from cluster.assessment.tasks.secret_data import is_shown_data
from cluster.assessment.tasks.visible_part import VisiblePart, find_given, find_visible_part
from cluster.formatting import abbreviate
from cluster.projects.data_files import NamedPaths
from cluster.source.declarations import find_identifiers, has_entry_point, read_declarations
from cluster.source.java_text import find_literals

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
    visible = VisiblePart({}, (), frozenset())
    if rubric.has_hidden_units:
        visible = find_visible_part(assignment, rubric.items)
    withheld = visible.withheld if assignment.cases else visible.withheld | visible.data
    unshown = _list_unshown(rubric)
    if assignment.shown is None:
        used = visible.data.union(_list_hidden_inputs(rubric)).intersection(unshown)
        printable = sorted((visible.doubtful | used) - withheld)
    else:
        printable = [each for each in (*unshown, *assignment.jars) if each not in withheld]
    tools = _list_tools(assignment)
    printable = [each for each in printable if each not in tools]
    if printable and not all(item.hidden for item in rubric.items):
        reason = "" if assignment.shown is None else ", although students are not shown them"
        yield (
            f"A submission can print parts of {abbreviate(printable)} in a visible test{reason}: "
            "keep no secret there"
        )
    refused = {each.name for each in select_helpers(assignment)}
    if assignment.shown is not None and (readable := sorted(refused.difference(unshown))):
        yield (
            f"Students can read and copy the tests' helpers in {abbreviate(readable)}: "
            "move reference solutions and expected values into the test classes"
        )
    if usable := [each for each in unshown if each in withheld and each not in refused]:
        yield (
            f"A submission can use {abbreviate(usable)} while hidden tests run: "
            "keep expected values and reference solutions inside the test classes"
        )
    unsure = {each.name for each in visible.helpers if each.inferred}
    if assignment.shown is None and (classes := [each for each in usable if each in unsure]):
        yield (
            f"Feedback comes from a run without {abbreviate(classes)}, which only hidden tests use: "
            "list those that students need under `provided_files` in assignment.yml"
        )


def _list_tools(assignment: Assignment) -> set[str]:
    """Return the licences, scripts and test runners that no source names: they are no part of a test."""
    literals = (literal for source in assignment.sources for literal in find_literals(source.text))
    named = NamedPaths(literals, {file.paths[-1] for file in assignment.data})
    paths = (file.paths[0] for file in assignment.data)
    tools = {path for path in paths if _TOOL.fullmatch(path.rpartition("/")[2]) and not named.has(path)}
    supplied = assignment.select(Role.PROVIDED, Role.FALLBACK)
    used = find_reachable(supplied, find_test_words(assignment))
    tests = {name for source in assignment.select(Role.TEST) for name in source.types}
    for source in set(supplied).difference(used):
        starts_tests = read_declarations(source.text).imports_junit or tests & find_identifiers(source.text)
        if starts_tests and has_entry_point(source.text):
            tools.add(source.name)
    return tools


def _list_hidden_inputs(rubric: Rubric) -> list[str]:
    """Return the data files whose names only hidden input/output tests have. All tests get all files."""
    inputs: dict[bool, list[bytes]] = {False: [], True: []}
    for item, case in zip(
        (each for each in rubric.items if not each.unit), rubric.assignment.cases, strict=True
    ):
        inputs[item.hidden] += [case.stdin, *map(str.encode, case.args)]
        if case.call:
            inputs[item.hidden].append(case.call.text.encode())
    visible = b"\n".join(inputs[False])
    hidden = b"\n".join(inputs[True])
    names = {file.paths[0]: file.paths[0].rpartition("/")[2].encode() for file in rubric.assignment.data}
    return [path for path, name in names.items() if name in hidden and name not in visible]


def _list_unshown(rubric: Rubric) -> list[str]:
    assignment = rubric.assignment
    shown = rubric.assignment.shown or ()
    given = find_given(assignment)
    supplied = assignment.select(Role.PROVIDED, Role.FALLBACK)
    included = assignment.problem.included if assignment.problem else {}
    return [
        *(each.name for each in supplied if each not in given and not matches_pattern(each.path, shown)),
        *(each.paths[0] for each in assignment.data if not is_shown_data(each, shown)),
        *(name for name, file in included.items() if not matches_pattern(file.path, shown)),
    ]
