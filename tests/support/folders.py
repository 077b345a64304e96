"""Snapshots of folders, for tests that nothing in them changes."""

from __future__ import annotations

from pathlib import Path


def read_files(directory: Path) -> dict[Path, bytes]:
    return {path: path.read_bytes() for path in directory.rglob("*") if path.is_file()}
