"""The files of the host from which a worker has prepared a toolchain."""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from pathlib import Path

from cluster.java.jdk.artifact_cache import State, state

Origins = Mapping[Path, State | None]
"""Files of the host from which something was prepared, with their states; None for a missing one."""


def read_origins(paths: Iterable[Path]) -> Origins:
    """Return the current states of these files."""
    return {path: _read_state(path) for path in paths}


def _read_state(path: Path) -> State | None:
    try:
        return state(path)
    except OSError:
        return None
