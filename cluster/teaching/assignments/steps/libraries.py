"""Resolves the dependencies that `assignment.yml` or the build files declare."""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator
from pathlib import Path

import attrs

from cluster.api.schemas import Runtimes
from cluster.errors import ConfigError
from cluster.projects import resolver
from cluster.projects.build import read_build_files
from cluster.projects.dependencies import Declarations, Dependency, DependencyError, parse_coordinate
from cluster.projects.layout import JUNIT_JAR
from cluster.teaching.assignments.steps import junit_options
from cluster.teaching.scoring.model.assignment import Assignment
from cluster.teaching.scoring.model.settings import FILE
from cluster.teaching.scoring.model.settings_errors import SettingError

_JUNIT = re.compile(r"junit:.*|org\.(junit|opentest4j|apiguardian)[.:].*")
"""Coordinates of JUnit, which is resolved apart from the other dependencies."""
_JUPITER_JAR = re.compile(r"junit-jupiter-api-(?P<version>\d.*)\.jar")


@attrs.define
class Libraries:
    """The jars of an assignment, and why some are missing.

    Attributes:
        jars: contents by file name, without JUnit's.
        junit_versions: the versions of Jupiter that are declared, or that a dependency needs.
        unresolved, resolution_error, unresolved_groups: as in `Environment`.
    """

    jars: dict[str, bytes]
    junit_versions: list[str] = attrs.Factory(list)
    warnings: list[str] = attrs.Factory(list)
    unresolved: str = ""
    resolution_error: str = ""
    unresolved_groups: list[str] = attrs.Factory(list)

    def add_jars(self, paths: Iterable[Path]) -> None:
        """Add resolved jars. Of JUnit's, only the version is kept."""
        for path in paths:
            if jupiter := _JUPITER_JAR.fullmatch(path.name):
                self.junit_versions.append(jupiter["version"])
            if not JUNIT_JAR.fullmatch(path.name):
                self.jars[path.name] = path.read_bytes()

    def fall_back(
        self, origin: str, declared: Declarations, error: DependencyError, runtimes: Runtimes
    ) -> None:
        """Use the cluster's libraries in place of those that the file `origin` declares.

        Raises:
            ConfigError: the cluster lacks one that `assignment.yml` lists, or that only the JVM would miss.
        """
        missing = [each for each in declared.dependencies if not _is_built_in(each, runtimes)]
        if missing and origin == FILE:
            raise SettingError("dependencies", str(error)) from error
        if any(dependency.scope == "runtime" for dependency in missing):
            raise ConfigError(f"{origin}: {error}") from error
        self.resolution_error = f"{origin}: {error}"
        if declared.dependencies and not missing:  # the cluster has a replacement for each
            return
        self.warnings.append(f"{origin}: the cluster's own libraries are used instead: {error}")
        self.unresolved = self.resolution_error
        self.unresolved_groups += [dependency.group for dependency in missing]
        if declared.parent:  # a parent POM may declare further dependencies
            self.unresolved_groups.append(declared.parent.group)


def resolve_libraries(assignment: Assignment, runtimes: Runtimes) -> Libraries:
    """Return the assignment's own jars with those of its dependencies. It raises as `fall_back` does."""
    libraries = Libraries(dict(assignment.jars))
    for origin, declared in _read_declarations(assignment):
        if isinstance(declared, DependencyError):
            libraries.fall_back(origin, Declarations(()), declared, runtimes)
            continue
        libraries.junit_versions += junit_options.list_versions(declared)
        try:
            libraries.add_jars(_resolve(declared))
        except DependencyError as error:
            libraries.fall_back(origin, declared, error, runtimes)
    return libraries


def _read_declarations(assignment: Assignment) -> Iterator[tuple[str, Declarations | DependencyError]]:
    """Yield each file's name and declarations. The setting `dependencies` replaces the build files."""
    configured = assignment.settings.dependencies
    if isinstance(configured, tuple):
        try:
            yield FILE, Declarations(tuple(map(parse_coordinate, configured)))
        except DependencyError as error:
            raise SettingError("dependencies", str(error)) from error
        return
    for file, declared in read_build_files([Path(each) for each in assignment.build_files]).items():
        yield file.name, declared


def _resolve(declared: Declarations) -> tuple[Path, ...]:
    """Return the jars. A project that needs only JUnit needs no Maven."""
    others = tuple(dependency for dependency in declared.dependencies if not _is_junit(dependency))
    if not others and not declared.files and declared.parent is None:
        return ()
    managed = tuple(dependency for dependency in declared.managed if not _is_junit(dependency))
    return resolver.resolve(attrs.evolve(declared, dependencies=others, managed=managed))


def _is_junit(dependency: Dependency) -> bool:
    return bool(_JUNIT.fullmatch(str(dependency)))


def _is_built_in(dependency: Dependency, runtimes: Runtimes) -> bool:
    if _is_junit(dependency):
        return True
    name = dependency.artifact.partition("-")[0]
    is_official = dependency.group.rpartition(".")[2] == name  # not an add-on such as junit-dataprovider
    return is_official and any(library.name == name for library in runtimes.libraries)
