"""Checkstyle's jars and configurations for an assignment. Paths are relative to the project's top folder."""

from __future__ import annotations

from collections.abc import Mapping

import attrs

SEVERITIES = ("info", "warning", "error")


@attrs.frozen
class StyleRun:
    """One configuration, and the sources that it applies to.

    Attributes:
        config, suppressions: paths among `files`; the latter may be empty.
        files: the configuration and the files that it names.
        folders: their sources are checked. Each ends in a slash or is empty.
        includes, excludes: Ant patterns, relative to each of `folders`.
        severity: the lowest one that counts as a violation.
        ignored: a regular expression for the classes of checks whose findings are dropped.
        skips_tests: students' tests are not checked, even if they are in one of `folders`.
    """

    config: str
    files: Mapping[str, bytes]
    folders: tuple[str, ...]
    properties: Mapping[str, str] = attrs.Factory(dict)
    suppressions: str = ""
    includes: tuple[str, ...] = ()
    excludes: tuple[str, ...] = ()
    encoding: str = "UTF-8"
    severity: str = "error"
    ignored: str = ""
    skips_tests: bool = False


@attrs.frozen
class Style:
    """All that the jobs of Checkstyle need.

    Attributes:
        version: that of `jars`.
        roots: the folders of the sources and of the tests, by the folder of each module in the assignment.
        descriptors: the assignment's `package-info.java` files, which a submission need not repeat.
        java: the JDK that can run the jars; None for the assignment's.
        has_starter: the assignment's version of the students' sources is starter code, not a solution.
    """

    version: str
    jars: Mapping[str, bytes]
    runs: tuple[StyleRun, ...]
    roots: Mapping[str, tuple[str, str]]
    descriptors: Mapping[str, bytes] = attrs.Factory(dict)
    limits: Mapping[str, float] = attrs.Factory(dict)
    java: int | None = None
    has_starter: bool = False
