"""Reads classes from those of a job's jars that use AWT, Swing or sound. Each jar is scanned once."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import suppress
from functools import cache, cached_property, lru_cache

from cluster.api.jars import JAR_ENDING
from cluster.archives.member import ArchiveError
from cluster.java.compile.classfile import CLASS_BYTES_MAX
from cluster.java.compile.jar_index import CACHED_JARS_MAX, DiskJar, index_jar, list_packages
from cluster.java.uploads.jar_cache import JarCache
from cluster.java.vm.protocol import jar_files
from cluster.java.windows.screen_api import mentions_toolkit
from cluster.java.windows.sound import mentions_sound_device
from cluster.limits import MIB
from cluster.wire.jobs import Program

SCANNED_BYTES_MAX = 16 * MIB
"""Class files that are scanned of one jar. A larger jar counts as using the toolkit."""


class ToolkitJars:
    """The jars and the libraries of a program."""

    def __init__(self, program: Program, jar_cache: JarCache) -> None:
        self._program = program
        self._jar_cache = jar_cache
        self._index = cache(index_jar)

    def read_class(self, name: str) -> bytes | None:
        """Return a class file by its internal name; blocks. The JVM reports a damaged jar."""
        package = name.rpartition("/")[0]
        for jar in self._jars:
            with suppress(ArchiveError, OSError):
                may_have = isinstance(jar, bytes) or (package in list_packages(jar) and _uses_toolkit(jar))
                if may_have and (member := self._index(jar).get(f"{name}.class")):
                    return member.read(CLASS_BYTES_MAX)
        return None

    @cached_property
    def _jars(self) -> list[bytes | DiskJar]:
        support = self._program.support
        inline = (
            file.data for file in (support.binaries if support else ()) if file.name.endswith(JAR_ENDING)
        )
        uploaded = (DiskJar(jar.key, self._jar_cache.find_on_host(jar.path)) for jar in jar_files(support))
        return [*inline, *uploaded, *self._list_libraries()]

    def _list_libraries(self) -> Iterator[DiskJar]:
        for library in self._program.options.libraries:
            with suppress(OSError):
                for path in map(self._jar_cache.find_on_host, self._jar_cache.find_library(library).paths):
                    yield DiskJar(str(path), path)


@lru_cache(CACHED_JARS_MAX)
def _uses_toolkit(jar: DiskJar) -> bool:
    classes = [member for name, member in index_jar(jar).items() if name.endswith(".class")]
    if sum(member.size for member in classes) > SCANNED_BYTES_MAX:
        return True
    class_files = (member.read(CLASS_BYTES_MAX) for member in classes)
    return any(mentions_toolkit(data) or mentions_sound_device(data) for data in class_files)
