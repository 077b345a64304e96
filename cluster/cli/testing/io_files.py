"""Finds the files of a project's input/output tests. Without any, `test` imports nothing of grading."""

from __future__ import annotations

from collections.abc import Callable, Mapping
from pathlib import Path

from msgspec import UNSET
from msgspec.structs import replace

from cluster.cli.sources import read_files, read_source
from cluster.errors import ConfigError
from cluster.io_tests.case_files import Pair, is_expected_file
from cluster.projects.data_files import NamedPaths, is_document
from cluster.projects.layout import PLAIN
from cluster.projects.model import Module, Project
from cluster.teaching.scoring.model.settings import FILE, Settings, read_settings

GROUP = "io"
"""Takes the place of the class in the name of such a test."""


def read_file_settings(folder: Path, warn: Callable[[str], None]) -> Settings:
    """Return the settings of a project's assignment.yml, without the tests that only a solution can judge."""
    path = folder / FILE
    settings = read_settings(read_files({FILE: path})[FILE]) if path.exists() else Settings()
    needs_no_output = settings.expected == "any" or bool(settings.checker or settings.interactor)
    tests = tuple(
        each for each in settings.tests if not each.call and (needs_no_output or each.expected is not UNSET)
    )
    if settings.calls or tests != settings.tests:
        warn(f"{FILE}: calls, and tests without `expected`, need the solution: use javacluster grade")
    return replace(settings, calls=(), tests=tests, expected="any")


def find_pairs(project: Project, module: Module, settings: Settings) -> list[Pair]:
    """Return the files of a module's tests. Files that its sources open are data, as are a build's resources.

    Raises:
        ConfigError: an input has no output, or several, and the module has no other tests.
    """
    resources = (*module.resources.values(), *module.test_resources.values())
    is_loose = project.layout.name == PLAIN or not module.tests
    paths = [*module.data, *(resources if is_loose else ())]
    paths = [path for path in paths if not is_document(path) or is_expected_file(path, settings.output_paths)]
    if not paths or not module.sources:
        return []
    from cluster.teaching.assignments.cases import CaseReader  # slow to import

    texts = (read_source(project.folder / path) for path in (*module.sources, *module.tests))
    names = {path: path.removeprefix(module.folder) for path in paths}
    named = NamedPaths.in_code(texts, set(names.values()))
    # Beside unit tests, such files need not be tests. A reader for a solution accepts an input alone.
    reader = CaseReader(settings, () if module.tests else None)
    try:
        pairs = reader.find_pairs(
            [path for path in paths if not named.has(names[path])], has_other_tests=True
        )
    except ConfigError:
        if module.tests:
            return []
        raise
    return [pair for pair in pairs if pair.output or pair.files or settings.checker or settings.interactor]


def remove_files(module: Module, is_removed: Callable[[str], bool]) -> Module:
    """Return a module without some files, which its program does not get."""

    def keep(resources: Mapping[str, str]) -> dict[str, str]:
        return {name: path for name, path in resources.items() if not is_removed(path)}

    return replace(
        module,
        sources=tuple(path for path in module.sources if not is_removed(path)),
        tests=tuple(path for path in module.tests if not is_removed(path)),
        data=tuple(path for path in module.data if not is_removed(path)),
        resources=keep(module.resources),
        test_resources=keep(module.test_resources),
    )
