"""Atomic replacement of files: a crash leaves either the old content or the new one (N3)."""

from __future__ import annotations

import os
import stat
from pathlib import Path

from cluster.errors import EnvironmentFault

DIRECTORY_MODE = 0o700
SECRET_MODE = 0o600
PUBLIC_MODE = 0o644

SECRET_FORBIDDEN_BITS = 0o037
"""Mode bits that a secret file must not have: only its owner and, to read, the service's group may use it."""

INIT_ADVICE = (
    "run `javacluster init` with the cluster's --authority, or `site.yml` if Ansible installed this host"
)
"""How a node gets the files that it lacks."""


class Disk:
    """The system calls of `replace_file`, one in each method, so that a test can crash between any two."""

    def remove(self, path: Path) -> None:
        """Remove a file, if it exists."""
        path.unlink(missing_ok=True)

    def create(self, path: Path, mode: int) -> int:
        """Create a file that must not exist, and open it."""
        return os.open(path, os.O_WRONLY | os.O_CREAT | os.O_EXCL | os.O_CLOEXEC | os.O_NOFOLLOW, mode)

    def write(self, fd: int, data: bytes) -> int:
        """Write some of the data; return the number of bytes written."""
        return os.write(fd, data)

    def sync(self, fd: int) -> None:
        """Make the file's content durable."""
        os.fsync(fd)

    def close(self, fd: int) -> None:
        os.close(fd)

    def rename(self, source: Path, target: Path) -> None:
        """Rename the new file to its final name."""
        source.replace(target)

    def sync_directory(self, path: Path) -> None:
        """Make the directory's names durable."""
        fd = os.open(path, os.O_RDONLY | os.O_DIRECTORY | os.O_CLOEXEC)
        try:
            os.fsync(fd)
        finally:
            os.close(fd)


def replace_file(path: Path, data: bytes, mode: int = SECRET_MODE, disk: Disk | None = None) -> None:
    """Replace a file's content; when this returns, the new content survives a power cut.

    A crash before the rename leaves the old content and perhaps a `.tmp` beside it, which is never read.

    Raises:
        OSError: the write failed, and the file may have either of the two contents.
    """
    disk = disk or Disk()
    temporary = path.with_name(path.name + ".tmp")
    disk.remove(temporary)
    fd = disk.create(temporary, mode)
    try:
        rest = data
        while rest:
            rest = rest[disk.write(fd, rest) :]
        disk.sync(fd)
    finally:
        disk.close(fd)
    disk.rename(temporary, path)
    disk.sync_directory(path.parent)


def make_directory(path: Path) -> None:
    """Make a directory that only its owner may read, unless it exists.

    Raises:
        EnvironmentFault: it can't be made.
    """
    try:
        path.mkdir(mode=DIRECTORY_MODE, parents=True, exist_ok=True)
    except OSError as error:
        raise EnvironmentFault(f"{path}: this directory can't be made: {error.strerror}") from error


def read_file(path: Path, description: str, advice: str = INIT_ADVICE) -> bytes:
    """Read a file that the node can't do without.

    Raises:
        EnvironmentFault: it can't be read; the text says what it is and how to get it.
    """
    try:
        return path.read_bytes()
    except FileNotFoundError as error:
        raise EnvironmentFault(f"{path}: the {description} is missing; {advice}") from error
    except OSError as error:
        raise EnvironmentFault(
            f"{path}: the {description} can't be read ({error.strerror}); "
            f"make it readable for the user that runs javacluster"
        ) from error


def read_secret(path: Path, description: str, advice: str = INIT_ADVICE) -> bytes:
    """Read a file whose content must stay secret.

    Raises:
        EnvironmentFault: it can't be read, or other users could read or change it.
    """
    data = read_file(path, description, advice)
    mode = stat.S_IMODE(path.stat().st_mode)
    if mode & SECRET_FORBIDDEN_BITS:
        raise EnvironmentFault(
            f"{path}: the {description} is open to others (mode {mode:04o}); run `chmod 600 {path}`"
        )
    return data
