"""The jars of `javacluster run`: given as files, or resolved from coordinates and build files."""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from itertools import filterfalse
from pathlib import Path

from cluster.api.jars import JAR_ENDING, JARS_MAX
from cluster.api.schemas import SOURCE_ENDING, Runtimes
from cluster.client.calls import Calls
from cluster.client.cli_requests import send_to, token_of_environment
from cluster.errors import JobError
from cluster.projects.boundary import is_readable
from cluster.projects.layout import BUILD_FILES, JUNIT_JAR
from cluster.projects.model import Module, Project
from cluster.source.lexer import strip_comments


def select_jars(files: Sequence[Path]) -> list[Path]:
    """Return the jars among a program's files."""
    return [file for file in files if file.suffix == JAR_ENDING]


def select_unnamed(jars: Sequence[Path], sources: Iterable[str]) -> list[Path]:
    """Return the jars whose names are not in the code; the program may open the others as files."""
    code = "\n".join(map(strip_comments, sources)) if jars else ""
    return [jar for jar in jars if jar.name not in code]


def list_jar_classes(jar: Path) -> set[str]:
    """Return the names of a jar's classes; none for a damaged jar, which the gateway reports."""
    import zipfile  # slow to import

    try:
        with zipfile.ZipFile(jar) as archive:
            names = archive.namelist()
    except (OSError, ValueError, NotImplementedError, zipfile.BadZipFile):
        return set()
    return {name.removesuffix(".class").replace("/", ".") for name in names if name.endswith(".class")}


def build_class_path(
    jars: Sequence[Path], coordinates: Sequence[str], given: Sequence[Path], libraries: Sequence[Path]
) -> list[Path]:
    """Return the jars, the dependencies of the coordinates and of a `given` build file, and `libraries`.

    Raises:
        JobError: a dependency cannot be resolved, or there are too many jars.
    """
    builds = [path for path in given if path.name in BUILD_FILES]
    if len(builds) > 1:
        raise JobError(f"{builds[0]} and {builds[1]} are both build files: name one")
    found = list(jars)
    if builds or coordinates:
        from cluster.cli.dependencies import resolve_named  # slow to import

        found += resolve_named(builds, coordinates)
    unique = list({jar.resolve(): jar for jar in (*found, *libraries)}.values())
    if len(unique) > JARS_MAX:
        raise JobError(f"the class path has {len(unique)} jars, over the limit of {JARS_MAX}: remove some")
    return unique


def resolve_module(project: Project, module: Module, *used: Module) -> list[Path]:
    """Return the project's jars, and the dependencies of a module and of the modules that it uses."""
    found = [project.folder / jar for jar in project.jars]
    if outside := next(filterfalse(is_readable, found), None):
        raise JobError(f"{outside}: it is outside the only folder that may be read")
    if names := [*dict.fromkeys(each.build_file for each in (module, *used) if each.build_file)]:
        from cluster.cli.dependencies import resolve_declared  # slow to import

        found += resolve_declared(project, names)
    return list({jar.resolve(): jar for jar in found if not JUNIT_JAR.fullmatch(jar.name)}.values())


def fetch_runtimes(gateway: str) -> Runtimes:
    """Return the cluster's JDKs and libraries."""
    return send_to(gateway, Calls(token_of_environment() or "").runtimes())


def fetch_project_java(project: Project | None, gateway: str, *, preview: bool) -> dict[str, int]:
    """Return the fields of `java` with which a project gets its Java release."""
    if project is None or not project.layout.java_release:
        return {}
    from cluster.projects.plan import plan_java  # slow to import

    return plan_java(project.layout.java_release, fetch_runtimes(gateway), preview=preview).fields


def unread_build_hint(files: Sequence[Path], given: Sequence[Path], compiler_text: str) -> str:
    """Return a hint if a package is missing and a build file was only sent as data, without its `src`."""
    builds = [file for file in files if file.name in BUILD_FILES]
    if any(
        file.suffix == SOURCE_ENDING and file.is_relative_to(each.parent / "src")
        for each in builds
        for file in files
    ):
        return ""
    if not builds or any(file in given for file in builds) or " does not exist" not in compiler_text:
        return ""
    return f"To use the dependencies of {builds[0]}, name that file in the command."
