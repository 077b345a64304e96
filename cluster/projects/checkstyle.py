"""The settings with which a build runs Checkstyle, independent of the build file's format."""

from __future__ import annotations

from collections.abc import Mapping

import attrs

from cluster.projects.dependencies import Dependency

ROOT = "${javacluster.root}"
"""Stands for the project's top folder in paths and values. Checkstyle expands it in the sandbox."""

CONFIG_DIRECTORY = "${javacluster.configDirectory}"
"""Stands for Gradle's `configDirectory` in the values of a script."""

MAIN = "<main>"
TEST = "<test>"
"""Stand for the folders of a module's sources and of its tests."""

GROUP = "com.puppycrawl.tools"
ARTIFACT = "checkstyle"


@attrs.frozen
class CheckstyleRun:
    """An execution of Maven's plugin, or a task of Gradle's. Paths begin with `ROOT`, or are relative.

    Attributes:
        config: a path, a URL, or a resource of the jars.
        rules: the text of an inline configuration, which replaces `config`.
        properties_file: has further properties, with a lower precedence.
        file_properties: locations of files by the names of properties, which are set if the file exists.
        implicit_properties: those that the build tool defines by itself. A run gets the ones that it uses.
        includes, excludes: Ant patterns, relative to each of `folders`.
        severity: the lowest one that is a violation.
        ignored: rules, categories and packages whose findings are no violations.
    """

    config: str
    folders: tuple[str, ...]
    rules: str = ""
    suppressions: str = ""
    properties: Mapping[str, str] = attrs.field(factory=dict, hash=False)
    properties_file: str = ""
    file_properties: Mapping[str, str] = attrs.field(factory=dict, hash=False)
    includes: tuple[str, ...] = ()
    excludes: tuple[str, ...] = ()
    encoding: str = ""
    severity: str = "error"
    ignored: tuple[str, ...] = ()
    implicit_properties: Mapping[str, str] = attrs.field(factory=dict, hash=False)


@attrs.frozen
class CheckstyleSettings:
    """The use of Checkstyle in a module.

    Attributes:
        extensions: further artifacts on its class path, with checks or configurations.
        search_path: the folders in which relative locations are looked up.
        is_skipped: the build has the plugin, and turns it off.
        not_applied: the names of settings that have no effect here.
        error: why the configuration is unknown.
    """

    version: str
    runs: tuple[CheckstyleRun, ...]
    extensions: tuple[Dependency, ...] = ()
    search_path: tuple[str, ...] = (ROOT,)
    is_skipped: bool = False
    not_applied: tuple[str, ...] = ()
    error: str = ""
