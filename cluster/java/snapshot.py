"""Figures of the Java side of a worker."""

from __future__ import annotations

from collections.abc import Iterable

import attrs

from cluster.java.compile.compiler import CompilerSnapshot

NOTHING = CompilerSnapshot()


def total(snapshots: Iterable[CompilerSnapshot]) -> CompilerSnapshot:
    """Add up the figures of several compilers."""
    ready, spare, *counts = zip(*map(attrs.astuple, (NOTHING, *snapshots)), strict=True)
    return CompilerSnapshot(any(ready), any(spare), *map(sum, counts))


@attrs.frozen
class JavaSnapshot:
    """Figures of the Java side for status and metrics; counters since the start.

    The names of the fields are labels in `/metrics` (`readings.java_readings`), so they never change.
    """

    compiler_ready: bool
    compiler_spare: bool
    """Whether a further compiler is warm, to replace one that serves."""
    running: int
    compilations: int
    recycles: int
    crashes: int
    timeouts: int
    abandoned: int
    """Compilers that were killed because no client waited any more for what they compiled."""
    classes_hits: int
    classes_joined: int
    warm_starts: int
    cold_starts: int
    waiting: int
    rehearsed: int
    lost: int
    """JVMs that died by themselves before they were given a program."""
    struck: int
    """Programs whose JVM was killed externally; they were run once more."""
    compilers_lost: int
    archived: bool
    """Whether waiting JVMs map their classes from the CDS archive."""
    troubled: bool
    """Whether the host lacks something that it needs to run programs; the node metadata says what."""
    analyzers: int = 0
    """Running compilers for editors."""
    analyzer_starts: int = 0
    checkstyle_idle: int = 0
    """Warm Checkstyle JVMs that wait for a submission."""
    checkstyle_starts: int = 0
    compilers: int = 0
    """Warm compilers for programs, of all JDKs."""
