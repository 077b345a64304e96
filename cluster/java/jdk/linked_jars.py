"""Copies of JUnit's jars whose lambdas are ordinary classes, made by `Lambdas.java`.

Before JDK 25, a CDS archive can't hold linked call sites, and each JVM would link hundreds of them. JVMs with
JUnit's archive see the copies at the paths of the original jars. All other JVMs see the originals.
"""

from __future__ import annotations

from collections.abc import Sequence
from functools import partial
from pathlib import Path

from cluster.java.jdk.artifact_cache import Artifact, name_of, provide
from cluster.java.jdk.cds_archive import succeeds
from cluster.java.jdk.compilation import LAMBDAS, QUICK, access, write_classes
from cluster.java.jdk.find import Jdk
from cluster.java.jdk.harness import classes_of, jar_of

_OPENS = "--add-opens=java.base/java.lang.reflect=ALL-UNNAMED"


def prepare(jdk: Jdk, directory: Path, jars: Sequence[Path]) -> Artifact | None:
    """Return the directory with the copies, made if it is missing; None if this JDK can't make them.

    Each copy is in a subdirectory with the name of its original's, which is that of the library.

    Args:
        jdk: has built the harness in `directory`.
        directory: the artifact cache, whose `JUNIT_LOCK` the caller holds.
        jars: the originals in the artifact cache, whose paths depend on their content.
    """
    path = directory / name_of("linked", jar_of(jdk, directory).name, *map(str, jars))
    try:
        program = classes_of(jdk, directory, LAMBDAS)
        return provide(path, partial(_make, jdk, program, jars), {}) if program else None
    except OSError:
        return None


def _make(jdk: Jdk, program: dict[str, bytes], jars: Sequence[Path], work: Path) -> Path | None:
    classes = work / "program"
    copies = work / "copies"
    write_classes(program, classes)
    copies.mkdir()
    command = (jdk.java, *QUICK, *access(LAMBDAS), _OPENS, "-cp", classes, "Lambdas", copies, *jars)
    if not succeeds(tuple(map(str, command))):
        return None
    for copy in copies.glob("*/*"):
        copy.chmod(0o644)
    return copies
