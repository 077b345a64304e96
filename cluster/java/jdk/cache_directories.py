"""Chooses the directories of a node's artifacts: its own, or entries of the cache that a user's nodes share.

A node's own directory keeps only the artifacts that are in use. The user's cache has an entry for each JDK,
harness and set of libraries, so that installations with different ones neither remove each other's files nor
wait for each other's lock. Each entry is an artifact cache, and is itself held like an artifact.
"""

from __future__ import annotations

import errno
import os
import shutil
import stat
from collections.abc import Mapping, Sequence
from contextlib import suppress
from pathlib import Path

from twisted.logger import Logger

from cluster.errors import EnvironmentFault
from cluster.java.host.errors import fault_of
from cluster.java.jdk.artifact_cache import (
    Artifact,
    clear_unfinished,
    discard,
    locked,
    may_enter,
    name_of,
    state,
    why_untrusted,
)
from cluster.java.jdk.find import Jdk
from cluster.java.jdk.harness import jar_of
from cluster.java.jdk.junit_archive import driver_sources
from cluster.java.jdk.modules_image import modules_of
from cluster.limits import MIB
from cluster.wire.runtimes import feature_release

SHARED = Path("/var/cache/javacluster")
"""Root's cache directory, because the user that programs run as can't enter root's home."""
FURTHER = "java-"
"""Prefix of the subdirectories for further JDKs in a node's own directory."""
USER_CACHE_BYTES = 2048 * MIB
"""Size of the user's cache. Only entries that running nodes hold can exceed it."""
ENTRY_BYTES = 256 * MIB
"""Space that is reserved for a new entry."""

_ENTRY = "entry"
_PREPARED = "prepared"
"""Keeps the user's cache apart from `SHARED` itself, where a node removes all artifacts but its own."""


class CacheDirectories:
    """The directories in which one node keeps its artifacts. All methods block.

    Args:
        own: the node's own directory, which is made when it is needed.
    """

    _log = Logger()

    def __init__(self, own: Path, *, use_user_cache: bool) -> None:
        self._own = own
        self._use_user_cache = use_user_cache
        self._opened: Path | None = None
        self._entries: list[Artifact] = []

    @property
    def own(self) -> Path | None:
        """The node's own directory, if it is in use."""
        return self._opened

    def open_for_libraries(self, configured: Mapping[str, Sequence[str]]) -> Path:
        """Return the directory for the copies of `java.libraries`.

        Raises:
            EnvironmentFault: no directory can be used.
        """
        if self._use_user_cache and (entry := self._hold_entry(sorted(configured.items()))):
            return entry
        return self._open_own()

    def open_for_jdk(self, jdk: Jdk, libraries: Path | None, *, further: bool) -> Path:
        """Return the directory for the artifacts of a JDK.

        Args:
            jdk: the JDK as it is installed.
            libraries: the artifact with the libraries, whose name depends on their content.
            further: whether the node has another JDK too, whose artifacts these must not replace.

        Raises:
            EnvironmentFault: no directory can be used.
            OSError: the JDK was removed.
        """
        if self._use_user_cache:
            harness = (jar_of(jdk, Path()).name, driver_sources())
            if entry := self._hold_entry(state(modules_of(jdk)), harness, libraries and libraries.name):
                return entry
        own = self._open_own()
        return open_own(own / f"{FURTHER}{feature_release(jdk.version)}") if further else own

    def release(self) -> None:
        """Let the entries be evicted; no JVM may still run from them."""
        while self._entries:
            self._entries.pop().release()

    def _open_own(self) -> Path:
        self._opened = open_own(self._own)
        return self._opened

    def _hold_entry(self, *inputs: object) -> Path | None:
        try:
            entry = hold_entry(find_user_cache(), name_of(_ENTRY, *inputs))
        except OSError as error:
            self._log.warn("the user's cache of prepared JDKs is not used: {error}", error=error)
            return None
        self._entries.append(entry)
        return entry.path


def open_own(wanted: Path) -> Path:
    """Return a node's own cache directory; make it if it does not exist.

    The user that starts bubblewrap must be able to read these files, and no other user may write there: they
    are run as this node's user.

    Raises:
        EnvironmentFault: the directory can't be made, or another user could write to it.
    """
    try:
        _make_directory(wanted)
        if os.geteuid() == 0 and not _programs_may_enter(wanted):
            _make_directory(SHARED)
            if not may_enter(SHARED):  # closed by an earlier node's umask
                SHARED.chmod(0o755)
            wanted = SHARED
        why = why_untrusted(wanted)
    except OSError as error:
        raise fault_of(
            f"can't write to {wanted}: {error.strerror or error}; set java.cache_directory", error
        ) from error
    if why:
        raise EnvironmentFault(
            f"other users can change {wanted} ({why}), and the node runs files from there: "
            "correct its owner and mode, or set java.cache_directory to another directory"
        )
    return wanted.resolve()  # so that nodes which name it in different ways share its files


def find_user_cache() -> Path:
    """Return where this user's cache is, or will be.

    Raises:
        OSError: the user has no home directory.
    """
    named = Path(os.environ.get("XDG_CACHE_HOME", ""))
    if os.geteuid() == 0 and not (named.is_absolute() and _programs_may_enter(named)):
        return SHARED / _PREPARED
    base = named if named.is_absolute() else Path(os.path.expanduser("~/.cache"))
    if not base.is_absolute():
        raise FileNotFoundError(errno.ENOENT, "this user has no home directory")
    return base / "javacluster" / _PREPARED


def _programs_may_enter(directory: Path) -> bool:
    """Whether the programs of a node that is root can enter a directory, as far as it exists."""
    inner = directory.resolve()
    return all(may_enter(each) for each in (inner, *inner.parents) if each.exists())


def hold_entry(cache: Path, name: str) -> Artifact:
    """Hold an entry of the user's cache, which is made if it is missing, and evict others.

    Raises:
        OSError: the cache can't be written, lacks space, or another user could change it.
    """
    cache = cache.resolve()
    for directory in (*reversed(cache.parents), cache):
        _make_directory(directory)
        _require_safe(directory, may_be_sticky=directory != cache)
    path = cache / name
    with locked(cache):
        clear_unfinished(cache, _ENTRY)
        if path.exists() and why_untrusted(path):
            discard(path)
        is_new = not path.exists()
        _make_directory(path)
        entry = Artifact(path)
        try:
            os.utime(path)  # the order of eviction
            _evict(cache, USER_CACHE_BYTES - ENTRY_BYTES if is_new else USER_CACHE_BYTES)
            if is_new and shutil.disk_usage(cache).free < ENTRY_BYTES:
                path.rmdir()
                raise OSError(errno.ENOSPC, os.strerror(errno.ENOSPC), str(cache))
        except OSError:
            entry.release()
            raise
    return entry


def _require_safe(directory: Path, *, may_be_sticky: bool) -> None:
    """Raise PermissionError if another user could replace what is in a directory, or programs can't enter."""
    found = directory.stat()
    protects_owners = may_be_sticky and found.st_mode & stat.S_ISVTX and found.st_uid == 0  # such as /tmp
    why = "" if protects_owners else why_untrusted(directory)
    if not why and os.geteuid() == 0 and not may_enter(directory):
        why = "the user that runs programs can't enter it"
    if why:
        raise PermissionError(errno.EPERM, why, str(directory))


def _evict(cache: Path, capacity: int) -> None:
    """Remove the least recently used entries that no node holds, until the rest fit into `capacity`."""
    sizes = {entry: _measure(entry) for entry in cache.glob(f"{_ENTRY}-*")}
    total = sum(sizes.values())
    for entry in sorted(sizes, key=lambda entry: entry.lstat().st_mtime_ns):
        if total <= capacity:
            return
        with suppress(OSError):
            if discard(entry):
                total -= sizes[entry]


def _measure(entry: Path) -> int:
    size = 0
    for directory, _directories, names in os.walk(entry):
        for name in names:
            with suppress(OSError):  # a running node has removed the file
                size += Path(directory, name).lstat().st_size
    return size


def _make_directory(path: Path) -> None:
    if not path.exists():
        path.mkdir(0o755, parents=True, exist_ok=True)
        path.chmod(0o755)
