"""Opens the assignment of `grade` and `publish`, and announces the files that are sent unexpectedly."""

from __future__ import annotations

from collections.abc import Callable
from functools import wraps
from pathlib import Path
from typing import Any

import click

from cluster.cli.announcements import Announcer
from cluster.cli.dependencies import print_maven_start
from cluster.config.yaml import lines_of
from cluster.errors import ConfigError
from cluster.projects.boundary import is_inside
from cluster.projects.resolver import announce_maven
from cluster.teaching.assignments.zipped import unpack_assignment
from cluster.teaching.scoring.model.assignment import Assignment, Role
from cluster.teaching.scoring.model.settings import find_settings_file
from cluster.teaching.scoring.model.settings_errors import SettingError
from cluster.text_files import text_of


def pass_source(command: Callable[..., None]) -> Callable[..., None]:
    """Give a command with the argument `assignment` also `source`: the same path, or its unpacked copy.

    The command says when it starts Maven for that assignment. An error that arises after `assignment.yml`
    was read, as for an unknown test, gets the line of its setting.
    """

    @wraps(command)
    def run(*arguments: Any, assignment: Path, **options: Any) -> None:
        with unpack_assignment(assignment) as source, announce_maven(print_maven_start):
            try:
                command(*arguments, assignment=assignment, source=source, **options)
            except SettingError as error:
                name = find_settings_file(each.name for each in source.glob("*"))
                lines = lines_of(text_of((source / name).read_bytes())) if name else {}
                if not (line := lines.get(f"$.{error.key}")):
                    raise
                raise ConfigError(*(f"{problem} (line {line})" for problem in error.problems)) from error

    return run


def announce_assignment(assignment: Assignment, *, is_zipped: bool = False) -> None:
    """Print the data, which is whatever has no other role, and the files from outside the folder.

    Whoever passes a zip file has named all files in it.
    """
    if not assignment.problem:  # a package has fixed places for its files, and no links that leave it
        _announce_files(assignment, is_zipped=is_zipped)
    if assignment.is_exercise:  # `publish` prints nothing else until the check has ended
        click.echo(f"checking the tests{' with the solution' if assignment.solution else ''}", err=True)


def _announce_files(assignment: Assignment, *, is_zipped: bool) -> None:
    folder = Path(assignment.folder)
    used = [folder / file.path for file in assignment.files if file.role is not Role.IGNORED]
    if solution := assignment.settings.solution:
        used += [folder / solution / file.name for file in assignment.solution]
    outside = [file for file in used if not is_inside(file, folder)]
    data = [folder / file.path for file in assignment.files if file.role is Role.DATA]
    Announcer().announce(outside if is_zipped else [*data, *outside])
