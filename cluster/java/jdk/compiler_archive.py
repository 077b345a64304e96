"""The class-data-sharing (CDS) archive of the compiler's JVM: the classes of `javac`, ready to be mapped.

The JVM that compiles the harness writes this archive when it ends, as it has loaded these classes. A
compiler's JVM that refuses the archive still works: it reads its classes one by one, as without one.
"""

from __future__ import annotations

import hashlib
import os
from collections.abc import Mapping
from contextlib import suppress
from pathlib import Path

from cluster.java.jdk.artifact_cache import Artifact, State

_DIGITS = 16


def flag(path: Path) -> str:
    """Return the flag with which a JVM writes the archive to `path` when it ends."""
    return f"-XX:ArchiveClassesAtExit={path}"


def keep(made: Path, jar: Path) -> None:
    """Move a new archive beside the harness, if the JVM could write one and there is none; both go together.

    The archive is named by the harness and by its own content, because JDK 17 crashes with a truncated one.
    """
    if there := hold(jar, {}):
        there.release()
    if there or not made.exists():
        return
    made.chmod(0o644)
    with made.open("rb") as file:
        os.fsync(file.fileno())
    made.replace(jar.with_name(f"{jar.stem}-{_digest(made)}.jsa"))


def hold(jar: Path, made_of: Mapping[Path, State]) -> Artifact | None:
    """Hold the archive that belongs to a harness; None if there is none, or if its content has changed."""
    for path in sorted(jar.parent.glob(f"{jar.stem}-{'[0-9a-f]' * _DIGITS}.jsa")):
        with suppress(OSError):
            archive = Artifact(path, made_of)
            if path.stem.endswith(_digest(path)):
                return archive
            archive.release()
    return None


def _digest(path: Path) -> str:
    with path.open("rb") as file:
        return hashlib.file_digest(file, "sha256").hexdigest()[:_DIGITS]
