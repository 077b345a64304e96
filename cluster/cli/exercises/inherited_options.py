"""The options of `publish` that a new version takes over, so that forgetting one loses nothing."""

from __future__ import annotations

from pathlib import Path
from typing import NamedTuple

from cluster.cli.printing import print_warnings
from cluster.client.exercises import Exercises
from cluster.config.yaml import read_scalars
from cluster.formatting import abbreviate
from cluster.teaching.scoring.model.settings import find_settings_file
from cluster.text_files import text_of


class Options(NamedTuple):
    """The options that shape a version. None means that the command line does not name one."""

    show: tuple[str, ...] | None
    unprotected: bool | None
    keep_files: bool | None


def inherit_options(cluster: Exercises, exercise: str, course: str, source: Path, given: Options) -> Options:
    """Add those of the replaced version that neither the command line nor assignment.yml names."""
    stated = _list_stated_keys(source)
    if cluster.kept_files(exercise, course):
        # Such a version is made of its files alone, so assignment.yml has all other options.
        is_named = given.keep_files is not None or "keep_files" in stated
        return given if is_named else given._replace(keep_files=True)
    task = cluster.task(exercise, course)
    if task.shown and given.show is None and "show" not in stated:
        print_warnings([f"As before, students see {abbreviate(task.shown)}: to stop that, pass --show ''"])
        given = given._replace(show=task.shown)
    if task.unprotected and given.unprotected is None and not stated & {"protected", "unprotected", "strict"}:
        print_warnings(["As before, the unit tests are not protected: to protect them, pass --protected"])
        given = given._replace(unprotected=True)
    return given


def _list_stated_keys(source: Path) -> set[str]:
    """Unlike `Settings`, this tells a stated default from a missing key. The file was found valid before."""
    name = find_settings_file(path.name for path in source.glob("*") if path.is_file())
    settings = read_scalars(text_of((source / name).read_bytes())) if name else None
    return set(settings) if isinstance(settings, dict) else set()
