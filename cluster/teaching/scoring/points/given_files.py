"""Finds the starter files that students get complete, and on which the unit tests rely.

By replacing one, a submission can choose the tests' inputs or expected values. An exercise locks them. The
students of `grade` had no such lock, so their versions count, unless they gain points by them.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from posixpath import basename

import attrs

from cluster.formatting import abbreviate
from cluster.source.declarations import list_classes, read_declarations
from cluster.source.java_text import fingerprint, is_pure_interface
from cluster.teaching.scoring.model.assignment import Assignment, DataFile, Role, SourceFile
from cluster.teaching.scoring.model.doubts import Answer, Doubt, confirm
from cluster.teaching.scoring.model.file_reasons import FileReason
from cluster.teaching.scoring.model.paths import matches_pattern
from cluster.teaching.scoring.model.submission import Contents
from cluster.teaching.scoring.points.java_names import collect_literals, collect_words, list_test_names
from cluster.teaching.scoring.points.source_roles import find_reachable
from cluster.teaching.scoring.points.trusted_classes import may_have_answers


def list_given_sources(assignment: Assignment) -> list[SourceFile]:
    """Return the replaceable classes that a test uses, other than the test that is named after them."""
    given = [source for source in assignment.sources if _is_given(source, assignment)]
    own_tests = {test for source in given for name in source.types for test in list_test_names(name)}
    tests = [source.text for source in assignment.select(Role.TEST) if source.types.isdisjoint(own_tests)]
    reached = find_reachable([*given, *assignment.locked], collect_words(tests))
    return [source for source in given if source in reached]


def _is_given(source: SourceFile, assignment: Assignment) -> bool:
    if source.role is not Role.STUDENT:
        return source.role is Role.FALLBACK and not assignment.is_exercise
    # Teachers mark the gaps in starter code with these words.
    is_unfinished = "TODO" in source.text or "UnsupportedOperationException" in source.text
    # With a solution, a student's class has an inferred role only if the solution leaves it unchanged.
    is_complete = bool(assignment.solution) or (
        source.reason is FileReason.BY_SUBMISSIONS and not is_unfinished
    )
    return source.inferred and is_complete


def list_given_data(assignment: Assignment) -> Iterator[DataFile]:
    """Yield the replaceable resources that the solution leaves unchanged; without one, those of tests."""
    named = set(map(basename, collect_literals(assignment.tests.values())))
    for file in assignment.data:
        name = basename(file.path)
        is_changed = any(
            basename(each.name) == name and each.read() != file.content for each in assignment.solution
        )
        is_students = is_changed or matches_pattern(file.project_path, assignment.settings.student_files)
        if assignment.can_replace(file) and not is_students and (assignment.solution or name in named):
            yield file


class GivenFiles:
    """Compares a submission of `grade` with the same submission that has the teacher's given files."""

    def __init__(self, assignment: Assignment) -> None:
        self._assignment = assignment
        self._sources = list_given_sources(assignment)
        self._data = {path: file.content for file in list_given_data(assignment) for path in file.paths}

    def restore(self, contents: Contents) -> tuple[Contents, list[str]]:
        """Return a submission with the teacher's versions, and the names of the files that it changes."""
        sources = {name: self._restore_source(text) for name, text in contents.sources.items()}
        data = {path: self._data.get(path, content) for path, content in contents.data.items()}
        changed = [name for name, text in sources.items() if text != contents.sources[name]]
        changed += [path for path, content in data.items() if content != contents.data[path]]
        modules = {name: self.restore(module)[0] for name, module in contents.modules.items()}
        return attrs.evolve(contents, sources=sources, data=data, modules=modules), sorted(changed)

    def _restore_source(self, text: str) -> str:
        names = read_declarations(text).names()
        for source in self._sources:
            if not names.isdisjoint(read_declarations(source.text).names()):
                # Further methods of an interface give the tests no other value.
                is_harmless = "=" not in source.text and all(map(is_pure_interface, (source.text, text)))
                return text if is_harmless or fingerprint(text) == fingerprint(source.text) else source.text
        return text

    def doubt(self, changed: list[str], *, is_needed: bool) -> Doubt:
        """Return the doubt about changes that gain points. `is_needed`: they avoid compile errors."""
        names = abbreviate(changed)
        answers = [_offer_lock(changed), confirm(f"own {' '.join(changed)}", "students may change it")]
        classes = list_classes(source.text for source in self._sources if source.name in changed)
        if (is_needed or not self._assignment.solution) and not may_have_answers(self._assignment, classes):
            answers.reverse()
        return Doubt(f"points depend on a change of {names}, on which the tests rely", tuple(answers))


def doubt_refusal(changed: list[str], opened: Sequence[str]) -> Doubt:
    """Return the doubt about lost points if the tests may have read secret files through changed classes."""
    cause = f"it changes {abbreviate(changed)}, and its code may not open {abbreviate(opened)} for the tests"
    accept = confirm(f"no secret files for {' '.join(changed)}", "these tests fail")
    return Doubt(cause, (_offer_lock(changed), accept))


def _offer_lock(changed: list[str]) -> Answer:
    return Answer("students must not change it", {"provided_files": [*map(basename, changed)]})
