"""The files with which the tests of one module of a project run."""

from __future__ import annotations

import re
from collections.abc import Callable, Iterable, Mapping
from pathlib import Path

import msgspec

from cluster.api.schemas import FILE_NAME
from cluster.cli.class_path import resolve_module
from cluster.cli.sources import read_files, read_source
from cluster.projects.data_files import NamedPaths, is_document
from cluster.projects.model import Module, Project
from cluster.source.declarations import read_declarations
from cluster.source.java_text import expected_path, find_words
from cluster.source.path_texts import can_open_files
from cluster.source.usage import find_used

_READ_IMPLICITLY = ("META-INF/", "junit-platform.properties")
"""The JDK and JUnit look for these on the class path, which has the working directory."""


class ModuleFiles(msgspec.Struct, frozen=True):
    """The contents of a request, by their paths in the working directory.

    Attributes:
        sources: the code under test, with the classes of other modules that it uses.
        data: resources, both on the class path and at their paths in the module, and other data files.
        class_path: the project's jars and the module's resolved dependencies.
        origins: the file of each source and test.
        data_origins: the files behind `data`.
    """

    sources: Mapping[str, str]
    tests: Mapping[str, str]
    data: Mapping[str, bytes]
    class_path: list[Path]
    origins: Mapping[str, Path]
    data_origins: tuple[Path, ...] = ()


def read_module_files(
    project: Project,
    module: Module,
    *,
    has_libraries: bool = True,
    confirm: Callable[[list[Path]], bool] = bool,
) -> ModuleFiles:
    """Read a module. Warnings about encodings and unresolved dependencies go to standard error.

    Args:
        has_libraries: the command may add some, which may open any file.
        confirm: decides on the data files that are no resources.

    Raises:
        JobError: a file can't be read, or the data files are too large.
    """
    texts = {path: read_source(project.folder / path) for path in (*module.sources, *module.tests)}
    others = [each for each in project.modules if each is not module]
    texts |= _find_used(project, (path for each in others for path in each.sources), texts.values())
    names = {path: _name_source(path.removeprefix(module.folder), text) for path, text in texts.items()}
    used = [each for each in others if not texts.keys().isdisjoint(each.sources)]

    own = (*module.data, *module.resources.values(), *module.test_resources.values())
    data = {path.removeprefix(module.folder): path for path in own}
    named = NamedPaths.in_code(texts.values(), data)
    for name in (path.removeprefix(module.folder) for path in module.data):
        if (is_document(name) or name.endswith(".jar")) and not named.has(name):
            del data[name]
    class_path = resolve_module(project, module, *used)
    loose = [name for path in module.data if (name := path.removeprefix(module.folder)) in data]
    loose = [name for name in loose if not name.startswith(_READ_IMPLICITLY)]
    is_needed = bool(loose) and (has_libraries or bool(class_path) or can_open_files(texts.values()))
    if not (is_needed and confirm([project.folder / data[name] for name in loose])):
        for name in loose:
            del data[name]
    for resources in (*(each.resources for each in used), module.resources, module.test_resources):
        data |= resources
    for path in (*module.resources.values(), *module.test_resources.values()):
        if copy := project.layout.find_copy(path, named):
            data[copy] = path
    tests = set(module.tests)
    return ModuleFiles(
        {names[path]: text for path, text in texts.items() if path not in tests},
        {names[path]: texts[path] for path in module.tests},
        read_files({name: project.folder / path for name, path in data.items()}),
        class_path,
        {name: project.folder / path for path, name in names.items()},
        tuple(project.folder / path for path in data.values()),
    )


def _find_used(project: Project, paths: Iterable[str], own: Iterable[str]) -> dict[str, str]:
    """Return the sources of other modules that a module's `own` sources use, directly or indirectly."""
    own = list(own)
    declared = {name for text in own for name in read_declarations(text).names()}
    others: dict[str, str] = {}
    for path in paths:
        text = read_source(project.folder / path)
        if declared.isdisjoint(names := read_declarations(text).names()):
            declared |= names
            others[path] = text
    return {path: others[path] for path in find_used(others, set[str]().union(*map(find_words, own)))}


def _name_source(path: str, text: str) -> str:
    """Keep a source's path, unless the gateway refuses it, as it does if a folder's name has a space."""
    return path if re.fullmatch(FILE_NAME, path) else expected_path(read_declarations(text), path)
