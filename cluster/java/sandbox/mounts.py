"""The files and devices that a sandboxed process sees, as arguments of bubblewrap."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from functools import cache
from pathlib import Path

from cluster.java.jdk.find import Jdk
from cluster.java.sandbox.bubblewrap import Bubblewrap
from cluster.java.sandbox.memory_mounts import MEMORY_DIRECTORIES
from cluster.java.sandbox.rootfs import links

INSIDE_PRLIMIT = "/run/prlimit"
INSIDE_HOSTS = "/etc/hosts"
DEVICES = ("null", "full", "random", "urandom")
"""Devices in the sandbox. There is no `zero`: a shared mapping of it is host memory that no rlimit counts."""
ENVIRONMENT = {"LANG": "C.UTF-8"}


def mount_arguments(
    bwrap: Bubblewrap,
    jdk: Jdk,
    prlimit: Path | None,
    memory: Sequence[str],
    harness: Mapping[str, str],
    root: Path | None = None,
    hosts: int | None = None,
) -> list[str]:
    """Return bubblewrap's arguments: own namespaces, the JDK and its libraries read-only, nothing else.

    There is no `/proc`, except for the one link by which the JVM finds its own executable. So no process can
    open descriptors or memory, another's or its own, by name.

    Args:
        bwrap: decides which arguments work.
        prlimit: the host's `prlimit` program, where it has to set limits inside.
        memory: arguments that make the file systems in memory (`memory_mounts`).
        harness: files of this project to show, and where.
        root: a directory with the JDK's libraries and with mount points; None: the libraries are bound.
        hosts: descriptor that brings an `/etc/hosts`, where the sandbox can't have a host name of its own.
    """
    home = str(jdk.home)
    # The JVM is the first process of its namespace, without a reaper before it. A program can't create
    # processes, so there is nothing to reap, and a reaper would replace the exit status by its own.
    argv = ["--unshare-all", "--die-with-parent", "--new-session", "--as-pid-1", "--cap-drop", "ALL"]
    argv += ["--clearenv"] if bwrap.clears_environment else []
    argv += ["--hostname", "localhost"] if bwrap.may_name_host else []
    for name, value in ENVIRONMENT.items():
        argv += ["--setenv", name, value]
    outside = [home, *map(str, jdk.view)]
    if root:
        argv += ["--ro-bind", str(root), "/"]
        outside = [path for path in outside if path == home or _covered(path)]
    elif prlimit:
        argv += ["--ro-bind", str(prlimit), INSIDE_PRLIMIT]
    argv += memory
    for path in outside:  # after the file systems in memory, as a JDK may be below `/tmp`
        argv += ["--ro-bind", path, path]
    if not root:
        for name, target in links(jdk).items():
            argv += ["--dir", str(Path(name).parent), "--symlink", target, name]
    if (jdk.home / "lib" / "jspawnhelper").exists():
        argv += ["--ro-bind", "/dev/null", f"{home}/lib/jspawnhelper"]
    for name in DEVICES:
        argv += ["--dev-bind", f"/dev/{name}", f"/dev/{name}"]
    if hosts is not None and not bwrap.may_name_host:
        argv += ["--ro-bind-data", str(hosts), INSIDE_HOSTS]
    for path, inside in harness.items():
        argv += ["--ro-bind", path, inside]
    return [*argv, *(() if root else ("--remount-ro", "/")), "--chdir", "/tmp"]  # noqa: S108


@cache
def _covered(path: str) -> bool:
    """Return whether a file system in memory hides this path of the root."""
    return any(Path(path).is_relative_to(directory) for directory in MEMORY_DIRECTORIES)
