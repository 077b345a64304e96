"""Restricts the data files that programs get, and lifts these restrictions for the plain run.

| a file that is | can be opened by |
| --- | --- |
| given | the tests and the program. Protected tests keep it read-only, unless the policy makes it writable |
| hidden | the same, but only in hidden tests |
| secret | only the code of the unit tests |
| spare | nobody. No test gets it, and an exercise does not store it |

`assignments.data_roles` decides which row applies. All paths here are paths in the assignment.
"""

from __future__ import annotations

import glob
from collections.abc import Collection, Iterable, Iterator, Mapping

import attrs

from cluster.limits import MIB
from cluster.teaching.scoring.model.assignment import Assignment, Case, DataFile, FileRole, Role
from cluster.teaching.scoring.model.file_reasons import FileReason
from cluster.teaching.scoring.points.protection import JUNIT_FILES, Policy
from cluster.teaching.scoring.points.rubric import list_hidden_cases

SPARE_BYTES_MAX = 4 * MIB
SPARE_FILES_MAX = 200
"""The bounds on the spare files, so that a request with all of them still fits. The smallest are kept."""


def restrict(
    assignment: Assignment,
    *,
    secret: Collection[DataFile] = (),
    hidden: Collection[DataFile] = (),
    left_out: Mapping[DataFile, FileReason] | None = None,
) -> Assignment:
    """Return the assignment with further secret and hidden files, and without others for these reasons."""
    left_out = left_out or {}
    reasons = {file.project_path: reason for file, reason in left_out.items()}
    data = (
        attrs.evolve(
            file, is_secret=file.is_secret or file in secret, is_hidden=file.is_hidden or file in hidden
        )
        for file in assignment.data
        if file not in left_out
    )
    roles = (
        FileRole(each.path, Role.IGNORED, reasons[each.path]) if each.path in reasons else each
        for each in assignment.other_files
    )
    spare = tuple(_take_smallest([*assignment.spare_data, *left_out]))
    return attrs.evolve(assignment, data=tuple(data), other_files=tuple(roles), spare_data=spare)


def _take_smallest(files: Iterable[DataFile]) -> Iterator[DataFile]:
    room = SPARE_BYTES_MAX
    for file in sorted(files, key=lambda file: (len(file.content), file.project_path))[:SPARE_FILES_MAX]:
        room -= len(file.content) * len(file.paths)
        if room >= 0:
            yield file


def list_withheld(assignment: Assignment) -> list[str]:
    """Return the files that a program can't open in some test: the secret, hidden and spare ones."""
    restricted = (file for file in assignment.data if file.is_secret or file.is_hidden)
    return list_paths([*restricted, *assignment.spare_data])


def release(assignment: Assignment, paths: Collection[str]) -> Assignment:
    """Return the assignment in which programs can open these files in every test."""
    added = [file for file in assignment.spare_data if file.project_path in paths]
    data = (
        attrs.evolve(file, is_secret=False, is_hidden=False) if file.project_path in paths else file
        for file in (*assignment.data, *added)
    )
    roles = (
        FileRole(each.path, Role.DATA) if each.path in paths else each for each in assignment.other_files
    )
    spare = tuple(file for file in assignment.spare_data if file.project_path not in paths)
    return attrs.evolve(assignment, data=tuple(data), other_files=tuple(roles), spare_data=spare)


def list_read_only(assignment: Assignment, policy: Policy) -> list[str]:
    """Return the data files that protected unit tests keep from changing."""
    if not (policy.is_protected and assignment.tests):
        return []
    guarded = (file for file in assignment.data if not policy.is_writable(file, file.module_path))
    return list_paths(file for file in guarded if not file.path.startswith(JUNIT_FILES))


def unlock(assignment: Assignment, policy: Policy, paths: Collection[str]) -> Policy:
    """Return the policy under which programs may change these files. A secret file stays guarded."""
    files = (file for file in assignment.data if file.project_path in paths and not file.is_secret)
    return attrs.evolve(policy, writable=(*policy.writable, *list_patterns(files)))


def list_patterns(files: Iterable[DataFile]) -> list[str]:
    """Return the entries of `writable_files` for some files, at all their paths."""
    return sorted(glob.escape(file.module + path) for file in files for path in file.paths)


def list_paths(files: Iterable[DataFile]) -> list[str]:
    """Return the sorted paths of some files in the assignment."""
    return sorted(file.project_path for file in files)


def select_cases(assignment: Assignment, *, hidden: bool) -> tuple[Case, ...]:
    """Return the hidden or the visible input/output tests."""
    pairs = zip(assignment.cases, list_hidden_cases(assignment), strict=True)
    return tuple(case for case, is_hidden in pairs if is_hidden == hidden)


def list_unknown_data(assignment: Assignment) -> list[DataFile]:
    """Return the data files that are secret because a newer release has given them an unknown reason."""
    unknown = assignment.select_data(FileReason.UNKNOWN)
    return [file for file in unknown if not file.is_shown(assignment.shown)]
