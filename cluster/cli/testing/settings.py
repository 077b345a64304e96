"""The settings of a project's tests, apart from those of its build.

Most projects have none, and `ProjectSettings` has the defaults. A project with an assignment.yml can name a
comparison, a checker, limits and more. Teaching defines that file, so its plugin `testing` reads it, and
returns a subclass.
"""

from __future__ import annotations

from collections.abc import Callable, Mapping, Sequence
from pathlib import Path
from typing import Any

from cluster.api.schemas import RunRequest
from cluster.cli.sources import read_files
from cluster.cli.testing.io_cases import Cases, PlainCases
from cluster.errors import ConfigError
from cluster.extensions import load_plugins
from cluster.io_tests.case_files import Pair, pairs_of
from cluster.projects.model import Project

SETTINGS_FILE = "assignment.yml"


class ProjectSettings:
    """Decides which files are input/output tests, and how all tests run.

    Args:
        folder: the project's.
        main_class, share_jvm: as the command line gives them.

    Attributes:
        java, limits, libraries: these fields of each request. The command's options take precedence.
        output_paths: the files that the program must write.
        has_own_tests: the settings file itself contains input/output tests.
        answers_dialogs: the tests' input answers the dialogs of `JOptionPane`.
    """

    def __init__(self, folder: Path, *, main_class: str = "", share_jvm: bool = True) -> None:
        self._folder = folder
        self._options = RunRequest(main_class=main_class, share_jvm=share_jvm)
        self.java: Mapping[str, Any] = {}
        self.limits: Mapping[str, float] = {}
        self.libraries: Sequence[str] = ()
        self.output_paths: Sequence[str] = ()
        self.has_own_tests = False
        self.answers_dialogs = False

    def is_left_out(self, _path: str, /) -> bool:
        """Whether a file of the project is neither a part of the program nor a test."""
        return False

    def match_files(self, paths: Sequence[str], *, allows_lone_inputs: bool) -> list[Pair]:
        """Return the tests among some files.

        Raises:
            ConfigError: an input has several outputs, or has none although it must.
        """
        return [pair for pair in pairs_of(paths, judged=allows_lone_inputs) if pair.output]

    def read_cases(self, _project: Project, pairs: Sequence[Pair], /, *, with_own_tests: bool) -> Cases:
        """Return the tests of these files, and on request those of the settings file.

        Raises:
            JobError: a file can't be read.
            ConfigError: tests have the same name, or a setting does not fit them.
        """
        return PlainCases(pairs, self._read, self._options)

    def _read(self, path: str) -> bytes:
        return read_files({path: self._folder / path})[path]


def read_project_settings(
    folder: Path, warn: Callable[[str], None], *, main_class: str = "", share_jvm: bool = True
) -> ProjectSettings:
    """Return the settings of the project in a folder.

    Raises:
        ConfigError: its settings file is invalid, or this installation can't read such files.
    """
    if not (folder / SETTINGS_FILE).exists():
        return ProjectSettings(folder, main_class=main_class, share_jvm=share_jvm)
    for plugin in load_plugins("testing"):
        settings: ProjectSettings = plugin.AssignmentSettings(
            folder, warn, main_class=main_class, share_jvm=share_jvm
        )
        return settings
    raise ConfigError(
        f"{folder / SETTINGS_FILE} decides how the tests run, and this installation lacks the package "
        "cluster.teaching that reads it: use a complete installation, or remove the file"
    )


def can_read_settings() -> bool:
    """Whether this installation supports a settings file, so that a hint may propose one."""
    return bool(load_plugins("testing"))
