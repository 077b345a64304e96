"""Completes the starter code of an exercise, and names the reference solutions that it withholds."""

from __future__ import annotations

from collections.abc import Iterator
from pathlib import Path

import attrs

from cluster.formatting import abbreviate
from cluster.source.declarations import read_declarations
from cluster.source.java_text import ENDING
from cluster.teaching.scoring.files.trees import entry_of
from cluster.teaching.scoring.model.assignment import Assignment, Role
from cluster.teaching.scoring.model.file_reasons import FileReason
from cluster.teaching.scoring.model.paths import matches_pattern
from cluster.teaching.scoring.points.java_names import collect_types
from cluster.teaching.scoring.points.source_roles import find_test_words
from cluster.teaching.scoring.published.version import PublicFile, Version
from cluster.teaching.scoring.tasks.visible_part import read_solution

_SOURCE_ROOTS = ("", "src/", "src/main/java/")


def describe_references(assignment: Assignment) -> Iterator[str]:
    """Yield a note about the sources that an exercise withholds because of their names."""
    if paths := [file.path for file in assignment.files if file.reason is FileReason.REFERENCE]:
        yield (
            f"{abbreviate(paths)} looks like a reference solution, so students do not get it: "
            "if they write it, list it under `student_files` in assignment.yml"
        )


def add_empty_starters(version: Version, assignment: Assignment, folder: Path) -> Version:
    """Add the starter files without a class, if the tests or the solution have a class of their name."""
    declared = assignment.list_types(*Role)
    written = collect_types(read_solution(assignment))
    wanted = {name + ENDING for name in (written or find_test_words(assignment)) - declared}
    roots = {*_SOURCE_ROOTS, *(source.path.removesuffix(source.name) for source in assignment.sources)}
    added = {}
    for file in assignment.other_files:
        name = file.path.rpartition("/")[2]
        if file.role is not Role.IGNORED or name not in wanted:
            continue
        text = entry_of(folder / file.path).read_source()
        name = read_declarations(text).folder + name
        is_empty = "{" not in text  # else it may be a solution that is commented out
        is_left_out = matches_pattern(file.path, assignment.settings.leave_out)
        if is_empty and file.path.removesuffix(name) in roots and not is_left_out:
            added[name] = PublicFile(file.path if assignment.modules else name, text.encode(), locked=False)
    return attrs.evolve(version, files=(*version.files, *added.values()))
