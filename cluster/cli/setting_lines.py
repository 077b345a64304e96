"""Adds the line in `assignment.yml` to errors that arise after the file was read, as for an unknown test."""

from __future__ import annotations

from collections.abc import Callable
from functools import wraps
from pathlib import Path
from typing import Any

from cluster.config.yaml import lines_of
from cluster.errors import ConfigError
from cluster.teaching.scoring.model.settings import find_settings_file
from cluster.teaching.scoring.model.settings_errors import SettingError
from cluster.text_files import text_of


def add_setting_lines(command: Callable[..., None]) -> Callable[..., None]:
    """Decorate a command that has the argument `source` of `pass_source`."""

    @wraps(command)
    def run(*arguments: Any, source: Path, **options: Any) -> None:
        try:
            command(*arguments, source=source, **options)
        except SettingError as error:
            name = find_settings_file(each.name for each in source.glob("*"))
            if not name or not (
                line := lines_of(text_of((source / name).read_bytes())).get(f"$.{error.key}")
            ):
                raise
            raise ConfigError(*(f"{problem} (line {line})" for problem in error.problems)) from error

    return run
