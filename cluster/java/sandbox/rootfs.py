"""Root directory of the sandboxes, with copies of the host's files: one mount instead of a dozen.

Each file that bubblewrap binds costs a tenth of a millisecond: bubblewrap looks up every part of the path,
mounts, and reads the list of all mounts. So the libraries and the configuration of the JDK are copied once
into one directory, at the paths that they have in the sandbox. It has an empty file or directory wherever
something is mounted; the JDK itself is not copied. If no such directory can be made, or the host's files were
updated since, the files are bound one by one.
"""

from __future__ import annotations

import shutil
from collections.abc import Iterable, Mapping
from functools import partial
from pathlib import Path

from cluster.java.jdk.artifact_cache import Artifact, name_of, provide, states
from cluster.java.jdk.find import Jdk
from cluster.java.jdk.startup import INSIDE_INPUT

_FONT_CACHES = ("/var/cache/fontconfig", "/usr/lib/fontconfig/cache")
"""Where Debian and Fedora have fontconfig keep its font cache. If it can't, it complains on standard
error of the program, which some clients take for a failure."""


def links(jdk: Jdk) -> dict[str, str]:
    """Return the symbolic links of a sandbox, each with what it leads to."""
    fonts = dict.fromkeys(_FONT_CACHES, "/dev/shm")  # noqa: S108  (inside)
    return {"/proc/self/exe": str(jdk.java), "/dev/stdin": INSIDE_INPUT, **fonts}


def prepare(
    jdk: Jdk, copies: Mapping[Path, str], directories: Iterable[str], files: Iterable[str], directory: Path
) -> Artifact | None:
    """Return the root kept in this directory, and make it if it is not there; None if none can be made.

    The caller must hold the lock of the directory.

    Args:
        jdk: the JDK whose libraries and configuration are copied.
        copies: other files of the host to copy, and where to.
        directories: directories in the sandbox that something is mounted on, beside the JDK's.
        files: files in the sandbox that something is mounted on.
    """
    copied = {path: str(path) for path in jdk.view} | dict(copies)
    mounted = tuple(directories), tuple(files)
    try:
        made_of = states(each for path in copied for each in _files(path))
        told = [(str(path), inside) for path, inside in copied.items()], mounted, str(jdk.java)
        versions = [(str(each), then) for each, then in made_of.items()]
        path = directory / name_of("root", told, versions, Path(__file__).read_bytes())
        return provide(path, partial(_make, jdk, copied, *mounted), made_of)
    except OSError:
        return None


def _files(path: Path) -> list[Path]:
    return sorted(each for each in path.rglob("*") if each.is_file()) if path.is_dir() else [path]


def _make(
    jdk: Jdk, copied: dict[Path, str], directories: Iterable[str], files: Iterable[str], work: Path
) -> Path:
    tree = work / "tree"

    def place(inside: str) -> Path:
        path = tree / inside.removeprefix("/")
        path.parent.mkdir(parents=True, exist_ok=True)
        return path

    for source, inside in copied.items():
        if source.is_dir():
            shutil.copytree(source, place(inside), symlinks=True)
        else:
            shutil.copy2(source, place(inside))
    for name in (str(jdk.home), *directories):
        place(name).mkdir(exist_ok=True)
    for name in files:
        place(name).touch()
    for name, leads_to in links(jdk).items():
        place(name).symlink_to(leads_to)
    return tree
