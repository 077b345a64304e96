"""Finds the folders that exist when a program starts. A job would only have the folders of its files."""

from __future__ import annotations

import attrs

from cluster.api.returned_files import is_valid_name
from cluster.projects.data_files import NamedPaths
from cluster.teaching.scoring.model.assignment import Assignment
from cluster.teaching.scoring.model.files import Tree
from cluster.teaching.scoring.model.paths import list_folders, matches_pattern

FOLDERS_MAX = 20
"""Each folder counts as a file of a request."""


def find_folders(assignment: Assignment, tree: Tree, named: NamedPaths) -> tuple[str, ...]:
    """Return the assignment's folders that are empty, or that its code or `output_file` names.

    A named folder counts even if all its files are left out, such as those of the teacher's last run. An
    empty folder beside sources counts only if it is named: IDEs create such folders.
    """
    folders = list_folders(file.name for file in tree)
    with_sources = list_folders(file.name for file in tree if file.name.endswith(".java")) - {
        module.rstrip("/") for module in assignment.modules
    }
    of_outputs = list_folders(assignment.settings.output_paths)

    def is_named(folder: str) -> bool:
        paths = (f"{folder}/".removeprefix(module) for module in assignment.modules or [""])
        return folder in of_outputs or any(path and named.find_folder(path) == path for path in paths)

    empty = (file.name for file in tree if file.name.endswith("/"))
    wanted = [
        *sorted(filter(is_named, folders - with_sources)),
        *(name[:-1] for name in empty if with_sources.isdisjoint(list_folders([name]))),
    ]
    allowed = (each for each in wanted if not matches_pattern(each, assignment.settings.leave_out))
    return tuple(sorted([*dict.fromkeys(filter(is_valid_name, allowed))][:FOLDERS_MAX]))


def drop_filled_folders(assignment: Assignment) -> Assignment:
    """Drop the folders that data files create anyway, and those whose path a file has."""
    paths = {file.module + path for file in assignment.data for path in file.paths}
    taken = paths | list_folders(paths)
    return attrs.evolve(
        assignment, output_folders=tuple(each for each in assignment.output_folders if each not in taken)
    )
