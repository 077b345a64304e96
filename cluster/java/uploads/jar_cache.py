"""Caches the jars of requests in a directory that every sandbox mounts, so that no run has to copy them.

Sandboxes start before their program is known, so all of them get the same directory. It can't be listed. A
jar is linked into it only while jobs use it, under a random name that only those jobs' JVMs receive.

Everything but `retain` and `release` may block, and is called in threads.
"""

from __future__ import annotations

import fcntl
import io
import os
import secrets
import struct
import zipfile
from collections import OrderedDict
from collections.abc import Callable, Iterable, Iterator
from contextlib import suppress
from pathlib import Path
from threading import Lock

import attrs

from cluster.java.jdk.artifact_cache import remove_tree
from cluster.java.uploads.jar_contents import prepare_jar
from cluster.limits import MIB

INSIDE_JARS = "/run/jars"
CACHE_BYTES = 512 * MIB
"""Size of the cache; jars that jobs use are not evicted."""

_PREFIX = "jars-"
_MOUNTED = "mounted"
_CACHED = "cached"
_WARMUP = "warmup.jar"
_NOT_LISTABLE = 0o311
"""Also for the owner: programs run as this user unless the node is root, and their mount is read-only."""
_MIN_BYTES = 64 * 1024
"""Minimum size charged for a jar, which bounds their number."""

_CLASS = "javacluster/warmup/Empty"
"""The class that `Warmup.java` loads."""
_ENTRIES = 3000
"""Above the number of calls after which the JIT compiles a method."""


@attrs.define
class CachedJar:
    """A verified jar.

    Attributes:
        key: identifies its contents and its tenant.
        link: its name in the mounted directory, while it has users.
    """

    key: str
    size: int
    has_mockito: bool
    users: int = 0
    link: str = ""


@attrs.frozen
class LibraryJars:
    """The jars of one of the worker's libraries, as JVMs see them."""

    paths: tuple[str, ...]
    packages: frozenset[str]

    @property
    def has_junit(self) -> bool:
        return any(f"{package}.".startswith(("org.junit.", "junit.")) for package in self.packages)

    @property
    def has_junit_5(self) -> bool:
        prefixes = ("org.junit.platform", "org.junit.jupiter", "org.junit.vintage")
        return any(package.startswith(prefixes) for package in self.packages)


class JarCache:
    """The jars that the JVMs of one JDK can open.

    Args:
        parent: the artifact cache, which the programs' user can enter.
        libraries: the directory with the worker's libraries, if any.
        inside_libraries: where sandboxes have that directory; empty without a sandbox.
    """

    def __init__(
        self, parent: Path, libraries: Path | None, inside_libraries: str, capacity: int = CACHE_BYTES
    ) -> None:
        self._directory = parent / f"{_PREFIX}{secrets.token_hex(8)}"
        self._libraries = libraries
        self._inside_libraries = inside_libraries
        self._capacity = capacity
        self._descriptor = -1
        self._jars: OrderedDict[str, CachedJar] = OrderedDict()
        self._library_jars: dict[str, LibraryJars] = {}
        self._lock = Lock()
        self._adding = Lock()  # concurrent jobs verify a new jar once
        if inside_libraries:
            with suppress(OSError):  # only programs with jars fail
                self._create()

    @property
    def mounts(self) -> dict[str, str]:
        """The directories that sandboxes mount, with their mount points."""
        return {str(self._directory / _MOUNTED): INSIDE_JARS} if self._descriptor >= 0 else {}

    def is_lost(self) -> bool:
        """Whether one of its directories was deleted, as cleaners do with empty ones."""
        directories = (self._directory / name for name in (_MOUNTED, _CACHED))
        return self._descriptor >= 0 and not all(map(Path.exists, directories))

    def _create(self) -> None:
        for other in self._directory.parent.glob(f"{_PREFIX}*"):
            _remove_abandoned(other)
        # Locked before it gets its name: other nodes remove unlocked directories.
        new = self._directory.with_name(f"build-{self._directory.name}")
        for path, mode in ((new, 0o711), (new / _MOUNTED, _NOT_LISTABLE), (new / _CACHED, 0o700)):
            path.mkdir()
            path.chmod(mode)
        descriptor = os.open(new, os.O_RDONLY | os.O_CLOEXEC)
        fcntl.flock(descriptor, fcntl.LOCK_SH)
        new.rename(self._directory)
        self._descriptor = descriptor

    def acquire(self, name: str, read: Callable[[], bytes], *, for_tests: bool) -> CachedJar:
        """Make a jar available until `release`; `read` is called only if none is cached under `name`.

        Raises:
            InvalidJar: it is corrupt.
            OSError: it can't be stored.
        """
        key = f"{name}-tests" if for_tests else name
        if jar := self._use(key):
            return jar
        with self._adding:
            if jar := self._use(key):
                return jar
            if self._descriptor < 0:
                if self._inside_libraries:
                    raise OSError(f"{self._directory} could not be created when the node started")
                self._create()
            data, has_mockito = prepare_jar(read(), for_tests=for_tests)
            self._write_warmup_jar()
            jar = CachedJar(key, max(len(data), _MIN_BYTES), has_mockito)
            self._evict(jar.size)
            path = self._directory / _CACHED / key
            try:
                path.write_bytes(data)
                path.chmod(0o444)
                with self._lock:
                    self._link(jar)
                    self._jars[key] = jar
            except OSError:
                path.unlink(missing_ok=True)
                raise
            return jar

    def _write_warmup_jar(self) -> None:
        path, new = (self._directory / name / _WARMUP for name in (_MOUNTED, _CACHED))
        if not path.exists():
            new.write_bytes(_build_warmup_jar())
            new.chmod(0o444)
            new.rename(path)

    def _use(self, key: str) -> CachedJar | None:
        with self._lock:
            if jar := self._jars.get(key):
                try:
                    self._link(jar)
                except FileNotFoundError:  # the cache was cleaned
                    del self._jars[key]
                    return None
                self._jars.move_to_end(key)
            return jar

    def _link(self, jar: CachedJar) -> None:
        if not jar.users:
            jar.link = f"{secrets.token_hex(16)}.jar"
            (self._directory / _MOUNTED / jar.link).hardlink_to(self._directory / _CACHED / jar.key)
        jar.users += 1

    def retain(self, key: str) -> CachedJar:
        """Add a use to a jar that is acquired, until `release`."""
        with self._lock:
            jar = self._jars[key]
            jar.users += 1
            return jar

    def release(self, jar: CachedJar) -> None:
        """End one use of a jar; after the last, no sandbox can open it."""
        with self._lock:
            jar.users -= 1
            if not jar.users:
                with suppress(OSError):  # the cache is closed
                    (self._directory / _MOUNTED / jar.link).unlink()

    def _evict(self, needed: int) -> None:
        evicted = []
        with self._lock:
            excess = sum(jar.size for jar in self._jars.values()) + needed - self._capacity
            for jar in tuple(self._jars.values()):
                if excess > 0 and not jar.users:
                    excess -= jar.size
                    evicted.append(self._jars.pop(jar.key))
        for jar in evicted:
            (self._directory / _CACHED / jar.key).unlink(missing_ok=True)

    def path_of(self, jar: CachedJar) -> str:
        """Return the path at which JVMs find an acquired jar."""
        return self._locate(jar.link)

    @property
    def warmup_path(self) -> str:
        """The path at which JVMs find the warm-up jar, once any jar was acquired."""
        return self._locate(_WARMUP)

    def _locate(self, name: str) -> str:
        return f"{INSIDE_JARS if self._inside_libraries else self._directory / _MOUNTED}/{name}"

    def find_on_host(self, path: str) -> Path:
        """Return where this process finds an acquired jar or that of a library, given its path for JVMs."""
        if not self._inside_libraries:
            return Path(path)
        if self._libraries is not None and Path(path).is_relative_to(self._inside_libraries):
            return self._libraries / Path(path).relative_to(self._inside_libraries)
        return self._directory / _MOUNTED / Path(path).name

    def find_library(self, name: str) -> LibraryJars:
        """Return the jars of a library of this worker.

        Raises:
            OSError: there is no such library.
        """
        if name not in self._library_jars:
            if self._libraries is None:
                raise FileNotFoundError(f"no library {name}")
            jars = sorted((self._libraries / name).iterdir())
            paths = (f"{self._inside_libraries or self._libraries}/{name}/{jar.name}" for jar in jars)
            self._library_jars[name] = LibraryJars(tuple(paths), frozenset(_list_packages(jars)))
        return self._library_jars[name]

    def close(self) -> None:
        """Delete all jars; no JVM may be started afterwards."""
        if self._descriptor >= 0:
            remove_tree(self._directory)
            os.close(self._descriptor)
            self._descriptor = -1


def _list_packages(jars: Iterable[Path]) -> Iterator[str]:
    for jar in jars:
        with zipfile.ZipFile(jar) as archive:
            classes = (name for name in archive.namelist() if name.endswith(".class") and "/" in name)
            yield from (name.rpartition("/")[0].replace("/", ".") for name in classes)


def _remove_abandoned(directory: Path) -> None:
    """Remove the directory of a killed node; that of a running node is locked."""
    with suppress(OSError):
        descriptor = os.open(directory, os.O_RDONLY | os.O_CLOEXEC | os.O_NOFOLLOW)
        try:
            fcntl.flock(descriptor, fcntl.LOCK_EX | fcntl.LOCK_NB)
            remove_tree(directory)
        finally:
            os.close(descriptor)


# Builds the jar that waiting JVMs open as a warm-up step.
#
# A JVM indexes every entry of a jar when it opens it. Interpreted, that takes longer than a small program;
# once the JIT has compiled it, a fraction of that. The warm-up uses no request's jar, so it reveals none.


def _build_warmup_jar() -> bytes:
    """Return a jar with a manifest, one class and many empty entries."""
    packed = io.BytesIO()
    with zipfile.ZipFile(packed, "w", zipfile.ZIP_DEFLATED) as jar:
        jar.writestr("META-INF/MANIFEST.MF", "Manifest-Version: 1.0\r\n\r\n")
        jar.writestr(f"{_CLASS}.class", _build_class())
        for number in range(_ENTRIES):
            jar.writestr(zipfile.ZipInfo(f"javacluster/warmup/entries/of/usual/length/{number}"), "")
    return packed.getvalue()


def _build_class() -> bytes:
    """Return the class file of an empty public class (JVMS 4.1)."""
    constants = b""
    for index, name in ((1, _CLASS.encode()), (3, b"java/lang/Object")):
        constants += struct.pack(">BH", 1, len(name)) + name + struct.pack(">BH", 7, index)
    return struct.pack(">IHHH", 0xCAFEBABE, 0, 61, 5) + constants + struct.pack(">7H", 0x21, 2, 4, 0, 0, 0, 0)
