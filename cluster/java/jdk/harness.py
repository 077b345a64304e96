"""Builds the harness with the host's JDK."""

from __future__ import annotations

import os
import subprocess
import zipfile
from pathlib import Path

from cluster.errors import HostExhausted
from cluster.java.host.errors import fault_of
from cluster.java.jdk.artifact_cache import (
    Artifact,
    building,
    clear_unfinished,
    forget_others,
    is_intact,
    locked,
    name_of,
    publish,
)
from cluster.java.jdk.compilation import HARNESS, compile_parts, sources
from cluster.java.jdk.find import Jdk

COMPILER = "javacluster.internal.Compiler"
ANALYZER = "javacluster.internal.Analyzer"
LAUNCHER = "javacluster.internal.Launcher"
LIBRARIES = "javacluster.libraries"
"""The property that gives both programs the directory of the libraries."""

_KIND = "harness"
_BUILD_S = 300.0
"""Time limit: ten times what the slowest real machine needs, as an emulated one is slower still."""
_MADE = 1_000_000_000
"""The jar's date, always the same: a CDS archive is valid only for a jar of the same date."""
_APART = "META-INF/javacluster/"
"""Where the jar has the parts that are not the harness itself."""
_INCOMPLETE = b"incomplete"
"""Comment of a jar whose further parts the next start compiles again."""


def build(jdk: Jdk, directory: Path) -> Artifact:
    """Return the jar with all compiled parts, made once for each JDK and each state of the sources.

    Raises:
        EnvironmentFault: the artifact cache in `directory` can't be written, or the JDK's compiler fails.
    """
    jar = jar_of(jdk, directory)
    try:
        with locked(directory):
            clear_unfinished(directory, _KIND)
            if not _usable(jar):
                _make(jdk, jar)
            artifact = Artifact(jar)
            forget_others(jar)
    except OSError as error:
        raise fault_of(f"can't write {jar}: {error.strerror or error}", error) from error
    return artifact


def classes_of(jdk: Jdk, directory: Path, part: str) -> dict[str, bytes]:
    """Return the class files of a part, by path: none if the part did not compile.

    The jar has all parts, as they are compiled together. Those that are not the harness itself have paths
    under which no program can load a class.

    Raises:
        OSError: `build` was not called.
    """
    prefix = _prefix(part)
    with zipfile.ZipFile(jar_of(jdk, directory)) as archive:
        names = (name for name in archive.namelist() if name.startswith(prefix))
        return {
            name.removeprefix(prefix): archive.read(name)
            for name in names
            if part != HARNESS or not name.startswith(_APART)
        }


def _prefix(part: str) -> str:
    return "" if part == HARNESS else f"{_APART}{part}/"


def jar_of(jdk: Jdk, directory: Path) -> Path:
    return directory / f"{name_of(_KIND, str(jdk.home), jdk.version, sources())}.jar"


def compiler_archive_of(jar: Path) -> Path:
    """Return where the CDS archive with the classes of `javac` is, which goes together with a harness.

    The JVM that compiles the harness writes it when it ends, as it has loaded these classes. A compiler works
    without the archive, but JDK 17 crashes with a truncated one.
    """
    return jar.with_name(f"{jar.stem}-compiler.jsa")


def keep_compiler_archive(made: Path, jar: Path) -> None:
    """Publish a new archive, if the JVM could write one and there is none."""
    if made.exists() and not is_intact(compiler_archive_of(jar)):
        publish(made, compiler_archive_of(jar))


def _usable(jar: Path) -> bool:
    if not is_intact(jar):
        return False
    with zipfile.ZipFile(jar) as archive:
        return archive.comment != _INCOMPLETE


def _make(jdk: Jdk, jar: Path) -> None:
    with building(jar.parent, _KIND) as work:
        try:
            compiled = compile_parts(jdk, work, _BUILD_S)
        except subprocess.TimeoutExpired:
            raise HostExhausted(
                f"{jdk.javac} took more than {_BUILD_S:.0f} s to compile the harness"
            ) from None
        if HARNESS not in compiled.classes:
            raise fault_of(f"{jdk.javac} can't compile the harness: {compiled.said[:2000]}")
        finished = work / "harness.jar"
        with zipfile.ZipFile(finished, "w", zipfile.ZIP_STORED) as archive:
            archive.comment = b"" if compiled.complete else _INCOMPLETE
            for part, classes in compiled.classes.items():
                for path in sorted(classes.rglob("*.class")):
                    archive.writestr(f"{_prefix(part)}{path.relative_to(classes)}", path.read_bytes())
        os.utime(finished, (_MADE, _MADE))
        if compiled.complete:  # a JVM that was killed may have left half of an archive
            keep_compiler_archive(compiled.archive, jar)
        publish(finished, jar)
