"""Finds the project around a path, and sorts its files into modules, sources, tests, resources and jars."""

from __future__ import annotations

import os
from collections.abc import Iterator, Mapping
from itertools import islice
from pathlib import Path

import msgspec

from cluster.errors import JobError
from cluster.projects.boundary import check_readable, is_readable
from cluster.projects.layout import (
    AGGREGATORS,
    BUILD_FILES,
    PLAIN,
    TEST_FRAMEWORK_JAR,
    Layout,
    find_build_file,
)
from cluster.projects.recognition import is_project_folder, read_layout
from cluster.source.declarations import read_declarations
from cluster.source.java_text import DESCRIPTORS
from cluster.text_files import decode_source

FILES_MAX = 50_000
"""Files of a project, with its build output."""

_GENERATED = (".class", ".ctxt", ".iml", "package.bluej", "~")
_MODULE_DEPTH_MAX = 2


class Module(msgspec.Struct, frozen=True):
    """A part of a project with its own class path and working directory. Paths are relative to the project.

    Attributes:
        folder: its working directory; empty, or with a slash at the end.
        sources: the code under test.
        resources, test_resources: paths by their names on the class path.
        data: all other files, documents included.
        build_file: the POM or Gradle script with its dependencies; empty if there is none.
    """

    folder: str
    sources: tuple[str, ...]
    tests: tuple[str, ...]
    resources: Mapping[str, str]
    test_resources: Mapping[str, str]
    data: tuple[str, ...]
    build_file: str


class Project(msgspec.Struct, frozen=True):
    """A project on this machine. `jars` are its libraries, without JUnit's own."""

    folder: Path
    layout: Layout
    modules: tuple[Module, ...]
    jars: tuple[str, ...]

    def path_of(self, file: Path) -> str | None:
        """Return the path of a file or folder in the project; None if it is outside."""
        absolute = Path(os.path.abspath(file))
        folder = os.path.abspath(self.folder)
        return absolute.relative_to(folder).as_posix() if absolute.is_relative_to(folder) else None


def find_project_folder(path: Path) -> Path | None:
    """Return the folder of the project that a file or folder is part of; None if there is none.

    A project file further up counts only if the path is among its sources, so a stray one has no effect.

    Raises:
        ConfigError: a project file is malformed.
    """
    start = Path(os.path.abspath(path))
    folders = [start, *start.parents] if start.is_dir() else list(start.parents)
    found = next((folder for folder in filter(is_readable, folders) if _is_part_of(start, folder)), None)
    if found is None:
        return None
    for parent in filter(is_readable, found.parents):
        is_module = len(found.relative_to(parent).parts) <= _MODULE_DEPTH_MAX and _lists_module(
            parent, found.name
        )
        if is_module or (parent == found.parent and _has(parent, "package.bluej")):
            found = parent
    return found if path.is_absolute() else Path(os.path.relpath(found))


def _lists_module(folder: Path, name: str) -> bool:
    if not _has(folder, *AGGREGATORS):
        return False
    from cluster.projects.build import lists_module  # slow to import

    return lists_module(folder, name)


def _has(folder: Path, *names: str) -> bool:
    return any(os.path.exists(folder / name) for name in names)


def _is_part_of(path: Path, folder: Path) -> bool:
    name = "".join(f"{part}/" for part in path.relative_to(folder).parts)
    if _has(folder, "src/main/java", "src/test/java") and name.startswith("src/"):
        return True
    if not is_project_folder(folder):
        if not name or not _has(folder, "src"):
            return _has(folder, "src")
        usual = [folder / each for each in ("src", "test", "tests")]
        return _has(folder, "test", "tests", "lib") and _find_source_root(path) in usual
    if not name or name[:-1] in BUILD_FILES:
        return True
    layout = read_layout(folder, [file for file in BUILD_FILES if _has(folder, file)])
    roots = (*layout.main_roots, *layout.test_roots)
    return any(name.startswith(root) or root.startswith(name) for root in roots)


def _find_source_root(path: Path) -> Path:
    """Return the folder in which the package of a source, or of a folder's first source, starts."""
    file = next(path.glob("*.java"), None) if path.is_dir() else path
    if file is None or file.suffix != ".java":
        return path
    depth = read_declarations(_read_source(file)).folder.count("/")
    return file.parents[min(depth, len(file.parents) - 1)]


def read_project(folder: Path) -> Project:
    """Read the project in a folder. A folder without project files is a plain project.

    Raises:
        ConfigError: a project file is malformed.
        JobError: there are too many files, or a source can't be read.
    """
    paths = [file.relative_to(folder).as_posix() for file in islice(list_files(folder), FILES_MAX + 1)]
    if len(paths) > FILES_MAX:
        raise JobError(f"{folder}: a project has at most {FILES_MAX} files: name the project's own folder")
    layout = read_layout(folder, set(paths))
    by_module: dict[str, list[str]] = {module: [] for module in layout.modules}
    jars = []
    for path in sorted(paths):
        if layout.is_build_output(path) or path.endswith(_GENERATED):
            continue
        if not path.endswith(".jar") or not layout.is_library(path):
            by_module.get(layout.module_of(path), []).append(path)
        elif not TEST_FRAMEWORK_JAR.fullmatch(path.rpartition("/")[2]):
            jars.append(path)
    modules = tuple(_read_module(folder, layout, module, files) for module, files in by_module.items())
    return Project(folder, layout, modules, tuple(jars))


def list_files(folder: Path) -> Iterator[Path]:
    """Yield the files below a folder, except hidden ones and compiled classes."""
    if not is_readable(folder):
        raise JobError(f"{folder}: the project begins outside the only folder that may be read")
    for place, folders, files in os.walk(folder):
        folders[:] = sorted(name for name in folders if not name.startswith("."))
        for linked in (Path(place, name) for name in folders):
            if not is_readable(linked):
                raise JobError(f"{linked}: it is a link that leaves the only folder that may be read")
        for name in sorted(files):
            file = Path(place, name)
            if not name.startswith(".") and not name.endswith(".class") and file.is_file():  # no pipe
                yield file


def _read_module(folder: Path, layout: Layout, module: str, paths: list[str]) -> Module:
    java = [path for path in paths if path.endswith(".java") and not layout.is_resource(path)]
    if layout.name != PLAIN and any(path.startswith(layout.main_roots) for path in java):
        java = [path for path in java if path.startswith((*layout.main_roots, *layout.test_roots))]
    java = [path for path in java if path.rpartition("/")[2] not in DESCRIPTORS]
    has_test_root = any(path.startswith(layout.test_roots) for path in java)

    def is_test(path: str) -> bool:
        if path.startswith(layout.test_roots) or (has_test_root and "src/main/" in path):
            return path.startswith(layout.test_roots)
        return read_declarations(_read_source(folder / path)).imports_junit

    tests = dict.fromkeys(filter(is_test, java))
    resources: dict[str, str] = {}
    test_resources: dict[str, str] = {}
    data = []
    for path in (path for path in paths if not path.endswith(".java")):
        if (name := layout.on_class_path(path)) is None:
            data.append(path)
        elif path.startswith((*layout.test_resources, *layout.test_roots)):
            test_resources[name] = path
        else:
            resources[name] = path
    build_file = find_build_file(module, layout.build_files)
    sources = tuple(path for path in java if path not in tests)
    return Module(module, sources, tuple(tests), resources, test_resources, tuple(data), build_file)


def _read_source(file: Path) -> str:
    try:
        return decode_source(check_readable(file).read_bytes()).text
    except OSError as error:
        raise JobError(f"{file}: {error.strerror}") from error
