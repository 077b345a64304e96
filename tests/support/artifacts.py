"""The artifact cache of this host's nodes, copied for tests that are not about how it is built."""

from __future__ import annotations

import os
import shutil
from pathlib import Path

from cluster.java.jdk.artifact_cache import locked
from cluster.java.jdk.harness import SHARED


def lend(directory: Path) -> Path:
    """Copy this host's artifact cache to `directory`, for a node under test, which builds what is missing."""
    if os.access(SHARED, os.W_OK):
        with locked(SHARED):
            running = shutil.ignore_patterns("jars-*", "build-jars-*")  # of running nodes, and not listable
            shutil.copytree(SHARED, directory, symlinks=True, ignore=running)
    return directory
