"""Artifacts from the tests' cache, copied for tests that are not about how they are built."""

from __future__ import annotations

import shutil
from pathlib import Path

from cluster.java.jdk.artifact_cache import JUNIT_LOCK, locked
from cluster.java.jdk.cache_directories import find_user_cache
from cluster.java.jdk.find import find
from cluster.java.jdk.harness import jar_of


def lend(directory: Path) -> Path:
    """Copy the default JDK's artifacts to `directory`, for a node, which builds what is missing."""
    directory.mkdir(exist_ok=True)
    jar = next(find_user_cache().glob(f"entry-*/{jar_of(find(''), Path()).name}"), None)
    if jar is not None:
        copy_artifacts(jar.parent, directory)
    return directory


def copy_artifacts(source: Path, target: Path) -> None:
    with locked(source), locked(source, JUNIT_LOCK):
        running = shutil.ignore_patterns("jars-*", "build-jars-*")  # of running nodes, and not listable
        shutil.copytree(source, target, symlinks=True, ignore=running, dirs_exist_ok=True)
