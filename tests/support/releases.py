"""The source of an earlier release, so that nodes and code of two releases meet in one test."""

from __future__ import annotations

import fcntl
import subprocess
from pathlib import Path

import pytest

ROOT = Path(__file__).parents[2]
RELEASES = {
    "0.1.0": "20cbbc4",
    "0.2.1": "d8ed58d0",
    "0.3.0": "7eccd745",
    "0.4.0": "e7357b97",
    "0.5.0": "2250619b",
    "0.6.0": "f1e8c4dd",
    "0.7.0": "3acf55de",
    "0.8.0": "782ae8ce",
    "0.9.0": "45cb68ab",
    "0.10.0": "9364d148",
    "0.11.0": "8bc0cf54",
}
"""Each release's commit, oldest first. Tests open the data of each, and run the programs of the last."""
FIRST = RELEASES["0.1.0"]
LAST = list(RELEASES)[-1]
TOO_OLD = list(RELEASES)[-2]
"""The newest release that shares no cluster with the working tree."""


def is_at_least(version: str, first: str) -> bool:
    """Whether a release is `first` or a later one."""
    order = list(RELEASES)
    return order.index(version) >= order.index(first)


def source_of(commit: str = FIRST) -> Path:
    """Give the directory with the source tree of a commit; it is made once for each checkout."""
    tree = ROOT / "build" / "releases" / commit
    tree.parent.mkdir(parents=True, exist_ok=True)
    with (tree.parent / "lock").open("w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        if not tree.exists():
            archive = subprocess.run(["git", "archive", commit], cwd=ROOT, capture_output=True, check=False)
            if archive.returncode:
                pytest.skip(
                    f"needs the history with {commit}: git fetch --unshallow", allow_module_level=True
                )
            made = tree.with_suffix(".part")
            made.mkdir(exist_ok=True)
            subprocess.run(["tar", "-x", "-C", str(made)], input=archive.stdout, check=True)
            made.rename(tree)
    return tree


def locate_jdk_cache(version: str) -> Path:
    """Return the `java.cache_directory` of a release's nodes, which no other release's nodes use."""
    return ROOT / "build" / "releases" / f"java-{RELEASES[version]}"


def runs_release(pid: int | str, version: str) -> bool:
    """Whether a node runs this release's code. The working tree may report the version of `LAST`."""
    variable = f"PYTHONPATH={source_of(RELEASES[version])}".encode()
    return variable in Path(f"/proc/{pid}/environ").read_bytes().split(b"\0")


def has_changed_since(version: str, *paths: str) -> bool:
    """Whether tracked files under these paths differ between a release and the working tree."""
    command = ["git", "diff", "--name-only", RELEASES[version], "--", *paths]
    return bool(subprocess.run(command, cwd=ROOT, capture_output=True, check=True).stdout)
