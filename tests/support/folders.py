"""Writes folders, and takes snapshots of them for tests that nothing in them changes."""

from __future__ import annotations

from pathlib import Path


def read_files(directory: Path) -> dict[Path, bytes]:
    return {path: path.read_bytes() for path in directory.rglob("*") if path.is_file()}


def made(top: Path, **files: str | bytes) -> Path:
    for name, data in files.items():
        path = top / name
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_bytes(data.encode() if isinstance(data, str) else data)
    return top
