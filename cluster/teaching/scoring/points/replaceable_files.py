"""Warns of the files that protected tests may rely on, and that a submission can replace.

Locking them unasked would fail honest students who extend a class that the solution leaves unchanged.
"""

from __future__ import annotations

from collections.abc import Iterator

from cluster.formatting import abbreviate
from cluster.teaching.scoring.model.assignment import Assignment, Role, SourceFile
from cluster.teaching.scoring.model.paths import matches_pattern
from cluster.teaching.scoring.points.source_roles import BY_SUBMISSIONS, find_reachable, find_test_words


def describe_replaceable_files(assignment: Assignment) -> Iterator[str]:
    """Yield a warning for the replaceable files."""
    if paths := list_replaceable_files(assignment):
        yield (
            f"A submission can replace {abbreviate(paths)}, and so change what the tests check: "
            "list each file under `provided_files` in assignment.yml, or under `student_files` if students "
            "may change it"
        )


def list_replaceable_files(assignment: Assignment) -> list[str]:
    """Return the paths of the files of which nothing in the assignment shows that students change them."""
    settings = assignment.settings
    if settings.protected is False or not assignment.tests:
        return []
    doubtful = [source for source in assignment.select(Role.STUDENT) if _is_doubtful(source, assignment)]
    reached = find_reachable([*doubtful, *assignment.locked], find_test_words(assignment))
    paths = [source.path for source in reached if source.role is Role.STUDENT]
    paths += [
        file.project_path
        for file in assignment.data
        if assignment.can_replace(file) and not matches_pattern(file.project_path, settings.student_files)
    ]
    return sorted(paths)


def _is_doubtful(source: SourceFile, assignment: Assignment) -> bool:
    if assignment.settings.strict:  # the solution's other version may be an outdated copy, or a namesake
        return not matches_pattern(source.path, assignment.settings.student_files)
    # With a solution, a student's class has an inferred role only if the solution leaves it unchanged.
    return source.inferred and bool(assignment.solution or source.reason == BY_SUBMISSIONS)
