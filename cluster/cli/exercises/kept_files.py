"""The folder of `publish --keep-files`, which must be all that the version is made of."""

from __future__ import annotations

from pathlib import Path

import click

from cluster.api.authoring import Folder
from cluster.errors import ConfigError
from cluster.teaching.authoring.folder_files import read_folder
from cluster.teaching.scoring.model.paths import normalize_path
from cluster.teaching.scoring.model.settings import FILE, find_settings_file, read_settings


def read_kept_files(assignment: Path, *, has_options: bool) -> Folder:
    """Return the files of an assignment; `has_options` if the command line changes its version.

    Raises:
        ConfigError: they can't be kept.
    """
    if has_options:
        raise click.UsageError(
            f"The kept files must give the same version: write --show and --unprotected into {FILE}, as the "
            "keys `show` and `unprotected`, or pass --no-keep-files."
        )
    try:
        folder = read_folder(assignment)
    except ConfigError as error:
        raise ConfigError(f"--keep-files: {error}") from error
    files = folder.encode_files()
    name = find_settings_file(files)
    if name and ".." in normalize_path(read_settings(files[name], name).solution).split("/"):
        raise ConfigError("--keep-files: the solution is outside the assignment's folder: move it there")
    return folder
