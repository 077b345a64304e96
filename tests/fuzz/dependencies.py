"""Fuzz targets for the readers of build files and of javac's messages."""

from __future__ import annotations

from contextlib import suppress

from cluster.dependencies import DependencyError, read_gradle, read_pom
from cluster.dependencies.catalog import read_catalog
from cluster.dependencies.pom import write_pom
from cluster.java_releases import find_newer_feature, format_hint
from tests.fuzz.target import Target, require


def read_build(data: bytes) -> None:
    """Read any text as each kind of build file."""
    text = data.decode(errors="replace")
    with suppress(DependencyError):
        read_catalog(text)
    for read in (read_pom, read_gradle):
        with suppress(DependencyError):
            require("$" not in write_pom(read(text).expand()), "Maven has no property left to expand")


def read_errors(data: bytes) -> None:
    """Look for a hint in any text."""
    if feature := find_newer_feature(data.decode(errors="replace"), 17, ()):
        require(len(format_hint(feature, 17, (17, 25))) < 400, "a hint is short")


def _build_seeds() -> tuple[bytes, ...]:
    return (
        b"<project><properties><v>1</v></properties><dependencies><dependency><groupId>a</groupId>"
        b"<artifactId>b</artifactId><version>${v}</version></dependency></dependencies></project>",
        b"def v = '1'\ndependencies { api(\"a:b:$v\") { exclude group: 'c' }\n api platform('a:c:1') }",
        b'[versions]\nv = "1"\n[libraries]\nb = { module = "a:b", version.ref = "v" }\n[bundles]\nx = ["b"]',
    )


def _error_seeds() -> tuple[bytes, ...]:
    return (
        b"A.java:1: error: cannot find symbol\nx\n^\n  symbol: method getFirst()\n  location: class List",
    )


TARGETS = (
    Target("build", "literal coordinates, or a DependencyError", read_build, _build_seeds),
    Target("hint", "a short hint, or none", read_errors, _error_seeds),
)
