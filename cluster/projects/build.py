"""The queries on a module's build: its layout, dependencies, test settings and Checkstyle.

Each evaluates the build file with `maven/pom.py` or `gradle/script.py`. The forms that these understand are
listed in docs/reference/assignments.md, and the list is closed: any other gets a warning and a setting.
"""

from __future__ import annotations

import os
import re
from collections.abc import Collection, Iterator
from pathlib import Path

import attrs

from cluster.errors import ConfigError
from cluster.projects.checkstyle import ROOT, CheckstyleSettings
from cluster.projects.dependencies import Declarations, DependencyError
from cluster.projects.files import name_file, read_optional, read_text
from cluster.projects.gradle import checkstyle as gradle_checkstyle
from cluster.projects.gradle import dependencies as gradle_dependencies
from cluster.projects.gradle import layout as gradle_layout
from cluster.projects.gradle import settings as gradle_settings
from cluster.projects.gradle.script import (
    Script,
    ScriptFile,
    find_root_project,
    flatten_blocks,
    read_script,
)
from cluster.projects.layout import AGGREGATORS, SCRIPT_FILES, DeclaredLayout
from cluster.projects.maven import checkstyle as maven_checkstyle
from cluster.projects.maven import dependencies as maven_dependencies
from cluster.projects.maven import layout as maven_layout
from cluster.projects.maven import settings as maven_settings
from cluster.projects.maven.pom import MalformedPom, Pom, list_subprojects, parse_pom, read_pom
from cluster.projects.named_paths import check_named_path, is_refusing
from cluster.projects.settings import BuildSettings, add_junit_parameters

_MAVEN_OPTIONS = ".mvn/maven.config"
_JUNIT_FILES = (
    "src/test/resources/junit-platform.properties",
    "src/main/resources/junit-platform.properties",
)

_REFERENCE = re.compile(r"apply ?[(.]? ?from\b|\.projectDir ?=|\binclude(Build|Flat)\b")
_LITERAL = re.compile(r"""(["'])(?:\$\{?[\w.]+\}?/)?([^"']*)\1""")
"""A string, without a leading folder such as `$rootDir/`."""


def _evaluate(file: Path, root: Path) -> Pom | Script:
    read = read_script if file.name.endswith((".gradle", ".kts")) else read_pom
    return read(Path(os.path.abspath(file)), Path(os.path.abspath(root)))


def _query_layout(build: Pom | Script) -> DeclaredLayout:
    return maven_layout.read_layout(build) if isinstance(build, Pom) else gradle_layout.read_layout(build)


def read_declared_layout(file: Path, root: Path) -> DeclaredLayout:
    """Return what a build file in the project `root` adds to the standard layout.

    Raises:
        ConfigError: it is not XML, although it is a POM.
    """
    try:
        return _query_layout(_evaluate(file, root))
    except MalformedPom as error:
        name = f"{root.resolve().name}/{name_file(file, root)}"
        raise ConfigError(f"{name}: not valid XML: {error.cause}: correct or delete it") from error
    except DependencyError:  # the queries for dependencies and test settings report it
        return DeclaredLayout()


def lists_module(folder: Path, name: str) -> bool:
    """Whether the POM or the Gradle settings in a folder have a module with a folder of this name."""
    for file in filter(Path.is_file, (folder / each for each in AGGREGATORS)):
        try:
            if file.name == "pom.xml":
                project = read_pom(file.absolute(), folder).lineage[0].element
                entries = list_subprojects(project, folder)
            else:
                entries = [
                    each.text for each in flatten_blocks(Script([ScriptFile(file.name, read_text(file))]).own)
                ]
        except DependencyError:  # the module is a project of its own, which names an unreadable parent
            continue
        if any(name in each for each in entries):
            return True
    return False


def check_other_builds(folder: Path, names: Collection[str]) -> None:
    """Apply `check_named_path` to the modules and scripts that the build files among some files name."""
    if not is_refusing():
        return
    for name in sorted(names):
        file = folder / name
        if file.name not in {*AGGREGATORS, *SCRIPT_FILES}:
            continue
        try:
            if file.name == "pom.xml":
                paths = list_subprojects(parse_pom(read_text(file)).lineage[0].element, file.parent)
            else:
                paths = list(_list_other_builds(Script([ScriptFile(name, read_text(file))])))
        except DependencyError:  # the other queries report it
            continue
        for path in paths:
            check_named_path(path, file.parent, name)


def read_build_files(files: Collection[Path]) -> dict[Path, Declarations | DependencyError]:
    """Read the build files of a project, without the modules' dependencies on each other.

    No repository has these: their sources are compiled with the module that uses them.
    """
    found: dict[Path, Declarations | DependencyError] = {}
    for file in files:
        try:
            found[file] = read_build_file(file, has_modules=len(files) > 1)
        except DependencyError as error:
            found[file] = error
    valid = {file: each for file, each in found.items() if isinstance(each, Declarations)}
    modules = set(map(_identify, valid.values()))
    for file, declared in valid.items():
        group = declared.properties.get("project.groupId", "")
        external = (
            each
            for each in declared.dependencies
            # Maven 4 infers the group of a module.
            if (each.group.replace("${project.groupId}", group) or group, each.artifact) not in modules
        )
        found[file] = attrs.evolve(declared, dependencies=tuple(external))
    return found


def _identify(pom: Declarations) -> tuple[str | None, str | None]:
    return pom.properties.get("project.groupId"), pom.properties.get("project.artifactId")


def read_build_file(file: Path, *, has_modules: bool = False) -> Declarations:
    """Return the dependencies of a build file. With `has_modules`, Gradle's `project(…)` is not refused.

    Raises:
        DependencyError: the file is unreadable or malformed, or its dependencies are not constant.
    """
    build = _evaluate(file, file.parent)
    if isinstance(build, Pom):
        declarations = maven_dependencies.read_dependencies(build)
    else:
        declarations = gradle_dependencies.read_dependencies(build, has_modules=has_modules)
    for jar in declarations.files:
        check_named_path(jar, file.parent, file.name)
    return attrs.evolve(declarations, folder=file.absolute().parent)


def read_build_settings(file: Path, root: Path | None = None) -> BuildSettings:
    """Return the test settings of a build file. A malformed file is named in the warnings.

    Args:
        root: the folder relative to which warnings name files; by default that of the file.
    """
    root = root or file.parent
    try:
        build = _evaluate(file, root)
        skipped = list(_query_layout(build).not_applied)
        if isinstance(build, Pom):
            settings = maven_settings.read_settings(build)
            options = read_optional(root / _MAVEN_OPTIONS).split()
            skipped += [
                (_MAVEN_OPTIONS, word.partition("=")[0]) for word in options if word[:2] in {"-D", "-P"}
            ]
        else:
            settings = gradle_settings.read_settings(build)
        settings = attrs.evolve(settings, not_applied=(*settings.not_applied, *skipped))
        junit = next(filter(Path.is_file, (file.parent / name for name in _JUNIT_FILES)), None)
        return add_junit_parameters(settings, name_file(junit, root), read_text(junit)) if junit else settings
    except DependencyError as error:
        return BuildSettings(not_applied=((name_file(file, root), f"all test settings ({error})"),))


def read_checkstyle_settings(file: Path, root: Path) -> tuple[Path, CheckstyleSettings | None]:
    """Return the project's top folder, for which `ROOT` stands, and the use of Checkstyle in a module.

    Raises:
        DependencyError: a build file is malformed.
    """
    file = Path(os.path.abspath(file))
    root = Path(os.path.abspath(root))
    build = _evaluate(file, root)
    if isinstance(build, Script):
        return find_root_project(file.parent), gradle_checkstyle.read_checkstyle(build)
    folders = [Path(os.path.abspath(root / each.file)).parent for each in build.lineage]
    top = Path(os.path.commonpath([root, *folders]))
    return top, maven_checkstyle.read_checkstyle(
        build, [f"{ROOT}/{name_file(each, top)}" for each in folders]
    )


# Finds the scripts and projects that a Gradle script names by their paths. No query reads them.


def _list_other_builds(script: Script) -> Iterator[str]:
    """Yield the paths in a script's own statements, relative to its folder."""
    for statement in flatten_blocks(script.own):
        reference = _REFERENCE.search(statement.text)
        if reference and (literal := _LITERAL.search(statement.text, reference.end())):
            yield f"../{literal[2]}" if reference[1] == "Flat" else literal[2]
