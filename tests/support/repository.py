"""The files of the checkout, for tests of the repository itself."""

from __future__ import annotations

import shutil
import subprocess
from collections.abc import Iterator
from pathlib import Path

import pytest

ROOT = Path(__file__).resolve().parents[2]
DOCS = ROOT / "docs"


def copy_source(target: Path) -> Path:
    """Copy the files that Ansible builds a release from, and return `target`."""
    for name in ("cluster", "javacluster", "frontend", "scripts"):
        shutil.copytree(ROOT / name, target / name, ignore=shutil.ignore_patterns("__pycache__"))
    for name in ("pyproject.toml", "setup.py", "README.md", "LICENSE"):
        shutil.copy(ROOT / name, target)
    return target


def text_files() -> Iterator[tuple[Path, str]]:
    """Yield each text file that is not ignored, with its content."""
    if not shutil.which("git"):
        pytest.skip("needs git, which reads .gitignore")
    listed = subprocess.run([ROOT / "scripts/list-files"], capture_output=True, text=True, check=True)
    for name in filter(None, listed.stdout.split("\0")):
        try:
            yield ROOT / name, (ROOT / name).read_text(encoding="utf-8")
        except (UnicodeDecodeError, IsADirectoryError):  # binary, or a nested repository
            continue
