"""Figures of the Java side of a worker."""

from __future__ import annotations

from collections.abc import Iterable, Sequence

import attrs

from cluster.java.assist.analyzer import Analyzer
from cluster.java.compile.cache import CompilationCache
from cluster.java.compile.compiler import CompilerSnapshot
from cluster.java.style.pool import StylePool
from cluster.java.vm.pool import PoolSnapshot, RunnerPool

NOTHING = CompilerSnapshot(
    ready=False,
    spare=False,
    queued=0,
    compilations=0,
    recycles=0,
    crashes=0,
    timeouts=0,
    abandoned=0,
    lost=0,
)


def total(snapshots: Iterable[CompilerSnapshot]) -> CompilerSnapshot:
    """Add up the figures of several compilers."""
    found = tuple(snapshots)
    return CompilerSnapshot(
        ready=any(each.ready for each in found),
        spare=any(each.spare for each in found),
        queued=sum(each.queued for each in found),
        compilations=sum(each.compilations for each in found),
        recycles=sum(each.recycles for each in found),
        crashes=sum(each.crashes for each in found),
        timeouts=sum(each.timeouts for each in found),
        abandoned=sum(each.abandoned for each in found),
        lost=sum(each.lost for each in found),
        processes=sum(each.processes for each in found),
    )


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


def snapshot_of(
    compilers: Sequence[CompilerSnapshot],
    pool: RunnerPool | None,
    caches: Sequence[CompilationCache],
    *,
    analyzers: Sequence[Analyzer],
    style_pool: StylePool,
    running: int,
    killed_externally: int,
    archived: bool,
    troubled: bool,
) -> JavaSnapshot:
    """Combine the figures of the parts; a part that does not exist yet counts as zero.

    Args:
        compilers: that of the worker's own JDK first.
        pool: the waiting JVMs.
        caches: the compiled classes of each JDK.
        analyzers: the compiler for editors of each JDK.
        style_pool: the warm Checkstyle JVMs.
        running: jobs.
        killed_externally: see `JavaSnapshot.struck`.
        archived: see `JavaSnapshot`.
        troubled: see `JavaSnapshot`.
    """
    own = compilers[0] if compilers else NOTHING
    compiling = total((NOTHING, *compilers))
    jvms = pool.snapshot() if pool else PoolSnapshot(0, 0, 0, 0)
    return JavaSnapshot(
        compiler_ready=own.ready,
        compiler_spare=own.spare,
        running=running,
        compilations=compiling.compilations,
        recycles=compiling.recycles,
        crashes=compiling.crashes,
        timeouts=compiling.timeouts,
        abandoned=compiling.abandoned,
        classes_hits=sum(cache.hits for cache in caches),
        classes_joined=sum(cache.joined for cache in caches),
        warm_starts=jvms.warm_starts,
        cold_starts=jvms.cold_starts,
        waiting=jvms.waiting,
        rehearsed=jvms.fully_warm,
        lost=jvms.lost,
        struck=killed_externally,
        compilers_lost=compiling.lost,
        archived=archived,
        troubled=troubled,
        analyzers=sum(each.process_count for each in analyzers),
        analyzer_starts=sum(each.starts for each in analyzers),
        checkstyle_idle=style_pool.idle_count,
        checkstyle_starts=style_pool.starts,
        compilers=compiling.processes,
    )
