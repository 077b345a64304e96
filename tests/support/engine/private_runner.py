"""A runner that shares neither its cache nor its mounts, so that the host check can compare all of them."""

from __future__ import annotations

import itertools
import os
import shutil
import subprocess
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager, suppress
from functools import cache
from pathlib import Path

from cluster.java.jdk.artifact_cache import locked
from tests.environment import find_test_cache
from tests.hostile.rest import Adopting
from tests.support.engine.artifacts import copy_artifacts, lend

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
    """Run a runner during the block, and check that it ends cleanly."""
    with _claim_directory("-".join(["runner", *libraries])) as directory:
        shutil.rmtree(directory / "state", ignore_errors=True)
        if not (directory / "cache").exists():
            _seed_cache(directory / "cache")
        runner = Runner(directory, {"libraries": libraries}, **setup)
        assert runner.start.started, runner.start.text
        yield runner
        assert runner.stop() == 0
        assert list(runner.state.iterdir()) == []


@contextmanager
def _claim_directory(name: str) -> Iterator[Path]:
    """Lock a directory that no runner uses. Later ones reuse it, as JUnit's archives depend on its path."""
    with ExitStack() as claim:
        for number in itertools.count():
            directory = find_test_cache() / f"{name}-{number}"
            directory.mkdir(exist_ok=True)
            directory.chmod(0o755)
            with suppress(BlockingIOError):
                claim.enter_context(locked(directory.parent, f"{directory.name}.lock", wait=False))
                break
        yield directory


def _seed_cache(directory: Path) -> None:
    if prepared := os.environ.get("PREPARED_JDK"):
        copy_artifacts(Path(prepared), directory)
    else:
        lend(directory)
    directory.chmod(0o755)
