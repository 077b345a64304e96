"""Orders the class path of a job that has jars, or classes in the package of a library."""

from __future__ import annotations

import hashlib
from collections.abc import Callable
from functools import partial

import msgspec

from cluster.api.jars import InvalidJar
from cluster.java.uploads.jar_cache import CachedJar, JarCache
from cluster.java.uploads.jar_contents import MOCKITO_SETTINGS
from cluster.java.uploads.store import scoped_key
from cluster.java.vm.protocol import JarFile, SupportWithJars
from cluster.source.declarations import read_declarations
from cluster.wire.jobs import Program, Support

_MOCKITO_SETTINGS_HASH = hashlib.sha256(MOCKITO_SETTINGS).hexdigest()
_REPLACEABLE_IN_TESTS = frozenset({"gson", "javatuples"})
"""Libraries whose classes a program may replace in unit tests. Any other may be what the tests check with."""


def needs_linking(program: Program) -> bool:
    """Return whether `ClassPath.link` may change a program; the others need no thread for it."""
    if _has_jars(program):
        return True
    may_clash = program.support is not None or any("package" in source.text for source in program.sources)
    return may_clash and any(_is_replaceable(name, program) for name in program.options.libraries)


def _has_jars(program: Program) -> bool:
    return any(upload.jar for upload in program.uploads)


def _is_replaceable(library: str, program: Program) -> bool:
    return program.unit_tests is None or library in _REPLACEABLE_IN_TESTS


class ClassPath:
    """The jars that one job has acquired."""

    def __init__(self, cache: JarCache, tenant: str) -> None:
        self._cache = cache
        self._tenant = tenant
        self._acquired: list[CachedJar] = []

    def link(self, program: Program, read: Callable[[str], bytes]) -> Program:
        """Return the program with its jars as support files; blocks.

        The worker's libraries move behind the program and its jars, so that the request's version of a class
        wins. JUnit stays in front if it runs the unit tests. So does a library that nothing can clash with,
        as the compiler keeps a warm context for it there. A request's own JUnit 5 replaces the worker's.

        Args:
            read: returns an upload by its hash.

        Raises:
            InvalidJar: a jar is corrupt.
            OSError: a jar can't be stored.
        """
        for_tests = program.unit_tests is not None
        junit = program.unit_tests.junit if program.unit_tests is not None else ()
        jars = [
            self._acquire(
                upload.name,
                upload.sha256,
                partial(read, upload.sha256),
                for_tests=for_tests and upload.name not in junit,
            )
            for upload in sorted(program.uploads, key=lambda upload: upload.name not in junit)
            if upload.jar
        ]
        if any(jar.has_mockito for jar in self._acquired):
            settings = self._acquire("", _MOCKITO_SETTINGS_HASH, lambda: MOCKITO_SETTINGS, for_tests=False)
            jars.insert(0, settings)
        if not jars and not self._clashes(program):
            return program
        in_front = []
        has_jars = bool(jars)
        for name in program.options.libraries:
            library = self._cache.find_library(name)
            if junit and library.has_junit_5:
                continue
            if (for_tests and library.has_junit) or not (has_jars or _is_replaceable(name, program)):
                in_front.append(name)
            else:
                jars += [JarFile(path, path, path) for path in library.paths]
        support = program.support or Support()
        return msgspec.structs.replace(
            program,
            options=msgspec.structs.replace(program.options, libraries=tuple(in_front)),
            support=SupportWithJars(support.sources, support.binaries, tuple(jars)),
        )

    def _clashes(self, program: Program) -> bool:
        """Return whether the program may have a class in the package of a library that it may replace."""
        if program.support is not None:
            return True
        packages = {read_declarations(source.text).package for source in program.sources}
        names = (name for name in program.options.libraries if _is_replaceable(name, program))
        return any(not packages.isdisjoint(self._cache.find_library(name).packages) for name in names)

    def _acquire(self, name: str, sha256: str, read: Callable[[], bytes], *, for_tests: bool) -> JarFile:
        try:
            jar = self._cache.acquire(scoped_key(sha256, self._tenant), read, for_tests=for_tests)
        except InvalidJar as error:
            raise InvalidJar(f"{name}: {error}") from error
        self._acquired.append(jar)
        return JarFile(name, jar.key, self._cache.path_of(jar))

    def release(self) -> None:
        """Release all jars, also after `link` has failed."""
        while self._acquired:
            self._cache.release(self._acquired.pop())
