"""Announces the files of an assignment that a teacher may not expect `grade` or `publish` to send."""

from __future__ import annotations

from pathlib import Path

from cluster.assessment.model.assignment import Assignment, Role
from cluster.cli.announcements import Announcer
from cluster.projects.boundary import is_inside


def announce_assignment(assignment: Assignment) -> None:
    """Print the data, which is whatever has no other role, and the files from outside the folder."""
    if assignment.problem:  # a package has fixed places for its files, and no links that leave it
        return
    folder = Path(assignment.folder)
    used = [folder / file.path for file in assignment.files if file.role is not Role.IGNORED]
    if solution := assignment.settings.solution:
        used += [folder / solution / file.name for file in assignment.solution]
    outside = [file for file in used if not is_inside(file, folder)]
    data = [folder / file.path for file in assignment.files if file.role is Role.DATA]
    Announcer().announce([*data, *outside])
