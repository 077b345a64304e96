"""Resolves Maven coordinates and the dependencies of build files; imported only for programs with some."""

from __future__ import annotations

import time
from collections.abc import Sequence
from pathlib import Path

import attrs
import click

from cluster.projects.build import read_build_file, read_build_files
from cluster.projects.dependencies import Declarations, DependencyError, parse_coordinate
from cluster.projects.layout import JUNIT_JAR
from cluster.projects.model import Project
from cluster.projects.resolver import announce_maven, resolve


def resolve_named(builds: Sequence[Path], coordinates: Sequence[str]) -> list[Path]:
    """Return the jars for the coordinates of a command line, and for its build file if it has one."""
    declared = read_build_file(builds[0]) if builds else Declarations()
    with announce_maven(print_maven_start):
        return [*resolve(declared.add(*map(parse_coordinate, coordinates)))]


def resolve_declared(project: Project, names: Sequence[str]) -> list[Path]:
    """Return the jars that some build files of a project declare.

    An unresolved dependency is a warning, since the cluster's libraries may suffice. JUnit is the cluster's.
    """
    found: list[Path] = []
    builds = read_build_files([project.folder / name for name in project.layout.build_files])
    for name in names:
        try:
            if isinstance(declared := builds[project.folder / name], DependencyError):
                raise declared
            wanted = tuple(
                each for each in declared.dependencies if not JUNIT_JAR.fullmatch(f"{each.artifact}.jar")
            )
            if wanted or declared.files:
                with announce_maven(print_maven_start):
                    found += resolve(attrs.evolve(declared, dependencies=wanted), now=time.time())
        except DependencyError as error:
            click.echo(f"warning: {name}: the cluster's own libraries are used instead: {error}", err=True)
    return found


def print_maven_start() -> None:
    """Say that Maven starts, since it may take minutes."""
    click.echo("resolving dependencies with Maven", err=True)
