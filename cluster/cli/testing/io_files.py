"""Finds the files of a project's input/output tests."""

from __future__ import annotations

from collections.abc import Callable, Mapping

from msgspec.structs import replace

from cluster.cli.sources import read_source
from cluster.cli.testing.settings import ProjectSettings
from cluster.errors import ConfigError
from cluster.io_tests.case_files import Pair, is_expected_file
from cluster.projects.data_files import NamedPaths, is_document
from cluster.projects.layout import PLAIN
from cluster.projects.model import Module, Project


def find_pairs(project: Project, module: Module, settings: ProjectSettings) -> list[Pair]:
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
    texts = (read_source(project.folder / path) for path in (*module.sources, *module.tests))
    names = {path: path.removeprefix(module.folder) for path in paths}
    named = NamedPaths.in_code(texts, set(names.values()))
    paths = [path for path in paths if not named.has(names[path])]
    # Beside unit tests, such files need not be tests.
    try:
        return settings.match_files(paths, allows_lone_inputs=bool(module.tests))
    except ConfigError:
        if module.tests:
            return []
        raise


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
