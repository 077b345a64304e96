"""Decides which of the sources beside the tests are provided, and which ones students write.

A submission is compiled with the teacher's version of a PROVIDED source, with its own version of a STUDENT
source, and with the teacher's FALLBACK source only if it has none. A wrong role changes points: it discards a
student's work, or fails a submission for a file that nobody asked for.

A project does not record the roles. `infer_role` guesses from the assignment's files, `survey_submissions`
counts what students submitted, and `resolve_roles` combines both. Conflicting evidence becomes a `Doubt`: a
question to the teacher, which holds back the grades. A role that is not `inferred` is never changed.
"""

from __future__ import annotations

import glob
from collections import Counter
from collections.abc import Collection, Iterable, Mapping
from posixpath import basename

import attrs

from cluster.projects.layout import PLAIN
from cluster.source.declarations import read_declarations
from cluster.source.java_text import find_words, fingerprint, is_pure_interface
from cluster.source.usage import find_used
from cluster.teaching.scoring.model.assignment import Assignment, Role, SourceFile
from cluster.teaching.scoring.model.doubts import Answer, Doubt
from cluster.teaching.scoring.model.file_reasons import FileReason
from cluster.teaching.scoring.points.java_names import collect_words, list_test_names

_EVIDENCE_MIN = 3
"""Submissions that must lack a project's class before it counts as provided."""


def infer_role(
    source: SourceFile, test_classes: Collection[str], solution: Mapping[str, str], layout: str
) -> SourceFile:
    """Give a source the role that the assignment's own files suggest.

    Args:
        test_classes: simple names of the test classes.
        solution: the fingerprints of the reference solution's sources, by simple class name.
        layout: the layout's name. Students get a copy of a project, and may extend its interfaces.
    """
    # Students own the files in a project's `src/main`, so their version of such a file takes precedence.
    supplied = Role.FALLBACK if source.in_main else Role.PROVIDED
    versions = {solution[name] for name in source.types if name in solution}
    test_names = {test for name in source.types for test in list_test_names(name)}
    if versions - {fingerprint(source.text)}:
        return source.with_role(Role.STUDENT, FileReason.CHANGED_BY_SOLUTION)
    # An interface has no code to write, and a class that the solution lacks is not part of the task.
    if is_pure_interface(source.text):
        source = source.with_role(supplied if layout == PLAIN else Role.FALLBACK, FileReason.INTERFACE)
    elif solution and not versions:
        source = source.with_role(supplied, FileReason.NOT_IN_SOLUTION)
    elif tests := sorted(test_names.intersection(test_classes)):
        source = source.with_role(Role.STUDENT, FileReason.TESTED_BY, tests[0])
    else:
        source = source.with_role(Role.UNDECIDED, FileReason.BY_SUBMISSIONS)
    return attrs.evolve(source, inferred=True)


def find_reachable(sources: Iterable[SourceFile], words: Iterable[str]) -> list[SourceFile]:
    """Return the sources whose classes these words name, directly or through other sources."""
    return find_used({source: source.text for source in sources}, set(words), any_package=True)


def find_test_words(assignment: Assignment) -> set[str]:
    """Return the words in the tests and in the provided sources that they use."""
    words = collect_words(assignment.tests.values())
    for case in assignment.cases:
        words |= find_words(case.call.text if case.call else case.main_class)
    utilities = find_reachable(assignment.select(Role.PROVIDED), words)
    return words | collect_words(source.text for source in utilities)


@attrs.define
class Survey:
    """Counts of what the submissions contain. Its size does not grow with identical submissions.

    Attributes:
        present, changed, missing: by path of an assignment's source, the submissions that have the class,
            that have a different version, and that need it but lack it.
        using: likewise, the submissions whose further classes name it.
        adding: the submissions that have a class that the tests need and the assignment lacks.
        names: the packages and simple class names that submissions declare.
    """

    total: int = 0
    present: Counter[str] = attrs.Factory(Counter)
    changed: Counter[str] = attrs.Factory(Counter)
    missing: Counter[str] = attrs.Factory(Counter)
    using: Counter[str] = attrs.Factory(Counter)
    adding: int = 0
    names: set[str] = attrs.Factory(set)


def survey_submissions(assignment: Assignment, submissions: Iterable[Mapping[str, str]]) -> Survey:
    """Compare the sources of each submission with those of the assignment."""
    survey = Survey()
    inferred = {source: fingerprint(source.text) for source in assignment.sources if source.inferred}
    test_words = find_test_words(assignment)
    known = assignment.list_types(*Role)
    for sources in submissions:
        survey.total += 1
        by_class: dict[str, str] = {}
        for text in sources.values():
            declarations = read_declarations(text)
            by_class |= dict.fromkeys(declarations.types, text)
            survey.names.update(declarations.types, [declarations.package])
        added = by_class.keys() - known
        survey.adding += bool(added & test_words if assignment.tests else added)
        if absent := [source for source in inferred if not source.types & by_class.keys()]:
            words = test_words | collect_words(sources.values())
            needed = absent if assignment.cases else find_reachable(absent, words)
            survey.missing.update(source.path for source in needed)
        words = collect_words(by_class[name] for name in added)
        survey.using.update(source.path for source in inferred if source.types & words)
        for source, original in inferred.items():
            if versions := {fingerprint(by_class[name]) for name in source.types & by_class.keys()}:
                survey.present[source.path] += 1
                if versions != {original}:
                    survey.changed[source.path] += 1
    return survey


def resolve_roles(assignment: Assignment, survey: Survey) -> Assignment:
    """Return the assignment without undecided roles, and with a doubt about each ambiguous one."""
    resolved = []
    doubts = []
    for source in assignment.sources:
        role = _resolve(source, survey, is_plain=assignment.layout == PLAIN)
        changed = survey.changed[source.path]
        missing = survey.missing[source.path]
        if role is None:
            # The likelier answer comes first, and is the role until the teacher answers.
            is_written = changed > missing and not _is_lacking(assignment, source)
            role = Role.STUDENT if is_written else Role.PROVIDED
            cause = (
                f"{source.path}: is it provided, or do students write it? Of {survey.total} submissions, "
                f"{changed} change it and {missing} lack it"
            )
            addition = ", and your solution gets it too" if _is_lacking(assignment, source) else ""
            written = Answer(f"students write it{addition}", {"student_files": [glob.escape(source.path)]})
            provided = Answer("it is provided", {"provided_files": [glob.escape(source.path)]})
            doubts.append(Doubt(cause, (written, provided) if is_written else (provided, written)))
            source = attrs.evolve(source, inferred=False)
        elif role is Role.STUDENT and not assignment.solution and 0 < survey.total <= 2 * changed:
            # Half of the submissions change it, which confirms the role: no such change is a doubt later.
            source = attrs.evolve(source, inferred=False)
        resolved.append(attrs.evolve(source, role=role))
    return attrs.evolve(assignment, sources=tuple(resolved)).with_warnings(*doubts)


def _is_lacking(assignment: Assignment, source: SourceFile) -> bool:
    """Whether the solution lacks a source, which it no longer gets if students write that."""
    names = {basename(file.name) for file in assignment.solution}
    is_supplied = source.reason in {FileReason.INTERFACE, FileReason.NOT_IN_SOLUTION}
    return is_supplied and bool(names) and basename(source.path) not in names


def _resolve(source: SourceFile, survey: Survey, *, is_plain: bool) -> Role | None:
    """Return the final role of a source; None if it is ambiguous."""
    if not source.inferred or source.role is Role.FALLBACK:
        return source.role
    changed = survey.changed[source.path]
    missing = survey.missing[source.path]
    most_change_it = 2 * changed > survey.total
    # A single submission may be wrong, so it takes several to contradict the assignment's own evidence.
    if source.role is Role.STUDENT:
        is_contradicted = missing > 1 and not survey.present[source.path]
        return None if is_contradicted else Role.STUDENT
    if source.role is Role.PROVIDED:
        is_contradicted = changed > 1 and most_change_it
        return None if is_contradicted else Role.PROVIDED
    # The role is undecided. If students add the tested classes to a plain folder, the folder's own classes
    # are there to support the tests, unless most students change those too.
    if is_plain and survey.adding:
        if not most_change_it:
            return Role.PROVIDED
        if 2 * survey.adding >= survey.total:  # a few scratch classes must not stop the grading
            return None
    # A class that no submission lacks need not be supplied, so each student's own version is safe to use.
    if most_change_it or not missing:
        return Role.STUDENT
    # Some submissions lack it. That proves it provided only if nobody changes it, and in a project only if
    # too many lack it to have forgotten it.
    if changed or (source.in_main and missing < _EVIDENCE_MIN):
        return None
    return Role.FALLBACK if source.in_main else Role.PROVIDED
