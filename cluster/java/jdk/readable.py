"""Copies a JDK that the user of the programs may not read to where it may.

A node that is root runs programs as another user, who can't enter root's home, where version managers such as
SDKMAN install.
"""

from __future__ import annotations

import errno
import os
import shutil
import stat
from collections.abc import Iterable
from functools import partial
from pathlib import Path

from cluster.errors import EnvironmentFault
from cluster.java.host.errors import fault_of
from cluster.java.jdk.artifact_cache import Artifact, locked, may_enter, name_of, provide, states
from cluster.java.jdk.find import Jdk
from cluster.java.jdk.view import view_of

_NEEDED = ("bin/java", "lib/modules", "lib/server/libjvm.so")
"""Files that every JVM reads, and by whose sizes and dates an update of the JDK shows."""
_LEFT_OUT = shutil.ignore_patterns("src.zip", "man", "legal", "demo")


def readable(jdk: Jdk, directory: Path) -> tuple[Jdk, Artifact | None]:
    """Return a JDK that every user may read: this one, or a copy, and the copy's artifact to release.

    Args:
        directory: the cache directory, which every user may enter; the copy is made there once.

    Raises:
        EnvironmentFault: no copy can be made.
    """
    if os.geteuid() != 0 or all(_is_open(jdk.home / name) for name in _NEEDED):
        return jdk, None
    libraries = [path for path in jdk.view if ".so" in path.name and not _is_open(path)]
    base = Path(os.path.commonpath([jdk.home, *libraries]))  # the JDK finds its libraries from where it is
    try:
        made_of = states((*(jdk.home / name for name in _NEEDED), *libraries))
        told = [str(jdk.home), jdk.version, *((str(path), then) for path, then in made_of.items())]
        path = directory / name_of("jdk", told)
        with locked(directory):
            copy = provide(path, partial(_copy, jdk.home, libraries, base), made_of)
    except OSError as error:
        raise _refused(jdk, directory, error) from error
    if copy is None:
        raise _refused(jdk, directory, OSError(errno.EAGAIN, "it was updated meanwhile"))
    home = path.resolve() / jdk.home.relative_to(base)  # as the sandbox has its paths
    return Jdk(home, jdk.version, view_of(home)), copy


def _is_open(path: Path) -> bool:
    """Whether every user may read a file, and enter all directories above it."""
    try:
        return bool(path.stat().st_mode & stat.S_IROTH) and all(map(may_enter, path.parents))
    except OSError:
        return False


def _copy(home: Path, libraries: Iterable[Path], base: Path, work: Path) -> Path:
    """Copy the JDK, with what its links lead to, as that may be private as well."""
    tree = work / "tree"
    shutil.copytree(home, tree / home.relative_to(base), ignore=_LEFT_OUT, ignore_dangling_symlinks=True)
    for library in libraries:
        shutil.copy2(library, tree / library.relative_to(base))
    for each in tree.rglob("*"):
        each.chmod(0o755 if each.stat().st_mode & stat.S_IXUSR else 0o644)
    return tree


def _refused(jdk: Jdk, directory: Path, error: OSError) -> EnvironmentFault:
    return fault_of(
        f"the user that runs programs can't read the JDK in {jdk.home}, and copying it to {directory} "
        f"failed ({error.strerror or error}): set java.home to a JDK that every user can read",
        error,
    )
