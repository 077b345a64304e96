"""Recognises the layout of a folder: the standard one of its kind, with what its project files declare."""

from __future__ import annotations

import os
import posixpath
import re
from collections.abc import Collection, Iterable
from pathlib import Path

from msgspec.structs import replace

from cluster.projects import ide
from cluster.projects.layout import (
    AGGREGATORS,
    BUILD_FILES,
    GRADLE,
    MAVEN,
    PLAIN,
    SCRIPT_FILES,
    TEST_FOLDERS,
    DeclaredLayout,
    Layout,
    normalize_folder,
)
from cluster.projects.named_paths import check_named_path

_MODULE = re.compile(r"((?:[^/]+/)*?)src/(test|main)/")


def is_project_folder(folder: Path) -> bool:
    """Whether a folder has a file of a build tool or an IDE."""
    names = (*BUILD_FILES, *AGGREGATORS, ".classpath", "package.bluej")
    return any(os.path.isfile(folder / name) for name in names) or bool(ide.find_intellij_modules(folder))


def read_layout(folder: Path, names: Collection[str]) -> Layout:
    """Recognise the layout of a folder that has these files.

    Raises:
        ConfigError: a project file is malformed.
    """
    if any(name.endswith((*BUILD_FILES, *AGGREGATORS)) for name in names) and (
        built := _read_build(folder, names)
    ):
        return built
    for name, read in (("Eclipse", ide.read_eclipse), ("IntelliJ", ide.read_intellij)):
        if declared := read(folder):
            _check_paths(declared, folder, f"the project file of {name}")
            return _extend(_standard_layout(name, names), "", declared)
    if (folder / "package.bluej").is_file():
        return Layout("BlueJ", main_roots=("",))
    return _guess_layout(names)


def _read_build(folder: Path, names: Collection[str]) -> Layout | None:
    from cluster.projects.build import check_other_builds, read_declared_layout  # slow to import

    check_other_builds(folder, names)
    for name, build_files in ((MAVEN, ("pom.xml",)), (GRADLE, SCRIPT_FILES)):
        layout = _standard_layout(name, names, build_files)
        if layout.build_files:
            for file in layout.build_files:
                added = read_declared_layout(folder / file, folder)
                _check_paths(added, (folder / file).parent, file)
                layout = _extend(layout, posixpath.dirname(file), added)
            return layout
    return None


def _check_paths(declared: DeclaredLayout, start: Path, origin: str) -> None:
    sources = (*declared.main_roots, *declared.test_roots)
    for path in (*sources, *declared.main_resources, *declared.test_resources, *declared.jars):
        check_named_path(path, start, origin)


def _standard_layout(name: str, names: Collection[str], build_files: Collection[str] = ()) -> Layout:
    """Return Maven's standard directory layout, for each folder with tests, or sources and a build file."""
    found = {match.groups() for file in names if (match := _MODULE.match(file))}
    modules = sorted(
        {
            module
            for module, kind in found
            if kind == "test" or not module or any(module + file in names for file in build_files)
        }
    ) or [""]
    candidates = (module + file for module in dict.fromkeys(["", *modules]) for file in build_files)
    return Layout(
        name,
        main_roots=tuple(f"{module}src/main/java/" for module in modules),
        test_roots=tuple(module + root for module in modules for root in ("src/test/java/", "src/test/")),
        main_resources=tuple(f"{module}src/main/resources/" for module in modules),
        test_resources=tuple(f"{module}src/test/resources/" for module in modules),
        modules=tuple(modules),
        build_files=tuple(file for file in candidates if file in names),
    )


def _extend(layout: Layout, module: str, declared: DeclaredLayout) -> Layout:
    """Add what a project file declares. A folder that also holds the main sources is no test root."""

    def locate(paths: Iterable[str]) -> list[str]:
        return [normalize_folder(module, path) for path in paths]

    main = (*locate(declared.main_roots), *layout.main_roots)
    tests = (root for root in locate(declared.test_roots) if not any(each.startswith(root) for each in main))
    return replace(
        layout,
        main_roots=main,
        test_roots=(*tests, *layout.test_roots),
        main_resources=(*filter(None, locate(declared.main_resources)), *layout.main_resources),
        test_resources=(*filter(None, locate(declared.test_resources)), *layout.test_resources),
        jars=(*layout.jars, *(jar.removesuffix("/") for jar in locate(declared.jars))),
        java_release=declared.java_release or layout.java_release,
    )


def _guess_layout(names: Collection[str]) -> Layout:
    """Return the layout of a folder without project files."""
    if any((found := _MODULE.match(name)) and found[2] == "test" for name in names):
        return _standard_layout(MAVEN, names)
    if any(name.startswith("src/main/java/") for name in names):
        return Layout(PLAIN, ("src/main/java/", "src/"), TEST_FOLDERS, ("src/main/resources/",))
    if any(name.startswith("src/") for name in names):
        return Layout(PLAIN, ("src/",), TEST_FOLDERS)
    return Layout(PLAIN)
