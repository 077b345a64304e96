"""A runner that shares neither its cache nor its mounts, so that the host check can compare all of them."""

from __future__ import annotations

import os
import shutil
import subprocess
import tempfile
from collections.abc import Iterator
from contextlib import contextmanager
from functools import cache
from pathlib import Path

from cluster.java.jdk.artifact_cache import locked
from tests.environment import find_test_cache
from tests.hostile.rest import Adopting
from tests.support.artifacts import copy_artifacts, lend

_DETACH = """
findmnt --list --noheadings --output TARGET | sort -r |
  grep -E '^/run/netns|/pytest-of-|^/tmp/javacluster-[^/]*/.' |
  while read -r target; do umount --lazy --no-mtab "$target" 2>/dev/null; done
exec "$@"
"""
"""Drops the namespace's copies of other tests' mounts, which would vanish when their folders are removed."""

_PRIVATE_MOUNTS = ("unshare", "--mount", "--propagation", "private", "sh", "-c", _DETACH, "sh")


@cache
def can_mount() -> bool:
    """Return whether this user can have a mount namespace. If not, no other test can mount anything."""
    return subprocess.run([*_PRIVATE_MOUNTS, "true"], capture_output=True, check=False).returncode == 0


class Runner(Adopting):
    """A runner with its state and its cache in `directory`."""

    def __init__(self, directory: Path, java: dict[str, object], **setup: object) -> None:
        self.directory = directory
        self.state = directory / "state"
        self.state.mkdir()
        if can_mount():
            self.prefix = (*self.prefix, *_PRIVATE_MOUNTS)
        super().__init__(self.state, java={**java, "cache_directory": str(directory / "cache")}, **setup)


@contextmanager
def start_private_runner(libraries: dict[str, list[str]], **setup: object) -> Iterator[Runner]:
    """Run a runner during the block, on a copy of the artifacts with which the last one started."""
    template = Path(os.environ.get("PREPARED_JDK") or find_test_cache() / "-".join(["runner", *libraries]))
    with tempfile.TemporaryDirectory(prefix="javacluster-") as name:
        directory = Path(name)
        directory.chmod(0o755)
        with locked(find_test_cache()):
            if not template.exists():
                lend(template).chmod(0o755)
            copy_artifacts(template, directory / "cache")
            runner = Runner(directory, {"libraries": libraries}, **setup)
            assert runner.start.started, runner.start.text
            _update_template(template, directory / "cache")
        yield runner
        assert runner.stop() == 0
        assert list(runner.state.iterdir()) == []


def _update_template(template: Path, prepared: Path) -> None:
    """Keep what a runner has built, before any program has run. The next one checks each artifact again."""
    if _read_checksums(template) != _read_checksums(prepared):
        shutil.rmtree(template)
        copy_artifacts(prepared, template)


def _read_checksums(directory: Path) -> dict[str, str]:
    return {path.name: path.read_text() for path in directory.glob("*.sha256")}
