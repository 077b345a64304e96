"""Decides which of the sources beside the tests are provided, and which ones students write.

A project does not record this. The assignment's own evidence comes first, then that of the submissions.
Conflicting evidence is an error that names the setting.
"""

from __future__ import annotations

from collections import Counter, defaultdict
from collections.abc import Collection, Iterable, Mapping, Sequence

import attrs

from cluster.assessment.model.assignment import Assignment, Role, SourceFile
from cluster.errors import ConfigError
from cluster.formatting import abbreviate
from cluster.projects.layout import PLAIN
from cluster.source.declarations import read_declarations
from cluster.source.java_text import find_words, fingerprint, is_pure_interface
from cluster.source.usage import find_used

INTERFACE = "an interface"
BY_SUBMISSIONS = "the submissions show whether students write it"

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
    supplied = Role.FALLBACK if source.in_main else Role.PROVIDED
    versions = {solution[name] for name in source.types if name in solution}
    test_names = {form.format(name) for name in source.types for form in ("{}Test", "{}Tests", "Test{}")}
    if versions - {fingerprint(source.text)}:
        return attrs.evolve(source, role=Role.STUDENT, reason="the solution has another version")
    if is_pure_interface(source.text):
        role = supplied if layout == PLAIN else Role.FALLBACK
        reason = INTERFACE
    elif solution and not versions:
        role = supplied
        reason = "the solution does not have it"
    elif tests := sorted(test_names.intersection(test_classes)):
        role = Role.STUDENT
        reason = f"{tests[0]} tests it"
    else:
        role = Role.UNDECIDED
        reason = BY_SUBMISSIONS
    return attrs.evolve(source, role=role, reason=reason, inferred=True)


def find_reachable(sources: Iterable[SourceFile], words: Iterable[str]) -> list[SourceFile]:
    """Return the sources whose classes these words name, directly or through other sources."""
    return find_used({source: source.text for source in sources}, set(words), any_package=True)


def find_test_words(assignment: Assignment) -> set[str]:
    """Return the words in the tests and in the provided sources that they use."""
    words = {word for text in assignment.tests.values() for word in find_words(text)}
    for case in assignment.cases:
        words |= find_words(case.call.text if case.call else case.main_class)
    utilities = find_reachable(assignment.select(Role.PROVIDED), words)
    return words.union(*(find_words(source.text) for source in utilities))


@attrs.define
class Survey:
    """Counts of what the submissions contain. Its size does not grow with identical submissions.

    Attributes:
        present, changed, missing: by path of an assignment's source, the submissions that have the class,
            that have a different version, and that need it but lack it.
        adding: the submissions that have a class that the tests need and the assignment lacks.
        names: the packages and simple class names that submissions declare.
    """

    total: int = 0
    present: Counter[str] = attrs.Factory(Counter)
    changed: Counter[str] = attrs.Factory(Counter)
    missing: Counter[str] = attrs.Factory(Counter)
    adding: int = 0
    names: set[str] = attrs.Factory(set)


def survey_submissions(assignment: Assignment, submissions: Iterable[Mapping[str, str]]) -> Survey:
    """Compare the sources of each submission with those of the assignment."""
    survey = Survey()
    inferred = {source: fingerprint(source.text) for source in assignment.sources if source.inferred}
    test_words = find_test_words(assignment)
    known = {name for source in assignment.sources for name in source.types}
    for sources in submissions:
        declared = [(read_declarations(text), text) for text in sources.values()]
        texts = {name: text for declarations, text in declared for name in declarations.types}
        survey.total += 1
        survey.names.update(texts, (declarations.package for declarations, _text in declared))
        added = texts.keys() - known
        relevant = added & test_words if assignment.tests else added
        if relevant:
            survey.adding += 1
        absent = [source for source in inferred if not source.types & texts.keys()]
        if absent:
            words = test_words.union(*map(find_words, sources.values()))
            needed = absent if assignment.cases else find_reachable(absent, words)
            survey.missing.update(source.path for source in needed)
        for source, original in inferred.items():
            if versions := {fingerprint(texts[name]) for name in source.types & texts.keys()}:
                survey.present[source.path] += 1
                if versions != {original}:
                    survey.changed[source.path] += 1
    return survey


def resolve_roles(assignment: Assignment, survey: Survey) -> Assignment:
    """Return the assignment without undecided roles.

    Raises:
        ConfigError: a role is ambiguous.
    """
    is_plain = assignment.layout == PLAIN
    roles = [_resolve(source, survey, is_plain=is_plain) for source in assignment.sources]
    if ambiguous := [source for source, role in zip(assignment.sources, roles, strict=True) if role is None]:
        paths: defaultdict[tuple[int, int], list[str]] = defaultdict(list)
        for source in ambiguous:
            paths[survey.changed[source.path], survey.missing[source.path]].append(source.path)
        counts = (
            f"{abbreviate(names)}: is it provided, or do students write it? Of {survey.total} submissions, "
            f"{changed} change it and {missing} lack it"
            for (changed, missing), names in paths.items()
        )
        written = [each for each in ambiguous if survey.changed[each.path] > survey.missing[each.path]]
        provided = [each for each in ambiguous if each not in written]
        raise ConfigError(*counts, describe_settings(written, provided))
    sources = (
        attrs.evolve(source, role=role) if role else source
        for source, role in zip(assignment.sources, roles, strict=True)
    )
    edited = [
        source.path
        for source, role in zip(assignment.sources, roles, strict=True)
        if (source.role, role, source.in_main) == (Role.UNDECIDED, Role.STUDENT, False)
        and 0 < 2 * survey.changed[source.path] <= survey.total
    ]
    warnings = [
        f"{path}: {survey.changed[path]} of {survey.total} submissions change it, and each is graded with "
        f"its own version. If students must not change it, write `provided_files: [{path}]` in "
        "assignment.yml; otherwise list it under `student_files`"
        for path in edited
    ]
    exception = ", unless a submission compiles only with its own" if assignment.allows_own_versions else ""
    warnings += [
        f"{source.path}: {survey.changed[source.path]} of {survey.total} submissions change it, and "
        f"protected tests use your version{exception}. If students may change it, write "
        f"`student_files: [{source.path}]` in assignment.yml"
        for source in assignment.locked
        if source.role is Role.FALLBACK and survey.changed[source.path]
    ]
    return attrs.evolve(assignment, sources=tuple(sources), warnings=(*assignment.warnings, *warnings))


def describe_settings(written: Sequence[SourceFile], provided: Sequence[SourceFile] = ()) -> str:
    """Return the remedy for ambiguous sources, given those that students seem to write, and the others."""
    keys = " and ".join(
        f"`{key}: [{', '.join(source.path for source in sources)}]`"
        for key, sources in (("student_files", written), ("provided_files", provided))
        if sources
    )
    if written:
        return (
            f"write {keys} in assignment.yml, but list those that students must not change under "
            "`provided_files`"
        )
    return f"write {keys} in assignment.yml, but list those that students write under `student_files`"


def _resolve(source: SourceFile, survey: Survey, *, is_plain: bool) -> Role | None:
    """Return the final role of a source; None if it is ambiguous."""
    if not source.inferred or source.role is Role.FALLBACK:
        return source.role
    changed = survey.changed[source.path]
    missing = survey.missing[source.path]
    most_change_it = 2 * changed > survey.total
    if source.role is Role.STUDENT:
        return None if missing > 1 and not survey.present[source.path] else Role.STUDENT
    if source.role is Role.PROVIDED:
        return None if most_change_it and changed > 1 else Role.PROVIDED
    if is_plain and survey.adding:  # tests with the classes that they need, for students to add theirs
        if not most_change_it:
            return Role.PROVIDED
        if 2 * survey.adding >= survey.total:  # a few scratch classes must not stop the grading
            return None
    if most_change_it or not missing:
        return Role.STUDENT
    if changed or (source.in_main and missing < _EVIDENCE_MIN):
        return None
    return Role.FALLBACK if source.in_main else Role.PROVIDED
