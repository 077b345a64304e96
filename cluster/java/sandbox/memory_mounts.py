"""The file systems that a program can write to: in memory, each with a limit on its size.

Bubblewrap sets that limit since 0.7. For an older one, `mount` makes the file systems, in namespaces of each
JVM's own, and bubblewrap binds them. That costs 4 ms of CPU time for each JVM.
"""

from __future__ import annotations

from cluster.java.host.packages import found
from cluster.java.jdk.startup import INSIDE_CLASSES
from cluster.java.vm.flags import CLASSES_BYTES, SHM_BYTES

MEMORY_DIRECTORIES = ("/tmp", "/dev/shm", INSIDE_CLASSES)  # noqa: S108  (inside)
"""Where they are. Their limits are on the size of their files, not on the number of files."""
TABLE = 9
"""Descriptor from which `mount` reads what to mount."""
_OUTSIDE = "/sys"
"""Where `mount` makes them: a directory that every host has, and that bubblewrap does not read."""
_SCRIPT = f'"$0" --all --fstab /proc/self/fd/{TABLE} && exec "$@" {TABLE}<&-'
"""The descriptor is closed, because a program could write to what it leads to."""


def sized(tmp_bytes: int, classes_bytes: int = CLASSES_BYTES) -> list[str]:
    """Return the arguments by which bubblewrap makes the file systems; for the sizes see `KernelLimits`."""
    sizes = _sizes(tmp_bytes, classes_bytes)
    return [word for path, size in sizes for word in ("--size", str(size), "--tmpfs", path)]


def unsized() -> list[str]:
    """Return the arguments by which any bubblewrap makes them, without limits: for trusted programs alone."""
    return [word for path in MEMORY_DIRECTORIES for word in ("--tmpfs", path)]


def bound(uid: int, gid: int) -> list[str]:
    """Return the arguments by which bubblewrap binds the file systems that `mounter` made.

    The ids are those of the JVM, which has others where the file systems are made.
    """
    argv = ["--unshare-user", "--uid", str(uid), "--gid", str(gid)]
    for number, path in enumerate(MEMORY_DIRECTORIES):
        argv += ["--bind", f"{_OUTSIDE}/{number}", path]
    return argv


def mounter() -> list[str]:
    """Return the command prefix that makes the file systems listed at `TABLE`.

    `env` undoes what the shell changes: the environment is empty, and a terminal's signals are blocked.
    """
    shell = ["/bin/sh", "-c", _SCRIPT, found("mount", "mount")]
    clean = [found("env", "coreutils"), "--ignore-environment", "--block-signal=INT,HUP,TERM"]
    return [found("unshare", "util-linux"), "--user", "--map-root-user", "--mount", *shell, *clean]


def table(tmp_bytes: int, classes_bytes: int = CLASSES_BYTES) -> bytes:
    """Return what `mount` reads at `TABLE`, in the form of `/etc/fstab`."""
    lines = [f"tmpfs {_OUTSIDE} tmpfs size=4096,mode=755"]
    for number, (_, size) in enumerate(_sizes(tmp_bytes, classes_bytes)):
        lines.append(f"tmpfs {_OUTSIDE}/{number} tmpfs size={size},mode=755,X-mount.mkdir")
    return "".join(f"{line}\n" for line in lines).encode()


def _sizes(tmp_bytes: int, classes_bytes: int) -> list[tuple[str, int]]:
    return list(zip(MEMORY_DIRECTORIES, (max(tmp_bytes, 4096), SHM_BYTES, classes_bytes), strict=True))
